/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include "common/utf8.h"
#include "dtss-agent/container/container.h"
#include "dtss-agent/secret/ca_copy.h"

/* An attempt whose processes are in a container. Its pipes, results and steps are those of any other attempt. */

#define CA_NAME "/ca.pem"

int attempt_container_prepare(struct attempt *a, const struct attempts *all, struct dtss_task_spec *spec)
{
	if (!all->containers->enabled || !a->heritage.place) {
		dtss_spec_free(spec, dtss_mem_libc());
		snprintf(a->detail, sizeof a->detail, "this agent does not run containers");
		return ENOTSUP;
	}
	a->kin.container = 1;
	a->container = container_new(all->containers, spec, &a->kin);
	if (a->container && all->containers->options->image_user && !spec->user)
		a->container->lookup = LOOKUP_WANTED;
	return a->container ? 0 : ENOMEM;
}

static int has_variable(const struct spawn *spawn, const char *prefix, const char *value)
{
	for (char **at = spawn->envp; *at; at++)
		if (strncmp(*at, prefix, strlen(prefix)) == 0 && strcmp(*at + strlen(prefix), value) == 0)
			return 1;
	return 0;
}

int attempt_container_place(struct attempt *a, const struct attempts *all)
{
	const int err = container_listen(a->container, a->heritage.place, a->spawn.account);
	struct problem problem = { 0 };
	char path[PATH_LEN_MAX];

	if (err || !all->ca_file || !has_variable(&a->spawn, "DTSS_CA=", all->ca_file))
		return err;
	snprintf(path, sizeof path, "%s" CA_NAME, a->heritage.place);
	if (ca_copy(all->ca_file, path, &problem) == 0)
		return spawn_set_variable(&a->spawn, "DTSS_CA", INIT_PLACE CA_NAME);
	(void)utf8_cut(a->detail, sizeof a->detail, problem.sentence);
	return EIO;
}

static void attempt_log(void *ctx, const char *text, size_t len)
{
	struct attempt *a = ctx;

	stream_put(&a->streams[a->spawn.one_output ? 0 : 1], a->spool_dir, text, len);
}

void attempt_container_begin(struct attempt *a, struct attempts *all)
{
	const struct container_task task = {
		.spawn = &a->spawn,
		.place = a->heritage.place,
		.files = a->dir,
		.gpu_ids = a->gpus.ids,
		.log = attempt_log,
		.ctx = a,
	};

	a->spool_dir = all->dir;
	a->state = ATTEMPT_STARTING;
	container_begin(a->container, &task);
	all->at_once = 1;
}

void attempt_container_step(struct attempts *all, struct attempt *a, struct dtss_time now, uint64_t *ret_again_ns)
{
	struct container *c = a->container;

	container_step(c, now.mono_ns, ret_again_ns);
	if (c->lookup == LOOKUP_DONE) { /* The attempt's files and pipes can now be created for their owner. */
		c->lookup = LOOKUP_NONE;
		a->state = ATTEMPT_INTENDED;
		all->at_once = 1;
	}
	if (a->state == ATTEMPT_STARTING && c->handed_over && c->digest)
		(void)dtss_agent_image(all->engine, a->kin.fence, c->digest); /* A malformed digest is not recorded. */
	if (a->state == ATTEMPT_STARTING && c->started) {
		a->state = ATTEMPT_RUNNING;
		(void)dtss_agent_started(all->engine, now, a->kin.fence); /* If it is unknown, a STOP follows. */
		spawn_fini(&a->spawn);
	}
	background_follow_container(a, now.mono_ns, ret_again_ns);
	if (c->state != CONTAINER_ENDED)
		return;
	a->state = ATTEMPT_CLEARING;
	a->look_ns = a->clearing_ns = now.mono_ns;
	a->outcome = c->outcome;
	a->outcome.message = c->detail[0] ? memcpy(a->detail, c->detail, sizeof a->detail) : NULL;
	background_end_container(a);
	attempt_warn_of_kills(a, c->left_running);
	attempt_doubt_outcome(all, a, now.mono_ns);
	if (!a->stop && container_engine_is_up(&all->containers->engine)) /* An outage has its own warning. */
		attempt_rejected(all, a, now);
}
