/* SPDX-License-Identifier: MIT */
#include "dtss/run/each.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include "common/saved.h"
#include "dtss/tasks/view.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define EACH_BYTES_MAX 250000 /* This leaves 11 KiB of an array's specification for the command and the options. */

static struct {
	const char *last_end; /* of the latest item on the command line; NULL: there is no --each */
	size_t count, len;
	size_t special;                /* the number of the first item that would need quotes in code, or 0 */
	char text[EACH_BYTES_MAX + 4]; /* in the format of the field items */
	struct problem problem;        /* the first one */
} items;

static void add_item(const char *item)
{
	char *error = items.problem.sentence;

	if (error[0])
		return;
	items.count++;
	for (const char *at = item; *at && items.len <= EACH_BYTES_MAX; at++) {
		if (!items.special && !(*at & 0x80) && !isalnum(*at) && !strchr("_./:@+=,-", *at))
			items.special = items.count;
		if (*at == '\n' || *at == '\\')
			items.text[items.len++] = '\\';
		items.text[items.len++] = (char)(*at == '\n' ? 'n' : *at);
	}
	items.text[items.len++] = '\n';
	if (!item[0] || !saved_is_utf8(item))
		snprintf(error, sizeof items.problem.sentence, "item %zu, \"%.100s\", is %s", items.count, item,
			 item[0] ? "not valid UTF-8" : "empty");
	else if (items.count > DTSS_ITEMS_MAX || items.len > EACH_BYTES_MAX)
		snprintf(error, sizeof items.problem.sentence,
			 "the limit is %d items and %d bytes, so only the first %zu items fit; split the list",
			 DTSS_ITEMS_MAX, EACH_BYTES_MAX, items.count - 1);
}

const char *each_set(const struct option_arg *arg)
{
	if (items.last_end)
		return "give this option only once, followed by all items";
	if (arg->value[0] == '-' && arg->value[1])
		return "expected at least one item (put ./ before a file name that starts with a dash)";
	add_item(arg->value);
	items.last_end = strchr(arg->value, '\0');
	return NULL;
}

int each_take(const struct cli *cli, char **words)
{
	if (strchr(words[0], '\0') != items.last_end)
		return 0;
	if (strcmp(words[1], "-") == 0 || strcmp(task_text(cli->given, "each"), "-") == 0)
		snprintf(items.problem.sentence, sizeof items.problem.sentence, "- (stdin) must be the only item");
	add_item(words[1]);
	items.last_end = strchr(words[1], '\0');
	return 1;
}

static void read_input(void)
{
	char *text, *line;
	size_t len;

	items.count = items.len = items.special = 0;
	if (file_read("/dev/stdin", JOBS_BYTES_MAX, &text, &len, &items.problem) != 0)
		return;
	if (strlen(text) != len)
		snprintf(items.problem.sentence, sizeof items.problem.sentence,
			 "standard input has a NUL byte; expected one item per line, in UTF-8");
	for (char *rest = text + (strncmp(text, BYTE_ORDER_MARK, 3) == 0 ? 3 : 0); (line = strsep(&rest, "\n"));) {
		len = strlen(line);
		if (len > 0 && line[len - 1] == '\r')
			line[len - 1] = '\0';
		if (line[strspn(line, " \t\r")])
			add_item(line);
	}
	free(text);
}

static int has_placeholder(const char *text)
{
	return strstr(text, "{}") || strstr(text, "{.}");
}

int each_read(struct cli *cli)
{
	const char *option;
	json_t *value;

	if (!items.last_end)
		return 0;
	json_object_foreach (cli->given, option, value) {
		if (strcmp(option, "array") == 0 || strcmp(option, "on-each") == 0) {
			say("--each cannot be combined with --%s", option);
			return -1;
		}
		if (strcmp(option, "each") != 0 && json_is_string(value) && has_placeholder(json_string_value(value))) {
			say("--each replaces {} and {.} only in the command, not in --%s", option);
			return -1;
		}
	}
	if (!items.problem.sentence[0] && strcmp(task_text(cli->given, "each"), "-") == 0) {
		read_input();
		cli->no_input = 1;
	}
	if (items.problem.sentence[0] || items.count == 0) {
		say("--each: %s", items.problem.sentence[0] ? items.problem.sentence : "standard input has no items");
		return -1;
	}
	if (json_object_set_new(cli->task, "array", json_sprintf("0-%zu", items.count - 1)) != 0 ||
	    json_object_set_new(cli->task, "items", json_stringn(items.text, items.len)) != 0)
		return out_of_memory();
	return 0;
}

/* ---- the command ---- */

/* Each name in the list has a space on both sides. A version, as in python3.11, is ignored. */
static int is_one_of(const char *word, const char *names)
{
	const char *name = basename(word);
	size_t len = strlen(name);
	char padded[16];

	while (len > 0 && strchr("0123456789.", name[len - 1]))
		len--;
	snprintf(padded, sizeof padded, " %.*s ", (int)len, name);
	return strstr(names, padded) != NULL;
}

static int is_shell(const char *word)
{
	return is_one_of(word, " sh ash bash csh dash fish ksh mksh tcsh zsh ");
}

