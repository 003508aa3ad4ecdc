/* SPDX-License-Identifier: MIT */
/* Passes events to libraft's engine, and carries out its updates. */
#include <stdlib.h>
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

/* libraft makes one entry itself, when it is elected; a follower's barriers come from frames. Its bytes have no meaning and are not initialized. */
static struct rs_entry *update_entry(struct rs *s, const struct raft_entry *view)
{
	static const unsigned char zeros[8];

	if (view->type != RAFT_BARRIER || s->raft.state != RAFT_LEADER)
		return rs_entry_hold(rs_entry_of(view));
	raft_free(view->buf.base);
	return rs_entry_new(RAFT_BARRIER, view->term, zeros, sizeof zeros);
}

static void update_entries(struct rs *s, const struct raft_update *update)
{
	int rc = 0;

	rs_witness_lower(s, update->entries.index - 1);
	if (s->failure != 0)
		return;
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
	rs_vote_store(s);
	if (s->failure == 0 && (update->flags & RAFT_UPDATE_ENTRIES))
		update_entries(s, update);
	if (update->flags & RAFT_UPDATE_SNAPSHOT)
		rs_snapshot_install(s, &update->snapshot.metadata, &update->snapshot.chunk);
	for (unsigned i = 0; s->failure == 0 && (update->flags & RAFT_UPDATE_MESSAGES) && i < update->messages.n; i++)
		rs_message_send(s, &update->messages.batch[i]);
}

/* libraft 0.22.1 points into the event's entries, or at its barrier. Later commits return a copy of that array. */
static int is_copy(const struct rs *s, const struct raft_event *event, const struct raft_update *update)
{
	const struct raft_append_entries *append;

	if (event->type == RAFT_SUBMIT)
		return update->entries.batch != event->submit.entries;
	if (event->type != RAFT_RECEIVE || event->receive.message->type != RAFT_APPEND_ENTRIES)
		return update->entries.batch != &s->raft.barrier;
	append = &event->receive.message->append_entries;
	return update->entries.batch != append->entries + (append->n_entries - update->entries.n);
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
	if (status != 0 || !(update.flags & RAFT_UPDATE_ENTRIES))
		return status;
	if (event->type == RAFT_RECEIVE && event->receive.message->type == RAFT_APPEND_ENTRIES)
		raft_free(update.entries.batch[0].batch); /* libraft frees it only if it stores no entry. */
	if (is_copy(s, event, &update))
		raft_free(update.entries.batch);
	return 0;
}

/* libraft's commit index can go back, and it is ahead of the log while a snapshot is being installed. */
static void advance(struct rs *s)
{
	while (s->failure == 0 && !s->raft.snapshot.installing && s->committed < raft_commit_index(&s->raft)) {
		struct rs_entry *entry = rs_entries_get(&s->entries, ++s->committed);
		struct raft_event event = { .type = RAFT_CONFIGURATION, .configuration.index = s->committed };
		struct raft_entry view = rs_entry_view(entry);

		s->backlog += entry->kind == RS_DATA ? entry->len : 0;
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
	if (status == RAFT_NOTLEADER)
		return DTSS_E_NOT_LEADER;
	return status == 0 ? 0 : DTSS_E_AGAIN;
}

int rs_outcome(const struct rs *s, const struct rs_proposal *proposal)
{
	const struct rs_entry *entry = rs_entries_get(&s->entries, proposal->index);

	if (s->applied < proposal->index)
		return RS_WAIT;
	return entry != NULL && entry->term == proposal->term ? 0 : DTSS_E_UNKNOWN;
}
