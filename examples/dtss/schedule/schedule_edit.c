/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/schedules.h"

#include <stdlib.h>
#include <string.h>
#include "common/json/json_container.h"
#include "common/json/json_schedule.h"
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/refusal.h"
#include "dtss/client/schedule_path.h"
#include "dtss/files/files.h"
#include "dtss/output/warn.h"
#include "dtss/run/complete.h"
#include "dtss/schedule/directory.h"
#include "dtss/schedule/moved.h"
#include "dtss/spec/affinity.h"
#include "dtss/view/schedule.h"
#include "dtss/view/view.h"

/* dtss schedule edit: the definition that the scheduler has, less the options that were given empty, plus the others. */

const char *schedule_unset(struct cli *cli, const char *option)
{
	if (!cli->unset)
		cli->unset = json_object();
	return json_object_set_new(cli->unset, option, json_true()) == 0 ? NULL : "out of memory";
}

static int tag_is_on(const json_t *tag)
{
	return strncmp(json_string_value(tag), DTSS_TAG_ON, strlen(DTSS_TAG_ON)) == 0;
}

/* The list of tags holds both --on and --tag; this removes one kind and leaves the other. */
static void tags_remove(json_t *tags, int on)
{
	for (size_t i = json_array_size(tags); i-- > 0;)
		if (tag_is_on(json_array_get(tags, i)) == on)
			json_array_remove(tags, i);
}

/* Returns the member of its field that an option stands for; NULL: it stands for the whole field. */
static const char *option_member(const char *option)
{
	static const char *const members[][2] = {
		{ "group", DTSS_LABEL_GROUP }, { "cpus", "cpu" }, { "mem", "memory" }, { "gpus", "gpu" },
		{ "retries", "attempts_max" },
	};

	for (size_t i = 0; i < sizeof members / sizeof members[0]; i++)
		if (strcmp(option, members[i][0]) == 0)
			return members[i][1];
	return NULL;
}

static void unset(struct cli *cli, json_t *definition, const char *option)
{
	json_t *said;
	const char *field = cli->table->field(cli, option, &said)->name, *member = option_member(option);
	json_t *object = said == cli->task ? json_object_get(definition, "task") : definition;

	if (strcmp(field, "tags") == 0)
		tags_remove(json_object_get(object, field), strcmp(option, "on") == 0);
	else if (member)
		json_object_del(json_object_get(object, field), member);
	else
		json_object_del(object, field);
	if (strcmp(field, "notify_run") == 0)
		json_object_del(object, "notify_on");
	if (strcmp(field, "debounce") == 0) {
		(void)json_object_del(object, "debounce_ms");
		(void)json_object_del(object, "debounce_max_ms");
	}
	if (strcmp(field, "cwd") ==
	    0) /* An empty --cwd selects a temporary directory, as it does for a new schedule. */
		schedule_directory_forget(object);
	if (strcmp(field, "image") == 0)
		json_task_drop_container_options(object);
}

/* The user may have meant to add a value. Giving the option empty too has emptied the old list, which states the intent. */
static int refuse_replaced(const struct cli *cli, const json_t *task)
{
	static const char *const options[] = { "tag", "prefer-tag", "avoid-tag", "secret", "artifact" };
	json_t *value;
	size_t k;

	for (size_t i = 0; i < LENGTH(options); i++) {
		const char *field = cli->table->field(cli, options[i], &value)->name;

		json_array_foreach (json_object_get(cli->given, options[i]) ? json_object_get(task, field) : NULL, k,
				    value)
			if (!tag_is_on(value) && !json_lists(cli->task, field, json_string_value(value)) &&
			    refuse_request(
				    cli->task, DTSS_WARNING_REPLACED_LIST,
				    "--%s replaces the whole list, so %s would be removed; to keep it, add --%s %s, "
				    "and to remove it, add --%s ''",
				    options[i], json_string_value(value), options[i], json_string_value(value),
				    options[i]) != 0)
				return -1;
	}
	return 0;
}

