/* SPDX-License-Identifier: MIT */
#include "common/shell/parse.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* A recursive descent parser. After an error it sees only the end of the text, which ends every loop. */

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define DEPTH_MAX 100
#define PARTS_MAX 2048
#define DOCUMENTS_MAX 16 /* here-documents that begin on one line */
#define DELIMITER_MAX 128
#define WORD_ENDS " \t\n;&|()<>"
#define DIGITS "0123456789"
#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_" DIGITS

struct document {
	char delimiter[DELIMITER_MAX];
	int is_literal, strips_tabs;
};

struct parser {
	const char *script;
	size_t at;
	size_t limit;     /* the end of the script, or of the backquotes or the here-document that is being read */
	size_t token_end; /* the end of the last token, before any blanks or comment */
	int depth, error;
	int in_condition; /* between "if" or "while" and the body */
	struct document documents[DOCUMENTS_MAX];
	size_t document_count; /* Their text begins after the next newline. */
	size_t document_total; /* all here-documents so far */
	int in_substitution;
	struct shell_parts *parts;
};

struct command {
	size_t start, end;
	size_t name,
		name_len; /* The length is 0 for a compound command, and for a command that only assigns variables. */
	int is_compound;
};

static void parse_list(struct parser *p);
static void parse_command(struct parser *p, struct command *command);
static void parse_expansion(struct parser *p, int is_quoted);

/* ---- characters and tokens ---- */

static void fail(struct parser *p, int error)
{
	p->error = p->error ? p->error : error;
}

static char peek(const struct parser *p, size_t ahead)
{
	if (p->error || p->at + ahead >= p->limit)
		return '\0';
	return p->script[p->at + ahead];
}

static void advance(struct parser *p, size_t len)
{
	p->at = p->at + len < p->limit ? p->at + len : p->limit;
	p->token_end = p->at;
}

static int is_at(const struct parser *p, const char *text)
{
	return peek(p, strlen(text) - 1) && strncmp(p->script + p->at, text, strlen(text)) == 0;
}

/* Also true at the end of the text. */
static int is_at_one_of(const struct parser *p, size_t ahead, const char *characters)
{
	return strchr(characters, peek(p, ahead)) != NULL;
}

static void skip_blanks(struct parser *p)
{
	while (is_at(p, " ") || is_at(p, "\t") || is_at(p, "\\\n"))
		p->at += is_at(p, "\\") ? 2 : 1;
	if (is_at(p, "#"))
		while (!is_at_one_of(p, 0, "\n"))
			p->at++;
}

static int take(struct parser *p, const char *symbol)
{
	skip_blanks(p);
	if (!is_at(p, symbol))
		return 0;
	advance(p, strlen(symbol));
	return 1;
}

static int is_at_keyword(struct parser *p, const char *keyword)
{
	skip_blanks(p);
	return is_at(p, keyword) && is_at_one_of(p, strlen(keyword), WORD_ENDS);
}

static int take_keyword(struct parser *p, const char *keyword)
{
	return is_at_keyword(p, keyword) && take(p, keyword);
}

static void require(struct parser *p, int is_found)
{
	if (!is_found)
		fail(p, EINVAL);
}

static void add_part(struct parser *p, enum shell_part_kind kind, size_t start, size_t end)
{
	struct shell_parts *parts = p->parts;
	struct shell_part *items = realloc(parts->items, (parts->count + 1) * sizeof *items);

	if (!items) {
		fail(p, ENOMEM);
		return;
	}
	parts->items = items;
	require(p, parts->count < PARTS_MAX);
	items[parts->count++] = (struct shell_part){ .kind = kind, .start = start, .end = end, .depth = p->depth };
}

/* ---- words ---- */

/* Skips up to and including the quote. */
static void skip_quoted(struct parser *p, char quote, int has_escapes)
{
	while (peek(p, 0) && peek(p, 0) != quote)
		advance(p, has_escapes && is_at(p, "\\") ? 2 : 1);
	require(p, peek(p, 0) == quote);
	advance(p, 1);
}

/* Reads text in which only backslashes and expansions are special, up to the closing character or the limit. */
static void parse_expanded_text(struct parser *p, char closing)
{
	while (peek(p, 0) && peek(p, 0) != closing)
		if (is_at_one_of(p, 0, "$`"))
			parse_expansion(p, 1);
		else
			advance(p, is_at(p, "\\") ? 2 : 1);
	require(p, peek(p, 0) == closing);
	advance(p, 1);
}

