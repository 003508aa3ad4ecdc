/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/reader.h"

#include <stdlib.h>
#include <string.h>
#include "common/names.h"
#include "common/text.h"

/* Turns a script into a command. The script's first line decides, then "shell", and otherwise /bin/sh runs it. */

#define BLANKS " \t\r\n"

static const char *word_at(const json_t *words, size_t i)
{
	const char *word = json_string_value(json_array_get(words, i));

	return word ? word : "";
}

static const char *base_name(const char *path)
{
	return strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
}

static int is_shell(const char *program)
{
	static const char *const shells[] = { "sh", "bash", "dash", "ash", "ksh", "mksh", "zsh" };

	return names_include(shells, sizeof shells / sizeof shells[0], base_name(program));
}

/* Returns 1 if the word is a cluster of short options, such as -euc, that includes the letter. */
static int has_option(const char *word, char letter)
{
	return word[0] == '-' && word[1] != '-' && memchr(word, letter, strcspn(word, BLANKS ";"));
}

/* The shell may follow another program, as in [timeout, 5, bash, -o, pipefail, -c, SCRIPT]. */
size_t script_position(const json_t *argv)
{
	int in_shell = 0, has_script = 0;

	for (size_t i = 0; i < json_array_size(argv); i++) {
		const char *word = word_at(argv, i);

		if (in_shell && (word[0] == '-' || word[0] == '+')) {
			has_script |= has_option(word, 'c');
			i += word[1] != '-' && strchr("oO", word[strlen(word) - 1]);
		} else if (has_script) {
			return i;
		} else {
			in_shell = is_shell(word);
		}
	}
	return 0;
}

json_t *script_words(const char *text, size_t len)
{
	json_t *words = json_array();

	for (size_t at = strspn(text, BLANKS); at < len && json_array_size(words) <= DTSS_ARGC_MAX;
	     at += strspn(text + at, BLANKS)) {
		size_t word = strcspn(text + at, BLANKS);

		json_array_append_new(words, json_stringn(text + at, word));
		at += word;
	}
	return words;
}

int script_has_shebang(const char *text)
{
	return strncmp(text + strspn(text, BLANKS), "#!", 2) == 0;
}

/* ---- scripts that continue after a failure ---- */

static int sets_errexit(const char *text)
{
	for (const char *at = text; (at = strstr(at, "set ")); at++) {
		if (at > text && !strchr(BLANKS ";", at[-1]))
			continue;
		for (at += strlen("set"); *at == ' '; at += strcspn(at, BLANKS ";")) {
			at += strspn(at, " ");
			if (has_option(at, 'e') || strncmp(at, "errexit", strlen("errexit")) == 0)
				return 1;
		}
		if (!*at)
			break;
	}
	return 0;
}

/* Returns 1 for a line such as day=$1 or text="a b", which runs no command. last points to its last character. */
static int is_assignment(const char *line, const char *last)
{
	const char *value = line + strspn(line, IDENTIFIER) + 1;

	if (value[-1] == '=' && (*value == '"' || *value == '\''))
		return value + 1 + strcspn(value + 1, "\"'`(") == last && *last == *value;
	return value[-1] == '=' && value + strcspn(value, BLANKS "\"'`(;|&\\") == last + 1;
}

/* Returns 1 if the command starts with one of the words, each of which has a space on both sides. */
static int starts_with(const char *command, const char *words)
{
	char word[16];

	command += strspn(command, BLANKS);
	snprintf(word, sizeof word, " %.*s ", (int)strcspn(command, BLANKS ";|&<>"), command);
	return strstr(words, word) != NULL;
}

/* Returns the end of a simple command. Quotes and parentheses hide operators. */
static const char *command_end(const char *at)
{
	char quote = 0;

	for (int depth = 0; *at && (quote || depth > 0 || (!strchr("\n;|", *at) && strncmp(at, "&&", 2) != 0)); at++) {
		if ((*at == '\\' && quote != '\'' && at[1]) || (*at == '>' && at[1] == '|'))
			at++;
		else if (*at == quote || (!quote && strchr("'\"`", *at)))
			quote = (char)(quote ? 0 : *at);
		else if (!quote && strchr(BLANKS, *at) && at[1] == '#')
			at += strcspn(at + 1, "\n");
		else if (!quote)
			depth += (*at == '(') - (*at == ')');
	}
	return at;
}

