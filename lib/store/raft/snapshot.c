/* SPDX-License-Identifier: MIT */
/*
 * Snapshots. The data file is always on disk before libraft's snapshot names it, and the log is dropped only after both. A
 * follower passes the leader's InstallSnapshot message to libraft once it has stored the whole file.
 *
 * The data of the mark is two words: the checksum of the file, and that of the mark up to there. The sender and the receiver
 * both verify the file. data 0.3: a mark may lack these words.
 */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "store/raft/member.h"

#define PUT_MS 60000               /* for libraft to write its few bytes, perhaps after those of another snapshot */
#define TRAILING_BYTES 8388608     /* of entries that stay, for a follower that is only a little behind ... */
#define TRAILING_ENTRIES_MAX 1024  /* ... unless there are more than these */
#define BACKLOG_INTERVALS 2        /* A snapshot may take as long as the log took to make it due ... */
#define BACKLOG_BYTES_MIN 33554432 /* ... and a small store needs room for a few large entries. */

enum { MARK_FILE_CHECKSUM = RS_HEADER_LEN / 8, MARK_CHECKSUM, MARK_LEN = RS_HEADER_LEN + 16 };

struct snapshot_job {
	struct rs_job job;
	uint64_t index; /* of the file */
	const struct rs_frame *frame;
	int begun;
	struct rs_file file;
	int fd; /* of the current snapshot, with its mark */
	struct rs_entry *mark;
};

struct channel_source {
	struct rs_source base;
	struct rs_channel *channel;
};

void rs_snapshot_free(struct rs_snapshot *snapshot)
{
	rs_entry_release(snapshot->mark);
	rs_entry_release(snapshot->configuration);
	*snapshot = (struct rs_snapshot){ 0 };
}

uint64_t rs_snapshot_index(const struct rs *s)
{
	return s->snapshot.index != 0 ? s->snapshot.mark->state.position.index : 0;
}

int rs_is_backlogged(const struct rs *s)
{
	return s->snapshot_interval != 0 && s->backlog > BACKLOG_INTERVALS * s->snapshot_interval &&
	       s->backlog > BACKLOG_BYTES_MIN;
}

static int mark_parse(struct rs_entry *mark)
{
	if (mark->len == MARK_LEN &&
	    rs_word_get(mark->bytes, MARK_CHECKSUM) != rs_checksum(0, mark->bytes, MARK_LEN - 8))
		return DTSS_E_CORRUPT;
	return rs_command_parse(mark);
}

static int mark_admits(const struct rs_entry *mark, uint64_t file_checksum)
{
	return mark->len < MARK_LEN || rs_word_get(mark->bytes, MARK_FILE_CHECKSUM) == file_checksum;
}

int rs_snapshot_is_sound(struct rs *s, const struct rs_entry *mark, int fd)
{
	uint64_t checksum;

	return mark->len >= MARK_LEN && rs_file_export(s, fd, -1, &checksum) == 0 && mark_admits(mark, checksum);
}

static int snapshot_decode(struct rs_snapshot *ret, const struct raft_snapshot_metadata *metadata,
			   const struct raft_buffer *data)
{
	*ret = (struct rs_snapshot){ metadata->index, metadata->configuration_index,
				     rs_entry_new(RAFT_COMMAND, metadata->term, data->base, data->len),
				     rs_configuration_new(&metadata->configuration), data->len < MARK_LEN };
	return ret->mark != NULL && ret->configuration != NULL ? mark_parse(ret->mark) : DTSS_E_NOMEM;
}

int rs_snapshot_restore(struct rs *s, const struct raft_snapshot *stored)
{
	const struct raft_snapshot_metadata metadata = { stored->index, stored->term, stored->configuration,
							 stored->configuration_index };

	return snapshot_decode(&s->snapshot, &metadata, &stored->bufs[0]);
}

/* ---- libraft's part ---- */

