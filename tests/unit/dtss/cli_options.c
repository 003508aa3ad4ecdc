/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/base/cli.h"
#include "dtss/tasks/columns.h"
#include "support/dtssd.h"
#include "support/page.h"

Suite *suite_unit_cli_options(void);

/* 1: the word stands in the text, between blanks. */
static int has_word(const char *text, const char *word)
{
	size_t len = strlen(word);

	for (const char *at = text; (at = strstr(at, word)); at += len)
		if ((at == text || strchr(" \n", at[-1])) && (at[len] == '\0' || strchr(" \n", at[len])))
			return 1;
	return 0;
}

/* What a command prints; to free. */
static char *command_output(const char *command)
{
	char *text = calloc(1, 65536);
	FILE *f = popen(command, "r");

	ck_assert_ptr_nonnull(f);
	ck_assert_uint_lt(fread(text, 1, 65535, f), 65535);
	ck_assert_int_eq(pclose(f), 0);
	return text;
}

static char *completed(const char *what)
{
	const char *source = getenv("DTSS_SOURCE");
	char line[PATH_LEN_MAX], *program = strdup(program_path("dtss"));

	*strrchr(program, '/') = '\0';
	snprintf(line, sizeof line, "PATH='%s':$PATH bash -c '. %s/examples/dtss/completion.bash && %s'", program,
		 source ? source : ".", what);
	free(program);
	return command_output(line);
}

/* Something that stands behind an option, by what the help calls it. */
static const char *some_value(const struct json_option *option)
{
	static const char *const values[][2] = { { "NAME=VALUE", "a=b" },
						 { "NAME[=VALUE]", "a=b" },
						 { "NAME=AMOUNT", "a=1" },
						 { "KEY=N", "a=1" },
						 { "KEY=N/PERIOD[:BURST]", "a=1/s" },
						 { "KEY=DURATION", "a=1s" },
						 { "NUMBER", "1" },
						 { "ID", "1" },
						 { "SIZE", "64K" },
						 { "INDICES", "1-3%2" },
						 { "DURATION", "90s" },
						 { "WHEN", "never" },
						 { "MODE", "none" },
						 { "CODE", "left_files" },
						 { "SRC:DST[:ro]", "/a:/b" },
						 { "STATE,STATE", "failed,cancelled" } };

	if (strcmp(option->name, "not-before") == 0)
		return "2099-01-02T03:04:05Z";
	for (size_t i = 0; option->value && i < sizeof values / sizeof values[0]; i++)
		if (strcmp(option->value, values[i][0]) == 0)
			return values[i][1];
	return option->value ? "x" : NULL;
}

/* Calls the setter of one of the command's options, as the parser does. */
static const char *set_option(struct cli *cli, const char *name, const char *value)
{
	struct option_def defs[COMMAND_OPTIONS_MAX];
	size_t count = command_options(cli->command, defs);

	for (size_t i = 0; i < count; i++)
		if (strcmp(defs[i].name, name) == 0)
			return defs[i].set(&(struct option_arg){ &defs[i], value, cli, (char *)cli + defs[i].offset });
	return "no such option";
}

/* A field that a command line could not say would have to go into a file; the operands are argv, and --each sets items. */
START_TEST(each_field_of_a_task_has_an_option_and_the_scheduler_takes_it)
{
	struct cli cli = { .command = command_find("submit"), .task = json_object() };
	struct json_reader r = { 0 };
	struct dtss_task_spec spec;

	for (size_t i = 0; i < json_task.count; i++) {
		const struct json_field *field = &json_task.fields[i];
		const char *refusal;

		if (strcmp(field->name, "argv") == 0 || strcmp(field->name, "items") == 0 ||
		    field->flags & (JSON_CALLED | JSON_BESIDE))
			continue;
		ck_assert_msg(field->option.name != NULL, "%s has no option", field->name);
		refusal = set_option(&cli, field->option.name, some_value(&field->option));
		ck_assert_msg(refusal == NULL, "--%s: %s", field->option.name, refusal);
		ck_assert_msg(json_object_get(cli.task, field->name) != NULL, "--%s does not set %s",
			      field->option.name, field->name);
	}
	json_object_set_new(cli.task, "argv", json_pack("[s]", "true"));
	ck_assert_msg(json_read_task(&r, cli.task, &spec) == 0, "%s", r.problem.sentence);
	json_reader_fini(&r);
	json_decref(cli.task);
}
END_TEST

/* People count processors and gigabytes; a task asks for thousandths and bytes. */
START_TEST(resources_are_asked_for_as_people_count_them)
{
	static const struct {
		const char *option, *value, *resource;
		long long amount; /* 0: refused */
	} asked[] = {
		{ "cpus", "2", "cpu", 2000 },
		{ "cpus", "0.5", "cpu", 500 },
		{ "cpus", "1.25", "cpu", 1250 },
		{ "cpus", "0", NULL, 0 },
		{ "cpus", "0.0001", NULL, 0 },
		{ "cpus", "1,5", NULL, 0 },
		{ "cpus", "-1", NULL, 0 },
		{ "mem", "8G", "memory", 8LL << 30 },
		{ "mem", "512MiB", "memory", 512 << 20 },
		{ "mem", "64k", "memory", 64 << 10 },
		{ "mem", "2TB", "memory", 2LL << 40 },
		{ "mem", "8.5", NULL, 0 },
		{ "mem", "G", NULL, 0 },
		{ "gpus", "1", "gpu", 1 },
		{ "gpus", "-1", NULL, 0 },
	};

	for (size_t i = 0; i < sizeof asked / sizeof asked[0]; i++) {
		struct cli cli = { .command = command_find("submit"), .task = json_object() };
		const char *refusal = set_option(&cli, asked[i].option, asked[i].value);
		json_t *resources = json_object_get(cli.task, "resources");

		ck_assert_msg(!refusal == !!asked[i].amount, "--%s %s: %s", asked[i].option, asked[i].value,
			      refusal ? refusal : "taken");
		if (!refusal)
			ck_assert_int_eq(json_integer_value(json_object_get(resources, asked[i].resource)),
					 asked[i].amount);
		json_decref(cli.task);
	}
}
END_TEST