/* Returns the end of a line of commands, including quoted newlines and a here-document. */
static const char *line_end(const char *line)
{
	const char *end = command_end(line), *mark;
	size_t len;

	while (*end && *end != '\n')
		end = command_end(end + strspn(end, ";|&"));
	mark = memmem(line, (size_t)(end - line), "<<", 2);
	if (!mark || mark[2] == '<')
		return end;
	mark += strspn(mark, "<- '\"\\");
	len = strspn(mark, IDENTIFIER);
	for (const char *at = end; len > 0 && (at = strchr(at, '\n'));) {
		at += strspn(at, "\n\t");
		if (strncmp(at, mark, len) == 0 && (at[len] == '\n' || !at[len]))
			return at + len;
	}
	return end;
}

/* Returns 1 for a line that cannot fail, or that handles its failure. last points to its last character. */
static int is_safe_line(const char *line, const char *last)
{
	const size_t len = (size_t)(last + 1 - line);

	if (memmem(line, len, "|| exit", strlen("|| exit")) || memmem(line, len, "|| true", strlen("|| true")))
		return 1;
	return is_assignment(line, last) ||
	       (starts_with(line, " echo printf set export unset umask trap ") && strcspn(line, ";|&>`(") >= len);
}

/* A line that ends with an operator or a backslash continues on the next line. */
static int has_several_commands(const char *text)
{
	int complete = 0, started = 0;

	for (text += strspn(text, BLANKS); *text; text += strspn(text, BLANKS)) {
		size_t len = text[0] == '#' ? strcspn(text, "\n") : (size_t)(line_end(text) - text), last = len - 1;

		while (strchr(BLANKS, text[last]))
			last--;
		if (text[0] != '#' && complete)
			return 1;
		started |= text[0] != '#' && !is_safe_line(text, text + last);
		if (text[0] != '#' && started)
			complete = !strchr("\\|", text[last]) && !(last > 0 && strncmp(text + last - 1, "&&", 2) == 0);
		text += len;
	}
	return 0;
}

/* Returns 1 if a command that may well fail is followed by | or ;. A script with control structures handles failures itself. */
static int hides_failure(const char *text, int checks_lists, int checks_pipes)
{
	checks_lists |= sets_errexit(text);
	checks_pipes |= strstr(text, "pipefail") != NULL;
	if (strstr(text, "$?") || strstr(text, "<<"))
		return 0;
	for (const char *at = text, *end; *(at += strspn(at, BLANKS)); at = end + strspn(end, ";|&")) {
		end = *at == '#' ? at + strcspn(at, "\n") : command_end(at);
		if (starts_with(at, " if for while until case { ! "))
			return 0;
		if (at[strspn(at, IDENTIFIER)] == '=' && at + strcspn(at, BLANKS) >= end)
			continue;
		if (starts_with(
			    at,
			    " echo printf true : yes seq date sleep set export unset umask trap exit rm mkdir touch "))
			continue;
		if (*end == '|' ? end[1] != '|' && !checks_pipes :
				  *end == ';' && !checks_lists && !starts_with(end + 1, "  # exit true false "))
			return 1;
	}
	return 0;
}

int script_hides_failure(const json_t *argv)
{
	const size_t position = script_position(argv);
	int checks_lists = 0, checks_pipes = 0;

	for (size_t i = 1; i < position; i++) {
		checks_lists |= has_option(word_at(argv, i), 'e') || strcmp(word_at(argv, i), "errexit") == 0;
		checks_pipes |= strcmp(word_at(argv, i), "pipefail") == 0;
	}
	return position > 0 && hides_failure(word_at(argv, position), checks_lists, checks_pipes);
}

/* ---- interpreters ---- */

/* Skips a leading "env" with its options and variables. */
static const char *interpreter_of(const json_t *words)
{
	size_t i = strcmp(base_name(word_at(words, 0)), "env") == 0;

	while (i > 0 && (word_at(words, i)[0] == '-' || strchr(word_at(words, i), '=')))
		i++;
	return base_name(word_at(words, i));
}

