/* SPDX-License-Identifier: MIT */
#include "common/options.h"

#include <errno.h>
#include <getopt.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <dtss.h>
#include "common/nearest.h"
#include "common/output.h"

#define OPTIONS_MAX 96
#define SHOWN_MAX 80   /* bytes of a value that is refused: a longer one hides the sentence */
#define HELP_COLUMN 29 /* where the description of an option starts */
#define HELP_TEXT_MAX 512
#define BUILTINS (sizeof builtins / sizeof builtins[0])

static const struct option_def builtins[] = {
	{ .name = "version", .help = "print the version and exit" },
	{ .name = "help", .help = "print this help and exit" },
};

enum { OPTION_HELP = 'h', OPTION_VERSION = 'V', OPTION_FIRST = 256 };

int options_status(int result)
{
	return -result - 1;
}

int options_refuse(const char *program, const char *fmt, ...)
{
	va_list args;

	fprintf(stderr, "%s: ", program);
	va_start(args, fmt);
	output_vprintf(stderr, fmt, args);
	va_end(args);
	fprintf(stderr, "; try %s --help\n", program);
	return OPTIONS_EXIT_USAGE;
}

int option_number(const char *text, int64_t min, int64_t max, int64_t *ret)
{
	char *end;

	errno = 0;
	*ret = strtoll(text, &end, 10);
	return errno || end == text || *end || *ret < min || *ret > max ? -1 : 0;
}

int option_index(const char *text, int64_t *ret_array, int64_t *ret_index)
{
	char *end;

	if (text[0] < '1' || text[0] > '9' || strspn(text, "0123456789") > 13)
		return -1;
	*ret_array = strtoll(text, &end, 10);
	if (end[0] != '[' || end[1] < '0' || end[1] > '9' || strspn(end + 1, "0123456789") > 7)
		return -1;
	*ret_index = strtoll(end + 1, &end, 10);
	return strcmp(end, "]") == 0 ? 0 : -1;
}

const char *option_flag(const struct option_arg *arg)
{
	*(int *)arg->to = 1;
	return NULL;
}

const char *option_text(const struct option_arg *arg)
{
	*(const char **)arg->to = arg->value;
	return arg->value[0] ? NULL : arg->def->expected;
}

const char *option_uint(const struct option_arg *arg)
{
	static char refusal[80];
	const struct option_def *def = arg->def;
	int64_t number;

	if (arg->value[0] == '-' || option_number(arg->value, def->min, def->max, &number) != 0) {
		snprintf(refusal, sizeof refusal, "expected a number from %lld to %lld", (long long)def->min,
			 (long long)def->max);
		return def->expected ? def->expected : refusal;
	}
	if (def->size == sizeof(uint32_t))
		*(uint32_t *)arg->to = (uint32_t)number;
	else
		*(uint64_t *)arg->to = (uint64_t)number;
	return NULL;
}

/* The short form of an option; 0: it has none. */
static int letter_of(const struct option_def *def)
{
	const char *at = strstr(def->help, "(-");

	return at && at[2] && at[3] == ')' ? at[2] : 0;
}

/*
 * A word that starts with a dash stays with the word before it, so that no wrapped line looks like an option line.
 * "(default:" stays with the word after it.
 */
static int word_length(const char *text)
{
	static const char mark[] = "(default:";
	size_t len = strspn(text, " ");

	if (strncmp(text + len, mark, strlen(mark)) == 0)
		len += strlen(mark);
	do {
		len += strspn(text + len, " ");
		len += strcspn(text + len, " \n");
	} while (text[len + strspn(text + len, " ")] == '-');
	return (int)len;
}

/* Prints one line of text, starting at column and wrapping to indent. Returns the text after that line. */
static const char *print_wrapped(const char *text, int column, int indent)
{
	for (int first = 1; *text && *text != '\n'; first = 0) {
		int len = word_length(text);

		if (!first && column + len > OPTIONS_HELP_WIDTH) {
			text += strspn(text, " ");
			len = word_length(text);
			column = printf("\n%*s", indent, "") - 1;
		}
		column += printf("%.*s", len, text);
		text += len;
	}
	putchar('\n');
	return text + (*text == '\n');
}

