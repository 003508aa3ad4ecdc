/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/reader.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/nearest.h"
#include "dtss/workflow/typography.h"

/* The parameters of a workflow. A value never becomes part of a script, so it can safely hold any text. */

#define NAME_CHARACTERS IDENTIFIER "-."
#define NAME_SIZE (DTSS_NAME_LEN_MAX + 1)

/* ---- declarations ---- */

/* A parameter must not change how the shell, the loader or dtss itself behaves. */
static int is_exportable(const char *name)
{
	static const char *const system[] = {
		"PATH",   "HOME",     "USER",       "LOGNAME",    "SHELL",     "PWD",  "OLDPWD",   "IFS",
		"ENV",    "CDPATH",   "PS[1-4]",    "OPTIND",     "PPID",      "UID",  "EUID",     "GROUPS",
		"RANDOM", "SECONDS",  "LINENO",     "SHLVL",      "SHELLOPTS", "BASH", "BASHOPTS", "BASH_*",
		"TERM",   "TMPDIR",   "TZ",         "LANG",       "LANGUAGE",  "LC_*", "LD_*",     "XDG_*",
		"DTSS_*", "HOSTNAME", "PYTHONHOME", "PYTHONPATH", "_",
	};

	for (size_t i = 0; i < sizeof system / sizeof system[0]; i++)
		if (fnmatch(system[i], name, 0) == 0)
			return 0;
	return name[0] && !name[strspn(name, IDENTIFIER)] && !strchr("0123456789", name[0]);
}

/* Writes " (did you mean NAME?)", or an empty string. */
static const char *suggestion(const struct workflow *w, const char *name, char *buf, size_t cap)
{
	struct nearest near = { name, NULL, 0 };
	const char *known;
	json_t *value;

	json_object_foreach (w->parameters, known, value)
		nearest_try(&near, known);
	buf[0] = '\0';
	if (near.best)
		snprintf(buf, cap, " (did you mean %s?)", near.best);
	return buf;
}

static int declare(struct workflow *w, const char *name, const struct node *fallback, json_t *given)
{
	json_t *value;

	if (fallback->kind == NODE_LIST || fallback->kind == NODE_MAP)
		return workflow_wrong(w, fallback, "set: expected one default value for %s, not a list or a mapping",
				      name);
	if (!given && node_is_absent(fallback))
		return workflow_wrong(w, fallback, "this parameter has no default; specify --set %s=VALUE", name);
	value = given ? json_incref(given) : parameters_text(w, fallback, TEXT_KEY);
	if (!value)
		return -1;
	if (is_exportable(name))
		json_object_set(w->exported, name, value);
	return json_object_set_new(w->parameters, name, value);
}

int parameters_read(struct workflow *w, const struct node *declared, json_t *given)
{
	size_t count = declared ? declared->count : 0;
	char hint[96];
	const char *name;
	json_t *value;

	if (declared && declared->kind != NODE_MAP && !node_is_absent(declared))
		return workflow_wrong(w, declared, "set: expected a mapping of parameters, such as {day: today}");
	if (count / 2 > DTSS_PARAMETERS_MAX)
		return workflow_wrong(w, declared, "a workflow can have at most %d parameters", DTSS_PARAMETERS_MAX);
	for (size_t i = 0; i < count; i += 2) {
		name = declared->items[i]->text;
		value = json_object_get(json_object_get(given, name) ? given : w->saved, name);
		if (declare(w, name, declared->items[i + 1], value) != 0)
			return -1;
	}
	json_object_foreach (given, name, value) {
		if (json_object_get(w->parameters, name))
			continue;
		say("--set: %s has no parameter %s%s", w->path, name, suggestion(w, name, hint, sizeof hint));
		return -1;
	}
	return 0;
}

