/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/crontab_command.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include "dtss/spec/shell_text.h"

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
#define SCRIPTS_MAX 16 /* the command itself, and the sh -c scripts and substitutions in it that are inspected */

/* Programs that run another program or a script. */
static const struct wrapper {
	const char *name;
	const char *with_value; /* the short options that take a value */
	int operands;           /* before the program */
	int has_script;         /* -c takes a shell command */
} wrappers[] = {
	{ "bash", "o", 0, 1 },     { "chronic", "", 0, 0 },   { "cronic", "", 0, 0 },    { "dash", "o", 0, 1 },
	{ "doas", "u", 0, 0 },     { "env", "uC", 0, 0 },     { "exec", "", 0, 0 },      { "flock", "wE", 1, 1 },
	{ "ionice", "cn", 0, 0 },  { "nice", "n", 0, 0 },     { "node", "", 0, 0 },      { "nohup", "", 0, 0 },
	{ "perl", "I", 0, 0 },     { "php", "d", 0, 0 },      { "python", "WX", 0, 0 },  { "python3", "WX", 0, 0 },
	{ "ruby", "I", 0, 0 },     { "run-one", "", 0, 0 },   { "setsid", "", 0, 0 },    { "sh", "o", 0, 1 },
	{ "stdbuf", "ioe", 0, 0 }, { "su", "s", 1, 1 },       { "sudo", "ug", 0, 0 },    { "systemd-cat", "tp", 0, 0 },
	{ "time", "fo", 0, 0 },    { "timeout", "ks", 1, 0 }, { "xargs", "nILP", 0, 0 }, { "zsh", "o", 0, 1 },
};

static const char *const keywords[] = { "{", "!", "if", "then", "elif", "else", "while", "until", "do", NULL };
static const char *const preparations[] = { "cd",    "command", "done",  "echo",   "export", "fi",     "for",   "job",
					    "mkdir", "set",     "sleep", "source", "test",   "ulimit", "umask", NULL };
static const char *const privileged[] = { "sudo", "su",    "doas", "pkexec",   "sg", "crontab",
					  "at",   "mailx", "mail", "sendmail", NULL };
static const char *const detaching[] = { "daemon", "daemonize", "screen", "setsid", "start-stop-daemon", "tmux", NULL };

/* The word of the highest rank is reported as the program of a command. */
enum rank { RANK_NONE, RANK_PREPARATION, RANK_WRAPPER, RANK_PROGRAM };

struct scan {
	struct crontab_command *facts;
	struct shell_token scripts[SCRIPTS_MAX];
	size_t script_count;
	enum rank rank; /* of facts->program */
	int names;      /* The current script may provide the name. */
	/* The state of the current simple command: */
	const struct wrapper *wrapper;
	int operands, skip_next, script_next, has_program, follows_dtss;
};

static const char *find(const char *const *list, const char *word, size_t len)
{
	while (*list && (strlen(*list) != len || memcmp(*list, word, len) != 0))
		list++;
	return *list;
}

void crontab_command_name(const char *word, size_t len, char ret_name[CRONTAB_PROGRAM_MAX])
{
	while (len > 0 && word[len - 1] != '/')
		len--;
	word += len;
	if (strspn(word, LETTERS) == 0)
		word = "job";
	len = strspn(word, LETTERS ".-");
	snprintf(ret_name, CRONTAB_PROGRAM_MAX, "%.*s", len < CRONTAB_PROGRAM_MAX ? (int)len : CRONTAB_PROGRAM_MAX - 1,
		 word);
}

static void add_script(struct scan *s, enum shell_kind kind, const char *start, const char *end)
{
	if (s->script_count < SCRIPTS_MAX && start < end)
		s->scripts[s->script_count++] = (struct shell_token){ kind, start, end };
}

static void take_program(struct scan *s, const char *word, size_t len)
{
	char name[CRONTAB_PROGRAM_MAX];
	int quoted = word[0] == '"' || word[0] == '\'';
	enum rank rank = RANK_PROGRAM;

	crontab_command_name(word + quoted, len - (size_t)quoted, name);
	s->wrapper = NULL;
	for (size_t i = 0; i < sizeof wrappers / sizeof wrappers[0]; i++)
		if (strcmp(wrappers[i].name, name) == 0)
			s->wrapper = &wrappers[i];
	s->operands = s->wrapper ? s->wrapper->operands : 0;
	s->has_program = !s->wrapper;
	if (s->wrapper)
		rank = RANK_WRAPPER;
	else if (find(preparations, name, strlen(name)))
		rank = RANK_PREPARATION;
	if (s->names && (rank > s->rank || (rank == s->rank && rank < RANK_PROGRAM && strcmp(name, "job") != 0))) {
		memcpy(s->facts->program, name, sizeof name);
		s->rank = rank;
	}
	if (!s->facts->privileged)
		s->facts->privileged = find(privileged, name, strlen(name));
	if (!s->facts->detaches)
		s->facts->detaches = find(detaching, name, strlen(name));
	s->follows_dtss = strcmp(name, "dtss") == 0;
	s->facts->starts_dtss |= strcmp(name, "dtssd") == 0 || strcmp(name, "dtss-agent") == 0;
}