static void print_option(const struct options *o, const struct option_def *def)
{
	const char *rest = def->help;
	char text[HELP_TEXT_MAX];
	int column = printf("  ");

	for (const struct option_help *other = o->helps; other && other->name; other++)
		if (strcmp(other->name, def->name) == 0)
			rest = other->help;
	if (letter_of(def)) {
		const char *mark = strstr(def->help, "(-");
		int before = (int)(mark - def->help) - (mark > def->help && mark[-1] == ' ');

		snprintf(text, sizeof text, "%.*s%s", before, def->help, mark + strlen("(-f)"));
		rest = text;
		column += printf("-%c, ", letter_of(def));
	}
	column += printf("--%s%s%s", def->name, def->value ? " " : "", def->value ? def->value : "");
	column += printf("  %*s", column + 2 < HELP_COLUMN ? HELP_COLUMN - column - 2 : 0, "");
	for (rest = print_wrapped(rest, column, HELP_COLUMN); *rest;)
		rest = print_wrapped(rest, printf("%*s", HELP_COLUMN, ""), HELP_COLUMN);
}

/* Prints the options of a group that are not marked in shown, and marks them. Returns how many it printed. */
static size_t print_group(const struct options *o, const struct option_group *group, char *shown)
{
	size_t count = 0, len;

	for (const char *name = group->names; *name; name += len + strspn(name + len, " ")) {
		len = strcspn(name, " ");
		for (size_t i = 0; i < o->count; i++) {
			if (shown[i] || strncmp(o->defs[i].name, name, len) != 0 || o->defs[i].name[len])
				continue;
			if (count++ == 0)
				printf("\n%s:\n", group->title);
			print_option(o, &o->defs[i]);
			shown[i] = 1;
		}
	}
	return count;
}

static void print_examples(const struct option_example *examples)
{
	printf("\nExamples:\n");
	for (const struct option_example *example = examples; example->text; example++) {
		char text[HELP_TEXT_MAX];

		snprintf(text, sizeof text, "%s:", example->text);
		print_wrapped(text, printf("  "), 3);
		for (const char *line = example->command; *line; line += *line == '\n') {
			int len = (int)strcspn(line, "\n");

			printf("    %.*s\n", len, line);
			line += len;
		}
	}
}

static void help(const struct options *o)
{
	char shown[OPTIONS_MAX] = { 0 };
	size_t grouped = 0;

	if (o->brief) {
		fputs(o->brief, stdout);
		return;
	}
	printf("usage: %s [OPTION]...%s%s\n", o->program, o->operands[0] ? " " : "", o->operands);
	for (const char *text = o->summary; *text;)
		text = print_wrapped(text, 0, text[0] == ' ' ? 4 : 0);
	if (o->examples && o->examples->text)
		print_examples(o->examples);
	for (const struct option_group *group = o->groups; group && group->title; group++)
		grouped += print_group(o, group, shown);
	printf("\n%s:\n", grouped ? "Other options" : "Options");
	for (size_t i = 0; i < o->count; i++)
		if (!shown[i])
			print_option(o, &o->defs[i]);
	for (size_t i = 0; i < BUILTINS; i++)
		print_option(o, &builtins[i]);
}

static const char *name_at(const struct options *o, size_t i)
{
	return i < o->count ? o->defs[i].name : builtins[i - o->count].name;
}

/* Lists the options whose names start with the prefix, and returns their number. A list that is too long is cut. */
static size_t list_completions(const struct options *o, const char *prefix, char ret_list[HELP_TEXT_MAX])
{
	size_t count = 0;

	ret_list[0] = '\0';
	for (size_t i = 0; i < o->count + BUILTINS; i++) {
		const size_t len = strlen(ret_list);

		if (strncmp(name_at(o, i), prefix, strlen(prefix)) == 0)
			snprintf(ret_list + len, HELP_TEXT_MAX - len, "%s--%s", count++ ? ", " : "", name_at(o, i));
	}
	return count;
}

static int unknown(const struct options *o, const char *word)
{
	const char *name = word + strspn(word, "-");
	int len = (int)strcspn(word, "="); /* The value may be a password. */
	char bare[64], completions[HELP_TEXT_MAX];
	struct nearest near = { bare, NULL, 0 };

	snprintf(bare, sizeof bare, "%.*s", len, word);
	if (o->advise && o->advise(bare))
		return options_refuse(o->program, "unknown option %s (%s)", bare, o->advise(bare));
	snprintf(bare, sizeof bare, "%.*s", (int)strcspn(name, "="), name);
	if (name == word + 2 && bare[0] && list_completions(o, bare, completions) > 1)
		return options_refuse(o->program, "option --%s is ambiguous (it matches %s)", bare, completions);
	if (name == word + 1 && name[0] && !name[1 + strspn(name + 1, "0123456789")])
		bare[1] = '\0'; /* -j2 is the option -j with a value. */
	for (size_t i = 0; i < o->count + BUILTINS; i++)
		nearest_try_typed(&near, name_at(o, i));
	if (near.best)
		return options_refuse(o->program, "unknown option %.*s (did you mean --%s?)", len, word, near.best);
	return options_refuse(o->program, "unknown option %.*s", len, word);
}