static void on_put(struct raft_io_snapshot_put *request, int status)
{
	struct rs *s = request->data;
	struct rs_put *put = &s->put;
	const struct raft_snapshot_metadata metadata = { put->stored.index, put->stored.term, put->stored.configuration,
							 put->stored.configuration_index };
	struct raft_event taken = { .type = RAFT_SNAPSHOT, .snapshot = { metadata, put->trailing } };
	struct raft_event installed = { .type = RAFT_PERSISTED_SNAPSHOT, .persisted_snapshot = { metadata, 0, true } };

	if (status != 0)
		rs_fail(s, DTSS_E_IO, "cannot store a snapshot in %s: %s", s->dir, raft_strerror(status));
	if (s->failure != 0) {
		raft_configuration_close(&put->stored.configuration);
		rs_snapshot_free(&put->snapshot);
		return;
	}
	rs_snapshot_free(&s->snapshot);
	s->snapshot = put->snapshot;
	put->snapshot = (struct rs_snapshot){ 0 };
	if (put->trailing == 0) {
		s->committed = s->applied = metadata.index;
		rs_witness_raise(s, metadata.index);
	} else {
		rs_entries_drop_through(&s->entries, metadata.index - put->trailing);
	}
	s->backlog = 0;
	for (raft_index i = metadata.index + 1; i <= s->committed; i++)
		if (rs_entries_get(&s->entries, i)->kind == RS_DATA)
			s->backlog += rs_entries_get(&s->entries, i)->len;
	(void)rs_step(s, put->trailing == 0 ? &installed : &taken); /* It takes the configuration. */
	rs_settle(s);
}

/* put.snapshot is set. This takes the configuration. */
static void put_begin(struct rs *s, const struct raft_configuration *configuration, unsigned trailing)
{
	struct rs_put *put = &s->put;
	int status;

	put->request.data = s;
	put->trailing = trailing;
	put->data = rs_entry_view(put->snapshot.mark).buf;
	put->stored = (struct raft_snapshot){ put->snapshot.index, put->snapshot.mark->term,
					      *configuration,      put->snapshot.configuration_index,
					      &put->data,          1 };
	status = s->io.snapshot_put(&s->io, trailing, &put->request, &put->stored, on_put);
	if (status != 0)
		on_put(&put->request, status);
}

/* Ends a job once its snapshot, or a newer one, is stored. */
static int put_progress(struct rs *s, struct snapshot_job *j)
{
	if (s->put.snapshot.index == 0 && j->begun) {
		j->index = rs_snapshot_index(s);
		return 0;
	}
	return j->job.expired ? rs_problem(j->job.problem, DTSS_E_AGAIN, "the snapshot was not stored in time") :
				RS_WAIT;
}

/* ---- a snapshot of this member's replica ---- */

/*
 * The leader also keeps what a peer still needs, back to the previous snapshot. Otherwise a peer that takes long to receive a
 * snapshot would need the next one too. The store's trim_index serves the same purpose, but would double the log in memory.
 */
static unsigned trailing_of(struct rs *s, raft_index index)
{
	raft_index first = index, wanted;
	size_t bytes = 0;

	while (first > s->entries.first && bytes < TRAILING_BYTES && index - first < TRAILING_ENTRIES_MAX)
		bytes += rs_entries_get(&s->entries, --first)->len;
	for (const struct rs_peer *peer = s->peers; peer < s->peers + RS_PEERS_MAX; peer++) {
		if (peer->id == 0 || !rs_peer_is_online(peer) || raft_match_index(&s->raft, peer->id, &wanted) != 0)
			continue;
		if (peer->transfer != NULL && peer->transfer_index > wanted)
			wanted = peer->transfer_index;
		if (wanted >= s->snapshot.index && wanted < first)
			first = wanted > s->entries.first ? wanted : s->entries.first;
	}
	return (unsigned)(index - first + 1);
}

