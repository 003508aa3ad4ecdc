/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <dtss/time.h>
#include "store/redis/redis.h"

/* Snapshots travel in chunks, so that no command blocks the server for long. */

/* With Redis's own header a chunk just fits an allocation of 256 KiB. One byte more would waste a fifth of the memory. */
#define CHUNK_LEN (262144 - 64)

/* Parts of maxmemory. */
#define TIGHT_PARTS 8        /* Redis is nearly full if less than this would remain for the log, */
#define FULL_PARTS 32        /* and full if less than this is free. */
#define EXCESS_TIGHT_PARTS 3 /* the largest snapshot that may exceed maxmemory; a store is full at 125% of a quarter */
#define EXCESS_FULL_PARTS 2

struct upload {
	struct rd_lane *lane;
	const struct replicated_snapshot *snapshot;
	uint64_t token;
	int is_tight; /* 1: the upload may exceed maxmemory, and then replaces the whole log */
};

static void begin_args(struct rd_args *args, const char *operation, const struct upload *upload)
{
	args->count = 0;
	rd_add_text(args, operation);
	rd_add_number(args, upload->snapshot->term);
	rd_add_number(args, upload->token);
}

static int put_chunk(const struct upload *upload, uint64_t number, void *buffer)
{
	uint64_t offset = number * CHUNK_LEN, left = upload->snapshot->size - offset;
	size_t len = left < CHUNK_LEN ? (size_t)left : CHUNK_LEN;
	ssize_t got = pread(upload->snapshot->fd, buffer, len, (off_t)offset);
	struct rd_args args;

	if (got != (ssize_t)len)
		return rd_fail(&upload->lane->server, DTSS_E_AGAIN,
			       "cannot read the snapshot in the state directory: %s",
			       got < 0 ? strerror(errno) : "the file is too short");
	begin_args(&args, "put_chunk", upload);
	rd_add_number(&args, number);
	rd_add_bytes(&args, buffer, len);
	rd_add_number(&args, (uint64_t)upload->is_tight);
	return rd_call(upload->lane, &args, "");
}

static int lacks(const struct rd_server *server, uint64_t bytes)
{
	return server->maxmemory != 0 && server->used_memory + bytes > server->maxmemory;
}

/*
 * Only a snapshot lets the log shrink, so a server that the log has filled must still take one. If the store is far above its
 * size limit, the upload waits instead, because it would take the room for the entries that shrink the store.
 */
static int begin_upload(struct upload *upload)
{
	struct rd_conn *conn = &upload->lane->server;
	const uint64_t size = upload->snapshot->size;
	struct rd_server server = { 0 };
	struct rd_args args;
	int waits, is_full, error = rd_connect(upload->lane);

	if (error < 0)
		return error;
	if (rd_server_read(conn, &server) < 0)
		return DTSS_E_AGAIN;
	upload->is_tight = lacks(&server, size + server.maxmemory / TIGHT_PARTS);
	is_full = lacks(&server, server.maxmemory / FULL_PARTS);
	waits = upload->is_tight && size > server.maxmemory / (is_full ? EXCESS_FULL_PARTS : EXCESS_TIGHT_PARTS);
	begin_args(&args, waits ? "make_room" : "begin_upload", upload);
	rd_add_number(&args, size);
	error = rd_call(upload->lane, &args, "");
	if (error < 0 || !waits)
		return error;
	return rd_fail(conn, DTSS_E_NOSPC,
		       "%s has no room for a snapshot of %llu bytes; raise maxmemory, or cancel tasks", conn->peer,
		       (unsigned long long)size);
}

int rd_put_snapshot(struct replicated_log *log, struct replicated_call *call,
		    const struct replicated_snapshot *snapshot)
{
	struct upload upload = { rd_lane_begin(log, call), snapshot, dtss_now().mono_ns ^ snapshot->term, 0 };
	uint64_t chunks = snapshot->size / CHUNK_LEN + 1; /* The last one is short, and may be empty. */
	void *buffer = malloc(CHUNK_LEN);
	struct rd_args args;
	int error;

	if (buffer == NULL)
		return rd_fail(&upload.lane->server, DTSS_E_NOMEM, "out of memory");
	error = begin_upload(&upload);
	for (uint64_t number = 0; error == DTSS_OK && number < chunks; number++)
		error = put_chunk(&upload, number, buffer);
	free(buffer);
	if (error < 0)
		return error;
	begin_args(&args, "end_upload", &upload);
	rd_add_number(&args, chunks);
	rd_add_number(&args, snapshot->index);
	rd_add_number(&args, upload.is_tight ? snapshot->index : snapshot->trim_index);
	return rd_call(upload.lane, &args, "");
}

static int write_chunk(struct rd_conn *conn, int fd, const redisReply *chunk, uint64_t offset)
{
	for (size_t done = 0; done < chunk->len;) {
		ssize_t written = pwrite(fd, chunk->str + done, chunk->len - done, (off_t)(offset + done));
		int failure = errno;

		if (written < 0)
			return rd_fail(conn, failure == ENOSPC || failure == EDQUOT ? DTSS_E_NOSPC : DTSS_E_AGAIN,
				       "cannot write the snapshot to the state directory: %s", strerror(failure));
		done += (size_t)written;
	}
	return DTSS_OK;
}

int rd_get_snapshot(struct replicated_log *log, struct replicated_call *call, int fd)
{
	struct rd_lane *lane = rd_lane_begin(log, call);
	uint64_t offset = 0;

	for (uint64_t number = 0;; number++) {
		struct rd_args args = { 0 };
		const redisReply *chunk;
		int error;

		rd_add_text(&args, "get_chunk");
		rd_add_text(&args, number > 0 ? rd_value(lane, 0)->str : "");
		rd_add_number(&args, number);
		error = rd_call(lane, &args, "sis");
		if (error < 0)
			return error;
		if (number > 0 && rd_value(lane, 0)->len == 0)
			return rd_fail(&lane->server, DTSS_E_AGAIN, "%s lost the store's snapshot in a failover",
				       lane->server.peer);
		chunk = rd_value(lane, 2);
		error = write_chunk(&lane->server, fd, chunk, offset);
		offset += chunk->len;
		if (error < 0 || offset >= rd_number(lane, 1))
			return error;
	}
}