/* Variables, labels and resources change by name; new tags replace the old ones of their kind. */
static int merge_task(json_t *task, json_t *said)
{
	json_t *tags = json_object_get(task, "tags"), *new_tags = json_object_get(said, "tags"), *tag;
	size_t i;

	json_array_foreach (new_tags, i, tag)
		tags_remove(tags, tag_is_on(tag));
	if (tags && new_tags && json_array_extend(new_tags, tags) != 0)
		return -1;
	if (json_object_get(said, "retry")) /* --retries 0 must not stand for the queue's default. */
		(void)json_object_del(json_object_get(task, "retry"), "queue_default");
	return json_object_update_recursive(task, said);
}

/* Returns 1 if --on moves the task of an @reboot schedule, whose trigger must then move too. */
static int follows_on(const struct cli *cli, const json_t *definition)
{
	return json_object_get(cli->given, "on") && !json_object_get(cli->unset, "on") &&
	       !json_object_get(cli->schedule, "signal") && !json_object_get(definition, "cron") &&
	       !json_object_get(definition, "each") &&
	       strncmp(task_text(definition, "signal"), SCHEDULE_BOOT, strlen(SCHEDULE_BOOT)) == 0;
}

/* The options are read as for a new task, so they must know whether the task runs in a container. Returns 0, or -1 after
 * printing an error. */
static int merge_image(struct cli *cli, json_t *task)
{
	if (json_task_has_image(cli->task)) {
		schedule_directory_forget(task);
		return 0;
	}
	if (json_task_has_image(task))
		return json_object_set(cli->task, "image", json_object_get(task, "image"));
	if (json_object_get(cli->unset, "image") && !json_object_get(task, "argv") && cli->operand_count == 1) {
		say("--image '': without an image, the schedule needs a command; add -- COMMAND");
		return -1;
	}
	return 0;
}

/* Without "--", the word may be a second name or the rest of an option's value. */
static int check_bare_command(const struct cli *cli, const json_t *old)
{
	char command[COMMAND_TEXT_MAX];

	schedule_command_text(old, command, sizeof command);
	return refuse_request(
		cli->task, DTSS_WARNING_MISPLACED_ARGUMENT,
		"\"%.64s\" would replace the schedule's command (for that, put -- before it); the old command: %s",
		cli->operands[1], command);
}

static int merge(struct cli *cli, json_t *definition, const json_t *old)
{
	const char *option;
	json_t *value;

	if (cli->operand_count > 1 && json_object_del(definition, "tasks") == 0)
		json_object_set_new(definition, "task", json_object());
	json_object_foreach (cli->unset, option, value)
		unset(cli, definition, option);
	if (!cli->file && (merge_image(cli, json_object_get(definition, "task")) != 0 ||
			   refuse_replaced(cli, json_object_get(definition, "task")) != 0))
		return -1;
	if (cli->operand_count > 1 && cli->operands[1][0] == '-' && !json_task_has_image(cli->task)) {
		say("\"%.64s\" would replace the schedule's command; put options before --", cli->operands[1]);
		return -1;
	}
	/* The default for times would drop signals, so the scheduler chooses anew. */
	if (json_object_get(cli->schedule, "signal") && !task_text(definition, "signal")[0] &&
	    strcmp(task_text(definition, "overlap"), "skip") == 0)
		json_object_del(definition, "overlap");
	if ((cli->operand_count > 1 || cli->file || json_object_get(cli->task, "cwd") ||
	     json_object_get(cli->task, "shared")) &&
	    schedule_directory_choose(cli, old) != 0)
		return -1;
	if (cli->operand_count > 1 && (task_take_command(cli, cli->operands + 1, cli->operand_count - 1) != 0 ||
				       (!json_object_get(cli->given, "--") && check_bare_command(cli, old) != 0)))
		return -1;
	if (json_object_update(definition, cli->schedule) != 0 ||
	    (json_object_get(definition, "task") && merge_task(json_object_get(definition, "task"), cli->task) != 0))
		return out_of_memory();
	if (task_has_files(json_object_get(definition, "task")) && !task_notifies(json_object_get(definition, "task")))
		schedule_directory_forget(json_object_get(definition, "task"));
	if (cli->file || cli->operand_count > 1)
		(void)json_object_del(definition, "renamed_from");
	if (cli->file && schedule_take_workflow(cli, definition) != 0)
		return -1;
	if (follows_on(cli, definition) && json_object_set_new(definition, "cron", json_string("@reboot")) != 0)
		return -1;
	if (schedule_bind(definition) != 0 || affinity_edit_schedule(cli, definition, old) != 0 ||
	    schedule_take_times(cli, definition) != 0)
		return -1;
	return schedule_warn(cli, definition, 0);
}