static int take(struct rs *s, raft_index index, uint64_t file_checksum)
{
	static const unsigned char zeros[MARK_LEN - RS_HEADER_LEN];
	const struct rs_entry *last = rs_entries_get(&s->entries, index);
	struct rs_snapshot taken = { index, s->snapshot.configuration_index,
				     rs_command_new(RS_MARK, zeros, sizeof zeros), s->snapshot.configuration, 0 };
	struct raft_configuration configuration;
	struct raft_entry view;

	for (raft_index i = s->snapshot.index + 1; i <= index; i++) {
		if (rs_entries_get(&s->entries, i)->type == RAFT_CHANGE) {
			taken.configuration = rs_entries_get(&s->entries, i);
			taken.configuration_index = i;
		}
	}
	view = rs_entry_view(rs_entry_hold(taken.configuration));
	if (taken.mark == NULL || raft_configuration_decode(&view.buf, &configuration) != 0) {
		rs_snapshot_free(&taken);
		return DTSS_E_NOMEM;
	}
	taken.mark->term = last->term;
	rs_command_set_state(taken.mark, &last->state);
	rs_word_put(taken.mark->bytes, MARK_FILE_CHECKSUM, file_checksum);
	rs_word_put(taken.mark->bytes, MARK_CHECKSUM, rs_checksum(0, taken.mark->bytes, MARK_LEN - 8));
	s->put.snapshot = taken;
	put_begin(s, &configuration, trailing_of(s, index));
	return 0;
}

static int run_put(struct rs *s, struct rs_job *job)
{
	struct snapshot_job *j = (struct snapshot_job *)job;
	raft_index index = rs_entries_find(&s->entries, j->index);

	if (!j->begun && s->put.snapshot.index == 0 && index <= s->applied) {
		j->begun = 1;
		if (index > s->snapshot.index && rs_file_place(s, &j->file, j->index) != 0)
			return rs_file_problem(job->problem, "store a snapshot in", s->dir);
		if (index > s->snapshot.index && take(s, index, j->file.checksum) < 0)
			return rs_problem(job->problem, DTSS_E_NOMEM, "out of memory");
	}
	return put_progress(s, j);
}

int rs_snapshot_put(struct replicated_log *log, struct replicated_call *call,
		    const struct replicated_snapshot *snapshot)
{
	struct rs *s = (struct rs *)log;
	struct snapshot_job j = { { run_put, .wait_ms = PUT_MS }, .index = snapshot->index };
	int rc;

	if (rs_file_import(s, &j.file, snapshot->size, snapshot->fd) == 0)
		rc = rs_run_call(log, call, &j.job);
	else
		rc = rs_file_problem(call->problem, "store a snapshot in", s->dir);
	unlink(j.file.path); /* Safe to delete: it is this call's temporary name, which a stored snapshot has left. */
	if (rc == 0)
		rs_files_remove(s, j.index, 0);
	return rc;
}

/* The loop opens the file, so that it is not removed in between. */
static int run_get(struct rs *s, struct rs_job *job)
{
	struct snapshot_job *j = (struct snapshot_job *)job;

	if (s->put.snapshot.index != 0 && !job->expired)
		return RS_WAIT;
	if (s->snapshot.index == 0)
		return 0;
	j->fd = rs_file_open(s, rs_snapshot_index(s));
	if (j->fd < 0)
		return errno == ENOENT ? rs_damaged(s, job->problem, "the data of its snapshot is missing") :
					 rs_file_problem(job->problem, "read the snapshot in", s->dir);
	j->mark = rs_entry_hold(s->snapshot.mark);
	return 0;
}

int rs_snapshot_get(struct replicated_log *log, struct replicated_call *call, int fd)
{
	struct rs *s = (struct rs *)log;
	struct snapshot_job j = { { run_get, .wait_ms = PUT_MS }, .fd = -1 };
	int rc = rs_run_call(log, call, &j.job);

	if (j.fd < 0)
		return rc;
	if (rs_file_export(s, j.fd, fd, &j.file.checksum) != 0)
		rc = rs_file_problem(call->problem, "copy the snapshot in", s->dir);
	else if (!mark_admits(j.mark, j.file.checksum))
		rc = rs_damaged(s, call->problem, "its snapshot has a bad checksum");
	close(j.fd);
	rs_entry_release(j.mark);
	return rc;
}

/* ---- a snapshot from the leader ---- */

