/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/given.h"

#include <getopt.h>
#include <stdlib.h>
#include <string.h>

#define OPTIONS_MAX 160
#define FIRST_CODE 256 /* of a long option, beyond all letters */
#define COUNT_MAX 1000000
#define HELP_COLUMNS 76

/* The options of one group replace each other, so that the command line can override the script. */
static const char *const rivals[] = { "mem,mem-per-cpu,mem-per-gpu", "requeue,no-requeue", "priority,nice" };

json_t *given_all(void)
{
	static json_t *values;

	return values ? values : (values = json_object());
}

const char *given(const char *name)
{
	return json_string_value(json_object_get(given_all(), name));
}

const char *given_or(const char *name, const char *fallback)
{
	return given(name) ? given(name) : fallback;
}

void given_set(const char *name, const char *value)
{
	if (value)
		json_object_set_new(given_all(), name, utf8_string(value));
	else
		json_object_del(given_all(), name);
}

int64_t given_count(const char *name, int64_t fallback)
{
	int64_t count = fallback;

	if (given(name) && option_number(given(name), 1, COUNT_MAX, &count) != 0)
		fail("--%s: expected a number from 1 to %d, not \"%s\"", name, COUNT_MAX, given(name));
	return count;
}

static int is_offered(const struct slurm_option *o)
{
	return !o->only || strcmp(o->only, command_name) == 0;
}

static void take(const struct slurm_option *o, const char *value)
{
	const char *name;

	if (o->effect == SEVERAL_NODES)
		fail("--%s is not supported: a job runs on one machine", o->name);
	if (strcmp(o->name, "pty") == 0)
		fail("--pty is not supported: " NO_SESSIONS);
	if (o->effect == REFUSED)
		fail("--%s is not supported by libdtss; see dtss-slurm(1)", o->name);
	if (strcmp(o->name, "clusters") == 0 && !list_has("all," CLUSTER_NAME, value))
		fail("--clusters: the only cluster is \"" CLUSTER_NAME "\", not \"%s\"", value);
	for (size_t i = 0; i < LENGTH(rivals); i++)
		for (const char *list = rivals[i]; list_has(rivals[i], o->name) && (name = list_next(&list));)
			given_set(name, NULL);
	given_set(o->name, o->argument == LIST && given(o->name) ? text_of("%s,%s", given(o->name), value) : value);
}

static void print_help(const struct slurm_option *table)
{
	static const char *const titles[] = { "Supported:", "Without effect:", "Refused:" };

	printf("%s of libdtss; see dtss-slurm(1).\n", command_name);
	for (enum effect effect = MAPPED; effect <= REFUSED; effect++) {
		int column = HELP_COLUMNS;

		printf("\n%s", titles[effect]);
		for (const struct slurm_option *o = table; o->name; o++) {
			if (!is_offered(o) || (o->effect == SEVERAL_NODES ? REFUSED : o->effect) != effect)
				continue;
			if (column + (int)strlen(o->name) > HELP_COLUMNS - 6)
				column = printf("\n ");
			column += o->letter ? printf(" -%c/--%s", o->letter, o->name) : printf(" --%s", o->name);
		}
		printf("\n");
	}
}

int given_read(const struct slurm_option *table, int argc, char **argv, int has_command)
{
	static const char *const colons[] = { "", ":", "::", ":" };
	struct option longs[OPTIONS_MAX] = { { "help", no_argument, NULL, 1 }, { "version", no_argument, NULL, 'V' } };
	const struct slurm_option *by_code[FIRST_CODE + OPTIONS_MAX] = { 0 };
	const char *shorts = has_command ? "+V" : "V";
	int count = 2, code;

	for (const struct slurm_option *o = table; o->name; o++) {
		if (!is_offered(o))
			continue;
		code = o->letter ? o->letter : FIRST_CODE + count;
		by_code[code] = o;
		longs[count++] = (struct option){ o->name, (int)strlen(colons[o->argument]), NULL, code };
		if (o->letter)
			shorts = text_of("%s%c%s", shorts, o->letter, colons[o->argument]);
	}
	argv[0] = text_of("%s", command_name);
	for (optind = 0; (code = getopt_long(argc, argv, shorts, longs, NULL)) != -1;) {
		if (by_code[code]) {
			take(by_code[code], optarg ? optarg : "");
			continue;
		}
		if (code == '?')
			fail("%s --help lists the options", command_name);
		if (code == 'V')
			printf("libdtss %s\n", dtss_version());
		else
			print_help(table);
		exit(CLI_OK);
	}
	return optind;
}

void given_read_variables(const struct slurm_option *table)
{
	for (const struct slurm_option *o = table; o->name; o++)
		if (o->variable && env_value(o->variable))
			take(o, o->argument == FLAG ? "" : env_value(o->variable));
}

void given_read_only(const struct slurm_option *table, int argc, char **argv)
{
	const int at = given_read(table, argc, argv, 0);
	json_t *from_arguments = lasting_json(json_copy(given_all()));

	if (at < argc)
		fail("unexpected argument \"%s\"", argv[at]);
	given_read_variables(table);
	if (json_object_get(from_arguments, "format"))
		given_set("Format", NULL);
	(void)json_object_update(given_all(), from_arguments);
}