/* Without tokens, the scheduler would store any name unchecked. Returns 0, or -1 after printing an error. */
static int hand_over(const struct cli *cli, const json_t *definition, const char *owner)
{
	struct call call = { 0 };
	int rc = call_ask(cli, &call, "GET", "/whoami", NULL);

	if (rc == 0 && !json_object_get(call.json, "name")) {
		say("--owner: the scheduler uses no tokens, so its schedules have no owner; see dtss token create");
		rc = -1;
	}
	call_fini(&call);
	for (size_t i = 0; rc == 0 && i < json_schedule_task_count(definition); i++) {
		rc = json_object_set_new(json_schedule_task(definition, i), "owner", json_string(owner));
		if (rc != 0)
			say("--owner: expected the name of a token");
	}
	return rc;
}

/* The scheduler replaces the previous owner's default user. */
static void note_new_user(const json_t *sent, const json_t *stored)
{
	for (size_t i = 0; i < json_schedule_task_count(sent); i++) {
		const char *old = task_text(json_schedule_task(sent, i), "user"),
			   *user = task_text(json_schedule_task(stored, i), "user");

		if (old[0] && strcmp(old, user) != 0) {
			say("note: the tasks that ran as the user %s now run as %s, the new owner's default user", old,
			    user);
			return;
		}
	}
}

int command_schedule_edit(struct cli *cli)
{
	const char *owner = filter_value(cli, "owner");
	struct call call = { 0 };
	json_t *definition = NULL, *old = NULL, *view = NULL;
	int rc, has_workflow, status = CLI_OK;
	char *path;

	if (json_object_get(cli->task, "name") || json_object_get(cli->unset, "name"))
		return options_refuse("dtss schedule edit", "--name: a schedule cannot be renamed");
	if (json_object_size(cli->schedule) + json_object_size(cli->task) == 0 && !cli->unset && !owner &&
	    !cli->anywhere && cli->operand_count == 1 && !cli->file && json_object_size(cli->set) == 0 &&
	    !cli->defaults)
		return options_refuse("dtss schedule edit", "nothing to change: specify an option or a new command");
	path = schedule_path(cli->operands[0], "");
	rc = path ? call_ask(cli, &call, "GET", path, NULL) : -1;
	if (rc == 0) {
		definition = schedule_definition(call.json);
		old = json_deep_copy(definition);
		view = json_deep_copy(call.json);
		has_workflow = cli->file || (json_object_get(definition, "tasks") && cli->operand_count == 1);
		status = schedule_check_options(cli, has_workflow, cli->operand_count > 1);
		rc = status == CLI_OK && old ? merge(cli, definition, old) : -1;
	}
	if (rc == 0)
		rc = schedule_state_removed(definition, old);
	if (rc == 0 && owner)
		rc = hand_over(cli, definition, owner);
	if (rc == 0 && !cli->file && json_object_get(definition, "tasks") &&
	    !json_equal(json_object_get(definition, "tasks"), json_object_get(old, "tasks")))
		schedule_keep_source(cli, definition); /* The scheduler keeps it only for unchanged tasks. */
	if (rc == 0)
		rc = schedule_put(cli, &call, definition, 0);
	if (rc == 0) {
		schedule_told(cli, call.json);
		schedule_note_queued(cli, old, call.json);
		schedule_note_moved(view, call.json, cli->file != NULL);
	}
	if (rc == 0 && owner)
		note_new_user(definition, call.json);
	if (rc == 0 && owner && task_number(call.json, "runs") > 0 &&
	    strcmp(owner, task_text(json_schedule_task(old, 0), "owner")) != 0)
		say("note: earlier runs keep their owner; if %s may not read them, its reruns omit them and its backfills "
		    "refuse their times; an admin or operator can repair them, but not with --latest",
		    owner);
	json_decref(definition);
	json_decref(old);
	json_decref(view);
	free(path);
	call_fini(&call);
	return rc == 0 || status != CLI_OK ? status : CLI_FAILED;
}