/* libraft asks again at every heartbeat, until the peer has acknowledged the snapshot. */
void rs_snapshot_send(struct rs *s, const struct raft_message *message)
{
	struct rs_peer *peer = rs_peer_find(s, message->server_id);
	struct rs_frame frame = { RS_FRAME_SNAPSHOT,
				  .values = { message->install_snapshot.term, s->snapshot.index,
					      s->snapshot.configuration_index },
				  .count = 2, .entries = { s->snapshot.mark, s->snapshot.configuration } };
	struct stat status;
	int fd;

	if (peer->transfer != NULL || s->snapshot.unsound)
		return;
	fd = rs_file_open(s, rs_snapshot_index(s));
	if (fd < 0) {
		s->snapshot.unsound = errno == ENOENT;
		return;
	}
	if (fstat(fd, &status) != 0) {
		close(fd);
		return;
	}
	frame.values[3] = (uint64_t)status.st_size;
	peer->transfer = rs_sender_start(s, peer, &frame, fd);
	peer->transfer_index = s->snapshot.index;
}

void rs_snapshot_install(struct rs *s, const struct raft_snapshot_metadata *metadata, const struct raft_buffer *data)
{
	struct raft_configuration configuration = metadata->configuration;
	int rc = snapshot_decode(&s->put.snapshot, metadata, data);

	raft_free(data->base);
	if (rc < 0) {
		rs_fail(s, DTSS_E_IO, "cannot install the leader's snapshot: %s", dtss_strerror(rc));
		raft_configuration_close(&configuration);
		rs_snapshot_free(&s->put.snapshot);
		return;
	}
	rs_witness_lower(s, metadata->index);
	rs_entries_reset(&s->entries, metadata->index, &s->put.snapshot.mark->state);
	s->lease.renewed_ms = rs_now_ms();
	put_begin(s, &configuration, 0);
}

static void deliver_snapshot(struct rs *s, const struct rs_frame *frame)
{
	const struct rs_entry *mark = frame->entries[0];
	struct raft_entry configuration = rs_entry_view(frame->entries[1]);
	struct raft_message message = { RAFT_INSTALL_SNAPSHOT, frame->from, "",
					.install_snapshot = { .term = frame->values[0],
							      .last_index = frame->values[1],
							      .last_term = mark->term,
							      .conf_index = frame->values[2],
							      .data = { raft_malloc(mark->len), mark->len } } };
	struct raft_event event = { .type = RAFT_RECEIVE, .receive.message = &message };
	struct raft_install_snapshot *install = &message.install_snapshot;

	if (install->data.base == NULL || raft_configuration_decode(&configuration.buf, &install->conf) != 0) {
		raft_free(install->data.base); /* The leader sends it again. */
		return;
	}
	memcpy(install->data.base, mark->bytes, mark->len);
	(void)rs_step(s, &event); /* It takes the data and the configuration. */
}

/* Two members' files of one index differ, so the file of the current snapshot must not be replaced. */
static int run_install(struct rs *s, struct rs_job *job)
{
	struct snapshot_job *j = (struct snapshot_job *)job;

	if (!j->begun && s->put.snapshot.index == 0) {
		j->begun = 1;
		if (j->index > rs_snapshot_index(s) && rs_file_place(s, &j->file, j->index) != 0)
			return rs_file_problem(job->problem, "store a snapshot in", s->dir);
		deliver_snapshot(s, j->frame);
	}
	return put_progress(s, j);
}

static int channel_source_read(struct rs_source *source, void *buffer, size_t len)
{
	return rs_channel_read(((struct channel_source *)source)->channel, buffer, len);
}

/* After any error the connection ends, and the leader sends the snapshot again. */
void rs_snapshot_receive(struct rs *s, struct rs_channel *channel, const struct rs_frame *frame)
{
	struct channel_source source = { { channel_source_read }, channel };
	struct snapshot_job j = { { run_install, .wait_ms = PUT_MS }, .frame = frame };

	if (frame->count != 2 || mark_parse(frame->entries[0]) != 0)
		return;
	j.index = frame->entries[0]->state.position.index;
	if (rs_file_create(s, &j.file, frame->values[3], &source.base) == 0 &&
	    mark_admits(frame->entries[0], j.file.checksum) && rs_run(s, &j.job) == 0)
		rs_files_remove(s, j.index, 0);
	unlink(j.file.path); /* Safe to delete: it is this call's temporary name, which a stored snapshot has left. */
}
