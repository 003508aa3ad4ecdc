/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "codec/fields.h"
#include "codec/request.h"
#include "link/hello.h"
#include "support/codec/codec_samples.h"
#include "support/codec/link_samples.h"
#include "support/page.h"
#include "support/page_walk.h"
#include "support/rig.h"

Suite *suite_unit_link_page(void);

static struct page_tables page;
static uint8_t bytes[CODEC_SAMPLE_BYTES];

static int is_on_the_page(uint32_t kind)
{
	return kind == WIRE_SPEC || kind == WIRE_SCHEDULE || (kind > WIRE_MESSAGE && kind <= WIRE_ASSIGN) ||
	       (kind >= WIRE_REQUEST && kind <= WIRE_WATCH);
}

static const struct link_hello hello = { 2, 1, "5f0c", "resize" };
static const struct link_welcome welcome = { -10,  2,     3,      { 1, 2, 3 }, 5,       1700000000000,
					     3000, 10000, "5f0c", "resize-2",  "SQLite" };

static void walk_warnings(void)
{
	static const struct dtss_warning warning = { DTSS_WARNING_SKIPPING, DTSS_SUBJECT_SUBMISSION, 0, 0, 1, "text" };
	static const struct dtss_skip skip = { 1, 2, 3, DTSS_SLOT_MISSED, DTSS_SKIP_FILLABLE };
	static const struct dtss_schedule_status status = { sizeof status, &skip, 1, 4, &warning, 1 };
	struct answer_held held = *linked_answer(DTSS_REQUEST_SCHEDULE);
	struct dtss_schedule_view view = held.answer.u.schedules.views[0];
	struct dtss_schedule schedule = *view.schedule;

	schedule.status = &status;
	schedule.max_active_runs = 2;
	schedule.renamed_from = "old";
	view.schedule = &schedule;
	held.answer.u.schedules.views = &view;
	held.answer.u.schedules.count = 1;
	held.warnings = &warning;
	held.warning_count = 1;
	page_walk(&page, bytes, answer_encode_held(&held, 0, bytes, sizeof bytes));
}

static void walk_repairs(void)
{
	static const struct dtss_repair repair = { "etl@1", "load", "3", "extract", 2, DTSS_REPAIR_STALE };
	struct answer_held held = *linked_answer(DTSS_REQUEST_RUNS);
	struct dtss_run_page runs = *held.answer.u.runs;

	runs.plan = &repair;
	runs.plan_count = 1;
	held.answer.u.runs = &runs;
	page_walk(&page, bytes, answer_encode_held(&held, 0, bytes, sizeof bytes));
}

static void walk_acting(void)
{
	static const struct dtss_principal ann = { sizeof ann, "team", DTSS_ROLE_READER, .actor = "ann" };
	static const struct request_origin origin = { .hops = 1 };
	const struct dtss_request request = { sizeof request, .type = DTSS_REQUEST_GET, .principal = &ann };

	page_walk(&page, bytes, request_encode_forwarded(&request, &origin, bytes, sizeof bytes));
}

static void walk_changes(void)
{
	static const struct dtss_resource cpu = { "cpu", 1 };
	static const struct dtss_retry_change change = { sizeof change, "1", 1, "a", &cpu, 1, 2, 3, DTSS_STEPS_KEEP };
	static const struct dtss_task_query query = { sizeof query, .key = "k",       .error = "e",
						      .arg = "a",   .fingerprint = 1, .parent = { 2 } };
	static const struct request_origin origin = { .hops = 1 };
	const struct dtss_request retry = { sizeof retry, .type = DTSS_REQUEST_RETRY, .change = &change };
	const struct dtss_request find = { sizeof find, .type = DTSS_REQUEST_FIND, .u.find = &query };
	struct dtss_request submit = *linked_request(DTSS_REQUEST_SUBMIT);

	submit.submitter = (struct dtss_submitter){ { 7 }, 8, 1, "step", 1 };
	page_walk(&page, bytes, request_encode(&submit, bytes, sizeof bytes));
	page_walk(&page, bytes, request_encode_forwarded(&retry, &origin, bytes, sizeof bytes));
	page_walk(&page, bytes, request_encode(&find, bytes, sizeof bytes));
}

