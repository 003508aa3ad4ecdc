/* SPDX-License-Identifier: MIT */
#include "core/task/affinity.h"
#include "base/text.h"
#include "codec/packed/packed.h"
#include "codec/affinity.h"
#include "codec/spec.h"
#include "codec/spec_files.h"
#include "core/driver.h"

/*
 * Keeps a command on its submitter's machine. The decision is made once, at the submission, and is stored in ordinary fields.
 * Retries and array indices therefore keep it, and schedulers and agents of every release follow it.
 */

static int affinity_has_resource(const struct worker *w, const struct dtss_resource *wanted)
{
	for (uint32_t i = 0; i < w->shape.resource_count; i++)
		if (strcmp(w->shape.resources[i].name, wanted->name) == 0)
			return w->shape.resources[i].amount >= wanted->amount;
	return wanted->amount == 0;
}

static int affinity_has_tag(const struct worker *w, const char *tag)
{
	return text_listed(w->shape.tags, w->shape.tag_count, tag);
}

/* Returns 1 if the worker can run the command once it is online and has room. */
static int affinity_suits(const struct worker *w, const struct dtss_task_spec *spec)
{
	const uint8_t takes = packed_takes(w->shape.tags, w->shape.tag_count);
	char user[DTSS_TAG_LEN_MAX + 1] = DTSS_TAG_USER;

	if (w->kind != DTSS_WORKER_AGENT || (takes != 0 && !(takes & TAKES_COMMAND)))
		return 0;
	if (!dtss_tags_serve(w->shape.tags, w->shape.tag_count, spec->queue ? spec->queue : "default"))
		return 0;
	if (spec->secret_count > 0 && !affinity_has_tag(w, DTSS_TAG_SECRETS))
		return 0;
	if (spec_has_files(spec) && !affinity_has_tag(w, DTSS_TAG_FILES))
		return 0;
	for (size_t i = 0; i < spec->resource_count; i++)
		if (!affinity_has_resource(w, &spec->resources[i]))
			return 0;
	if (text_same(spec->user, NULL))
		return 1;
	memcpy(user + strlen(DTSS_TAG_USER), spec->user, strlen(spec->user) + 1);
	return affinity_has_tag(w, user);
}

/* Returns 1 if a worker with this tag suits the command. A tag of NULL stands for any worker. */
static int affinity_has_agent(const struct dtss_sched *s, const char *tag, const struct dtss_task_spec *spec)
{
	if (tag != NULL && intern_find(&s->tags, tag) == NULL)
		return 0;
	for (const struct worker *w = s->first_worker; w != NULL; w = w->next)
		if ((tag == NULL || affinity_has_tag(w, tag)) && affinity_suits(w, spec))
			return 1;
	return 0;
}

int affinity_is_available(const struct dtss_sched *s, const char *tag, const struct dtss_task_spec *spec)
{
	for (const struct worker *w = s->first_worker; w != NULL; w = w->next) {
		const int takes_tasks = w->status == DTSS_WORKER_ONLINE && w->max_tasks > 0 && !w->draining &&
					!w->cordoned && !w->stopping && w->health.pauses == 0;

		if (takes_tasks && affinity_has_tag(w, tag) && affinity_suits(w, spec))
			return 1;
	}
	return 0;
}

static int affinity_export_anywhere(struct dtss_sched *s, struct dtss_task_spec *spec, struct affinity_room *room)
{
	for (size_t i = 0; i < spec->env_count; i++)
		if (strcmp(spec->env[i].name, DTSS_ANYWHERE_VARIABLE) == 0)
			return 0;
	if (spec->env_count == DTSS_ENV_MAX || !spec_is_command(spec))
		return 0;
	room->env_size = (spec->env_count + 1) * sizeof *room->env;
	room->env = sched_alloc(s, room->env_size);
	if (room->env == NULL)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < spec->env_count; i++)
		room->env[i] = spec->env[i];
	room->env[spec->env_count++] = (struct dtss_pair){ DTSS_ANYWHERE_VARIABLE, "1" };
	spec->env = room->env;
	return 0;
}

/* Returns 1 if the task has the submitter's directory, and nothing that chooses a worker or another directory. */
static int affinity_is_unstated(const struct dtss_task_spec *spec)
{
	const int chooses_workers =
		spec->tag_count + spec->prefer_tag_count + spec->avoid_tag_count + spec->resource_count > 0;

	return spec->argc > 0 && !text_same(spec->here, NULL) && spec->cwd == NULL && spec->image == NULL &&
	       !chooses_workers;
}

int affinity_resolve(struct dtss_sched *s, const struct dtss_task_spec *asked, struct dtss_task_spec *filled,
		     struct affinity_room *room)
{
	const char *host = asked->affinity_host != NULL ? asked->affinity_host : "";
	const int gets_fresh_directory = spec_has_files(filled) || filled->tag_count > 0;
	const int is_named = host[0] != '\0' && strlen(DTSS_TAG_ON) + strlen(host) <= DTSS_TAG_LEN_MAX;
	int has_agent;

	spec_drop_affinity(filled);
	if (asked->affinity == DTSS_AFFINITY_ANYWHERE)
		return affinity_export_anywhere(s, filled, room);
	if (asked->affinity == DTSS_AFFINITY_DEFAULT || !is_named || !affinity_is_unstated(asked))
		return 0;
	memcpy(room->tag, DTSS_TAG_ON, strlen(DTSS_TAG_ON));
	memcpy(room->tag + strlen(DTSS_TAG_ON), host, strlen(host) + 1);
	room->tags[0] = room->tag;
	has_agent = affinity_has_agent(s, room->tag, filled);
	if (has_agent && asked->notify_run != NULL) { /* The notification follows the preference. */
		filled->prefer_tags = room->tags;
		filled->prefer_tag_count = 1;
	}
	if (gets_fresh_directory || (!has_agent && asked->affinity == DTSS_AFFINITY_HOST))
		return 0;
	filled->tags = room->tags;
	filled->tag_count = 1;
	if (asked->affinity == DTSS_AFFINITY_DIRECTORY)
		filled->cwd = asked->here;
	/* A repeated submission only finds its task. Without any agent, the submitter's may be about to start. */
	if (has_agent || key_of(s, asked) != NULL || !affinity_has_agent(s, NULL, filled))
		return 0;
	return sched_problem(s, DTSS_E_INVALID, "affinity",
			     "no relative path in the command, because no agent on the submitter's machine can run it; "
			     "use --shared, --upload or --anywhere",
			     0);
}

void affinity_release(struct dtss_sched *s, struct affinity_room *room)
{
	if (room->env != NULL)
		sched_free(s, room->env, room->env_size);
}
