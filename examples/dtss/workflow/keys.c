/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/keys.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/names.h"
#include "common/nearest.h"

#define KEYS_MAX 128
#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define KEY(word, as, where, text)                                                                                     \
	{                                                                                                              \
		.name = (word), .type = (as), .scope = (where), .about = (text)                                        \
	}

/*
 * Every member of a task and every option of dtss run is also a key, with a type that follows from its definition. This
 * table has the other keys, and those whose type or scope differs.
 */
static const struct workflow_key declared[] = {
	KEY("tasks", KEY_TASKS, KEY_IN_FILE, "The tasks, by name"),
	KEY("name", KEY_NAME, KEY_IN_FILE, "Base of the group's name (default: the file name up to its first dot)"),
	KEY("description", KEY_DESCRIPTION, KEY_IN_FILE, "What the workflow does"),
	KEY("schedule", KEY_SCHEDULE, KEY_IN_FILE, "When the workflow runs once dtss apply has deployed it"),
	KEY("set", KEY_PARAMETERS, KEY_IN_FILE, "Parameters and their defaults; one without a default is required"),
	KEY("on_failure", KEY_FINAL_TASK, KEY_IN_FILE, "A task that runs before finally if another task has failed"),
	KEY("finally", KEY_FINAL_TASK, KEY_IN_FILE, "A task that runs after all others, whatever their outcomes"),
	KEY("run", KEY_COMMAND, KEY_IN_TASK, "A shell script, or a list of a program and its arguments"),
	KEY("argv", KEY_COMMAND, KEY_IN_TASK, "The same as run"),
	KEY("shell", KEY_SHELL, KEY_ANYWHERE,
	    "Program that runs scripts, such as bash (default: a shell that stops at the first failure)"),
	KEY("after", KEY_DEPENDENCIES, KEY_IN_TASK, "Dependencies, such as load, notok:load or any:load"),
	KEY("if", KEY_CONDITION, KEY_IN_TASK, "A script; status 0 lets the task run, and status 1 leaves it out"),
	KEY("unless", KEY_CONDITION, KEY_IN_TASK, "A script; status 1 lets the task run, and status 0 leaves it out"),
	KEY("join", KEY_DEPENDENCIES, KEY_IN_TASK, "Branches, of which one must succeed and none may fail"),
	KEY("allow_failure", KEY_FLAG, KEY_IN_TASK, NULL),
	KEY("for_each", KEY_SOURCE, KEY_IN_TASK, "Run once for each item in this task's result, with $DTSS_ITEM set"),
	KEY("until", KEY_COMMAND, KEY_IN_TASK, "In place of run: a command that repeats until it succeeds"),
	KEY("every", KEY_SINGLE, KEY_IN_TASK, "The pause between two checks of until (default: 1m)"),
	KEY("give_up", KEY_SINGLE, KEY_IN_TASK, "Fail if until or after_run has waited this long (default: 7d)"),
	KEY("after_run", KEY_RUN, KEY_IN_TASK, "A schedule whose run of the same day must succeed first"),
	KEY("renamed_from", KEY_FORMER, KEY_ANYWHERE, "The former name, whose history is kept"),
	KEY("uploads", KEY_REPEATED, KEY_ANYWHERE, "Files and directories to send, relative to the workflow file"),
	KEY("after_when", KEY_MEMBER, KEY_IN_TASK, NULL),
	KEY("after_group", KEY_SINGLE, KEY_IN_TASK, NULL),
	KEY("array", KEY_JOINED, KEY_IN_TASK, NULL),
	KEY("debounce", KEY_SINGLE, KEY_IN_TASK, NULL), /* With one key for all, the tasks would replace each other. */
	KEY("notify_on", KEY_JOINED, KEY_ANYWHERE, NULL),
	KEY("notify_run", KEY_SCRIPT, KEY_ANYWHERE, NULL),
	KEY("on", KEY_WORKER, KEY_ANYWHERE, NULL),
	KEY("key", KEY_SINGLE, 0, NULL),
	KEY("unique", KEY_FLAG, 0, NULL),
	KEY("group", KEY_SINGLE, 0, NULL),
};

/* These members are set only through the keys above, which check them and paste no parameter into a script. */
static int is_indirect(const char *member)
{
	static const char *const members[] = { "run_if",     "run_unless",          "check_every_ms",
					       "give_up_ms", "after_run_same_time", "after_run_offset_ms",
					       "shared_env", "checked_shell" };

	return names_include(members, LENGTH(members), member);
}

static int is_word_separator(char c)
{
	return c == '-' || c == '_';
}