json_t *workflow_parameters(const struct workflow *w)
{
	json_t *list = json_array(), *value;
	const char *name;
	size_t bytes = 0;
	int rc = 0;

	json_object_foreach (w->parameters, name, value) {
		const int fixed = json_object_get(w->fixed, name) || !json_object_get(w->exported, name);

		bytes += strlen(name) + json_string_length(value);
		rc |= json_array_append_new(list,
					    json_pack("{s:s,s:O,s:b}", "name", name, "value", value, "fixed", fixed));
		rc |= !name[0] || strlen(name) > DTSS_NAME_LEN_MAX;
	}
	if (rc == 0 && bytes <= DTSS_PARAMETERS_BYTES_MAX)
		return list;
	json_decref(list);
	return NULL;
}

void parameters_check_size(struct workflow *w)
{
	json_t *list = workflow_parameters(w);

	if (!list && json_object_size(w->given) > 0)
		workflow_refuse(
			w, tree_get(w->tree.top, "set"), DTSS_WARNING_LOST_PARAMETER,
			"a later edit would lose the values of --set, because the parameters exceed %d KiB or a "
			"name is not 1 to %d bytes long; shorten them, or put the values in the file",
			DTSS_PARAMETERS_BYTES_MAX >> 10, DTSS_NAME_LEN_MAX);
	json_decref(list);
}

/* A variable that contains the value was probably made from the parameter. */
void parameters_check_hidden(struct workflow *w, const struct node *at, const json_t *task)
{
	const char *name;
	json_t *value;

	json_object_foreach ((json_t *)w->given, name, value) {
		const char *own = json_string_value(json_object_get(json_object_get(task, "env"), name));

		if (own && json_object_get(w->exported, name) && !strstr(own, json_string_value(value)))
			workflow_refuse(
				w, at, DTSS_WARNING_LOST_PARAMETER,
				"--set %s does not reach the command, because env sets a variable of that name; "
				"remove it from env, or rename one of the two",
				name);
	}
}

/* ---- $NAME ---- */

/* Finds the next $NAME or ${NAME} that names a parameter. Returns the text after the name, or NULL. */
static const char *next_variable(const struct workflow *w, const char *text, char name[NAME_SIZE])
{
	while (json_object_size(w->parameters) > 0 && (text = strchr(text, '$'))) {
		size_t lengths[2];

		text += 1 + (text[1] == '{');
		lengths[0] = strspn(text, NAME_CHARACTERS);
		lengths[1] = strspn(text, IDENTIFIER);
		for (size_t i = 0; i < 2; i++) {
			snprintf(name, NAME_SIZE, "%.*s", (int)(lengths[i] < NAME_SIZE ? lengths[i] : 0), text);
			if (name[0] && json_object_get(w->parameters, name))
				return text + lengths[i];
		}
	}
	return NULL;
}

static json_t *value_of(struct workflow *w, const struct node *n, const char *name, int is_whole)
{
	json_t *value = json_object_get(w->parameters, name);
	char hint[96];

	if (value)
		json_object_set_new(w->fixed, name, json_true());
	w->substituted += json_string_length(value);
	if (!value && strncmp(name, "DTSS_", strlen("DTSS_")) == 0)
		(void)workflow_wrong(w, n,
				     "%s is an environment variable, not a parameter; "
				     "read it in a shell command, such as run: prog \"$%s\"",
				     name, name);
	else if (!value)
		(void)workflow_wrong(
			w, n, "unknown parameter %s%s; declare it under \"set:\", %sor write $%s for the literal text",
			name, suggestion(w, name, hint, sizeof hint),
			is_whole ? "use a shell command to read an environment variable, " : "",
			is_whole ? n->text : "${{");
	else if (w->substituted > TREE_BYTES_MAX)
		(void)workflow_wrong(w, n, "the file has more than %d MiB of text after parameters are substituted",
				     TREE_BYTES_MAX >> 20);
	return w->substituted > TREE_BYTES_MAX ? NULL : value;
}

int parameters_is_whole(const char *text)
{
	return text[0] == '$' && text[1] && !text[1 + strspn(text + 1, IDENTIFIER)];
}

/* ---- ${{ NAME }} ---- */

