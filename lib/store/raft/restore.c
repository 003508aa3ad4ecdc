/* SPDX-License-Identifier: MIT */
/* Loads a member's files, checks that nothing is missing from them, and starts libraft's engine. */
#include <stdlib.h>
#include <unistd.h>
#include "store/raft/member.h"

/* libraft numbers the entries of an open segment by counting, so it closes a gap without noticing. */
static int follows(const struct rs_entry *entry, const struct rs_entry *previous)
{
	return previous == NULL || previous->type != RAFT_COMMAND ||
	       entry->state.position.index == previous->state.position.index + (entry->kind == RS_DATA);
}

static int restore_entries(struct rs *s, const struct rs_loaded *loaded)
{
	const struct rs_entry *last;
	int rc = loaded->snapshot != NULL ? rs_snapshot_restore(s, loaded->snapshot) : 0;

	rs_entries_reset(&s->entries, loaded->first - 1, NULL);
	if (rc == 0 && loaded->snapshot != NULL && loaded->first == s->snapshot.index + 1)
		s->entries.before = s->snapshot.mark->state;
	for (size_t i = 0; rc == 0 && i < loaded->count; i++) {
		const struct raft_entry *from = &loaded->entries[i];
		struct rs_entry *entry = rs_entry_new(from->type, from->term, from->buf.base, from->buf.len);

		rc = entry != NULL ? rs_entries_push(&s->entries, entry) : DTSS_E_NOMEM;
		if (rc == 0 && !follows(entry, rs_entries_get(&s->entries, loaded->first + i - 1)))
			rc = DTSS_E_CORRUPT;
		rs_entry_release(entry);
	}
	last = rs_entries_get(&s->entries, s->snapshot.index);
	if (rc == 0 && last != NULL && last->term != s->snapshot.mark->term)
		return DTSS_E_CORRUPT;
	return rc;
}

/* libraft would free the loaded entries after an error, so it gets views without a batch. */
static int restore_engine(struct rs *s, struct rs_loaded *loaded)
{
	struct raft_entry *views = calloc(loaded->count + 1, sizeof *views);
	struct raft_snapshot_metadata metadata;
	struct raft_event event = { .type = RAFT_START,
				    .start = { loaded->term, loaded->voted_for, NULL, loaded->first, views,
					       (unsigned)loaded->count } };

	if (views == NULL)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < loaded->count; i++) {
		views[i] = loaded->entries[i];
		views[i].batch = NULL;
	}
	if (loaded->snapshot != NULL) {
		metadata = (struct raft_snapshot_metadata){ loaded->snapshot->index, loaded->snapshot->term,
							    loaded->snapshot->configuration,
							    loaded->snapshot->configuration_index };
		raft_configuration_init(&loaded->snapshot->configuration); /* The engine takes it. */
		event.start.metadata = &metadata;
	}
	s->committed = s->applied = s->snapshot.index;
	(void)rs_step(s, &event); /* An error fails the member. */
	free(views);
	/* A sole voter leads on in its old term. It could then give the index and term of an entry that it had sent to a
	 * joining member, but lost in a crash, to another entry. */
	if (rs_leads(s)) {
		s->raft.current_term++;
		s->raft.voted_for = 0;
		rs_vote_store(s);
	}
	return s->failure;
}

/*
 * The replica applies only entries that are on this member's disk, so it stands in for a witness that is missing or too old. A
 * member that is still joining may have inherited the replica of its predecessor.
 */
static int is_behind_replica(const struct rs *s, const char *state_dir)
{
	const struct replicated_position *end = &rs_entries_state(&s->entries, rs_entries_last(&s->entries))->position;
	struct replicated_position replica;

	if (s->witness.term != 0 && rs_entries_last(&s->entries) < s->identity.since)
		return 0;
	replica = replicated_peek(state_dir, s->identity.log);
	return replica.index > end->index && replica.stamp_us > end->stamp_us;
}

static void restore_file(struct rs *s)
{
	uint64_t index = rs_snapshot_index(s);
	int fd = index != 0 ? rs_file_open(s, index) : -1;

	s->snapshot.unsound = index != 0 && (fd < 0 || !rs_snapshot_is_sound(s, s->snapshot.mark, fd));
	if (fd >= 0)
		close(fd);
	rs_files_remove(s, index, 1);
}

static int restore_loaded(struct rs *s, struct rs_loaded *loaded, const char *state_dir,
			  char problem[DTSS_STORE_PROBLEM_MAX])
{
	int rc = restore_entries(s, loaded);

	if (rc == DTSS_E_CORRUPT)
		return rs_damaged(s, problem, "its snapshot and entries do not fit together");
	if (rc == 0 && is_behind_replica(s, state_dir))
		return rs_damaged(s, problem, "it has lost entries that its replica has");
	if (rc == 0 && (rc = rs_witness_begin(s, s->log_dir, loaded, problem)) < 0)
		return rc;
	if (rc == 0) {
		restore_file(s);
		rc = restore_engine(s, loaded);
	}
	if (rc < 0)
		return rs_problem(problem, rc, "cannot load the Raft log in %s: %s", s->dir,
				  s->failure != 0 ? s->failure_text : dtss_strerror(rc));
	return 0;
}

int rs_restore(struct rs *s, const char *state_dir, char problem[DTSS_STORE_PROBLEM_MAX])
{
	struct rs_loaded loaded;
	int rc = rs_disk_load(s, &loaded, problem);

	if (rc < 0)
		return rc;
	rc = restore_loaded(s, &loaded, state_dir, problem);
	rs_loaded_free(&loaded);
	s->started_ms = s->contact_ms = s->lease.renewed_ms = rs_now_ms();
	return rc;
}
