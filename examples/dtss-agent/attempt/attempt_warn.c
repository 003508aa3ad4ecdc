/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

#include <stdio.h>
#include <string.h>
#include "common/packed.h"
#include "common/place.h"
#include "common/utf8.h"

/* Decides the warnings of an attempt. dtss_warnings(7) states each rule. */

void warnings_add(struct warnings *w, const struct secrets *secrets, uint32_t reason, const char *argument)
{
	struct noted_warning *at = w->all, *const end = at + DTSS_OUTCOME_WARNINGS_MAX;

	while (at < end && at->reason && at->reason != reason)
		at++;
	if (at == end || at->reason || w->allow & DTSS_WARNING_BIT(reason))
		return;
	at->reason = reason;
	(void)utf8_cut(at->argument, sizeof at->argument,
		       secrets_find(secrets, argument, strlen(argument)) ? MASK_TEXT : argument);
}

/* Returns 1 if the submitter has chosen the workers or the variables, and so does not rely on the local worker. */
static int expects_other_worker(const struct dtss_task_spec *spec)
{
	int found = 0;

	for (size_t i = 0; i < spec->tag_count; i++)
		found |= strncmp(spec->tags[i], DTSS_TAG_RELEASE, strlen(DTSS_TAG_RELEASE)) != 0 ||
			 strncmp(spec->tags[i], DTSS_TAG_ON, strlen(DTSS_TAG_ON)) == 0;
	if (found && place_is_bound_to_submitter(spec))
		found = 0; /* That is the default, not a choice. */
	for (size_t i = 0; i < spec->env_count; i++)
		found |= strncmp(spec->env[i].name, "DTSS_", strlen("DTSS_")) != 0;
	return found || spec->user || spec->artifact_count > 0 || (spec->uploads && spec->uploads[0]);
}

void attempt_warn_of_environment(struct attempt *a, const struct dtss_task_spec *spec)
{
	a->misses_env = !a->spawn.has_caller_env && place_wants_env(spec) && !expects_other_worker(spec);
	if (a->here_err && a->misses_env)
		warnings_add(&a->warnings, NULL, DTSS_WARNING_OTHER_ENVIRONMENT, "");
}

/* This warning must not fail a strict task, so such a task only has the remark in its outcome. */
void attempt_warn_of_access(struct attempt *a)
{
	if (a->misses_env && !a->warnings.is_strict)
		warnings_add(&a->warnings, NULL, DTSS_WARNING_OTHER_ENVIRONMENT, "");
}

void attempt_warn_of_kills(struct attempt *a, int count)
{
	char text[12];

	if (count > 0 && sprintf(text, "%d", count) > 0)
		warnings_add(&a->warnings, NULL, DTSS_WARNING_KILLED_PROCESSES, text);
}

/* This warning must not fail a strict task, so such a task gets a line in its stderr instead. */
void attempt_warn_of_daemons(const struct attempts *all, struct attempt *a, const struct kin_left *left)
{
	char text[48];

	if (left->daemons == 0 || a->warnings.allow & DTSS_WARNING_BIT(DTSS_WARNING_KILLED_PROCESSES))
		return;
	packed_daemon_argument(text, sizeof text, left->in_session + left->daemons, left->daemon);
	if (!a->warnings.is_strict)
		warnings_add(&a->warnings, &a->secrets, DTSS_WARNING_KILLED_PROCESSES, text);
	else
		attempt_note(all, a,
			     "warning: killing the daemons that the command has left; "
			     "start a service with systemctl or systemd-run, so that it outlives the task");
}

static void check_output(struct attempt *a)
{
	const uint32_t secret = a->streams[0].mask.found;

	if (a->spawn.one_output || a->files.is_condition)
		return;
	if (stream_lost(&a->streams[0]) > 0)
		warnings_add(&a->warnings, NULL, DTSS_WARNING_MASKED_OUTPUT, "");
	else if (secret)
		warnings_add(&a->warnings, NULL, DTSS_WARNING_MASKED_OUTPUT, a->secrets.all[secret - 1].name);
}

/* A failure is not silent, and its message needs the room. */
void attempt_warn_of_end(struct attempt *a, struct dtss_typed_outcome *outcome)
{
	const int is_false = a->files.is_condition && !a->interrupted && outcome->cause == DTSS_CAUSE_EXIT &&
			     outcome->exit_code == 1 && outcome->err == 0;

	check_output(a);
	for (const struct noted_warning *w = a->warnings.all;
	     w < a->warnings.all + DTSS_OUTCOME_WARNINGS_MAX && w->reason; w++) {
		if (!attempt_has_succeeded(a) && !is_false)
			continue;
		outcome->warnings[outcome->warning_count++] = (struct dtss_outcome_warning){ w->reason, w->argument };
	}
}