/* Parses the reference at the start of the text. Returns its length, or 0 if there is none. */
static size_t parse_reference(const char *text, char name[NAME_SIZE])
{
	const char *at;
	size_t len;

	if (strncmp(text, "${{", 3) != 0)
		return 0;
	at = text + 3 + strspn(text + 3, " ");
	len = strspn(at, NAME_CHARACTERS);
	snprintf(name, NAME_SIZE, "%.*s", (int)(len < NAME_SIZE ? len : 0), at);
	at += len + strspn(at + len, " ");
	return name[0] && strncmp(at, "}}", 2) == 0 ? (size_t)(at + 2 - text) : 0;
}

static json_t *refuse_reference(const struct workflow *w, const struct node *n, const char *name, enum text_use use)
{
	const char *last = strrchr(name, '.') ? strrchr(name, '.') + 1 : name;

	if (use == TEXT_KEY)
		(void)workflow_wrong(
			w, n, "${{ %s }} is not substituted in the key of a mapping or in the default of a parameter",
			name);
	else if (use == TEXT_PROGRAM)
		(void)workflow_wrong(w, n, "${{ %s }} is not substituted in a script; read the environment variable %s",
				     name, last);
	else
		(void)workflow_wrong(w, n,
				     "${{ %s }} is not substituted in a shell command; write \"$%s\", because each "
				     "parameter is also an environment variable",
				     name, last);
	return NULL;
}

/* Text that is passed on as it is written. */
static json_t *verbatim(struct workflow *w, const struct node *n, enum text_use use)
{
	char name[NAME_SIZE];

	for (const char *at = n->text; (at = strchr(at, '$')); at++)
		if (parse_reference(at, name) > 0)
			return refuse_reference(w, n, name, use);
	if (use == TEXT_KEY && next_variable(w, n->text, name))
		workflow_refuse(w, n, DTSS_WARNING_LITERAL_VALUE,
				"$%s stays literal in \"%s\", because parameters are not substituted there", name,
				n->text);
	return json_string(n->text);
}

static json_t *substitute(struct workflow *w, const struct node *n, const char *text)
{
	char *result = NULL, name[NAME_SIZE];
	size_t len = 0;
	FILE *out = open_memstream(&result, &len);
	json_t *value = json_true();

	if (!out)
		tree_out_of_memory();
	for (const char *at = text; value && *at; at++) {
		size_t reference = parse_reference(at, name);

		if (strncmp(at, "$${{", 4) == 0) {
			fputc(*at++, out);
		} else if (reference > 0) {
			value = value_of(w, n, name, 0);
			fputs(value ? json_string_value(value) : "", out);
			at += reference - 1;
		} else if (strncmp(at, "${{", 3) == 0) {
			(void)workflow_wrong(
				w, n,
				"expected ${{ NAME }} with the name of a parameter; write $${{ for the literal text");
			value = NULL;
		} else {
			fputc(*at, out);
		}
	}
	if (fclose(out) != 0)
		tree_out_of_memory();
	value = value ? json_stringn(result, len) : NULL;
	free(result);
	return value;
}

/* ---- scalars ---- */

static int check_typography(struct workflow *w, const struct node *n, enum text_use use)
{
	const char *found = use == TEXT_SCRIPT ? typography_in_script(n->text) : NULL;

	if (found)
		return workflow_wrong(
			w, n,
			"%s in a shell command; replace it with the ASCII character, or put it inside the "
			"shell's quotes if it is intended",
			found);
	if (n->quoted)
		return 0;
	found = typography_in_value(n->text);
	if (found)
		return workflow_wrong(
			w, n,
			"%s in a value; replace it with the ASCII character, or quote the value if it is intended",
			found);
	found = use == TEXT_SCRIPT ? NULL : typography_in_key(n->text);
	if (found)
		workflow_refuse(w, n, DTSS_WARNING_LITERAL_VALUE, "%s in a value; quote the value if it is intended",
				found);
	return 0;
}