static void walk_processes(void)
{
	static const struct dtss_worker_process processes[] = { { 0 }, { "web-1", 4711, 5 } };
	struct dtss_answer answer = linked_answer(DTSS_REQUEST_WORKERS)->answer;

	answer.u.workers.processes = processes;
	page_walk(&page, bytes, answer_encode(&answer, NULL, 0, 0, bytes, sizeof bytes));
}

/* Every sample, of what was encoded ever, and a refusal. */
static void walk_samples(void)
{
	const struct dtss_task_links array = { .size = sizeof array,
					       .indices = { 6, 5, 4, 3, 2, 1 },
					       .snoozes = 7,
					       .progress = { 8, 9, "rows" },
					       .reason = DTSS_REASON_SNOOZED };
	const struct dtss_run_request runs = { .size = sizeof runs, .op = DTSS_RUNS_RERUN, .allow = 1 };
	const struct dtss_request rerun = { .size = sizeof rerun, .type = DTSS_REQUEST_RUNS, .u.runs = &runs };
	struct answer_held refusal = link_refusal(DTSS_REQUEST_SUBMIT);
	const struct dtss_request *request;
	const struct answer_held *held;
	uint32_t type;
	size_t i, len;

	for (i = 0; i < codec_sample_count; i++) {
		len = codec_samples[i].encode(bytes, sizeof bytes);
		if (is_on_the_page(wire_kind(bytes)))
			page_walk(&page, bytes, len);
	}
	page_walk(&page, bytes, link_hello_encode(&hello, bytes, sizeof bytes));
	page_walk(&page, bytes, link_welcome_encode(&welcome, bytes, sizeof bytes));
	page_walk(&page, bytes, request_encode(&rerun, bytes, sizeof bytes));
	page_walk(&page, bytes, link_bye_encode(bytes, sizeof bytes));
	page_walk(&page, bytes, link_watch_encode(7, 8, 0, bytes, sizeof bytes));
	for (type = 0; type < LINK_TYPES_END; type++) {
		request = linked_request(type);
		held = linked_answer(type);
		if (request == NULL)
			continue;
		page_walk(&page, bytes, request_encode(request, bytes, sizeof bytes));
		len = answer_encode(&held->answer, held->links, held->link_count, 0, bytes, sizeof bytes);
		page_walk(&page, bytes, len);
	}
	len = answer_encode(&linked_answer(DTSS_REQUEST_GET)->answer, &array, 1, 0, bytes, sizeof bytes);
	page_walk(&page, bytes, len);
	refusal.reason = DTSS_REASON_QUEUE_FULL;
	page_walk(&page, bytes, answer_encode_held(&refusal, 0, bytes, sizeof bytes));
}

START_TEST(the_tables_lead_through_everything_that_is_sent)
{
	size_t i;

	page_tables_open(&page);
	walk_samples();
	walk_warnings();
	walk_repairs();
	walk_acting();
	walk_changes();
	walk_processes();
	for (i = 0; i < page.count; i++)
		ck_assert_msg(page.rows[i].seen, "%s of %s is never sent", page.rows[i].cells[0], page.rows[i].table);
	page_tables_close(&page);
}
END_TEST

/* ---- fields of one type could stand in another order ---- */

