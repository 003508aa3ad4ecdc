/* SPDX-License-Identifier: MIT */
#include "dtss-agent/daemon/reexec/transfer.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/log.h"
#include "dtss-agent/container/container.h"

/* ---- parts of an attempt ---- */

static void kin_transfer(struct kin *kin, struct state s)
{
	STATE_NUMBER(s, "task", kin->task);
	STATE_NUMBER(s, "fence", kin->fence);
	STATE_NUMBER(s, "start", kin->start);
	STATE_NUMBER(s, "pid", kin->pid);
	STATE_NUMBER(s, "attempt", kin->attempt);
	STATE_NUMBER(s, "container", kin->container);
	STATE_CHARS(s, "cgroup", kin->cgroup);
	STATE_CHARS(s, "memory_cgroup", kin->limited[CGROUP_MEMORY]);
	STATE_CHARS(s, "cpu_cgroup", kin->limited[CGROUP_CPU]);
}

static void outcome_transfer(struct dtss_typed_outcome *outcome, char detail[DTSS_DETAIL_LEN_MAX + 1], struct state s)
{
	char text[DTSS_DETAIL_LEN_MAX + 1];
	struct dtss_outcome packed = fault_pack(*outcome, text); /* The state has the packed form. */

	STATE_NUMBER(s, "cause", packed.cause);
	STATE_NUMBER(s, "exit_code", packed.exit_code);
	STATE_NUMBER(s, "signal", packed.signal);
	STATE_NUMBER(s, "err", packed.err);
	state_chars(s, "detail", detail, DTSS_DETAIL_LEN_MAX + 1);
	packed.detail = state_flag(s, "has_detail", packed.detail != NULL) ? detail : NULL;
	outcome->size = sizeof *outcome;
	dtss_outcome_unpack(&packed, outcome, NULL);
}

static void usage_transfer(struct usage *usage, struct state s)
{
	STATE_NUMBER(s, "peak_bytes", usage->peak_bytes);
	STATE_NUMBER(s, "cpu_us", usage->cpu_us);
}

static void secret_transfer(struct secret *secret, struct state s)
{
	state_string(s, "name", &secret->name);
	state_string(s, "value", &secret->value);
	STATE_NUMBER(s, "shown", secret->shown);
}

static void secrets_transfer(struct secrets *secrets, struct state list)
{
	for (size_t i = 0; state_saving(list) && i < secrets->count; i++)
		secret_transfer(&secrets->all[i], state_item(list, i));
	for (size_t i = 0; !state_saving(list) && i < state_count(list); i++) {
		struct secret secret = { 0 };

		secret_transfer(&secret, state_item(list, i));
		state_fail(list, secret.name && secret.value ?
					 secrets_add(secrets, secret.name, secret.value, secret.shown) :
					 EBADMSG);
		if (secret.value)
			explicit_bzero(secret.value, strlen(secret.value));
		free(secret.value);
		free(secret.name);
	}
}

static void mask_transfer(struct mask *m, const struct secrets *secrets, struct state s)
{
	if (!state_flag(s, "active", m->secrets != NULL))
		return;
	if (!state_saving(s) && mask_init(m, secrets) != 0) {
		state_fail(s, ENOMEM);
		return;
	}
	STATE_NUMBER(s, "held_len", m->held_len);
	STATE_NUMBER(s, "found", m->found);
	STATE_NUMBER(s, "hiding", m->hiding);
	state_buffer(s, "matched", m->matched, secrets->count * sizeof m->matched[0], sizeof m->matched);
	state_buffer(s, "held", m->held, m->held_len, secrets->longest);
	state_buffer(s, "held_hidden", m->held_hidden, m->held_len, secrets->longest);
}

