/* SPDX-License-Identifier: MIT */
/* Passes events to libraft's engine, and carries out its updates. */
#include <stdlib.h>
#include <unistd.h>
#include "store/raft/member.h"

int rs_leads(const struct rs *s)
{
	return s->failure == 0 && s->raft.state == RAFT_LEADER;
}

raft_id rs_leader(struct rs *s)
{
	const char *address;
	raft_id id;

	raft_leader(&s->raft, &id, &address);
	return id;
}

/* libraft makes one entry itself, when it is elected. Its bytes have no meaning and are not initialized. */
static struct rs_entry *update_entry(struct rs *s, const struct raft_entry *view)
{
	static const unsigned char zeros[8];

	if (view != &s->raft.barrier)
		return rs_entry_hold(rs_entry_of(view));
	raft_free(view->buf.base);
	return rs_entry_new(RAFT_BARRIER, view->term, zeros, sizeof zeros);
}

static void update_entries(struct rs *s, const struct raft_update *update)
{
	int rc = 0;

	rs_entries_drop_from(&s->entries, update->entries.index);
	for (unsigned i = 0; rc == 0 && i < update->entries.n; i++) {
		struct rs_entry *entry = update_entry(s, &update->entries.batch[i]);

		rc = entry != NULL ? rs_entries_push(&s->entries, entry) : DTSS_E_NOMEM;
		if (rc == 0 && entry->kind == RS_LEASE)
			s->lease.renewed_ms = rs_now_ms();
		rs_entry_release(entry);
	}
	if (rc == 0)
		rs_disk_append(s, update->entries.index, update->entries.n);
	else
		rs_fail(s, rc == DTSS_E_NOMEM ? DTSS_E_IO : rc, "cannot add an entry to the Raft log: %s",
			dtss_strerror(rc));
}

/* The term and the vote must be on disk before any message leaves. */
static void update_all(struct rs *s, const struct raft_update *update)
{
	if (((update->flags & RAFT_UPDATE_CURRENT_TERM) && s->io.set_term(&s->io, raft_current_term(&s->raft)) != 0) ||
	    ((update->flags & RAFT_UPDATE_VOTED_FOR) && s->io.set_vote(&s->io, raft_voted_for(&s->raft)) != 0))
		rs_fail(s, DTSS_E_IO, "cannot store a vote in %s: %s", s->dir, s->io.errmsg);
	if (s->failure == 0 && (update->flags & RAFT_UPDATE_ENTRIES))
		update_entries(s, update);
	if (update->flags & RAFT_UPDATE_SNAPSHOT)
		rs_snapshot_install(s, &update->snapshot.metadata, &update->snapshot.chunk);
	for (unsigned i = 0; s->failure == 0 && (update->flags & RAFT_UPDATE_MESSAGES) && i < update->messages.n; i++)
		rs_message_send(s, &update->messages.batch[i]);
}

static int step_once(struct rs *s, struct raft_event *event)
{
	struct raft_update update;
	int status;

	event->time = rs_now_ms();
	status = raft_step(&s->raft, event, &update);
	if (status == 0)
		update_all(s, &update);
	else if (event->type != RAFT_SUBMIT && event->type != RAFT_TRANSFER)
		rs_fail(s, DTSS_E_IO, "the Raft engine has failed: %s", raft_strerror(status));
	if (event->type == RAFT_RECEIVE && event->receive.message->type == RAFT_APPEND_ENTRIES && status == 0 &&
	    (update.flags & RAFT_UPDATE_ENTRIES))
		raft_free(update.entries.batch[0].batch); /* libraft frees it only if it stores no entry. */
	return status;
}

/* libraft's commit index can go back, and it is ahead of the log while a snapshot is being installed. */
static void advance(struct rs *s)
{
	while (s->failure == 0 && !s->raft.snapshot.installing && s->committed < raft_commit_index(&s->raft)) {
		struct rs_entry *entry = rs_entries_get(&s->entries, ++s->committed);
		struct raft_event event = { .type = RAFT_CONFIGURATION, .configuration.index = s->committed };
		struct raft_entry view = rs_entry_view(entry);

		if (entry->type != RAFT_CHANGE)
			continue;
		if (raft_configuration_decode(&view.buf, &event.configuration.conf) == 0)
			(void)step_once(s, &event); /* An error fails the member. */
		else
			rs_fail(s, DTSS_E_IO, "cannot decode the list of members in the Raft log");
	}
	/* The replica must never be ahead of this member's disk, or a restart would look like a loss of entries. */
	if (!s->raft.snapshot.installing)
		s->applied = s->committed < s->raft.last_stored ? s->committed : s->raft.last_stored;
}

int rs_step(struct rs *s, struct raft_event *event)
{
	int status = s->failure == 0 ? step_once(s, event) : RAFT_SHUTDOWN;

	advance(s);
	return status;
}

int rs_submit(struct rs *s, struct rs_entry *entry, struct rs_proposal *ret)
{
	struct raft_event event = { .type = RAFT_SUBMIT };
	struct raft_entry view;
	int status;

	if (entry == NULL)
		return DTSS_E_NOMEM;
	entry->term = raft_current_term(&s->raft);
	view = rs_entry_view(entry);
	event.submit.entries = &view;
	event.submit.n = 1;
	status = rs_step(s, &event);
	if (status == 0)
		*ret = (struct rs_proposal){ raft_last_index(&s->raft), entry->term };
	rs_entry_release(entry);
	return status == 0 ? 0 : status == RAFT_NOTLEADER ? DTSS_E_NOT_LEADER : DTSS_E_AGAIN;
}

int rs_outcome(const struct rs *s, const struct rs_proposal *proposal)
{
	const struct rs_entry *entry = rs_entries_get(&s->entries, proposal->index);

	if (s->applied < proposal->index)
		return RS_WAIT;
	return entry != NULL && entry->term == proposal->term ? 0 : DTSS_E_UNKNOWN;
}

/* ---- the start ---- */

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
	if (rs_leads(s) && s->io.set_term(&s->io, ++s->raft.current_term) != 0)
		rs_fail(s, DTSS_E_IO, "%s", s->io.errmsg);
	return s->failure;
}

static int restore_file(struct rs *s, char problem[DTSS_STORE_PROBLEM_MAX])
{
	uint64_t index = rs_snapshot_index(s);
	int fd = index != 0 ? rs_file_open(s, index) : -1;

	if (index != 0 && fd < 0) {
		snprintf(s->io.errmsg, sizeof s->io.errmsg, "the data of its snapshot is missing");
		return rs_disk_error(s, RAFT_CORRUPT, problem);
	}
	if (fd >= 0)
		close(fd);
	rs_files_remove(s, index, 1);
	return 0;
}

int rs_restore(struct rs *s, char problem[DTSS_STORE_PROBLEM_MAX])
{
	struct rs_loaded loaded;
	int rc = rs_disk_load(s, &loaded, problem);

	if (rc < 0)
		return rc;
	rc = restore_entries(s, &loaded);
	if (rc == 0)
		rc = restore_engine(s, &loaded);
	rs_loaded_free(&loaded);
	if (rc == DTSS_E_CORRUPT)
		return rs_disk_error(s, RAFT_CORRUPT, problem);
	if (rc < 0)
		return rs_problem(problem, rc, "cannot load the Raft log in %s: %s", s->dir,
				  s->failure != 0 ? s->failure_text : dtss_strerror(rc));
	s->started_ms = s->contact_ms = s->lease.renewed_ms = rs_now_ms();
	return restore_file(s, problem);
}