#define NAME_OF(kind, member, max) #member,
#define BODY_NAME(kind, member, limit, part, applier, condition) (part) == QUERY_BODY ? #member : NULL,
#define FIELDS_QUERY(X) QUERY_FIELDS(BODY_NAME)
#define NAMES(table, list) static const char *const table##_names[] = { list(NAME_OF) NULL };
#define TABLES(X)                                                                                                      \
	X(idempotency, FIELDS_ONCE)                                                                                    \
	X(filter, FIELDS_FILTER)                                                                                       \
	X(query, FIELDS_QUERY)                                                                                         \
	X(many, FIELDS_MANY)                                                                                           \
	X(schedule_request, FIELDS_SCHEDULE_REQUEST)                                                                   \
	X(view, FIELDS_TASK)                                                                                           \
	X(attempt, FIELDS_ATTEMPT)                                                                                     \
	X(stats, FIELDS_STATS)                                                                                         \
	X(worker, FIELDS_WORKER)                                                                                       \
	X(process, FIELDS_PROCESS)                                                                                     \
	X(explanation, FIELDS_EXPLANATION)                                                                             \
	X(placement, FIELDS_PLACEMENT)                                                                                 \
	X(many_done, FIELDS_MANY_DONE)                                                                                 \
	X(scheduled, FIELDS_SCHEDULE)                                                                                  \
	X(group, FIELDS_GROUP)                                                                                         \
	X(lineage, FIELDS_LINKS)                                                                                       \
	X(array, FIELDS_INDICES)
TABLES(NAMES)

static const struct {
	const char *table;
	const char *const *names;
} lists[] = {
#define LIST(table, list) { #table, table##_names },
	TABLES(LIST)
};

START_TEST(the_tables_have_the_names_in_the_order_of_the_code)
{
	const char *const *name = lists[_i].names;
	char field[64] = "";
	size_t row;

	page_tables_open(&page);
	strncat(field, *name, strcspn(*name, "."));
	row = (size_t)(page_row(&page, lists[_i].table, field) - page.rows);
	for (; *name != NULL; name++, row++) {
		ck_assert_str_eq(page.rows[row].table, lists[_i].table);
		ck_assert_uint_eq(strlen(page.rows[row].cells[0]), strcspn(*name, "."));
		ck_assert_int_eq(memcmp(page.rows[row].cells[0], *name, strcspn(*name, ".")), 0);
	}
	page_tables_close(&page);
}
END_TEST