/* Reads one character, quoted string or expansion of a word. */
static void parse_word_element(struct parser *p, int is_quoted)
{
	const char first = peek(p, 0);

	if (first == '$' || first == '`') {
		parse_expansion(p, is_quoted);
		return;
	}
	advance(p, first == '\\' ? 2 : 1);
	if (first == '"')
		parse_expanded_text(p, '"');
	else if (first == '\'' && !is_quoted)
		skip_quoted(p, '\'', 0);
}

/* Reads a parenthesis that holds no commands, such as arithmetic or the elements of an array. */
static void parse_parentheses(struct parser *p)
{
	size_t open = 0;

	do {
		open += is_at(p, "(");
		open -= is_at(p, ")");
		parse_word_element(p, 0);
	} while (open > 0 && peek(p, 0));
	require(p, open == 0);
}

static void parse_substituted(struct parser *p)
{
	const size_t start = p->at, document_count = p->document_count;
	const int in_condition = p->in_condition;
	int only_reads_file;

	skip_blanks(p);
	only_reads_file = is_at(p, "<");
	p->in_condition = 0;
	/* The next newline would begin a here-document of the enclosing command. */
	require(p, document_count == 0 || !memchr(p->script + start, '\n', strcspn(p->script + start, ")`")));
	p->in_substitution++;
	parse_list(p);
	p->in_substitution--;
	p->in_condition = in_condition;
	add_part(p, only_reads_file ? SHELL_TESTED : SHELL_UNTESTED, start, p->at); /* $(<FILE) allows no addition. */
}

/* The shell removes some backslashes before it parses the commands, so the text with such a backslash is not examined. */
static void parse_backquotes(struct parser *p)
{
	const size_t start = p->at + 1, limit = p->limit;
	int has_removed_backslash = 0;
	size_t end;

	p->at = start;
	skip_quoted(p, '`', 1);
	end = p->at;
	for (size_t i = start; i + 1 < end; i++)
		has_removed_backslash |= p->script[i] == '\\' && strchr("\\`$\"", p->script[i + 1]);
	p->parts->has_hidden_code |= has_removed_backslash;
	if (has_removed_backslash || p->error)
		return;
	p->at = start;
	p->limit = end - 1;
	parse_substituted(p);
	require(p, p->at == p->limit);
	p->limit = limit;
	p->at = p->token_end = end;
}

static void parse_expansion(struct parser *p, int is_quoted)
{
	if (++p->depth > DEPTH_MAX) {
		fail(p, EINVAL);
	} else if (is_at(p, "`")) {
		parse_backquotes(p);
	} else if (is_at(p, "$((")) {
		advance(p, 1);
		parse_parentheses(p);
	} else if (is_at(p, "$(")) {
		advance(p, 2);
		parse_substituted(p);
		require(p, take(p, ")"));
	} else if (is_at(p, "${")) {
		advance(p, 2);
		while (!is_at_one_of(p, 0, "}"))
			parse_word_element(p, 0);
		require(p, take(p, "}"));
	} else if (is_at(p, "$'") && !is_quoted) {
		advance(p, 2);
		skip_quoted(p, '\'', 1);
	} else {
		advance(p, is_at(p, "$$") ? 2 : 1);
	}
	p->depth--;
}

static int is_at_process_substitution(const struct parser *p)
{
	return is_at(p, "<(") || is_at(p, ">(");
}

/* Returns 0 if no word is there. */
static int parse_word(struct parser *p)
{
	size_t start;

	skip_blanks(p);
	start = p->at;
	while (!is_at_one_of(p, 0, WORD_ENDS) || is_at_process_substitution(p)) {
		const int may_open_group = is_at_one_of(p, 0, "=@+*?!"); /* an array, or an extended pattern */

		if (is_at_process_substitution(p)) {
			advance(p, 2);
			parse_substituted(p);
			require(p, take(p, ")"));
		} else {
			parse_word_element(p, 0);
		}
		if (may_open_group && is_at(p, "("))
			parse_parentheses(p);
	}
	return p->at > start;
}

/* ---- redirections ---- */