/* Returns the script of a command such as "nice bash -ec SCRIPT", or NULL. */
static const char *shell_script(const json_t *task)
{
	int in_shell = is_shell(task_text(task, "entrypoint")), has_c = 0, is_value = 0;
	const json_t *value;
	size_t i;

	json_array_foreach (json_object_get(task, "argv"), i, value) {
		const char *word = json_string_value(value);

		if (in_shell && (word[0] == '-' || word[0] == '+')) {
			has_c |= word[1] != '-' && strchr(word, 'c');
			is_value = word[1] != '-' && strpbrk(word, "oO");
		} else if (is_value) {
			is_value = 0;
		} else if (has_c) {
			return word;
		} else {
			in_shell = is_shell(word);
		}
	}
	return NULL;
}

static const struct interpreter {
	const char *names;
	const char *option; /* the pattern of the short options that precede code, or NULL if operands are code */
	size_t operands;    /* how many operands it examines */
} interpreters[] = {
	{ " ssh watch ", NULL, SIZE_MAX },
	{ " awk gawk mawk ", NULL, 1 },
	{ " flock ", "-*c", 2 },
	{ " su runuser script psql ", "-*c", SIZE_MAX },
	{ " python ", "-*c", 1 },
	{ " perl ruby node Rscript ", "-*[eE]", 1 },
	{ " php ", "-r", 1 },
};

static int is_plain_operand(const char *word)
{
	return word[0] != '-' && !isdigit((unsigned char)word[0]) && fnmatch("[A-Za-z_]*=*", word, 0) != 0;
}

/* Returns 1 if an argument after argv[at] is code for the interpreter and has a placeholder. */
static int code_has_placeholder(const struct interpreter *in, const json_t *argv, size_t at)
{
	for (size_t operands = 0; ++at < json_array_size(argv) && operands < in->operands;) {
		const char *before = json_string_value(json_array_get(argv, at - 1));
		const char *word = json_string_value(json_array_get(argv, at));
		const int is_code =
			in->option ? (before[0] && before[1] != '-' && fnmatch(in->option, before, 0) == 0) ||
					     strcmp(before, "--command") == 0 || strncmp(word, "--command=", 10) == 0 :
				     in->operands > 1 || strcmp(before, "-v") != 0;

		if (is_code && has_placeholder(word))
			return 1;
		operands += is_plain_operand(word) || (is_code && word[0] != '-');
	}
	return 0;
}

/* Returns the name of a well-known program that would read the item as a part of its code, or NULL. */
static const char *interpreter_of_item(const json_t *argv)
{
	const char *before = "";
	const json_t *value;
	size_t i;

	json_array_foreach (argv, i, value) {
		const char *word = json_string_value(value);

		for (size_t k = 0; k < LENGTH(interpreters); k++)
			if (is_one_of(word, interpreters[k].names) && code_has_placeholder(&interpreters[k], argv, i))
				return word;
		if (is_plain_operand(word) && before[0] != '-' && !is_one_of(before, " flock ") &&
		    !is_one_of(word, " chrt env flock ionice nice nohup stdbuf sudo taskset time timeout "))
			break;
		before = word;
	}
	return NULL;
}

/* Finds those of GNU parallel. A number in braces is also common in ${1}, HEAD@{1}, [a-z]{2} and "{0} {1}". */
static int has_foreign_placeholder(const char *word)
{
	for (const char *at = word; (at = strchr(at, '{')); at++) {
		const size_t digits = strspn(at + 1, "123456789"), marks = strspn(at + 1 + digits, "./#%");
		const int before = at > word ? at[-1] : '/';

		if (at[1 + digits + marks] != '}' || before == '$' || strncmp(at, "{.}", 3) == 0)
			continue;
		if (marks > 0 || (digits == 1 && !strstr(word, "{0}") && !strchr(word, '\\') &&
				  (at[1] == '1' ? !strchr("@])", before) : before == '/')))
			return 1;
	}
	return 0;
}

int each_complete(json_t *task)
{
	json_t *argv = json_object_get(task, "argv"), *value;
	const char *word = "", *script;
	int uses_item = 0;
	size_t i;

	if (!items.last_end)
		return 0;
	json_array_foreach (argv, i, value) {
		word = json_string_value(value);
		uses_item |= has_placeholder(word) || strstr(word, "DTSS_ITEM");
		if (has_foreign_placeholder(word)) {
			say("--each has only the placeholders {} and {.}, so it cannot complete \"%.64s\"", word);
			return -1;
		}
	}
	/* The first argument after a script is $0, but the item is to be $1. */
	if (!uses_item && ((shell_script(task) == word && json_array_append_new(argv, json_string("sh")) != 0) ||
			   json_array_append_new(argv, json_string("{}")) != 0))
		return out_of_memory();
	if (items.special && (word = interpreter_of_item(argv))) {
		say("--each: %s would run item %zu as code, because it contains a space or a special character; "
		    "pass the item outside the code, or read it from $DTSS_ITEM",
		    word, items.special);
		return -1;
	}
	script = shell_script(task);
	if (!script || !has_placeholder(script))
		return 0;
	say("--each: the shell would run the item as code; pass it as an argument instead, as in: "
	    "sh -c 'sort \"$1\" >\"$2\"' sh {} {.}.out");
	return -1;
}
