/* SPDX-License-Identifier: MIT */
/*
 * The file "witness" records how far the log has reached the disk, and the latest term and vote.
 *
 * libraft takes the first bad checksum in an open segment for a torn write, and drops the rest. It does not notice that its
 * newest segment is missing, and its term and vote have no checksum. A member that has forgotten any of this and still votes
 * can make the whole cluster lose acknowledged changes.
 *
 * The witness is written after libraft's files and before any acknowledgment, so a torn write always lies beyond it. It is
 * only a lower bound, and therefore needs no fsync unless it goes back.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>
#include "store/raft/member.h"

#define WITNESS_FILE "witness"

enum { WORD_INDEX, WORD_TERM, WORD_VOTE, WORD_CHECKSUM, WORDS };

static int witness_open(const char *dir, int flags)
{
	char path[PATH_MAX];

	return rs_path(path, dir, WITNESS_FILE) == 0 ? open(path, flags | O_CLOEXEC, 0600) : -1;
}

/* A witness that is missing or damaged proves nothing, so it stays zero. */
static void witness_read(struct rs *s)
{
	struct rs_witness *ret = &s->witness;
	char message[PATH_MAX + 128];
	unsigned char bytes[WORDS * 8];
	int fd = witness_open(s->log_dir, O_RDONLY);

	if (fd < 0)
		return;
	if (read(fd, bytes, sizeof bytes) == sizeof bytes &&
	    rs_word_get(bytes, WORD_CHECKSUM) == rs_checksum(0, bytes, sizeof bytes - 8)) {
		ret->index = rs_word_get(bytes, WORD_INDEX);
		ret->term = rs_word_get(bytes, WORD_TERM);
		ret->vote = rs_word_get(bytes, WORD_VOTE);
	} else if (s->base.warn != NULL) {
		snprintf(message, sizeof message,
			 "%s/" WITNESS_FILE " is damaged, so this start cannot detect lost log entries; check the disk",
			 s->log_dir);
		s->base.warn(s->base.warn_ctx, message);
	}
	close(fd);
}

static int witness_write(const struct rs_witness *w, int syncs)
{
	unsigned char bytes[WORDS * 8];

	rs_word_put(bytes, WORD_INDEX, w->index);
	rs_word_put(bytes, WORD_TERM, w->term);
	rs_word_put(bytes, WORD_VOTE, w->vote);
	rs_word_put(bytes, WORD_CHECKSUM, rs_checksum(0, bytes, sizeof bytes - 8));
	errno = ENOSPC; /* for a short write */
	return pwrite(w->fd, bytes, sizeof bytes, 0) == sizeof bytes && (!syncs || fdatasync(w->fd) == 0) ? 0 : -1;
}

static int has_lost_term_or_vote(const struct rs_loaded *loaded, const struct rs_witness *w)
{
	if (loaded->term < w->term)
		return 1;
	if (loaded->term == w->term && w->vote != 0 && loaded->voted_for != w->vote)
		return 1;
	return loaded->count > 0 && loaded->term < loaded->entries[loaded->count - 1].term;
}

int rs_witness_check(struct rs *s, const struct rs_loaded *loaded, char problem[DTSS_STORE_PROBLEM_MAX])
{
	const struct rs_witness *w = &s->witness;
	raft_index last = loaded->first + loaded->count - 1;

	witness_read(s);
	if (last < w->index)
		return rs_damaged(s, problem, "it has lost %llu of %llu entries", w->index - last, w->index);
	if (has_lost_term_or_vote(loaded, w))
		return rs_damaged(s, problem, "it has lost its latest term or vote");
	return 0;
}

int rs_witness_begin(struct rs *s, const char *dir, const struct rs_loaded *loaded,
		     char problem[DTSS_STORE_PROBLEM_MAX])
{
	if (s->witness.fd >= 0)
		close(s->witness.fd);
	s->witness = (struct rs_witness){ witness_open(dir, O_WRONLY | O_CREAT), loaded->first + loaded->count - 1,
					  loaded->term, loaded->voted_for };
	return s->witness.fd >= 0 && witness_write(&s->witness, 1) == 0 ? 0 : rs_file_problem(problem, "write to", dir);
}

static void witness_store(struct rs *s, int syncs)
{
	char problem[DTSS_STORE_PROBLEM_MAX];

	if (witness_write(&s->witness, syncs) == 0)
		return;
	(void)rs_file_problem(problem, "write to", s->log_dir);
	rs_fail(s, DTSS_E_IO, "%s", problem);
}

void rs_witness_raise(struct rs *s, raft_index index)
{
	if (s->failure != 0) /* A write that completes late must not erase the record of a loss. */
		return;
	s->witness.index = index;
	witness_store(s, 0);
}

void rs_witness_lower(struct rs *s, raft_index index)
{
	if (index >= s->witness.index)
		return;
	s->witness.index = index;
	witness_store(s, 1);
}

/* libraft's set_term() clears the vote, so it must not be called again within a term. */
void rs_vote_store(struct rs *s)
{
	struct rs_witness *w = &s->witness;
	raft_term term = raft_current_term(&s->raft);
	raft_id vote = raft_voted_for(&s->raft);

	if (term == w->term && vote == w->vote)
		return;
	if ((term != w->term && s->io.set_term(&s->io, term) != 0) ||
	    (vote != 0 && s->io.set_vote(&s->io, vote) != 0)) {
		rs_fail(s, DTSS_E_IO, "cannot store a vote in %s: %s", s->dir, s->io.errmsg);
		return;
	}
	w->term = term;
	w->vote = vote;
	witness_store(s, 0);
}

/* This does not wait. Without it, a power failure could set the witness back by the kernel's 30 seconds. */
void rs_witness_tick(const struct rs *s)
{
	(void)sync_file_range(s->witness.fd, 0, 0, SYNC_FILE_RANGE_WRITE);
}