int workflow_key_equal(const char *a, const char *b)
{
	while (*a && (*a == *b || (is_word_separator(*a) && is_word_separator(*b))))
		a++, b++;
	return !*a && !*b;
}

/* Returns the entry of that name, or the one that ends the table. */
static size_t position(const struct workflow_key *keys, const char *name)
{
	size_t i = 0;

	while (keys[i].name && !workflow_key_equal(keys[i].name, name))
		i++;
	return i;
}

static struct workflow_key *entry(struct workflow_key *keys, const char *name, enum key_type type, const char *about)
{
	size_t i = position(keys, name);

	if (i == KEYS_MAX)
		abort();
	if (!keys[i].name)
		keys[i] = (struct workflow_key)KEY(name, type, KEY_ANYWHERE, NULL);
	if (!keys[i].about)
		keys[i].about = about;
	return &keys[i];
}

static enum key_type type_of_option(const struct json_option *option)
{
	if (!option->value)
		return KEY_FLAG;
	return strstr(option->help, "(repeatable)") ? KEY_REPEATED : KEY_SINGLE;
}

static void add_options(struct workflow_key *keys, const struct json_shape *shape)
{
	for (const struct json_field *field = shape->fields; field < shape->fields + shape->count; field++) {
		const struct json_option *option = &field->option;
		const char *name;

		if (!option->name)
			continue;
		name = strcmp(option->name, "check-every") == 0 ? "every" : option->name;
		entry(keys, name, type_of_option(option), option->help)->option = field;
	}
}

/* The plural reads its items as the option does, and not as the member of the HTTP API. */
static void add_plural(struct workflow_key *keys, const char *plural, const char *option)
{
	struct workflow_key *key = &keys[position(keys, plural)];

	key->option = keys[position(keys, option)].option;
	key->member = NULL;
	key->type = KEY_REPEATED;
}

const struct workflow_key *workflow_keys(void)
{
	static struct workflow_key keys[KEYS_MAX + 1];

	if (keys[0].name)
		return keys;
	memcpy(keys, declared, sizeof declared);
	add_options(keys, &json_task);
	add_options(keys, &json_task_asked);
	for (const struct json_field *field = json_task.fields; field < json_task.fields + json_task.count; field++)
		if (!is_indirect(field->name) && strcmp(field->name, "items") != 0) /* Workflows have for_each. */
			entry(keys, field->name, KEY_MEMBER, field->about)->member = field;
	add_plural(keys, "volumes", "volume");
	add_plural(keys, "uploads", "upload");
	add_plural(keys, "artifacts", "artifact");
	return keys;
}

const struct workflow_key *workflow_key_find(const char *name)
{
	const struct workflow_key *keys = workflow_keys(), *key = keys + position(keys, name);

	return key->name ? key : NULL;
}

int workflow_key_is_extension(const char *name)
{
	return strncmp(name, "x-", 2) == 0 || strcmp(name, "$schema") == 0;
}

/* ---- hints ---- */