static void stream_transfer(struct stream *stream, const struct secrets *secrets, struct state s)
{
	size_t ring_len = (size_t)(stream->beyond < stream->tail_max ? stream->beyond : stream->tail_max);

	state_descriptor(s, "pipe", &stream->fd);
	state_descriptor(s, "spool", &stream->spool);
	mask_transfer(&stream->mask, secrets, state_object(s, "mask"));
	STATE_NUMBER(s, "head_max", stream->head_max);
	STATE_NUMBER(s, "tail_max", stream->tail_max);
	STATE_NUMBER(s, "size", stream->size);
	STATE_NUMBER(s, "beyond", stream->beyond);
	state_bytes(s, "ring", &stream->ring, &ring_len, (size_t)stream->tail_max);
	state_bytes(s, "tail", &stream->tail, &stream->tail_len, 0);
	state_bytes(s, "pass", &stream->pass, &stream->pass_len, STREAM_PASS_MAX);
	(void)state_flag(s, "news", 1); /* compat 0.9: without it, that agent may truncate long output. */
	STATE_NUMBER(s, "apart", stream->apart);
	STATE_NUMBER(s, "passed", stream->passed);
	STATE_NUMBER(s, "sent", stream->sent);
	STATE_NUMBER(s, "moved_ns", stream->moved_ns);
	STATE_NUMBER(s, "full", stream->full);
	STATE_NUMBER(s, "held", stream->held);
	STATE_NUMBER(s, "ended", stream->ended);
	STATE_NUMBER(s, "over", stream->over);
}

/* A response that has arrived may be partly in the pipe already, so the rest of it must not be fetched again. */
static void input_transfer(struct input *in, struct state s)
{
	state_descriptor(s, "pipe", &in->fd);
	STATE_NUMBER(s, "over", in->over);
	STATE_NUMBER(s, "taken", in->taken);
	STATE_NUMBER(s, "is_read", in->is_read);
	if (!state_flag(s, "writing", in->post.state == POST_DONE && in->post.status == 200))
		return;
	STATE_NUMBER(s, "written", in->written);
	state_bytes(s, "response", &in->post.response, &in->post.len, 0);
	in->post.state = POST_DONE;
	in->post.status = 200;
}

static void result_transfer(struct result *r, struct state s)
{
	STATE_NUMBER(s, "state", r->state);
	STATE_NUMBER(s, "moved_ns", r->moved_ns);
	STATE_CHARS(s, "why", r->why);
	if (r->state == RESULT_WAITING)
		state_bytes(s, "bytes", state_saving(s) && !r->bytes ? &r->post.body : &r->bytes, &r->len, 0);
}

/* The child speaks only this program's protocol. The next step starts a new one, which sends the missing blocks. */
static void files_transfer(struct attempt_files *f, struct state s)
{
	tool_fini(&f->child);
	STATE_NUMBER(s, "phase", f->phase);
	STATE_NUMBER(s, "has_cwd", f->has_cwd);
	STATE_NUMBER(s, "is_condition", f->is_condition);
	STATE_NUMBER(s, "stores_undeclared", f->stores_undeclared);
	STATE_NUMBER(s, "is_disposable", f->is_disposable);
	STATE_NUMBER(s, "undeclared_count", f->undeclared_count);
	STATE_NUMBER(s, "previous", f->previous);
	STATE_NUMBER(s, "stop_cause", f->stop_cause);
	STATE_NUMBER(s, "is_refused", f->is_refused);
	STATE_NUMBER(s, "began_ns", f->began_ns);
	state_bytes(s, "patterns", &f->patterns.bytes, &f->patterns.len, 0);
}

static void warnings_transfer(struct warnings *w, struct state s)
{
	const struct state list = state_list(s, "warnings");

	STATE_NUMBER(s, "allow", w->allow);
	STATE_NUMBER(s, "strict", w->is_strict);
	for (size_t i = 0;
	     i < DTSS_OUTCOME_WARNINGS_MAX && (state_saving(s) ? w->all[i].reason : i < state_count(list)); i++) {
		const struct state item = state_item(list, i);

		STATE_NUMBER(item, "reason", w->all[i].reason);
		STATE_CHARS(item, "argument", w->all[i].argument);
	}
}

/* ---- containers ---- */

/*
 * data 0.3: the saved specification may be damaged. A running container needs it only for the memory limit in a message,
 * which is no reason to give up the tasks.
 */
