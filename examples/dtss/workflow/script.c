/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/reader.h"

#include <stdlib.h>
#include <string.h>
#include "common/names.h"
#include "common/shell/parse.h"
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

/* Returns 1 if the part writes to a pipe, and its failure would matter. */
static int is_fallible_writer(const char *script, const struct shell_part *part)
{
	static const char *const harmless[] = { "echo", "printf", "yes" };
	const int is_question = part->reader == SHELL_READER_GREP && part->decides_branch;
	const char *command = script + part->start;
	char program[16];

	if ((part->kind != SHELL_WRITER && part->kind != SHELL_LIST_WRITER) || part->reader == SHELL_READER_IGNORED ||
	    is_question)
		return 0;
	snprintf(program, sizeof program, "%.*s", (int)strcspn(command, BLANKS "|"), command);
	return !names_include(harmless, sizeof harmless / sizeof harmless[0], base_name(program));
}

int script_has_unchecked_pipe(const char *script)
{
	struct shell_parts parts = { 0 };
	int found = 0;

	if (!strstr(script, "pipefail") && shell_parse(script, &parts) == 0)
		for (size_t i = 0; i < parts.count; i++)
			found |= is_fallible_writer(script, &parts.items[i]);
	free(parts.items);
	return found;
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

json_t *script_command(struct workflow *w, const struct node *script, const json_t *shell)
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
	if (checked)
		argv = command_of(words, text);
	json_decref(checked);
	json_decref(words);
	return argv;
}
