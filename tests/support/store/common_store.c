/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "support/store/common_store.h"

static int server_run(struct common_server *v, const struct dtss_store_op *op, struct dtss_store_done *ret_done)
{
	ck_assert_int_eq(v->inner->ops->submit(v->inner, op, 1), 0);
	ck_assert_int_eq(v->inner->ops->poll(v->inner, ret_done), 1);
	return ret_done->result;
}

void common_server_open(struct common_server *v)
{
	struct dtss_store_op follow = { .size = sizeof follow, .type = DTSS_STORE_FOLLOW };
	struct dtss_store_done done;

	memset(v, 0, sizeof *v);
	v->cluster.size = sizeof v->cluster;
	v->cluster.members = v->members;
	v->cluster.settings = v->settings;
	ck_assert_int_eq(dtss_memory_open(&v->inner, NULL), 0);
	ck_assert_int_eq(server_run(v, &follow, &done), DTSS_E_AGAIN); /* From now on it keeps batches. */
}

void common_server_close(struct common_server *v)
{
	v->inner->ops->close(v->inner);
}

int common_server_commit(struct common_server *v, const struct dtss_batch *batch)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_COMMIT, .u.commit = batch };
	struct dtss_store_done done;

	if (server_run(v, &op, &done) == 0)
		v->cluster.seq = batch->last_seq;
	return done.result;
}

static const char *server_text(char room[COMMON_TEXT_MAX], const char *text)
{
	ck_assert_uint_lt(strlen(text), COMMON_TEXT_MAX);
	return memmove(room, text, strlen(text) + 1);
}

static void server_member_put(struct common_server *v, size_t at, struct dtss_member member)
{
	member.holder = server_text(v->member_text[at][0], member.holder);
	member.url = server_text(v->member_text[at][1], member.url);
	v->members[at] = member;
}

static void server_setting_put(struct common_server *v, size_t at, struct dtss_setting setting)
{
	v->settings[at].name = server_text(v->setting_text[at][0], setting.name);
	v->settings[at].value = server_text(v->setting_text[at][1], setting.value);
}

static void server_register(struct common_server *v, const struct dtss_registration *r)
{
	struct dtss_cluster *c = &v->cluster;
	const struct dtss_member *m = r->member;
	size_t at = 0;

	while (at < c->member_count && strcmp(v->members[at].holder, m->holder) != 0)
		at++;
	if (m->state != 0) {
		c->member_count += at == c->member_count;
		server_member_put(v, at, *m);
		v->registered_ms[at] = v->ms;
	} else if (at < c->member_count) {
		server_member_put(v, at, v->members[--c->member_count]);
		v->registered_ms[at] = v->registered_ms[c->member_count];
	}
	if (m->epoch != 0 && m->epoch < c->fork_epoch && m->seq > c->fork_seq + c->lost)
		c->lost = m->seq - c->fork_seq;
	for (size_t i = 0; i < r->setting_count; i++) {
		for (at = 0; at < c->setting_count && strcmp(v->settings[at].name, r->settings[i].name) != 0;)
			at++;
		if (r->settings[i].value != NULL) {
			c->setting_count += at == c->setting_count;
			server_setting_put(v, at, r->settings[i]);
		} else if (at < c->setting_count) {
			server_setting_put(v, at, v->settings[--c->setting_count]);
		}
	}
	for (at = 0; at < c->member_count; at++) {
		v->members[at].leader = v->ms < v->until_ms && strcmp(v->members[at].holder, v->holder) == 0;
		v->members[at].age_ms = v->ms - v->registered_ms[at];
	}
}

static int server_lease(struct common_server *v, const struct dtss_store_op *op, struct dtss_store_done *done)
{
	if (op->type == DTSS_STORE_LEAD && v->ms < v->until_ms && strcmp(v->holder, op->u.lead.holder) != 0)
		return DTSS_E_NOT_LEADER;
	if (server_run(v, op, done) < 0)
		return done->result;
	if (op->type == DTSS_STORE_LEAD) {
		(void)server_text(v->holder, op->u.lead.holder);
		v->ttl_ms = op->u.lead.ttl_ms;
		v->cluster.epoch = done->u.epoch;
	}
	v->until_ms = op->type == DTSS_STORE_RESIGN ? 0 : v->ms + v->ttl_ms;
	return 0;
}