static void spec_transfer(struct container *c, struct state s)
{
	size_t len = c->spec ? dtss_spec_encode(c->spec, NULL, 0) : 0;
	char *bytes = c->spec ? malloc(len) : NULL;
	int rc = c->spec && !bytes ? DTSS_E_NOMEM : 0;

	if (bytes)
		(void)dtss_spec_encode(c->spec, bytes, len);
	state_bytes(s, "spec", &bytes, &len, 0);
	if (bytes && !state_saving(s))
		rc = dtss_spec_decode_copy(bytes, len, dtss_mem_libc(), &c->spec);
	free(bytes);
	if (rc == DTSS_E_NOMEM)
		state_fail(s, ENOMEM);
	else if (rc < 0)
		log_about(LOG_WARNING, c->kin.task, NULL,
			  "task %llu keeps running, but its saved specification cannot be read: %s",
			  (unsigned long long)c->kin.task, dtss_strerror(rc));
}

/* The entry keeps the sweep from removing the container as a leftover. */
static void container_entry_transfer(struct container *c, struct state s)
{
	if (!state_flag(s, "exists", c->entry != NULL))
		return;
	if (!c->entry)
		c->entry = inventory_add(&c->all->inventory, c->kin.task, c->kin.attempt);
	if (c->entry)
		STATE_CHARS(s, "name", c->entry->name);
	else
		state_fail(s, ENOMEM);
}

static int has_image_user(const struct attempt *a)
{
	return a->container && a->spawn.account == &a->container->user.account;
}

static void image_user_transfer(struct attempt *a, struct state s)
{
	struct image_user *u = &a->container->user;

	if (!state_saving(s))
		image_user_init(u, "");
	STATE_CHARS(s, "name", u->name);
	STATE_NUMBER(s, "uid", u->account.uid);
	STATE_NUMBER(s, "gid", u->account.gid);
	a->spawn.account = &u->account; /* The user owns the result and the artifacts, so it needs no other groups. */
}

static void container_transfer(struct attempt *a, const struct attempts *all, struct state s)
{
	struct container *c;

	if (!state_saving(s))
		a->container = container_new(all->containers, NULL, &a->kin);
	c = a->container;
	if (!c || !all->containers->enabled) {
		state_fail(s, c ? ENOTSUP : ENOMEM);
		return;
	}
	spec_transfer(c, s);
	if (state_flag(s, "has_user", has_image_user(a)))
		image_user_transfer(a, state_object(s, "user"));
	if (state_flag(s, "began", c->task.spawn != NULL))
		c->task.spawn = &a->spawn;
	kin_transfer(&c->kin, state_object(s, "kin"));
	container_entry_transfer(c, s);
	STATE_NUMBER(s, "state", c->state);
	state_json(s, "image", &c->image);
	STATE_NUMBER(s, "started", c->started);
	STATE_NUMBER(s, "stopping", c->stopping);
	STATE_NUMBER(s, "interrupted", c->interrupted);
	STATE_NUMBER(s, "left_running", c->left_running);
	STATE_CHARS(s, "background", c->background);
	STATE_NUMBER(s, "out_of_memory", c->out_of_memory);
	outcome_transfer(&c->outcome, c->detail, state_object(s, "outcome"));
	usage_transfer(&c->usage, s);
	state_descriptor(s, "control", &c->control.fd);
	if (!state_saving(s) && c->control.fd >= 0)
		state_fail(s, control_resume(&c->control, all->containers->epoll_fd));
}

/* ---- attempts ---- */

/*
 * Users can be added and removed meanwhile, so the IDs confirm the index.
 * data 0.4: the state has no IDs, so they are those of the owner of the attempt's directory.
 */
static void account_transfer(struct attempt *a, const struct accounts *accounts, struct state s)
{
	const struct account *account = a->spawn.account ? a->spawn.account : accounts->all;
	struct stat owner = { .st_uid = account->uid, .st_gid = account->gid };
	size_t index = has_image_user(a) || account == &a->former ? 0 : (size_t)(account - accounts->all);
	char ids[24];

	if (!state_saving(s) && a->heritage.made)
		(void)lstat(a->heritage.place, &owner);
	STATE_NUMBER(s, "account", index);
	STATE_NUMBER(s, "uid", owner.st_uid);
	STATE_NUMBER(s, "gid", owner.st_gid);
	if (state_saving(s))
		return;
	account = &accounts->all[index < accounts->count ? index : 0];
	snprintf(ids, sizeof ids, "%u:%u", (unsigned)owner.st_uid, (unsigned)owner.st_gid);
	if (account->uid != owner.st_uid && geteuid() == 0) {
		state_fail(s, -account_find(&a->former, ids));
		account = &a->former; /* The user owns the result and the artifacts, so it needs no other groups. */
	}
	a->spawn.account = account;
}