/* Returns the option that takes a script, or NULL. It differs between programs: "perl -c" only checks the syntax. */
static const char *script_option(const char *interpreter)
{
	if (is_shell(interpreter) || strncmp(interpreter, "python", strlen("python")) == 0)
		return "-c";
	return strcmp(interpreter, "node") == 0 || strcmp(interpreter, "nodejs") == 0 ? "-e" : NULL;
}

/* Other interpreters get a file name, as they do from the kernel. A here-document leaves no file behind. */
static json_t *command_with_file(json_t *words, const char *text)
{
	unsigned long long mark = text_hash(TEXT_HASH, text, strlen(text));
	json_t *wrapper = json_sprintf("exec \"$@\" /dev/fd/9 9<<'END_%llx'\n%s\nEND_%llx\n", mark, text, mark);
	json_t *argv = json_pack("[s,s,o,s]", "/bin/sh", "-c", wrapper, "sh");

	json_array_extend(argv, words);
	return argv;
}

static json_t *command_of(json_t *words, const char *text)
{
	const char *option = script_option(interpreter_of(words)), *last = word_at(words, json_array_size(words) - 1);
	json_t *argv;

	if (!option && strcmp(last, "-c") != 0 && strcmp(last, "-e") != 0)
		return command_with_file(words, text);
	argv = json_copy(words);
	if (strcmp(last, "-") == 0 || strcmp(last, "--") == 0)
		json_array_remove(argv, json_array_size(argv) - 1);
	if (option && !(has_option(last, option[1]) && last[strlen(last) - 1] == option[1]))
		json_array_append_new(argv, json_string(option));
	json_array_append_new(argv, json_string(text));
	return argv;
}

void script_quote(FILE *out, const char *text)
{
	fputc('\'', out);
	for (; *text; text++)
		fputs(*text == '\'' ? "'\\''" : (char[]){ *text, '\0' }, out);
	fputc('\'', out);
}

json_t *script_for_sh(const json_t *argv)
{
	char *text = NULL;
	json_t *script;
	size_t len = 0;
	FILE *out;

	if (json_array_size(argv) == 3 && strcmp(word_at(argv, 0), "/bin/sh") == 0 &&
	    strcmp(word_at(argv, 1), "-c") == 0)
		return json_incref(json_array_get(argv, 2));
	out = open_memstream(&text, &len);
	if (!out)
		tree_out_of_memory();
	for (size_t i = 0; i < json_array_size(argv); i++) {
		fputs(i == 0 ? "exec " : " ", out);
		script_quote(out, word_at(argv, i));
	}
	if (fclose(out) != 0)
		tree_out_of_memory();
	script = json_stringn(text, len);
	free(text);
	return script;
}

json_t *script_command(struct workflow *w, const struct node *script, const json_t *shell, int is_test)
{
	const char *text = script->text, *first = text + strspn(text, BLANKS), *rest = first + strcspn(first, "\n");
	int shebang = script_has_shebang(text);
	json_t *words, *checked = NULL, *argv = NULL;

	if (shebang)
		words = script_words(first + 2, (size_t)(rest - first) - 2);
	else if (shell)
		words = json_incref((json_t *)shell);
	else
		words = json_pack("[s]", "/bin/sh");
	if (shebang && (json_array_size(words) == 0 || !rest[strspn(rest, BLANKS)]))
		(void)workflow_wrong(w, script,
				     "expected an interpreter after #! and commands on the following lines; "
				     "write the script below \"run: |\"");
	else
		checked = parameters_text(w, script, is_shell(interpreter_of(words)) ? TEXT_SCRIPT : TEXT_PROGRAM);
	if (checked && !shebang && !shell && has_several_commands(text) && !sets_errexit(text))
		workflow_warn(w, script, DTSS_WARNING_UNCHECKED_COMMAND,
			      "a script with several lines continues after a line fails; start it with \"set -e\", "
			      "or choose a shell, as in \"shell: bash -euo pipefail\"");
	else if (checked && !shebang && !shell && !is_test && hides_failure(text, 0, 0))
		workflow_warn(
			w, script, DTSS_WARNING_UNCHECKED_COMMAND,
			"a pipe or a list has the status of its last command, even if another one fails; write && "
			"in place of ;, or choose a shell, as in \"shell: bash -euo pipefail\"");
	if (checked)
		argv = command_of(words, text);
	json_decref(checked);
	json_decref(words);
	return argv;
}
