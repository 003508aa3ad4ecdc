/* SPDX-License-Identifier: MIT */
#include "dtss/run/each.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>
#include "common/os/libc.h"
#include "common/saved.h"
#include "common/text_file.h"
#include "dtss/client/refusal.h"
#include "dtss/view/view.h"
#include "dtss/workflow/reader.h"

#define EACH_BYTES_MAX 250000 /* This leaves 11 KiB of an array's specification for the command and the options. */
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
/* The first words of commands in sqlite3 and duckdb. A space follows each. */
#define FILE_COMMANDS ".backup .import .once .open .output .read .restore .save "
#define SQL_STATEMENTS                                                                                                 \
	"abort alter analyse analyze attach begin call checkpoint comment commit copy create deallocate delete desc "  \
	"describe detach drop end execute explain export force from import insert install load merge pivot pragma "    \
	"prepare reindex release replace reset rollback savepoint select set show start summarize table truncate "     \
	"unpivot update use vacuum values with "

static struct {
	const char *last_end; /* of the latest item on the command line; NULL: there is no --each */
	size_t count, len;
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

const char *each_misread_file(char **words, int count)
{
	for (int i = 1; items.last_end && i < count; i++)
		if (strchr(words[i - 1], '\0') == items.last_end)
			return words[i][0] == '-' && strcmp(words[i], "--") != 0 && access(words[i], F_OK) == 0 ?
				       words[i] :
				       NULL;
	return NULL;
}

static void read_input(void)
{
	char *text, *line;
	size_t len, number = 1;

	items.count = items.len = 0;
	if (text_file_read(NULL, JOBS_BYTES_MAX, &text, &len, &items.problem) != 0)
		return;
	for (char *rest = text; !items.problem.sentence[0] && (line = strsep(&rest, "\n")); number++) {
		if (!saved_is_utf8(line))
			problem_set(&items.problem, DTSS_E_INVALID, "stdin:%zu: " TEXT_FILE_NOT_UTF8, number);
		else if (line[strspn(line, " \t\r")])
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
	if (items.problem.sentence[0]) {
		say("--each: %s", items.problem.sentence);
		return -1;
	}
	if (items.count == 0 && refuse_request(cli->task, DTSS_WARNING_NO_RESULT,
					       "--each: standard input has no items; its writer may have failed") != 0)
		return -1;
	if (items.count == 0)
		return EACH_NOTHING;
	if (json_object_set_new(cli->task, "array", json_sprintf("0-%zu", items.count - 1)) != 0 ||
	    json_object_set_new(cli->task, "items", json_stringn(items.text, items.len)) != 0)
		return out_of_memory();
	return 0;
}

/* ---- the command ---- */

/* Returns the length of a {/} or {/.} at this position of the word, or 0. */
static size_t base_placeholder_len(const char *word, const char *at)
{
	if (at > word && at[-1] == '$')
		return 0; /* It has always been plain text there. */
	if (strncmp(at, "{/}", 3) == 0)
		return 3;
	if (strncmp(at, "{/.}", 4) == 0)
		return 4;
	return 0;
}

static int has_base_placeholder(const char *word)
{
	for (const char *at = word; *at; at++)
		if (base_placeholder_len(word, at))
			return 1;
	return 0;
}

/* A digit in braces is also common in HEAD@{1}, [a-z]{2} and "{0} {1}". before is the character in front of the braces. */
static int is_numbered_placeholder(const char *word, int before, char digit)
{
	if (strstr(word, "{0}") || strchr(word, '\\'))
		return 0;
	return digit == '1' ? !strchr("@])", before) : before == '/';
}

/* Finds the other placeholders of GNU parallel. ${1} is not one of them. */
static int has_foreign_placeholder(const char *word)
{
	for (const char *at = word; (at = strchr(at, '{')); at++) {
		const size_t digits = strspn(at + 1, "123456789"), marks = strspn(at + 1 + digits, "./#%");
		const int before = at > word ? at[-1] : '/';

		if (at[1 + digits + marks] != '}' || before == '$' || strncmp(at, "{.}", 3) == 0 ||
		    base_placeholder_len(word, at))
			continue;
		if (marks > 0 || (digits == 1 && is_numbered_placeholder(word, before, at[1])))
			return 1;
	}
	return 0;
}

static int ends_with_script(const json_t *task)
{
	json_t *words = json_pack("[s]", task_text(task, "entrypoint"));
	const int ends = json_array_extend(words, json_object_get(task, "argv")) == 0 &&
			 script_position(words) + 1 == json_array_size(words);

	json_decref(words);
	return ends;
}

/* The scheduler applies the same check, but its response does not number the item. */
static int check_items(const json_t *task)
{
	struct dtss_task_spec spec;
	struct json_reader r = { 0 };
	struct dtss_problem found;
	const int is_refused = json_read_task(&r, task, &spec) == 0 && dtss_spec_check(&spec, &found) != 0 &&
			       strcmp(found.field, "items") == 0;

	if (is_refused)
		say("--each: item %zu: expected %s", found.index + 1, found.expected);
	json_reader_fini(&r);
	return -is_refused;
}

/* Returns the quote that is open after this character of code, or 0. */
static int quote_after(int quote, int c)
{
	if (quote)
		return c == quote ? 0 : quote;
	return c == '\'' || c == '"' ? c : 0;
}

/* Returns 1 if this line of the items ends the string around it or, outside a string, leaves one open or adds a statement. */
static int breaks_out(const char *item, int around, int is_sql, int drops_extension)
{
	int quote = around, is_escaped = 0;

	for (const char *at = item; *at != '\n'; at++) {
		at += *at == '\\'; /* This backslash belongs to the format of the items. */
		if (is_sql && quote && at[0] == quote && at[1] == quote)
			at++;
		else if (!is_escaped)
			quote = quote_after(quote, *at);
		is_escaped = !is_sql && !is_escaped && *at == '\\';
		if (is_escaped && drops_extension && at[1] == '.')
			return 1;
		if (!quote && (around || (*at == ';' && at[1] != '\n')))
			return 1;
	}
	return quote != around || is_escaped;
}

static int starts_with_one_of(const char *text, const char *words)
{
	const size_t len = strspn(text, "." LETTERS);

	for (const char *word = words; *word; word += strcspn(word, " ") + 1)
		if (strncasecmp(word, text, len) == 0 && word[len] == ' ')
			return 1;
	return 0;
}

/*
 * Returns 1 if the item at this placeholder stays one operand of a dot command that takes files. Such a command knows quotes
 * only at the start of an operand, but it runs an operand that starts with a bar, and old shells put a table's name into SQL.
 */
static int stays_file_name(const char *item, const char *code, const char *placeholder)
{
	const char *rest = placeholder + strcspn(placeholder, " \t"), *next = rest + strspn(rest, " \t");
	const int may_name_table = starts_with_one_of(code, ".import ") && (!*next || *next == '-');
	const size_t len = strcspn(item, "\n");

	if (!starts_with_one_of(code, FILE_COMMANDS) || strpbrk(code, "|\\") || strchr("'\"", item[0]))
		return 0;
	return strcspn(item, " \t\v\f\r\n|\\") == len && (!may_name_table || strcspn(item, ";\"\n") == len);
}

/* Returns 1 if the item at this placeholder starts a file name with a bar, which a dot command runs as a shell command. */
static int starts_pipe(const char *item, const char *code, const char *placeholder)
{
	return item[0] == '|' && starts_with_one_of(code, FILE_COMMANDS) && strchr(" \t'\"", placeholder[-1]);
}

static int becomes_code(const char *item, const char *code, const char *placeholder, int quote, int is_sql)
{
	if (is_sql && starts_pipe(item, code, placeholder))
		return 1;
	if (is_sql && !quote && stays_file_name(item, code, placeholder))
		return 0;
	return breaks_out(item, quote, is_sql, placeholder[1] == '.');
}

static int check_code(const char *code, int is_sql)
{
	int quote = 0;

	if (has_base_placeholder(code)) {
		say("--each: {/} and {/.} cannot be a part of code; pass them as arguments");
		return -1;
	}
	for (const char *at = code; *at; at++) {
		const int is_placeholder = strncmp(at, "{}", 2) == 0 || strncmp(at, "{.}", 3) == 0;
		const char *item = items.text;

		for (size_t i = 1; is_placeholder && i <= items.count; i++, item = strchr(item, '\n') + 1)
			if (becomes_code(item, code, at, quote, is_sql)) {
				say("--each: item %zu would end its string or statement and run as code; "
				    "pass it outside the code, or read $DTSS_ITEM",
				    i);
				return -1;
			}
		if (!is_sql && at[0] == '\\' && at[1])
			at++;
		else
			quote = quote_after(quote, *at);
	}
	return 0;
}

/* Returns 1 if the argument starts with a word that no SQL statement starts with, and that no item can complete. */
static int is_prose(const char *text)
{
	const size_t len = strspn(text, LETTERS);

	return len > 0 && strchr(" :,", text[len]) && !starts_with_one_of(text, SQL_STATEMENTS);
}

/* Checks code that the scheduler does not know: SQL, which has a space unlike most file names, and python -c after uv or the like. */
static int check_other_code(const json_t *argv)
{
	int in_sql = 0, may_be_in_sql = 0, in_python = 0, follows_c = 0, follows_option = 0;
	json_t *value;
	size_t i;

	json_array_foreach (argv, i, value) {
		const char *word = json_string_value(value), *name = path_last_part(word);
		const int is_sql = strchr(word, ' ') && (in_sql || (may_be_in_sql && !is_prose(word)));
		const int names_sql_shell = strcmp(name, "sqlite3") == 0 || strcmp(name, "duckdb") == 0;

		if ((follows_c || is_sql) && check_code(word, !follows_c) != 0)
			return -1;
		follows_c = in_python && word[0] == '-' && word[1] != '-' && word[strlen(word) - 1] == 'c';
		in_python = strncmp(name, "python", strlen("python")) == 0 || (in_python && word[0] == '-');
		in_sql |= names_sql_shell && !follows_option;
		may_be_in_sql |= names_sql_shell; /* Compare env -i sqlite3 with report --engine duckdb. */
		follows_option = word[0] == '-' && strcmp(word, "--") != 0;
	}
	return 0;
}

/* Writes a word for a shell whose $1 is the item, and whose $2 is the item without its extension. */
static void write_shell_word(FILE *out, const char *word)
{
	const char *quote = word[0] && !word[strspn(word, LETTERS "0123456789_+=:,./-")] ? "" : "\"";

	fprintf(out, " %s", quote);
	for (const char *at = word; *at; at++) {
		const int is_base = base_placeholder_len(word, at) > 0;

		if (is_base || strncmp(at, "{}", 2) == 0 || strncmp(at, "{.}", 3) == 0) {
			at = strchr(at, '}');
			fprintf(out, "${%c%s}", at[-1] == '.' ? '2' : '1', is_base ? "##*/" : "");
		} else {
			fprintf(out, "%s%c", strchr("\"$`\\", *at) ? "\\" : "", *at);
		}
	}
	fputs(quote, out);
}

/*
 * The scheduler knows only {} and {.}, and an array that it has accepted may contain a literal {/}. So a shell removes the
 * directory, which works with every release. The item reaches that shell as an argument, never as code.
 */
static int wrap_in_shell(json_t *task, const json_t *argv)
{
	char *script = NULL;
	size_t len;
	FILE *out = open_memstream(&script, &len);
	int rc = -1;

	for (size_t i = 0; out && i < json_array_size(argv); i++)
		write_shell_word(out, json_string_value(json_array_get(argv, i)));
	if (out && fclose(out) == 0)
		rc = json_object_set_new(task, "argv",
					 json_pack("[sss+sss]", "/bin/sh", "-c", "exec", script, "sh", "{}", "{.}"));
	free(script);
	return rc == 0 ? 0 : out_of_memory();
}

/* The scheduler's rules for items in code apply to {/} as they do to {}, so they are checked with a {} behind it. */
static int complete_base_names(json_t *task)
{
	json_t *argv = json_object_get(task, "argv"), *probe = json_deep_copy(task), *value;
	size_t i;
	int rc;

	json_array_foreach (argv, i, value)
		if (has_base_placeholder(json_string_value(value)))
			(void)json_array_set_new(json_object_get(probe, "argv"), i,
						 json_sprintf("%s{}", json_string_value(value)));
	rc = check_items(probe);
	json_decref(probe);
	if (rc == 0 && json_object_get(task, "image"))
		say("--each: {/} and {/.} need a shell, so they cannot be combined with --image");
	return rc != 0 || json_object_get(task, "image") || check_other_code(argv) != 0 ? -1 :
											  wrap_in_shell(task, argv);
}

/* Returns 1 if the script expands a parameter whose name is one of these characters. In single quotes, $0 may be awk's. */
static int expands_one_of(const char *script, const char *names)
{
	int quote = 0;

	for (const char *at = script; *at; at++) {
		if (quote != '\'' && *at == '$' && strspn(at + 1 + (at[1] == '{'), names) > 0)
			return 1;
		if (quote != '\'' && *at == '\\' && at[1])
			at++;
		else
			quote = quote_after(quote, *at);
	}
	return 0;
}

/* The first argument after a script is $0, as users of xargs know, but the item is to be $1. */
static int append_item(json_t *task, json_t *argv)
{
	const char *script = json_string_value(json_array_get(argv, json_array_size(argv) - 1));
	const int follows_script = ends_with_script(task);

	if (follows_script && script && expands_one_of(script, "0") && !expands_one_of(script, "1@*") &&
	    refuse_request(task, DTSS_WARNING_MISPLACED_ARGUMENT,
			   "--each: the script reads $0, which is \"sh\"; write $1 for the item") != 0)
		return -1;
	if (follows_script && json_array_append_new(argv, json_string("sh")) != 0)
		return out_of_memory();
	return json_array_append_new(argv, json_string("{}")) == 0 ? 0 : out_of_memory();
}

/* With a {} for the item, a count in the pattern of grep, as in a{1}, is no placeholder. */
static int check_foreign_placeholders(const json_t *task, const json_t *argv)
{
	const char *program = json_string_value(json_array_get(argv, 0));

	if (program && strcmp(path_last_part(program), "grep") == 0 && json_lists(task, "argv", "{}"))
		return 0;
	for (size_t i = 0; i < json_array_size(argv); i++) {
		const char *word = json_string_value(json_array_get(argv, i));

		if (has_foreign_placeholder(word))
			return refuse_request(
				task, DTSS_WARNING_LITERAL_VALUE,
				"--each has only the placeholders {}, {.}, {/} and {/.}, so it cannot complete \"%.64s\"",
				word);
	}
	return 0;
}

/* The scheduler refuses every {} in a script, but its message does not help with the one that find is to get. */
static int check_find(const json_t *task, const json_t *argv)
{
	const size_t position = script_position(argv);
	const char *script = position > 0 ? json_string_value(json_array_get(argv, position)) : "";
	const char *action = strstr(script, " -exec");

	if (!action || !strstr(action, "{}"))
		return 0;
	return refuse_request(task, REFUSE_ALWAYS,
			      "--each would replace the {} of find -exec, and run the item as code; "
			      "in the script, write \\{\\} for find's placeholder and \"$1\" for the item");
}

int each_complete(json_t *task)
{
	json_t *argv = json_object_get(task, "argv"), *value;
	int uses_item = 0, uses_base = 0;
	size_t i;

	if (!items.last_end)
		return 0;
	json_array_foreach (argv, i, value) {
		const char *word = json_string_value(value);

		uses_item |= has_placeholder(word) || strstr(word, "DTSS_ITEM");
		uses_base |= has_base_placeholder(word);
	}
	if (check_foreign_placeholders(task, argv) != 0 || check_find(task, argv) != 0)
		return -1;
	if (uses_base)
		return complete_base_names(task);
	if (!uses_item && append_item(task, argv) != 0)
		return -1;
	return check_items(task) != 0 ? -1 : check_other_code(argv);
}