/* What has no such list, by the numbers of its sample, none of which is there twice. */
#define HAS(table, object, member)                                                                                     \
	ck_assert_msg(page_row(&page, table, #member)->value == (uint64_t)(object).member, "%s is not %s of %s",       \
		      #member, #member, table)

START_TEST(a_specification_has_its_numbers_where_the_page_says)
{
	const struct dtss_retry *retry = &sample_spec.retry;

	page_tables_open(&page);
	page_walk(&page, bytes, dtss_spec_encode(&sample_spec, bytes, sizeof bytes));
	HAS("spec", sample_spec, flags);
	ck_assert_int_eq((int32_t)page_row(&page, "spec", "priority")->value, sample_spec.priority);
	HAS("spec", sample_spec, not_before_ns);
	HAS("spec", sample_spec, start_deadline_ms);
	HAS("spec", sample_spec, timeout_ms);
	HAS("spec", *retry, attempts_max);
	HAS("spec", *retry, lost_max);
	HAS("spec", *retry, backoff_ms_min);
	HAS("spec", *retry, backoff_ms_max);
	HAS("spec", *retry, multiplier_milli);
	HAS("spec", *retry, jitter);
	HAS("rule", retry->rules[1], causes);
	HAS("rule", retry->rules[1], action);
	page_tables_close(&page);
}
END_TEST

START_TEST(messages_have_their_numbers_where_the_page_says)
{
	const struct dtss_heartbeat *hb = &sample_heartbeat.u.heartbeat.heartbeat;
	const struct dtss_message_answer *answer = &sample_answer.u.answer;
	uint8_t spec[CODEC_SAMPLE_BYTES];
	struct dtss_message assign = sample_assign(spec, sizeof spec);

	page_tables_open(&page);
	page_walk(&page, bytes, dtss_message_encode(&sample_heartbeat, bytes, sizeof bytes));
	HAS("heartbeat", *hb, incarnation);
	HAS("heartbeat", *hb, number);
	HAS("heartbeat", *hb, epoch);
	HAS("heartbeat", *hb, fence_seen);
	HAS("heartbeat", *hb, sent_wall_ns);
	HAS("heartbeat", *hb, max_tasks);
	HAS("heartbeat", *hb, used);
	HAS("held", hb->held[1], fence);
	HAS("report", sample_heartbeat.u.heartbeat.reports[1], fence);
	HAS("report", sample_heartbeat.u.heartbeat.reports[1], attempt);
	page_walk(&page, bytes, dtss_message_encode(&sample_answer, bytes, sizeof bytes));
	HAS("acknowledgement", *answer, number);
	HAS("acknowledgement", *answer, incarnation);
	HAS("acknowledgement", *answer, epoch);
	HAS("acknowledgement", *answer, lease_ms);
	HAS("acknowledgement", *answer, heartbeat_ms);
	HAS("ack", answer->acks[1], fence);
	page_walk(&page, bytes, dtss_message_encode(&assign, bytes, sizeof bytes));
	HAS("assignment", assign.u.assign, fence);
	HAS("assignment", assign.u.assign, epoch);
	HAS("assignment", assign.u.assign, incarnation);
	HAS("assignment", assign.u.assign, lease_ms);
	HAS("assignment", assign.u.assign, attempt);
	page_walk(&page, bytes, dtss_message_encode(&sample_stop, bytes, sizeof bytes));
	HAS("stop", sample_stop.u.stop, fence);
	HAS("stop", sample_stop.u.stop, epoch);
	HAS("stop", sample_stop.u.stop, incarnation);
	HAS("stop", sample_stop.u.stop, cause);
	page_tables_close(&page);
}
END_TEST

START_TEST(a_link_begins_with_the_numbers_that_the_page_says)
{
	page_tables_open(&page);
	page_walk(&page, bytes, link_hello_encode(&hello, bytes, sizeof bytes));
	HAS("hello", hello, release);
	HAS("hello", hello, again);
	page_walk(&page, bytes, link_welcome_encode(&welcome, bytes, sizeof bytes));
	ck_assert_int_eq((int32_t)page_row(&page, "welcome", "result")->value, welcome.result);
	HAS("welcome", welcome, release);
	HAS("welcome", welcome, durability);
	HAS("welcome", welcome, epoch);
	HAS("welcome", welcome, incarnation);
	HAS("welcome", welcome, heartbeat_ms);
	HAS("welcome", welcome, kill_grace_ms);
	page_tables_close(&page);
}
END_TEST

/* What stands between lists in requests and answers. */
START_TEST(requests_have_their_numbers_where_the_page_says)
{
	const struct dtss_request *r = linked_request(DTSS_REQUEST_LOG_APPEND);
	const struct dtss_answer *a = &linked_answer(DTSS_REQUEST_EVENTS)->answer;
	const struct answer_held refusal = link_refusal(DTSS_REQUEST_SUBMIT);

	page_tables_open(&page);
	page_walk(&page, bytes, request_encode(r, bytes, sizeof bytes));
	HAS("request", *r, token);
	HAS("output", r->u.log_append.chunk, fence);
	HAS("output", r->u.log_append.chunk, stream);
	HAS("output", r->u.log_append.chunk, offset);
	r = linked_request(DTSS_REQUEST_LOG_READ);
	page_walk(&page, bytes, request_encode(r, bytes, sizeof bytes));
	HAS("range", r->u.log_read, attempt);
	HAS("range", r->u.log_read.chunk, stream);
	HAS("range", r->u.log_read.chunk, offset);
	HAS("range", r->u.log_read.chunk, len);
	page_walk(&page, bytes, answer_encode(a, NULL, 0, 0, bytes, sizeof bytes));
	HAS("event", a->u.events.events[3], seq);
	HAS("event", a->u.events.events[3], task);
	HAS("event", a->u.events.events[3], type);
	HAS("events", a->u.events, last);
	page_walk(&page, bytes, answer_encode(&refusal.answer, NULL, 0, 0, bytes, sizeof bytes));
	HAS("error", refusal.answer.problem, index);
	ck_assert_uint_eq(page_row(&page, "error", "subject")->value, refusal.answer.u.submit.conflict.v);
	page_tables_close(&page);
}
END_TEST

/* ---- what stands there beside the tables ---- */

/* The page as one line, in which "7 lost" must stand behind what it belongs to. */
static void has_numbers(const char *item, const char *const *names, const uint32_t *values, size_t count)
{
	char *text = page_read("man/dtss_link.7"), *at, *end, wanted[64];
	size_t i;

	snprintf(wanted, sizeof wanted, "\n.It %s\n", item);
	at = strstr(text, wanted);
	ck_assert_msg(at != NULL, "there is no%s", wanted);
	at += strlen(wanted) - 1;
	end = strstr(at, "\n.");
	ck_assert_ptr_nonnull(end);
	end[0] = ',';
	end[1] = '\0';
	for (; (end = strchr(at, '\n')) != NULL;)
		*end = ' ';
	for (i = 0; i < count; i++) {
		snprintf(wanted, sizeof wanted, " %u %s,", values[i], names[i]);
		ck_assert_msg(strncmp(at, wanted, strlen(wanted)) == 0, "not%s but%.20s", wanted, at);
		at += strlen(wanted);
	}
	ck_assert_str_eq(at, "");
	free(text);
}

#define NUMBER_NAME(name, value, text) text,
#define NUMBER_VALUE(name, value, text) value,
#define HAS_NUMBERS(item, list, skip)                                                                                  \
	do {                                                                                                           \
		static const char *const names[] = { list(NUMBER_NAME) };                                              \
		static const uint32_t values[] = { list(NUMBER_VALUE) };                                               \
		has_numbers(item, names + (skip), values + (skip), sizeof values / sizeof values[0] - (skip));         \
	} while (0)

START_TEST(the_page_has_the_numbers_of_the_headers)
{
	HAS_NUMBERS("task states", DTSS_TASK_STATE_MAP, 1); /* the first is not seen */
	HAS_NUMBERS("causes", DTSS_CAUSE_MAP, 0);
	HAS_NUMBERS("worker statuses", DTSS_WORKER_STATUS_MAP, 0);
	HAS_NUMBERS("event types", DTSS_EVENT_MAP, 0);
	HAS_NUMBERS("skip reasons (skipped_for)", DTSS_SLOT_MAP, 0);
}
END_TEST

/* What somebody sends who has read it, and what he gets. */
START_TEST(a_node_takes_the_example_and_answers_as_it_says)
{
	uint8_t answered[CODEC_SAMPLE_BYTES];
	struct dtss_request *request = NULL;
	struct dtss_answer answer;
	struct rig r = { 0 };
	size_t len = page_hex(0, bytes, sizeof bytes);

	rig_open(&r);
	ck_assert_int_eq(request_decode(bytes, len, dtss_mem_libc(), &request), 0);
	ck_assert_uint_eq(request->token, 1);
	ck_assert_uint_eq(request->u.submit.specs[0].argc, 2);
	ck_assert_str_eq(request->u.submit.specs[0].argv[1], "hi");
	ck_assert_int_eq(rig_ask(&r, request, &answer), 0);
	request_free(request, dtss_mem_libc());
	answer.token = 1;
	len = answer_encode(&answer, NULL, 0, 0, answered, sizeof answered);
	ck_assert_uint_eq(page_hex(1, bytes, sizeof bytes), len);
	ck_assert_mem_eq(answered, bytes, len);
	rig_close(&r);
}
END_TEST

Suite *suite_unit_link_page(void)
{
	Suite *suite = suite_create("unit/link_page");
	TCase *tc = tcase_create("page");

	tcase_add_test(tc, the_tables_lead_through_everything_that_is_sent);
	tcase_add_loop_test(tc, the_tables_have_the_names_in_the_order_of_the_code, 0,
			    (int)(sizeof lists / sizeof lists[0]));
	tcase_add_test(tc, a_specification_has_its_numbers_where_the_page_says);
	tcase_add_test(tc, messages_have_their_numbers_where_the_page_says);
	tcase_add_test(tc, a_link_begins_with_the_numbers_that_the_page_says);
	tcase_add_test(tc, requests_have_their_numbers_where_the_page_says);
	tcase_add_test(tc, the_page_has_the_numbers_of_the_headers);
	tcase_add_test(tc, a_node_takes_the_example_and_answers_as_it_says);
	suite_add_tcase(suite, tc);
	return suite;
}