/* The number of the option that a letter stands for, or the letter itself: nobody's. */
static int option_of(const struct options *o, int letter)
{
	for (size_t i = 0; letter && i < o->count; i++)
		if (letter_of(&o->defs[i]) == letter)
			return OPTION_FIRST + (int)i;
	return letter;
}

/* What getopt_long takes as letters: ours, with a colon behind those that need a value. */
static void short_options(const struct options *o, char *text)
{
	text += sprintf(text, "+:hV");
	for (size_t i = 0; i < o->count; i++)
		if (letter_of(&o->defs[i]))
			text += sprintf(text, "%c%s", letter_of(&o->defs[i]), o->defs[i].value ? ":" : "");
}

int options_is_expectation(const char *refusal)
{
	return strncmp(refusal, "expected", strlen("expected")) == 0; /* text-match: it decides only the grammar */
}

/* Whoever reads "expected a number" in a log wants to know what there was instead. */
static int refuse_value(const struct options *o, const struct option_def *def, const char *refusal)
{
	if (optarg && strlen(optarg) <= SHOWN_MAX && options_is_expectation(refusal))
		return options_refuse(o->program, "--%s: %s, not \"%s\"", def->name, refusal, optarg);
	return options_refuse(o->program, "--%s: %s", def->name, refusal);
}

/* The user may not know that word abbreviates the option, and may expect the meaning that it has in another program. */
static int refuse_abbreviated(const struct options *o, const struct option_def *def, const char *word,
			      const char *refusal)
{
	char bare[64];
	const char *advice;

	snprintf(bare, sizeof bare, "%.*s", (int)strcspn(word, "="), word);
	advice = o->advise && strcmp(bare + strspn(bare, "-"), def->name) != 0 ? o->advise(bare) : NULL;
	if (!advice)
		return refuse_value(o, def, refusal);
	return options_refuse(o->program, "%s is short for --%s: %s (%s)", bare, def->name, refusal, advice);
}

/* One option that getopt_long found: 0 to go on, or options_parse()'s result. */
static int apply(const struct options *o, int found, const char *word)
{
	const struct option_def *def;
	const char *refusal;
	int missing = found == ':' ? option_of(o, optopt) : 0;

	found = option_of(o, found);
	if (found == OPTION_HELP) {
		help(o);
		return -1;
	}
	if (found == OPTION_VERSION) {
		printf("%s (libdtss) %s\n", o->program, dtss_version());
		return -1;
	}
	if (missing >= OPTION_FIRST)
		return -1 - options_refuse(o->program, "--%s needs a value: %s", o->defs[missing - OPTION_FIRST].name,
					   o->defs[missing - OPTION_FIRST].value);
	if (found == '?' && optopt >= OPTION_FIRST)
		return -1 -
		       options_refuse(o->program, "--%s does not take a value", o->defs[optopt - OPTION_FIRST].name);
	if (found < OPTION_FIRST)
		return -1 - unknown(o, word);
	def = &o->defs[found - OPTION_FIRST];
	refusal =
		(o->set ? o->set : def->set)(&(struct option_arg){ def, optarg, o->ctx, (char *)o->ctx + def->offset });
	if (refusal && strncmp(word, "--", 2) == 0)
		return -1 - refuse_abbreviated(o, def, word, refusal);
	return refusal ? -1 - refuse_value(o, def, refusal) : 0;
}

int options_parse(const struct options *o, int argc, char **argv)
{
	struct option table[OPTIONS_MAX + 3] = { { 0 } };
	char letters[2 * OPTIONS_MAX + 8];
	int found, rc;

	if (o->count > OPTIONS_MAX)
		abort();
	short_options(o, letters);
	for (size_t i = 0; i < o->count; i++) {
		if (!o->defs[i].set)
			abort(); /* A row without a setter fails on every run, not only when the option is used. */
		table[i] = (struct option){ o->defs[i].name, o->defs[i].value ? required_argument : no_argument, NULL,
					    OPTION_FIRST + (int)i };
	}
	table[o->count] = (struct option){ "help", no_argument, NULL, OPTION_HELP };
	table[o->count + 1] = (struct option){ "version", no_argument, NULL, OPTION_VERSION };
	optind = 0; /* begins anew: sub-commands parse what is left */
	do {
		int at = optind > 0 ? optind : 1;

		if (o->negative_operands && at < argc && argv[at][0] == '-' && strspn(argv[at] + 1, "0123456789") > 0)
			return at;
		found = getopt_long(argc, argv, letters, table, NULL);
		if (found == -1)
			return optind;
		rc = apply(o, found, at < argc ? argv[at] : "");
	} while (rc == 0);
	return rc;
}
