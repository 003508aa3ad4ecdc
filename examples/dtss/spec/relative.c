/* SPDX-License-Identifier: MIT */
#include "dtss/spec/relative.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include "common/os/libc.h"
#include "common/utf8.h"
#include "dtss/base/cli.h"
#include "dtss/base/member.h"
#include "dtss/spec/shell_text.h"

#define ITEMS_MAX 100

struct search {
	char *found;
	size_t cap;
};

static int matches_a_file(const char *pattern)
{
	glob_t matches;
	const int rc = glob(pattern, GLOB_NOSORT, NULL, &matches);

	globfree(&matches);
	return rc == 0;
}

static int is_path(const struct search *s, const char *word, int is_pattern)
{
	struct stat st;

	if (!word[0] || word[0] == '/' || !(is_pattern ? matches_a_file(word) : lstat(word, &st) == 0))
		return 0;
	(void)utf8_cut(s->found, s->cap, word);
	return 1;
}

/* The path may be the value in --input=data or if=data. */
static int is_path_argument(const struct search *s, const char *word, int is_pattern)
{
	const char *equals = strchr(word, '=');

	return is_path(s, word, is_pattern) || (equals && is_path(s, equals + 1, 0));
}

/* Copies a word without its quotes. Returns 0 if it is too long, or if only the shell can tell its value. */
static int unquote(struct shell_token token, char ret_word[PATH_LEN_MAX])
{
	size_t len = 0;

	for (const char *at = token.start; at < token.end; at++) {
		if (*at == '$' || *at == '`' || len == PATH_LEN_MAX - 1)
			return 0;
		if (!strchr("'\"\\", *at))
			ret_word[len++] = *at;
	}
	ret_word[len] = '\0';
	return 1;
}

static int is_reserved_word(const char *word)
{
	static const char *const words[] = { "if", "then", "elif", "else", "while", "until", "do", "!", "{" };

	for (size_t i = 0; i < LENGTH(words); i++)
		if (strcmp(word, words[i]) == 0)
			return 1;
	return 0;
}

/* A command without a slash comes from PATH, and the target of > is only an output. After a cd, paths mean other files. */
static int script_has_path(const struct search *s, const char *script)
{
	const char *const end = script + strlen(script);
	int is_command = 1, is_output = 0, is_cd = 0;
	char word[PATH_LEN_MAX];

	for (struct shell_token t = shell_next(script, end); t.kind != SHELL_END; t = shell_next(t.end, end)) {
		if (t.kind != SHELL_WORD) {
			is_command |= t.kind == SHELL_SEPARATOR || t.kind == SHELL_BACKGROUND;
			is_output = t.end[-1] == '>' && (t.end - t.start == 1 || t.end[-2] != '>');
			if (is_cd)
				return 0;
			continue;
		}
		if (!unquote(t, word))
			word[0] = '\0';
		const int is_pattern = strpbrk(word, "*?") && strlen(word) == (size_t)(t.end - t.start);
		const int may_be_path = !is_output && (!is_command || strpbrk(word, "/="));

		if (may_be_path && is_path_argument(s, word, is_pattern))
			return 1;
		if (is_cd)
			return 0;
		is_cd = is_command && strcmp(word, "cd") == 0;
		is_command = is_command && is_reserved_word(word);
		is_output = 0;
	}
	return 0;
}

static int items_have_path(const struct search *s, const char *items)
{
	char item[PATH_LEN_MAX];

	for (int i = 0; i < ITEMS_MAX && *items; i++) {
		const size_t len = strcspn(items, "\n");

		snprintf(item, sizeof item, "%.*s", (int)len, items);
		if (is_path(s, item, 0))
			return 1;
		items += len + (items[len] == '\n');
	}
	return 0;
}

static int is_shell(const char *program)
{
	static const char *const shells[] = { "sh", "bash", "dash", "ksh", "zsh" };

	for (size_t i = 0; i < LENGTH(shells); i++)
		if (strcmp(path_last_part(program), shells[i]) == 0)
			return 1;
	return 0;
}

int relative_find(const json_t *task, char *ret_path, size_t cap)
{
	const struct search s = { ret_path, cap };
	const json_t *value;
	int follows_shell = 0;
	size_t i;

	json_array_foreach (json_object_get(task, "argv"), i, value) {
		const char *word = json_is_string(value) ? json_string_value(value) : "";

		if ((i > 0 || strchr(word, '/')) && is_path_argument(&s, word, 0))
			return 1;
		if (follows_shell && script_has_path(&s, word))
			return 1;
		follows_shell |= is_shell(word);
	}
	return items_have_path(&s, task_text(task, "items")) || script_has_path(&s, task_text(task, "run_if")) ||
	       script_has_path(&s, task_text(task, "run_unless"));
}