static void take_option(struct scan *s, const char *word, size_t len)
{
	char last = word[len - 1];

	if (len == 1 || word[1] == '-')
		return;
	if (last == 'c' && s->wrapper->has_script)
		s->script_next = 1;
	else if (len == 2)
		s->skip_next = strchr(s->wrapper->with_value, last) != NULL;
}

/* Returns the start of the command in a word's $(...) or backticks, or NULL if it has none. */
static const char *find_substitution(const char *word, size_t len)
{
	const char *dollar = memmem(word, len, "$(", 2), *tick = memchr(word, '`', len);

	if (word[0] == '\'')
		return NULL;
	if (dollar)
		return dollar[2] == '(' ? NULL : dollar + 2; /* $((...)) is arithmetic. */
	return tick ? tick + 1 : NULL;
}

static void take_word(struct scan *s, const struct shell_token *t)
{
	const char *word = t->start;
	size_t len = (size_t)(t->end - word), name_len = strspn(word, LETTERS);
	const char *substitution = find_substitution(word, len);
	int quoted = word[0] == '"' || word[0] == '\'';

	s->facts->starts_dtss |= s->follows_dtss && len == 2 && strncmp(word, "up", 2) == 0;
	s->follows_dtss = 0;
	if (substitution)
		add_script(s, SHELL_END, substitution, t->end - 1);
	if (s->skip_next) {
		s->skip_next = 0;
	} else if (s->script_next) {
		add_script(s, SHELL_WORD, word + quoted, t->end - quoted);
		s->script_next = 0;
		s->has_program = 1;
	} else if (s->has_program || (name_len > 0 && word[name_len] == '=') || find(keywords, word, len)) {
		return;
	} else if (s->wrapper && word[0] == '-') {
		take_option(s, word, len);
	} else if (s->wrapper && s->operands > 0) {
		s->operands--;
	} else if (s->wrapper && quoted && memchr(word, ' ', len)) { /* inline code, as in python3 -c '...' */
		s->has_program = 1;
	} else {
		take_program(s, word, len);
	}
}

static void take_script(struct scan *s, struct shell_token script)
{
	struct shell_token t = { SHELL_SEPARATOR, script.start, script.start };

	s->names = script.kind == SHELL_WORD;
	for (; t.kind != SHELL_END; t = shell_next(t.end, script.end)) {
		if (t.kind == SHELL_WORD) {
			take_word(s, &t);
		} else if (t.kind == SHELL_REDIRECT) {
			s->skip_next = 1;
		} else if (t.kind != SHELL_REDIRECT_BOTH) {
			s->wrapper = NULL;
			s->skip_next = s->script_next = s->has_program = 0;
		}
	}
}

void crontab_command_inspect(const char *command, struct crontab_command *ret)
{
	struct scan s = { .facts = ret };

	*ret = (struct crontab_command){ .program = "job" };
	add_script(&s, SHELL_WORD, command, command + strlen(command));
	for (size_t i = 0; i < s.script_count; i++)
		take_script(&s, s.scripts[i]);
}

size_t crontab_command_foreground(const char *command)
{
	const char *end = command + strlen(command), *before = command;
	struct shell_token last = { SHELL_END, command, command };

	for (struct shell_token t = shell_next(command, end); t.kind != SHELL_END; t = shell_next(t.end, end)) {
		before = last.end;
		last = t;
	}
	return (size_t)((last.kind == SHELL_BACKGROUND && before > command ? before : end) - command);
}

const char *crontab_command_skip_flags(const char *command, int *ret_single)
{
	*ret_single = 0;
	while (command[0] == '-') {
		size_t len = 1 + strspn(command + 1, "nqs");

		if (len == 1 || !isblank((unsigned char)command[len]))
			break;
		*ret_single |= memchr(command, 's', len) != NULL;
		command += len + strspn(command + len, " \t");
	}
	return command;
}
