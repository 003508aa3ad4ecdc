/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "conform/conform.h"

/* Cases for the event log, and for the batches that a follower reads. */

#define EVENTS_PER_BATCH 100
#define EVENTS_LARGE 4200
#define EVENTS_MAX 20000 /* Even when compressed, they take several times DTSS_EVENT_BYTES_MIN. */

static void expect_events(struct conform *c, const struct dtss_batch *batch)
{
	conform_equal(c, batch->event_count, batch->last_seq - batch->first_seq + 1, "the number of events in a batch");
	for (size_t i = 0; i < batch->event_count; i++) {
		const struct dtss_event expected = conform_event(c, batch->first_seq + i);

		conform_check(c, memcmp(&batch->events[i], &expected, sizeof expected) == 0,
			      "an event differs from the one that was committed");
	}
	conform_equal(c, batch->size >= sizeof *batch ? batch->actor_count : 0, c->actor_count, "the number of actors");
	for (size_t i = 0; i < c->actor_count; i++)
		conform_check(c, strcmp(batch->actors[i], c->actors[i]) == 0,
			      "an actor differs from the one that was committed");
}

/* Reads the events after seq up to the head of the log. */
static void expect_log(struct conform *c, uint64_t seq)
{
	while (seq < c->seq) {
		conform_result(c, conform_ask(c, DTSS_STORE_EVENTS, seq), DTSS_OK);
		conform_check(c, c->done.u.events.count > 0, "the completion has no batch");
		for (size_t i = 0; i < c->done.u.events.count; i++) {
			const struct dtss_batch *batch = c->done.u.events.batches[i];

			conform_check(c, batch->first_seq <= seq + 1 && batch->last_seq > seq,
				      "a batch does not contain the next event");
			conform_equal(c, batch->record_count, 0, "the number of records in a batch of events");
			expect_events(c, batch);
			seq = batch->last_seq;
		}
	}
	conform_equal(c, seq, c->seq, "the last sequence number");
	conform_result(c, conform_ask(c, DTSS_STORE_EVENTS, seq), DTSS_E_AGAIN);
}

static void case_read(struct conform *c)
{
	expect_log(c, 0);
	conform_result(c, conform_ask(c, DTSS_STORE_FOLLOW, 0), DTSS_E_AGAIN);
	for (uint64_t id = 1; id <= 5; id++) {
		struct dtss_batch stale = conform_batch(c, 1);

		stale.epoch++;
		conform_commit_as(c, stale, DTSS_E_EPOCH);
		conform_put_whole(c, id, DTSS_TASK_READY);
		conform_commit_as(c, conform_batch(c, (size_t)id), DTSS_OK);
	}
	for (uint64_t seq = 0; seq <= c->seq; seq++)
		expect_log(c, seq);
	conform_result(c, conform_ask(c, DTSS_STORE_EVENTS, c->seq + 1), DTSS_E_COMPACTED);
}

static void case_compact(struct conform *c)
{
	uint64_t gone = 0, kept;

	conform_lead(c, 1); /* The store must raise this to DTSS_EVENT_BYTES_MIN. */
	do {
		conform_require(c, c->seq < EVENTS_MAX, "the store retains far more events than requested");
		conform_commit_as(c, conform_batch(c, EVENTS_PER_BATCH), DTSS_OK);
	} while (conform_ask(c, DTSS_STORE_EVENTS, 0) == DTSS_OK);
	conform_result(c, c->done.result, DTSS_E_COMPACTED);
	for (kept = c->seq; kept - gone > 1;) {
		const uint64_t middle = gone + (kept - gone) / 2;

		if (conform_ask(c, DTSS_STORE_EVENTS, middle) == DTSS_E_COMPACTED)
			gone = middle;
		else
			kept = middle;
	}
	conform_check(c, c->seq - kept > EVENTS_PER_BATCH, "the store retains far less than DTSS_EVENT_BYTES_MIN");
	expect_log(c, kept);
}

static void case_follow(struct conform *c)
{
	struct dtss_batch sent[3];

	conform_commit(c);
	/* A store may discard its batches until the first FOLLOW. */
	if (conform_ask(c, DTSS_STORE_FOLLOW, 0) != DTSS_E_COMPACTED || c->info.shared)
		conform_result(c, c->done.result, DTSS_OK);
	conform_result(c, conform_ask(c, DTSS_STORE_FOLLOW, c->seq), DTSS_E_AGAIN);
	for (size_t i = 0; i < CONFORM_COUNT(sent); i++) {
		conform_put_whole(c, i + 1, DTSS_TASK_READY);
		sent[i] = conform_batch(c, i + 1);
		conform_commit_as(c, sent[i], DTSS_OK);
	}
	for (size_t i = 0; i < CONFORM_COUNT(sent); i++) {
		const struct dtss_batch *batch;

		conform_result(c, conform_ask(c, DTSS_STORE_FOLLOW, sent[i].first_seq - 1), DTSS_OK);
		batch = c->done.u.batch;
		conform_check(c,
			      batch->epoch == c->epoch && batch->first_seq == sent[i].first_seq &&
				      batch->prev_hash == sent[i].prev_hash && batch->hash == sent[i].hash,
			      "the epoch, sequence number or hashes differ from those of the next batch");
		expect_events(c, batch);
		conform_equal(c, batch->record_count, sent[i].record_count, "the number of records in the batch");
		for (size_t n = 0; n < batch->record_count; n++)
			conform_expect_record(c, &batch->records[n], &sent[i].records[n]);
	}
	conform_result(c, conform_ask(c, DTSS_STORE_FOLLOW, c->seq), DTSS_E_AGAIN);
	conform_result(c, conform_ask(c, DTSS_STORE_FOLLOW, c->seq + 1), DTSS_E_COMPACTED);
}

static void case_large(struct conform *c)
{
	conform_commit_as(c, conform_batch(c, EVENTS_LARGE), DTSS_OK);
	expect_log(c, 0);
}

static void case_actors(struct conform *c)
{
	const char **actors = conform_alloc(c, 2 * sizeof *actors);

	actors[0] = "alice";
	actors[1] = memset(conform_alloc(c, DTSS_ACTOR_LEN_MAX + 1), 'b', DTSS_ACTOR_LEN_MAX);
	c->actors = actors;
	c->actor_count = 2;
	case_follow(c);
	if (c->info.durability != DTSS_DURABILITY_D0)
		conform_reopen(c);
	expect_log(c, 0);
}

static void case_reopen(struct conform *c)
{
	conform_commit_as(c, conform_batch(c, 2), DTSS_OK);
	conform_reopen(c);
	conform_commit(c);
	expect_log(c, 0);
}

const struct conform_case conform_event_cases[] = {
	{ "event/read", case_read,
	  "EVENTS returns exactly the committed events after a sequence number, without gaps." },
	{ "event/compact", case_compact,
	  "A store removes only its oldest events, and reports them as DTSS_E_COMPACTED." },
	{ "event/follow", case_follow, "From the first FOLLOW on, each later batch is returned whole." },
	{ "event/large", case_large, "A batch with thousands of events is stored and returned whole." },
	{ "event/actors", case_actors, "EVENTS and FOLLOW return the actors of a batch, and the actor of each event." },
	{ "event/reopen", case_reopen, "A durable store keeps its events when it is reopened." },
	{ NULL, NULL, NULL }
};