static void parse_delimiter(struct parser *p, int strips_tabs)
{
	struct document document = { .strips_tabs = strips_tabs };
	size_t start, len = 0;

	skip_blanks(p);
	start = p->at;
	require(p, parse_word(p) && p->at - start < DELIMITER_MAX && p->document_count < DOCUMENTS_MAX);
	if (p->error)
		return;
	for (size_t i = start; i < p->at; i++)
		if (strchr("'\"\\", p->script[i]))
			document.is_literal = 1;
		else
			document.delimiter[len++] = p->script[i];
	p->documents[p->document_count++] = document;
	p->document_total++;
}

static void parse_document(struct parser *p, struct document document)
{
	const size_t start = p->at, limit = p->limit;
	size_t end = start, next;
	int is_closed = 0;

	while (!is_closed && peek(p, 0)) {
		end = p->at;
		while (document.strips_tabs && is_at(p, "\t"))
			p->at++;
		is_closed = document.delimiter[0] && is_at(p, document.delimiter) &&
			    is_at_one_of(p, strlen(document.delimiter), "\n");
		while (!is_at_one_of(p, 0, "\n"))
			advance(p, !document.is_literal && is_at(p, "\\") ? 2 : 1);
		advance(p, 1);
	}
	require(p, is_closed);
	if (document.is_literal)
		return;
	next = p->at;
	p->at = start;
	p->limit = end;
	parse_expanded_text(p, '\0');
	p->limit = limit;
	p->at = next;
}

/* Also reads the here-documents that begin on the lines. */
static void skip_newlines(struct parser *p)
{
	while (take(p, "\n")) {
		const size_t count = p->document_count;

		p->document_count = 0;
		for (size_t i = 0; i < count; i++)
			parse_document(p, p->documents[i]);
	}
}

/* Returns 0 if no redirection is there. */
static int parse_redirection(struct parser *p)
{
	static const char *const symbols[] = {
		"<<<", "<<-", "<<", "<>", "<&", "<", "&>>", "&>", ">>", ">|", ">&", ">"
	};
	size_t start;

	skip_blanks(p);
	start = p->at;
	while (peek(p, 0) && is_at_one_of(p, 0, DIGITS))
		p->at++;
	for (size_t i = 0; i < LENGTH(symbols) && !is_at_process_substitution(p); i++) {
		if (!is_at(p, symbols[i]))
			continue;
		advance(p, strlen(symbols[i]));
		if (strcmp(symbols[i], "<<") == 0 || strcmp(symbols[i], "<<-") == 0)
			parse_delimiter(p, strcmp(symbols[i], "<<-") == 0);
		else
			require(p, parse_word(p));
		return 1;
	}
	p->at = start;
	return 0;
}

/* ---- compound commands ---- */

static void parse_condition(struct parser *p)
{
	p->in_condition++;
	parse_list(p);
	p->in_condition--;
}

static void parse_if(struct parser *p)
{
	do {
		parse_condition(p);
		require(p, take_keyword(p, "then"));
		parse_list(p);
	} while (take_keyword(p, "elif"));
	if (take_keyword(p, "else"))
		parse_list(p);
	require(p, take_keyword(p, "fi"));
}

static void parse_loop_body(struct parser *p)
{
	require(p, take_keyword(p, "do"));
	parse_list(p);
	require(p, take_keyword(p, "done"));
}

static void parse_for(struct parser *p)
{
	skip_blanks(p);
	if (is_at(p, "(("))
		parse_parentheses(p);
	else
		require(p, parse_word(p));
	skip_newlines(p);
	if (take_keyword(p, "in"))
		while (parse_word(p))
			continue;
	(void)take(p, ";");
	skip_newlines(p);
	parse_loop_body(p);
}

static void parse_case(struct parser *p)
{
	require(p, parse_word(p));
	skip_newlines(p);
	require(p, take_keyword(p, "in"));
	skip_newlines(p);
	while (!p->error && !take_keyword(p, "esac")) {
		(void)take(p, "(");
		do
			require(p, parse_word(p));
		while (take(p, "|"));
		require(p, take(p, ")"));
		parse_list(p);
		require(p, take(p, ";;&") || take(p, ";;") || take(p, ";&") || is_at_keyword(p, "esac"));
		skip_newlines(p);
	}
}

/* Operators have other meanings between [[ and ]]. */
static void parse_test(struct parser *p)
{
	while (peek(p, 0) && !take_keyword(p, "]]"))
		if (!parse_word(p))
			advance(p, 1);
}

