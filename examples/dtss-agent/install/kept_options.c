/* SPDX-License-Identifier: MIT */
#include "dtss-agent/install/kept_options.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "common/text_file.h"
#include "dtss-agent/install/service_files.h"

#define KEPT_OPTIONS_MAX 1024
#define JOIN_PREFIX "--join="

/* Undoes the shell-like quoting of the variable, up to its closing quote. Returns 0, or -1 if there is no such quote. */
static int unquote(char *text)
{
	char *to = text;

	for (; *text && *text != '"'; text++) {
		if (text[0] == '\\' && text[1] && strchr("\"\\`$", text[1]))
			text++;
		*to++ = *text;
	}
	if (*text != '"')
		return -1;
	*to = '\0';
	return 0;
}

/* Cuts off the next word, as systemd does when it expands the variable. Returns NULL at the end. */
static char *next_word(char **rest)
{
	char *word = *rest + strspn(*rest, " "), *from = word, *to = word;

	if (!*word)
		return NULL;
	for (; *from && *from != ' '; from++) {
		if (from[0] == '\\' && from[1])
			from++;
		*to++ = *from;
	}
	*rest = *from ? from + 1 : from;
	*to = '\0';
	return word;
}

static int is_option(const char *word, const char *name)
{
	const size_t len = strlen(name);

	return strcspn(word, "=") == len + 2 && strncmp(word + 2, name, len) == 0;
}

static int is_given(const struct settings *s, const char *word)
{
	for (const struct service_option *o = s->given; o; o = o->next)
		if (is_option(word, o->def->name))
			return 1;
	return 0;
}

/* Returns the number of words that stay, or -1 if there are too many. The saved address belongs to the saved invitation. */
static int select_words(const struct settings *s, char *text, char *words[KEPT_OPTIONS_MAX])
{
	int count = 0, has_new_address = s->server || s->join;
	char *word;

	while ((word = next_word(&text))) {
		const int is_address = is_option(word, "join") || is_option(word, "server");

		if (s->join && !s->server && strncmp(word, JOIN_PREFIX, strlen(JOIN_PREFIX)) == 0)
			has_new_address = strcmp(word + strlen(JOIN_PREFIX), s->join) != 0;
		if (is_given(s, word) || (is_address && has_new_address))
			continue;
		if (count == KEPT_OPTIONS_MAX)
			return -1;
		words[count++] = word;
	}
	return count;
}

static int refuse(const char *reason)
{
	fprintf(stderr,
		SERVICE_NAME ": cannot keep the options in " SERVICE_OPTIONS_FILE
			     ": %s; add --defaults, and give all options again\n",
		reason);
	return 1;
}

int kept_options_apply(struct settings *s, const struct options *parser)
{
	static char *text, *args[KEPT_OPTIONS_MAX + 2] = { (char *)SERVICE_NAME }; /* The settings point into these. */
	struct problem p = { 0 };
	char *line;
	size_t len;
	int count;

	if (s->uses_defaults || (access(SERVICE_OPTIONS_FILE, F_OK) != 0 && errno == ENOENT))
		return 0;
	if (text_file_read(SERVICE_OPTIONS_FILE, CONFIG_BYTES_MAX, &text, &len, &p) != 0)
		return refuse(p.sentence);
	line = strstr(text, "\n" SERVICE_OPTIONS_START);
	if (line)
		line += strlen("\n" SERVICE_OPTIONS_START);
	if (!line || unquote(line) != 0 || (count = select_words(s, line, args + 1)) < 0)
		return refuse("the file is damaged");
	return options_parse(parser, count + 1, args) == count + 1 ? 0 : refuse("one of them is invalid");
}
