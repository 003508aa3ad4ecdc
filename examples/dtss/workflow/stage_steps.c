/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/rehearse.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/step_command.h"
#include "common/text.h"
#include "common/unix_path.h"

/* The other end of dtss step, see step.c, which an agent is elsewhere. */

int steps_serve(struct process *p)
{
	char path[PATH_LEN_MAX + 8];

	for (size_t i = 0; i < STAGE_CLIENTS_MAX; i++)
		p->clients[i].fd = -1;
	snprintf(path, sizeof path, "%s/steps", p->place);
	p->steps_fd = descriptor_socket(AF_UNIX, SOCK_SEQPACKET, DESCRIPTOR_NONBLOCKING);
	return p->steps_fd < 0 || unix_bind(p->steps_fd, path) < 0 || listen(p->steps_fd, STAGE_CLIENTS_MAX) < 0 ? -1 :
														   0;
}

static void client_close(struct client *c)
{
	if (c->fd >= 0)
		close(c->fd);
	c->fd = -1;
	c->begin_ns = 0;
}

int steps_running(const struct process *p)
{
	for (size_t i = 0; i < STAGE_CLIENTS_MAX; i++)
		if (p->clients[i].begin_ns)
			return 1;
	return 0;
}

void steps_close(struct process *p)
{
	for (size_t i = 0; i < STAGE_CLIENTS_MAX; i++)
		client_close(&p->clients[i]);
	if (p->steps_fd >= 0)
		close(p->steps_fd);
	p->steps_fd = -1;
	for (size_t i = 0; i < p->name_count; i++)
		free(p->names[i]);
	free(p->names);
	p->names = NULL;
	p->name_count = 0;
}

static int name_is_taken(const struct process *p, const char *name)
{
	for (size_t i = 0; i < p->name_count; i++)
		if (strcmp(p->names[i], name) == 0)
			return 1;
	for (size_t i = 0; i < STAGE_CLIENTS_MAX; i++)
		if (p->clients[i].begin_ns && strcmp(p->clients[i].name, name) == 0)
			return 1;
	return 0;
}

static void name_take(struct process *p, const char *name)
{
	p->names = realloc(p->names, (p->name_count + 1) * sizeof *p->names);
	if (!p->names || !(p->names[p->name_count++] = strdup(name)))
		abort();
}

/* A name that is used again in the same attempt is numbered, unless its command has failed. */
static void number(const struct process *p, struct client *c, const char *name)
{
	snprintf(c->name, sizeof c->name, "%.255s", name);
	for (size_t n = 2; name_is_taken(p, c->name); n++)
		snprintf(c->name, sizeof c->name, "%.240s#%zu", name, n);
}

static uint64_t hash_command(const struct process *p, const char *arguments, size_t len)
{
	uint64_t hash = TEXT_HASH;

	for (size_t at = 0; at < len; at += strlen(arguments + at) + 1)
		hash = step_hash_argument(hash, arguments + at, strlen(arguments + at), p->place, strlen(p->place));
	return hash;
}

/* Returns an unused record with this name, any number and the client's command, or NULL. */
static const struct recorded *find_same_command(const struct stage *s, const struct process *p, const struct client *c,
						const char *name)
{
	for (const struct recorded *r = s->recorded; r; r = r->next)
		if (r->id == p->id && r->command == c->command && step_has_name(r->name, name) &&
		    !name_is_taken(p, r->name))
			return r;
	return NULL;
}

static const struct recorded *find(const struct stage *s, uint64_t id, const char *name)
{
	const struct recorded *r = s->recorded;

	while (r && (r->id != id || strcmp(r->name, name) != 0))
		r = r->next;
	return r;
}

static int is_moment(const struct stage *s, const struct process *p, const struct client *c)
{
	return !s->over && s->moment->task == p->task && s->moment->step && strcmp(s->moment->step, c->name) == 0;
}