/* Begins after the name of the function. */
static void parse_function(struct parser *p)
{
	struct command body;

	if (take(p, "("))
		require(p, take(p, ")"));
	skip_newlines(p);
	parse_command(p, &body);
}

/* Returns 0 if no compound command is there. */
static int parse_compound(struct parser *p)
{
	if (take_keyword(p, "{")) {
		parse_list(p);
		require(p, take_keyword(p, "}"));
	} else if (is_at(p, "((")) {
		const size_t start = p->at;

		parse_parentheses(p);
		/* Some scripts begin two subshells like this. */
		p->parts->has_hidden_code |= memchr(p->script + start, '|', p->at - start) != NULL;
	} else if (take(p, "(")) {
		parse_list(p);
		require(p, take(p, ")"));
	} else if (take_keyword(p, "if")) {
		parse_if(p);
	} else if (take_keyword(p, "while") || take_keyword(p, "until")) {
		parse_condition(p);
		parse_loop_body(p);
	} else if (take_keyword(p, "for") || take_keyword(p, "select")) {
		parse_for(p);
	} else if (take_keyword(p, "case")) {
		parse_case(p);
	} else if (take_keyword(p, "[[")) {
		parse_test(p);
	} else if (take_keyword(p, "function")) {
		require(p, parse_word(p));
		parse_function(p);
	} else {
		require(p, !is_at_keyword(p, "coproc"));
		return 0;
	}
	return 1;
}

/* ---- simple commands ---- */

static int is_named(const struct parser *p, const struct command *command, const char *name)
{
	return command->name_len == strlen(name) && strncmp(p->script + command->name, name, command->name_len) == 0;
}

static int mentions(const struct parser *p, const struct command *command, const char *text)
{
	return memmem(p->script + command->start, command->end - command->start, text, strlen(text)) != NULL;
}

static int is_assignment(const char *word)
{
	const size_t len = strspn(word, NAME_CHARACTERS);

	return len > 0 && (word[len] == '=' || strncmp(word + len, "+=", 2) == 0);
}

static void note_hidden_code(struct parser *p, const struct command *command)
{
	const int runs_text = is_named(p, command, "eval") || is_named(p, command, ".") ||
			      is_named(p, command, "source");
	const int stores_text = is_named(p, command, "trap") || is_named(p, command, "alias");

	p->parts->has_hidden_code |= runs_text || (stores_text && mentions(p, command, "|"));
	if (is_named(p, command, "eval"))
		add_part(p, SHELL_EVAL, command->start, command->end);
}

static void parse_simple(struct parser *p, struct command *command)
{
	struct shell_parts *parts = p->parts;
	const size_t first_part = parts->count;

	for (;;) {
		size_t word;

		if (parse_redirection(p))
			continue;
		word = p->at;
		if (!parse_word(p))
			break;
		if (command->name_len == 0 && !is_assignment(p->script + word)) {
			command->name = word;
			command->name_len = p->at - word;
		}
	}
	require(p, p->token_end > command->start);
	if (p->error)
		return;
	command->end = p->token_end;
	note_hidden_code(p, command);
	/* A command without a name has the status of its last substitution. */
	if (command->name_len == 0 && parts->count > first_part)
		parts->items[parts->count - 1].kind = SHELL_TESTED;
	if (is_at(p, "("))
		parse_function(p);
}

static void parse_command(struct parser *p, struct command *command)
{
	skip_blanks(p);
	*command = (struct command){ .start = p->at };
	if (++p->depth > DEPTH_MAX)
		fail(p, EINVAL);
	command->is_compound = parse_compound(p);
	if (command->is_compound)
		while (parse_redirection(p))
			continue;
	else
		parse_simple(p, command);
	command->end = p->token_end;
	p->depth--;
}

/* ---- pipes and lists ---- */

/* Looks for "NAME()" or "function NAME" anywhere in the script. A false match only selects the more careful kind of writer. */
static int calls_function(const struct parser *p, const struct command *command)
{
	const size_t len = command->name_len, keyword_len = strlen("function ");

	for (const char *at = p->script; len > 0 && *at; at++) {
		if (strncmp(at, p->script + command->name, len) != 0)
			continue;
		if (at[len + strspn(at + len, " \t")] == '(')
			return 1;
		if ((size_t)(at - p->script) >= keyword_len && strncmp(at - keyword_len, "function ", keyword_len) == 0)
			return 1;
	}
	return 0;
}