json_t *parameters_text(struct workflow *w, const struct node *n, enum text_use use)
{
	const char *text = n->text;
	char name[NAME_SIZE];

	if (check_typography(w, n, use) != 0)
		return NULL;
	habits_check_text(w, n, use);
	if (!strchr(text, '$'))
		return json_string(text);
	if (use != TEXT_VALUE && use != TEXT_WORD)
		return verbatim(w, n, use);
	if (use == TEXT_WORD && parameters_is_whole(text))
		return json_incref(value_of(w, n, text + 1, 1));
	if (use == TEXT_WORD && text[0] == '$' && text[1] == '$')
		return substitute(w, n, text + (strncmp(text, "$${{", 4) != 0));
	if (next_variable(w, text, name))
		workflow_refuse(
			w, n, DTSS_WARNING_LITERAL_VALUE,
			"$%s stays literal here, because no shell reads this value; write ${{ %s }} to substitute the parameter",
			name, name);
	return substitute(w, n, text);
}

/* ---- the environment ---- */

static int assigns(const char *script, const char *name)
{
	size_t len = strlen(name);

	for (const char *at = script; (at = strstr(at, name)); at += len)
		if (at[len] == '=' && (at == script || strchr(" \t\n;&|(", at[-1])))
			return 1;
	return 0;
}

/* A script that reads a parameter that is not exported would silently get another value, or none. */
static int check_script(const struct workflow *w, const struct node *at, const char *script, const json_t *env)
{
	char name[NAME_SIZE];
	json_t *checked = NULL;
	int rc = 0;

	for (const char *rest = script; rc == 0 && rest && (rest = next_variable(w, rest, name));) {
		if (json_object_get(env, name) || json_object_get(checked, name))
			continue;
		checked = checked ? checked : json_object();
		json_object_set_new(checked, name, json_true());
		if (!assigns(script, name))
			rc = workflow_wrong(
				w, at,
				"parameter %s is not an environment variable, because its name is reserved or is "
				"not a shell identifier; rename it, or pass it with env: {VALUE: \"${{ %s }}\"}",
				name, name);
	}
	json_decref(checked);
	return rc;
}

/* A notification does not get the task's environment, so its script starts by setting the parameters that it reads. */
static json_t *with_assignments(const struct workflow *w, const char *script)
{
	json_t *done = json_object(), *result;
	char *text = NULL, name[NAME_SIZE];
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);

	if (!out)
		tree_out_of_memory();
	for (const char *rest = script; len <= DTSS_SPEC_SMALL_MAX && (rest = next_variable(w, rest, name));) {
		const char *value = json_string_value(json_object_get(w->exported, name));

		if (!value || json_object_get(done, name))
			continue;
		json_object_set_new(done, name, json_true());
		json_object_set_new(w->fixed, name, json_true());
		fprintf(out, "export %s=", name);
		script_quote(out, value);
		fputs("; ", out);
		(void)fflush(out);
	}
	fputs(script, out);
	if (fclose(out) != 0)
		tree_out_of_memory();
	result = json_stringn(text, len);
	json_decref(done);
	free(text);
	return result;
}

int parameters_export(const struct workflow *w, const struct node *at, json_t *task)
{
	const char *notify = json_string_value(json_object_get(task, "notify_run"));
	const json_t *argv = json_object_get(task, "argv");
	size_t position = script_position(argv);

	if (json_object_size(w->exported) > 0) {
		json_t *env = json_copy(w->exported);

		(void)json_object_update(w->fixed, json_object_get(task, "env")); /* They shadow parameters. */
		(void)json_object_update(env, json_object_get(task, "env"));
		json_object_set_new(task, "env", env);
	}
	if (position > 0 &&
	    check_script(w, at, json_string_value(json_array_get(argv, position)), json_object_get(task, "env")) != 0)
		return -1;
	if (notify && check_script(w, at, notify, w->exported) != 0)
		return -1;
	return notify ? json_object_set_new(task, "notify_run", with_assignments(w, notify)) : 0;
}