static struct common_store *common_of(struct dtss_store *store)
{
	return (struct common_store *)store;
}

static int common_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	struct common_store *s = common_of(store);
	int rc = s->server->inner->ops->info(s->server->inner, ret_info);

	ret_info->lead_expires = 1;
	ret_info->shared = (uint32_t)s->shared;
	if (s->fail[DTSS_STORE_MEMBER] != 0)
		(void)snprintf(ret_info->problem, sizeof ret_info->problem, "wrong password");
	return rc;
}

static int common_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	struct common_store *s = common_of(store);

	ck_assert_msg(!s->shared, "a shared store must not be loaded by the blocking call");
	return s->server->inner->ops->load(s->server->inner, ret_data, ret_len);
}

static void common_snapshot_free(struct common_store *s)
{
	while (s->snapshot_count > 0)
		free((void *)(uintptr_t)s->snapshot[--s->snapshot_count].data);
	free(s->snapshot);
	s->snapshot = NULL;
	s->snapshot_at = 0;
}

static void common_snapshot_take(struct common_store *s)
{
	struct dtss_store *inner = s->server->inner;
	const void *data;
	size_t len;

	common_snapshot_free(s);
	s->snapshots++;
	while (inner->ops->load(inner, &data, &len) == 1) {
		void *copy = malloc(len);

		s->snapshot = realloc(s->snapshot, (s->snapshot_count + 1) * sizeof *s->snapshot);
		ck_assert(s->snapshot != NULL && copy != NULL);
		s->snapshot[s->snapshot_count++] = (struct dtss_record){ .data = memcpy(copy, data, len), .len = len };
	}
}

static void common_slice(struct common_store *s, int first, struct dtss_store_done *done)
{
	size_t left;

	if (first)
		common_snapshot_take(s);
	left = s->snapshot_count - s->snapshot_at;
	done->u.rows.records = left > 0 ? s->snapshot + s->snapshot_at : NULL;
	done->u.rows.count = left < COMMON_SLICE ? left : COMMON_SLICE;
	done->u.rows.next = left > COMMON_SLICE;
	s->snapshot_at += done->u.rows.count;
}

static void common_keep_late(struct common_store *s, const struct dtss_batch *batch)
{
	size_t len = dtss_batch_encode(batch, NULL, 0);
	void *bytes = malloc(len);

	ck_assert_ptr_nonnull(bytes);
	ck_assert_uint_eq(dtss_batch_encode(batch, bytes, len), len);
	dtss_batch_free(s->late, dtss_mem_libc());
	ck_assert_int_eq(dtss_batch_decode(bytes, len, dtss_mem_libc(), &s->late), 0);
	free(s->late_bytes);
	s->late_bytes = bytes;
}

/* Returns 0 for a read, which is left to the poll. */
static int common_write(struct common_store *s, const struct dtss_store_op *op, struct dtss_store_done *done)
{
	int writes = op->type == DTSS_STORE_COMMIT || op->type == DTSS_STORE_LOG_APPEND || op->type == DTSS_STORE_LEAD;

	done->result = !s->down ? s->fail[op->type] : writes ? DTSS_E_UNKNOWN : DTSS_E_AGAIN;
	if (done->result != 0 && op->type == DTSS_STORE_COMMIT)
		common_keep_late(s, op->u.commit);
	else if (done->result != 0)
		return 1;
	else if (op->type == DTSS_STORE_COMMIT)
		done->result = common_server_commit(s->server, op->u.commit);
	else if (op->type == DTSS_STORE_LOG_APPEND)
		(void)server_run(s->server, op, done);
	else if (op->type == DTSS_STORE_MEMBER)
		server_register(s->server, op->u.registration);
	else if (op->type <= DTSS_STORE_RESIGN)
		done->result = server_lease(s->server, op, done);
	else
		return 0;
	return 1;
}

