/* SPDX-License-Identifier: MIT */
/* libraft's libuv backend, of which only the part that stores the log is used. */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include "store/raft/member.h"

#define DISK_RETRY_MS 500 /* after a write has failed, for example on a full disk */

struct disk_write {
	struct raft_io_append request;
	struct rs *member;
	raft_index first;
	unsigned count;
	struct raft_entry entries[];
};

static int transport_init(struct raft_uv_transport *transport, raft_id id, const char *address)
{
	(void)transport;
	(void)id;
	(void)address;
	return 0;
}

static int transport_listen(struct raft_uv_transport *transport, raft_uv_accept_cb accepted)
{
	(void)transport;
	(void)accepted;
	return 0;
}

static void transport_close(struct raft_uv_transport *transport, raft_uv_transport_close_cb closed)
{
	closed(transport);
}

int rs_damaged(const struct rs *s, char problem[DTSS_STORE_PROBLEM_MAX], const char *format, ...)
{
	char detail[64];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(detail, sizeof detail, format, arguments);
	va_end(arguments);
	return rs_problem(
		problem, DTSS_E_CORRUPT,
		"the Raft log in %.50s is damaged (%s); move the directory aside and use --join, or restore a "
		"lone member from its replica; see dtss_raft(7)",
		s->dir, detail);
}

static int error_of_status(int status)
{
	switch (status) {
	case RAFT_NOSPACE:
		return DTSS_E_NOSPC;
	case RAFT_NOMEM:
		return DTSS_E_NOMEM;
	default:
		return DTSS_E_IO;
	}
}

int rs_disk_error(const struct rs *s, int status, char problem[DTSS_STORE_PROBLEM_MAX])
{
	const char *detail = s->io.errmsg[0] != '\0' ? s->io.errmsg : raft_strerror(status);

	/* libraft reports a truncated file as an I/O error. */
	if (status == RAFT_CORRUPT || status == RAFT_MALFORMED || strstr(detail, "short read") != NULL)
		return rs_damaged(s, problem, "%s", detail);
	return rs_problem(problem, error_of_status(status), "cannot use the Raft log in %s: %s", s->dir, detail);
}

/* io.data stays NULL, or the backend would call into libraft's older interface. */
int rs_disk_open(struct rs *s, const char *dir, char problem[DTSS_STORE_PROBLEM_MAX])
{
	int status = uv_loop_init(&s->loop);

	if (status != 0)
		return rs_problem(problem, DTSS_E_IO, "cannot create an event loop: %s", uv_strerror(status));
	rs_allow_exit_after_fork();
	s->transport = (struct raft_uv_transport){
		.version = 1, .init = transport_init, .listen = transport_listen, .close = transport_close
	};
	status = raft_uv_init(&s->io, &s->loop, dir, &s->transport);
	if (status == 0 && (status = s->io.init(&s->io, s->identity.id, "")) != 0)
		raft_uv_close(&s->io);
	if (status != 0) {
		uv_loop_close(&s->loop);
		return rs_disk_error(s, status, problem);
	}
	/* It would drop damaged segments. A member that forgets entries and still votes can make the cluster lose them. */
	raft_uv_set_auto_recovery(&s->io, false);
	raft_uv_set_disk_retry(&s->io, DISK_RETRY_MS);
	return 0;
}

void rs_disk_close(struct rs *s)
{
	s->io.close(&s->io, NULL);
	uv_run(&s->loop, UV_RUN_DEFAULT);
	raft_uv_close(&s->io);
	uv_loop_close(&s->loop);
}

int rs_disk_load(struct rs *s, struct rs_loaded *ret, char problem[DTSS_STORE_PROBLEM_MAX])
{
	int rc, status = RAFT_CORRUPT;

	rs_segments_trim(s);
	/* A crash while a snapshot replaces the log leaves empty segments. The first pass fails on them, and removes them. */
	for (int pass = 0; pass < 2 && status == RAFT_CORRUPT; pass++) {
		*ret = (struct rs_loaded){ 0 };
		status = s->io.load(&s->io, &ret->term, &ret->voted_for, &ret->snapshot, &ret->first, &ret->entries,
				    &ret->count);
	}
	if (status != 0)
		return rs_disk_error(s, status, problem);
	if (ret->term == 0 || (ret->snapshot == NULL && ret->first != 1))
		rc = rs_damaged(s, problem, "files are missing");
	else
		rc = rs_witness_check(s, ret, problem);
	if (rc < 0)
		rs_loaded_free(ret);
	return rc;
}

void rs_loaded_free(struct rs_loaded *loaded)
{
	for (size_t i = 0; i < loaded->count; i++)
		if (i + 1 == loaded->count || loaded->entries[i + 1].batch != loaded->entries[i].batch)
			raft_free(loaded->entries[i].batch);
	raft_free(loaded->entries);
	if (loaded->snapshot != NULL) {
		raft_configuration_close(&loaded->snapshot->configuration);
		raft_free(loaded->snapshot->bufs[0].base);
		raft_free(loaded->snapshot->bufs);
		raft_free(loaded->snapshot);
	}
	*loaded = (struct rs_loaded){ 0 };
}

static void write_free(struct disk_write *write)
{
	for (unsigned i = 0; i < write->count; i++)
		rs_entry_release(rs_entry_of(&write->entries[i]));
	free(write);
}

/* Entries that were truncated meanwhile, or replaced by a snapshot, do not count as stored. */
static void on_written(struct raft_io_append *request, int status)
{
	struct disk_write *write = request->data;
	struct rs *s = write->member;
	struct raft_event event = { .type = RAFT_PERSISTED_ENTRIES };
	unsigned kept = 0;

	while (kept < write->count &&
	       rs_entries_get(&s->entries, write->first + kept) == rs_entry_of(&write->entries[kept]))
		kept++;
	event.persisted_entries.index = write->first + kept - 1;
	write_free(write);
	if (status != 0) {
		rs_fail(s, DTSS_E_IO, "cannot write the Raft log in %s: %s", s->dir, s->io.errmsg);
	} else if (kept > 0) {
		rs_witness_raise(s, event.persisted_entries.index);
		(void)rs_step(s, &event); /* An error fails the member. */
	}
	rs_settle(s);
}

void rs_disk_append(struct rs *s, raft_index first, unsigned count)
{
	struct disk_write *write = calloc(1, sizeof *write + count * sizeof write->entries[0]);
	/* Safe to delete: Raft replaces only uncommitted entries that conflict with the leader's log. */
	int status = write != NULL ? s->io.truncate(&s->io, first) : RAFT_NOMEM;

	if (status == 0) {
		*write = (struct disk_write){ .request.data = write, .member = s, .first = first, .count = count };
		for (unsigned i = 0; i < count; i++)
			write->entries[i] = rs_entry_view(rs_entry_hold(rs_entries_get(&s->entries, first + i)));
		status = s->io.append(&s->io, &write->request, write->entries, count, on_written);
	} else {
		free(write);
	}
	/* The backend may have queued a write that it rejects, so that write is not freed. */
	if (status != 0)
		rs_fail(s, DTSS_E_IO, "cannot write the Raft log in %s: %s", s->dir, raft_strerror(status));
}