/* Keys of Airflow, Dagu, GitHub Actions, GitLab CI and Compose, in lowercase and without dashes or underscores. */
static const struct {
	const char *words; /* with a space on both sides of each */
	const char *hint;
} foreign[] = {
	/* workflow_key_hint() relies on the first row being about "tasks". */
	{ " steps jobs services stages ", "; define tasks under a top-level \"tasks:\", each with one \"run:\"" },
	{ " command commands cmd cmds script exec bashcommand ", " (did you mean run?)" },
	{ " args arguments ", "; write the program and its arguments as a list, such as run: [prog, arg]" },
	{ " params parameters inputs vars ",
	  "; declare parameters under a top-level \"set:\", such as set: {day: today}" },
	{ " needs depends dependson dependencies deps requires ", " (did you mean after?)" },
	{ " environment variables ", " (did you mean env?)" },
	{ " envfile dotenv ", "; set variables with \"env:\" or \"secrets:\", or read the file in the script" },
	{ " dir workdir workingdir workingdirectory ", " (did you mean cwd?)" },
	{ " timeoutminutes timeoutsec timeoutseconds executiontimeout ",
	  "; use \"timeout:\" with a unit, such as timeout: 10m" },
	{ " retrypolicy restart maxretries attempts ", "; use \"retries:\", such as retries: 3" },
	{ " retrydelay maxretrydelay backoff retryexponentialbackoff ",
	  "; set the delay in milliseconds, such as retry: {backoff_ms_min: 60000, backoff_ms_max: 600000}" },
	{ " catchup ", "; use dtss schedule add --missed RULE, or dtss schedule backfill" },
	{ " triggerrule ", "; put the condition on each dependency, such as after: any:load or after: notok:load, "
			   "or use \"join:\" after branches" },
	{ " dependsonpast ", "; wait for the previous run with after_run: {schedule: NAME, offset: -1d}, "
			     "and give the schedule overlap: allow" },
	{ " runson workerselector ", "; use \"on:\" for a worker's name or \"tag:\" for a tag" },
	{ " when condition precondition preconditions rules only onlyif skipif branch runif rununless ",
	  "; use \"if:\" or \"unless:\" with a shell command, such as if: test -e input.csv" },
	{ " else ", "; give the other branch \"unless:\", or use after: else:load to run it if load fails" },
	{ " continueon continueonerror allowfailure ignoreerror ignoreerrors optional ", "; use allow_failure: true" },
	{ " softfail ", "; give the sensor allow_failure: true, let it write to $DTSS_RESULT on success, "
			"and give its dependents if: test -e \"$DTSS_RESULTS/SENSOR\"" },
	{ " withitems withparam foreach items loop map expand ",
	  "; use \"for_each:\" with a task that writes the items to $DTSS_RESULT, and read $DTSS_ITEM" },
	{ " sensor waitfor waituntil poll pokeinterval interval checkevery checkeveryms giveupms ",
	  "; write a sensor, such as {until: test -e DONE, every: 1m, give_up: 6h}" },
	{ " externaldagid externaltasksensor executiondelta afterrunsametime afterrunoffsetms ",
	  "; use \"after_run:\", such as after_run: {schedule: fx, match: time, offset: -1d}" },
	{ " handleron afterscript onexit ",
	  "; use a top-level \"finally:\" or a dependency such as after: notok:load" },
	{ " mailon ", "; use \"notify_run:\" and \"notify_on:\"" },
	{ " strategy matrix parallel ",
	  "; use \"array:\", such as array: 1-10, and read $DTSS_ARRAY_INDEX, or use \"for_each:\"" },
	{ " scheduleinterval tz timezone overlap cron repeatpolicy ",
	  "; use a top-level \"schedule:\", such as schedule: {cron: \"30 2 * * *\", tz: UTC}" },
	{ " container ", "; use \"image:\", such as image: debian:12" },
	{ " pullpolicy imagepullpolicy ", " (did you mean pull?)" },
	{ " networkmode networks ", " (did you mean network?)" },
	{ " mounts volumemounts ", " (did you mean volumes?)" },
	{ " privileged capadd devices ", "; a task cannot give its container extra privileges" },
	{ " uses executor build ports ",
	  "; set \"image:\" to run in a container, or call a tool such as docker in \"run:\"" },
	{ " output outputs ", "; write the result to the file $DTSS_RESULT, and read it from $DTSS_RESULTS/NAME; "
			      "list files under \"artifacts:\"" },
	{ " files transferinputfiles ", "; send files with \"uploads:\", and keep files with \"artifacts:\"" },
	{ " defaults default ", "; put defaults such as \"shell:\" directly at the top level" },
	{ " version ", "; remove it, or turn it into a comment" },
};

static const char *foreign_hint(const char *name)
{
	char word[64] = " ";
	size_t len = 1;

	for (; *name && len < sizeof word - 2; name++)
		if (*name != '-' && *name != '_')
			word[len++] = (char)tolower((unsigned char)*name);
	word[len] = ' ';
	for (size_t i = 0; i < LENGTH(foreign); i++)
		if (strstr(foreign[i].words, word))
			return foreign[i].hint;
	return NULL;
}

const char *workflow_key_hint(const char *name, unsigned scope, char *buf, size_t cap)
{
	const char *hint = strchr(name, ' ') ? NULL : foreign_hint(name);
	struct nearest near = { name, NULL, 0 };

	for (const struct workflow_key *key = workflow_keys(); key->name; key++)
		if ((key->scope & scope) && !(key->member && (key->member->flags & JSON_CALLED)))
			nearest_try(&near, key->name);
	if (hint)
		snprintf(buf, cap, "%s", hint);
	else if (near.best && strcasecmp(near.best, name) == 0)
		snprintf(buf, cap, " (did you mean %s?); keys are lowercase", near.best);
	else if (near.best)
		snprintf(buf, cap, " (did you mean %s?)", near.best);
	else
		snprintf(buf, cap, "%s", workflow_key_is_extension(name) ? "; x- keys belong at the top level" : "");
	if (hint)
		return hint == foreign[0].hint ? "tasks" : "";
	return near.best ? near.best : "";
}