static int common_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	struct common_store *s = common_of(store);
	struct common_op *o = &s->ops[s->tail % COMMON_OPS_MAX];

	if (op->type == DTSS_STORE_SCAN)
		return DTSS_E_INVALID; /* It does not copy the range, so its nodes keep no run records. */
	s->tail++;
	ck_assert_uint_le(s->tail - s->head, COMMON_OPS_MAX);
	ck_assert_msg(op->type != DTSS_STORE_LIST && op->type != DTSS_STORE_FIND && op->type != DTSS_STORE_ENDED,
		      "this store does not copy queries");
	memset(o, 0, sizeof *o);
	s->counts[op->type]++;
	if (op->type == DTSS_STORE_LEAD) {
		s->seen_epoch = op->seen_epoch;
		s->seen_seq = op->seen_seq;
	}
	o->op = *op;
	o->finished = common_write(s, op, &o->done);
	o->done.token = token;
	if (s->asked[1] >= 0)
		ck_assert_int_eq(write(s->asked[1], "", 1), 1);
	return 0;
}

static int common_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	struct common_store *s = common_of(store);
	const struct common_op *o = &s->ops[s->head % COMMON_OPS_MAX];
	char byte;

	if (s->shut || s->head == s->tail || o->op.type == s->hold)
		return 0;
	if (s->answered[0] >= 0 && read(s->answered[0], &byte, 1) != 1)
		return 0;
	s->head++;
	*ret_done = o->done;
	if (o->op.type == DTSS_STORE_MEMBER)
		ret_done->u.cluster = &s->server->cluster;
	else if (!o->finished && o->op.type == DTSS_STORE_LOAD)
		common_slice(s, o->op.u.load.first != 0, ret_done);
	else if (!o->finished)
		(void)server_run(s->server, &o->op, ret_done);
	ret_done->size = sizeof *ret_done;
	ret_done->token = o->done.token;
	ret_done->type = o->op.type;
	return 1;
}

/* In virtual time it returns a descriptor that is not open, so that the node neither spins nor waits. */
static int common_fd(struct dtss_store *store)
{
	const struct common_store *s = common_of(store);

	return s->answered[0] >= 0 ? s->answered[0] : INT_MAX;
}

static void common_close(struct dtss_store *store)
{
	struct common_store *s = common_of(store);

	if (s->asked[1] >= 0) {
		close(s->asked[1]);
		pthread_join(s->thread, NULL);
		close(s->asked[0]);
		close(s->answered[0]);
		close(s->answered[1]);
	}
	common_snapshot_free(s);
	dtss_batch_free(s->late, dtss_mem_libc());
	free(s->late_bytes);
	free(s);
}

static const struct dtss_store_ops common_ops = { sizeof(struct dtss_store_ops),
						  "common",
						  common_info,
						  common_load,
						  common_submit,
						  common_poll,
						  common_fd,
						  common_close };

struct common_store *common_store_open(struct common_server *server)
{
	struct common_store *s = calloc(1, sizeof *s);

	ck_assert_ptr_nonnull(s);
	s->base.ops = &common_ops;
	s->server = server;
	s->shared = 1;
	s->asked[0] = s->asked[1] = s->answered[0] = s->answered[1] = -1;
	return s;
}

static void *common_delay(void *ctx)
{
	const struct common_store *s = ctx;
	char byte;

	while (read(s->asked[0], &byte, 1) == 1 && poll(NULL, 0, 1) >= 0 && write(s->answered[1], &byte, 1) == 1)
		;
	return NULL;
}

void common_store_delay(struct common_store *s)
{
	ck_assert_int_eq(pipe(s->asked), 0);
	ck_assert_int_eq(pipe(s->answered), 0);
	ck_assert_int_eq(fcntl(s->answered[0], F_SETFL, O_NONBLOCK), 0);
	ck_assert_int_eq(pthread_create(&s->thread, NULL, common_delay, s), 0);
}