START_TEST(completion_knows_the_options_of_each_command_and_no_other)
{
	for (size_t i = 0; i < command_count; i++) {
		struct option_def defs[COMMAND_OPTIONS_MAX];
		size_t count = command_options(&commands[i], defs), words = 0;
		char ask[64], *text;

		snprintf(ask, sizeof ask, "_dtss_options \"%s\"", commands[i].name);
		text = completed(ask);
		for (size_t j = 0; j < count; j++) {
			char word[40];

			snprintf(word, sizeof word, "--%s", defs[j].name);
			ck_assert_msg(has_word(text, word), "%s %s is not completed", commands[i].name, word);
		}
		for (const char *at = text; (at = strstr(at, "--")); at += 2)
			words++;
		ck_assert_msg(words == count + 2, "%s: %zu options are completed, not %zu", commands[i].name, words,
			      count + 2); /* --help and --version */
		free(text);
	}
}
END_TEST

START_TEST(completion_knows_commands_states_and_columns)
{
	char names[PROBLEM_SENTENCE_MAX];
	char *text = completed("echo $_dtss_commands; echo $_dtss_states");

	for (size_t i = 0; i < command_count; i++) {
		char name[32], seconds[64], *words, *second;

		snprintf(name, sizeof name, "%s", commands[i].name);
		second = strchr(name, ' ');
		if (second)
			*second++ = '\0';
		ck_assert_msg(has_word(text, name), "%s is not completed", name);
		if (!second)
			continue;
		snprintf(seconds, sizeof seconds, "_dtss_seconds %s", name);
		words = completed(seconds);
		ck_assert_msg(has_word(words, second), "%s is not completed", commands[i].name);
		free(words);
	}
	for (uint32_t state = DTSS_TASK_BLOCKED; state < DTSS_TASK_STATES; state++)
		ck_assert_msg(has_word(text, dtss_task_state_name(state)), "%s is not completed",
			      dtss_task_state_name(state));
	free(text);
	text = completed("echo $_dtss_columns");
	columns_names(names, sizeof names);
	for (char *rest = names, *name; (name = strsep(&rest, ", "));)
		ck_assert_msg(!name[0] || has_word(text, name), "the column %s is not completed", name);
	free(text);
}
END_TEST

/* Returns the page that "man dtss-WORD" shows for the command's first word. The caller frees it. */
static char *page_of(const char *word)
{
	char line[256], *path, *page;

	ck_assert_int_lt(
		snprintf(line, sizeof line,
			 "cd \"${DTSS_SOURCE:-.}\" && grep -lE '^[.]Nm dtss-%s( ,)?$' man/dtss-*.1 || :", word),
		(int)sizeof line);
	path = command_output(line);
	ck_assert_msg(path[0] != '\0', "no page has the name dtss-%s", word);
	path[strlen(path) - 1] = '\0';
	page = page_read(path);
	free(path);
	return page;
}

/* The global options, the task options and the task filters are each described once, for all commands. */
START_TEST(the_manual_describes_every_command_and_option)
{
	char *overview = page_read("man/dtss.1"), *submit = page_of("submit"), *ls = page_of("ls");

	for (size_t i = 0; i < command_count; i++) {
		struct option_def defs[COMMAND_OPTIONS_MAX];
		size_t count = command_options(&commands[i], defs);
		const char *name = commands[i].name;
		char word[40], *page;

		snprintf(word, sizeof word, "%.*s", (int)strcspn(name, " "), name);
		ck_assert_msg(has_word(overview, word), "dtss(1) does not mention %s", word);
		page = page_of(word);
		ck_assert_msg(has_word(page, name), "the page of dtss %s does not mention that command", name);
		for (size_t j = 0; j < count; j++) {
			snprintf(word, sizeof word, "Fl Fl %s", defs[j].name);
			ck_assert_msg(has_word(page, word) || has_word(overview, word) || has_word(submit, word) ||
					      has_word(ls, word),
				      "the page of dtss %s does not mention --%s", name, defs[j].name);
		}
		free(page);
	}
	free(overview);
	free(submit);
	free(ls);
}
END_TEST

Suite *suite_unit_cli_options(void)
{
	Suite *suite = suite_create("unit/cli_options");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, each_field_of_a_task_has_an_option_and_the_scheduler_takes_it);
	tcase_add_test(tcase, resources_are_asked_for_as_people_count_them);
	tcase_add_test(tcase, completion_knows_the_options_of_each_command_and_no_other);
	tcase_add_test(tcase, completion_knows_commands_states_and_columns);
	tcase_add_test(tcase, the_manual_describes_every_command_and_option);
	suite_add_tcase(suite, tcase);
	return suite;
}