static void add_writer(struct parser *p, const struct command *command)
{
	const int is_list = command->is_compound || is_named(p, command, "eval") || calls_function(p, command);
	/* These show the state of the shell, which another subshell around them would not have. */
	const int shows_state = is_named(p, command, "jobs") || is_named(p, command, "trap") ||
				(!command->is_compound && mentions(p, command, "PIPESTATUS"));

	if (!shows_state)
		add_part(p, is_list ? SHELL_LIST_WRITER : SHELL_WRITER, command->start, command->end);
}

static enum shell_reader reader_of(const struct parser *p, const struct command *last)
{
	const size_t len = strlen("grep");

	if (last->name_len >= len && strncmp(p->script + last->name + last->name_len - len, "grep", len) == 0)
		return SHELL_READER_GREP;
	if (is_named(p, last, "true") || is_named(p, last, ":") || is_named(p, last, "echo"))
		return SHELL_READER_NONE;
	return SHELL_READER_OTHER;
}

static int take_pipe_symbol(struct parser *p)
{
	skip_blanks(p);
	return !is_at(p, "||") && (take(p, "|&") || take(p, "|"));
}

/* Returns 1 if "|| true" follows. */
static int is_ignored(struct parser *p)
{
	const size_t at = p->at, token_end = p->token_end;
	const int found = take(p, "||") && (is_at_keyword(p, "true") || is_at_keyword(p, ":"));

	p->at = at;
	p->token_end = token_end;
	return found;
}

static void parse_pipe(struct parser *p)
{
	struct shell_parts *parts = p->parts;
	const size_t first_part = parts->count, document_total = p->document_total;
	int decides_branch = p->in_condition > 0, is_pipe = 0, ignored;
	struct command command;
	size_t start;

	while (is_at_keyword(p, "!") || is_at_keyword(p, "time") || is_at_keyword(p, "-p")) {
		decides_branch |= is_at(p, "!");
		(void)parse_word(p);
	}
	start = p->at;
	for (parse_command(p, &command); take_pipe_symbol(p); parse_command(p, &command)) {
		add_writer(p, &command);
		is_pipe = 1;
		skip_newlines(p);
	}
	ignored = is_ignored(p);
	decides_branch |= is_at(p, "&&") || is_at(p, "||");
	for (size_t i = first_part; i < parts->count; i++) {
		struct shell_part *part = &parts->items[i];

		if (part->depth == p->depth) {
			part->decides_branch = decides_branch && !ignored;
			part->reader = reader_of(p, &command);
		}
		if (ignored && !part->decides_branch)
			part->reader = SHELL_READER_IGNORED;
	}
	if (is_pipe && p->in_substitution && p->document_total > document_total) {
		/* bash 5.2 garbles a substitution in which a semicolon follows a here-document. */
		parts->count = first_part;
		parts->has_hidden_code = 1;
	} else if (is_pipe && !ignored && (!is_at(p, "&") || is_at(p, "&&"))) {
		/* A pipe in the background is not listed, because $! must remain its last command. */
		add_part(p, SHELL_PIPE, start, command.end);
	}
}

static int is_at_end_of_list(struct parser *p)
{
	static const char *const keywords[] = { "}", "then", "elif", "else", "fi", "do", "done", "esac" };

	for (size_t i = 0; i < LENGTH(keywords); i++)
		if (is_at_keyword(p, keywords[i]))
			return 1;
	return is_at_one_of(p, 0, ");");
}

static void parse_list(struct parser *p)
{
	for (skip_newlines(p); !is_at_end_of_list(p); skip_newlines(p)) {
		parse_pipe(p);
		while (take(p, "&&") || take(p, "||")) {
			skip_newlines(p);
			parse_pipe(p);
		}
		if (!is_at(p, ";;") && !is_at(p, ";&") && !take(p, ";") && !take(p, "&"))
			require(p, is_at(p, "\n") || is_at_end_of_list(p));
	}
}

int shell_parse(const char *script, struct shell_parts *ret_parts)
{
	struct parser p = { .script = script, .limit = strlen(script), .parts = ret_parts };

	*ret_parts = (struct shell_parts){ 0 };
	parse_list(&p);
	require(&p, p.at == p.limit && p.document_count == 0);
	return p.error;
}