static void record(struct stage *s, const struct process *p, const struct client *c, const char *value, size_t len)
{
	struct recorded *r = malloc(sizeof *r + strlen(c->name) + 1);

	if (!r)
		abort();
	r->next = s->recorded;
	r->id = p->id;
	r->command = c->command;
	r->len = len;
	memcpy(r->value, value, len);
	memcpy(r->name, c->name, strlen(c->name) + 1);
	s->recorded = r;
	stage_saw(s, p->task, c->name, stage_now() - c->begin_ns);
}

static void answer(struct client *c, char what, const char *value, size_t len)
{
	char message[1 + DTSS_STEP_VALUE_LEN_MAX];

	message[0] = what;
	memcpy(message + 1, value, len);
	if (send(c->fd, message, 1 + len, MSG_NOSIGNAL) < 0)
		client_close(c);
}

static void refuse(struct process *p, struct client *c, const char *name)
{
	char why[DTSS_DETAIL_LEN_MAX + 1];

	snprintf(why, sizeof why, STEP_OTHER_COMMAND, name);
	p->has_refused_step = 1;
	answer(c, '-', why, strlen(why));
}

static void step_begins(struct stage *s, struct process *p, struct client *c, const char *name)
{
	const struct recorded *r;

	number(p, c, name);
	r = find(s, p->id, c->name);
	if (r && r->command != c->command && !(r = find_same_command(s, p, c, name))) {
		refuse(p, c, name);
		return;
	}
	if (r) {
		name_take(p, r->name);
		answer(c, '=', r->value, r->len);
		return;
	}
	c->begin_ns = stage_now();
	if (is_moment(s, p, c) && !s->moment->late)
		p->kill_ns = c->begin_ns + s->moment->wait_ns;
	if (p->kill_ns == c->begin_ns)
		stage_kill(s, p);
	else
		answer(c, '!', "", 0);
}

/* dtss step has found that a retry would lack its output. */
static void hear_refusal(const struct stage *s, struct process *p, struct client *c)
{
	const int is_allowed = (s->specs[p->task].allow & DTSS_WARNING_BIT(DTSS_WARNING_STEP_FILES_LOST)) != 0;

	p->has_refused_step |= !is_allowed;
	answer(c, is_allowed ? '=' : '-', "", 0);
}

static void hear(struct stage *s, struct process *p, struct client *c, const char *message, size_t len)
{
	if (message[0] == '?') {
		step_begins(s, p, c, message + 1);
	} else if (message[0] == '~') {
		c->command = hash_command(p, message + 1, len - 1);
		answer(c, '=', "", 0);
	} else if (message[0] == '%') { /* A rehearsal shows no progress. */
		answer(c, '=', "", 0);
	} else if (message[0] == '|') { /* The tasks' own output is a file here, so any pipe is the script's. */
		answer(c, '!', "", 0);
	} else if (message[0] == '-') {
		hear_refusal(s, p, c);
	} else if (message[0] == '^') {
		answer(c, stage_signal(s, message + 1) == 0 ? '=' : '-', "", 0);
	} else if (is_moment(s, p, c)) { /* it was quicker than last time, or this is what was waited for */
		stage_kill(s, p);
	} else {
		record(s, p, c, message + 1, len - 1);
		name_take(p, c->name);
		c->begin_ns = 0;
		answer(c, '=', "", 0);
	}
}

void stage_steps_look(struct stage *s, struct process *p)
{
	char message[2 + DTSS_STEP_VALUE_LEN_MAX];
	size_t i;

	for (i = 0; i < STAGE_CLIENTS_MAX && p->steps_fd >= 0; i++)
		if (p->clients[i].fd < 0)
			p->clients[i].fd = descriptor_accept(p->steps_fd, DESCRIPTOR_NONBLOCKING);
	for (i = 0; i < STAGE_CLIENTS_MAX; i++) {
		struct client *c = &p->clients[i];
		ssize_t n = c->fd < 0 || p->killed ? -1 : recv(c->fd, message, sizeof message - 1, 0);

		if (n == 0)
			client_close(c);
		if (n <= 0)
			continue;
		message[n] = '\0';
		hear(s, p, c, message, (size_t)n);
	}
}