static void attempt_place_transfer(struct attempt *a, const struct attempts *all, struct state s)
{
	if (!state_saving(s))
		a->spawn.in = a->spawn.out[0] = a->spawn.out[1] = a->heritage.own = -1;
	STATE_NUMBER(s, "one_output", a->spawn.one_output);
	STATE_NUMBER(s, "foreign_env", a->spawn.foreign_env);
	state_string(s, "place", &a->heritage.place);
	STATE_NUMBER(s, "place_made", a->heritage.made);
	STATE_NUMBER(s, "incomplete", a->heritage.incomplete);
	account_transfer(a, all->accounts, s);
	state_string(s, "here", &a->here);
	STATE_NUMBER(s, "here_err", a->here_err);
	state_string(s, "dir", &a->dir);
	state_buffer(s, "gpus", &a->gpus.held, sizeof a->gpus.held, sizeof a->gpus.held);
}

static void attempt_transfer(struct attempt *a, const struct attempts *all, struct state s)
{
	STATE_NUMBER(s, "state", a->state);
	STATE_NUMBER(s, "stop", a->stop);
	STATE_NUMBER(s, "interrupted", a->interrupted);
	STATE_NUMBER(s, "is_silent", a->is_silent);
	STATE_NUMBER(s, "is_notice", a->is_notice);
	STATE_NUMBER(s, "clearing_ns", a->clearing_ns);
	STATE_NUMBER(s, "doubt_ns", a->doubt_ns);
	STATE_NUMBER(s, "is_settling", a->is_settling);
	STATE_NUMBER(s, "awaits_session", a->spawn.awaits_session);
	STATE_NUMBER(s, "has_timeout", a->background.has_timeout);
	STATE_NUMBER(s, "background_ns", a->background.since_ns);
	STATE_NUMBER(s, "has_stalled", a->has_stalled);
	STATE_NUMBER(s, "extended_ns", a->extended_ns);
	STATE_NUMBER(s, "handles_sigterm", a->handles_sigterm);
	STATE_NUMBER(s, "oom_kills", a->oom_kills);
	STATE_NUMBER(s, "memory_limit", a->limits[CGROUP_MEMORY]);
	state_descriptor(s, "pidfd", &a->pidfd);
	usage_transfer(&a->usage, s);
	warnings_transfer(&a->warnings, s);
	attempt_place_transfer(a, all, s);
	outcome_transfer(&a->outcome, a->detail, state_object(s, "outcome"));
	secrets_transfer(&a->secrets, state_list(s, "secrets"));
	input_transfer(&a->input, state_object(s, "stdin"));
	stream_transfer(&a->streams[0], &a->secrets, state_object(s, "stdout"));
	stream_transfer(&a->streams[1], &a->secrets, state_object(s, "stderr"));
	result_transfer(&a->result, state_object(s, "result"));
	files_transfer(&a->files, state_object(s, "files"));
	steps_transfer(&a->steps, all->steps_fd, state_object(s, "steps"));
	if (state_flag(s, "has_container", a->container != NULL))
		container_transfer(a, all, state_object(s, "container"));
}

size_t attempts_unsettled(const struct attempts *all)
{
	size_t count = 0;

	for (const struct attempt *a = all->first; a; a = a->next)
		count += a->state < ATTEMPT_RUNNING ||
			 (a->container && a->state == ATTEMPT_RUNNING && a->container->state != CONTAINER_RUNNING);
	return count;
}

void attempts_transfer(struct attempts *all, struct state s)
{
	const struct state list = state_list(s, "attempts");

	for (struct attempt *a = all->first; state_saving(s) && a; a = a->next) {
		const struct state item = state_item(list, 0);

		kin_transfer(&a->kin, state_object(item, "kin"));
		attempt_transfer(a, all, item);
	}
	for (size_t i = state_saving(s) ? 0 : state_count(list); i > 0; i--) {
		const struct state item = state_item(list, i - 1);
		struct kin kin = { 0 };
		struct attempt *a;

		kin_transfer(&kin, state_object(item, "kin"));
		if ((a = attempt_new(all, &kin)) != NULL)
			attempt_transfer(a, all, item);
		else
			state_fail(s, ENOMEM);
	}
}
