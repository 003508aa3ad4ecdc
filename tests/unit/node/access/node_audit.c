/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/callers.h"
#include "support/fail_mem.h"
#include "support/fixture/node.h"

Suite *suite_unit_node_audit(void);

static const struct dtss_principal alice = { sizeof alice, "alice", .role = DTSS_ROLE_SUBMITTER };
static const struct dtss_principal olga = { sizeof olga, "olga", .role = DTSS_ROLE_OPERATOR };

static struct dtss_answer answer;

static void configure(uint64_t bytes_max)
{
	const struct dtss_audit_config config = { sizeof config, .bytes_max = bytes_max };

	ck_assert_int_eq(dtss_node_audit(r.node, &config), 0);
}

static void setup(void)
{
	rig_open(&r);
	configure(DTSS_AUDIT_BYTES_MIN);
}

/* Sends the request from the address 10.0.0.1. With a key, it sends it twice. */
static int ask(const struct dtss_principal *who, const char *key, struct dtss_request request)
{
	const struct dtss_once once = { sizeof once, .key = key };

	request.size = sizeof request;
	request.actor = "10.0.0.1";
	request.principal = who;
	request.once = key != NULL ? &once : NULL;
	if (key != NULL)
		ck_assert_int_eq(rig_ask(&r, &request, &answer), 0);
	return rig_ask(&r, &request, &answer);
}

static int submit(const struct dtss_principal *who, const char *key, size_t count)
{
	const struct dtss_task_spec specs[] = { rig_spec("a"), rig_spec("b"), rig_spec("c") };

	return ask(who, key, (struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { specs, count } });
}

static int on_task(const struct dtss_principal *who, const char *key, uint32_t type, uint64_t id)
{
	return ask(who, key, (struct dtss_request){ .type = type, .u.task = { id } });
}

static void on_schedule(const struct dtss_principal *who, const char *key, uint32_t what, const char *name)
{
	const struct dtss_task_spec spec = rig_spec("run");
	const struct dtss_schedule def = { sizeof def, name, .signal = "go", .task = &spec };
	const struct dtss_schedule_request request = { sizeof request, what, .name = name,
						       .schedule = what == DTSS_SCHEDULE_PUT ? &def : NULL };

	ck_assert_int_eq(ask(who, key, (struct dtss_request){ .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &request }),
			 0);
}

static const struct dtss_audit_page *page(struct dtss_audit_query query)
{
	query.size = sizeof query;
	query.limit = query.limit != 0 ? query.limit : DTSS_LIST_MAX;
	ck_assert_int_eq(ask(NULL, NULL, (struct dtss_request){ .type = DTSS_REQUEST_AUDIT, .u.audit = &query }), 0);
	return answer.u.audit;
}

/* Returns a line "LOG ACTOR ACTION OBJECT DETAIL" for each entry of the actor. */
static const char *trail(const char *actor)
{
	const struct dtss_audit_page *p = page((struct dtss_audit_query){ .actor = actor });
	static char text[4096];
	size_t len = 0;

	text[0] = '\0';
	for (const struct dtss_audit_entry *e = p->entries; e < p->entries + p->count; e++) {
		len += (size_t)snprintf(text + len, sizeof text - len, "%u %s %s %s%s%s\n", (unsigned)e->log, e->actor,
					e->action, e->object, e->detail[0] ? " " : "", e->detail);
		ck_assert_uint_lt(len, sizeof text);
	}
	return text;
}

START_TEST(a_repeated_task_operation_is_recorded_once)
{
	ck_assert_int_eq(submit(NULL, "k1", 3), 0);
	ck_assert_int_eq(on_task(NULL, "k2", DTSS_REQUEST_HOLD, 1), 0);
	ck_assert_int_eq(on_task(&olga, "k3", DTSS_REQUEST_RELEASE, 1), 0);
	ck_assert_int_eq(on_task(NULL, "k4", DTSS_REQUEST_CANCEL, 1), 0);
	ck_assert_int_eq(on_task(NULL, "k5", DTSS_REQUEST_RETRY, 1), 0);
	ck_assert_int_eq(on_task(NULL, "k6", DTSS_REQUEST_CANCEL, 2), 0);
	ck_assert_int_eq(on_task(NULL, "k7", DTSS_REQUEST_REMOVE, 2), 0);
	ck_assert_str_eq(trail(NULL), "1 10.0.0.1 task.submit 1-3\n"
				      "3 10.0.0.1 task.hold 1\n"
				      "3 olga task.release 1\n"
				      "3 10.0.0.1 task.cancel 1\n"
				      "3 10.0.0.1 task.retry 1 as task 4\n"
				      "3 10.0.0.1 task.cancel 2\n"
				      "3 10.0.0.1 task.remove 2\n");
	ck_assert_str_eq(page((struct dtss_audit_query){ .actor = "olga" })->entries[0].address, "10.0.0.1");
	ck_assert_str_eq(trail("olg"), "");
}
END_TEST

START_TEST(schedules_signals_workers_and_groups_are_recorded_once)
{
	const struct dtss_pair label = { "group", "g" };
	struct dtss_task_spec spec = rig_spec("a");

	on_schedule(&olga, "k1", DTSS_SCHEDULE_PUT, "s");
	on_schedule(&olga, "k2", DTSS_SCHEDULE_PUT, "s");
	on_schedule(&olga, "k3", DTSS_SCHEDULE_SIGNAL, "go");
	on_schedule(&olga, "k4", DTSS_SCHEDULE_FIRE, "s");
	on_schedule(&olga, "k5", DTSS_SCHEDULE_PAUSE, "s");
	on_schedule(&olga, "k6", DTSS_SCHEDULE_RESUME, "s");
	on_schedule(&olga, NULL, DTSS_SCHEDULE_GET, "s");
	on_schedule(&olga, "k7", DTSS_SCHEDULE_REMOVE, "s");
	rig_heartbeat(&r);
	ck_assert_int_eq(ask(&olga, "k8", (struct dtss_request){ .type = DTSS_REQUEST_CORDON, .u.worker = "w" }), 0);
	ck_assert_int_eq(ask(&olga, "k9", (struct dtss_request){ .type = DTSS_REQUEST_UNCORDON, .u.worker = "w" }), 0);
	ck_assert_int_eq(ask(&olga, "k0", (struct dtss_request){ .type = DTSS_REQUEST_DRAIN, .u.worker = "w" }), 0);
	spec.labels = &label;
	spec.label_count = 1;
	ck_assert_int_eq(
		ask(NULL, NULL, (struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 } }), 0);
	ck_assert_int_eq(ask(&olga, "k", (struct dtss_request){ .type = DTSS_REQUEST_GROUP, .u.group = { "g", 1 } }),
			 0);
	ck_assert_str_eq(trail("olga"), "4 olga schedule.create s\n4 olga schedule.change s\n1 olga signal.send go\n"
					"1 olga schedule.fire s\n4 olga schedule.pause s\n4 olga schedule.resume s\n"
					"4 olga schedule.remove s\n4 olga worker.cordon w\n4 olga worker.uncordon w\n"
					"4 olga worker.drain w\n1 olga group.close g\n");
}
END_TEST

START_TEST(a_change_of_retry_rules_is_named)
{
	const struct dtss_retry_rule rule = { 0, DTSS_RETRY_FAIL, 3, 3 };
	struct dtss_task_spec spec = rig_spec("run");
	const struct dtss_schedule def = { sizeof def, "s", .signal = "go", .task = &spec };
	const struct dtss_schedule_request put = { sizeof put, DTSS_SCHEDULE_PUT, .schedule = &def };

	on_schedule(&olga, NULL, DTSS_SCHEDULE_PUT, "s");
	spec.retry.rules = &rule;
	spec.retry.rule_count = 1;
	ck_assert_int_eq(ask(&olga, NULL, (struct dtss_request){ .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &put }),
			 0);
	ck_assert_str_eq(trail("olga"), "4 olga schedule.create s\n4 olga schedule.change s retry\n");
}
END_TEST

START_TEST(a_request_that_changes_nothing_is_not_recorded)
{
	struct dtss_task_spec specs[] = { rig_spec("a"), rig_spec("b") };

	specs[0].key = "key";
	for (size_t count = 0; count < 3; count++)
		ck_assert_int_eq(ask(NULL, NULL,
				     (struct dtss_request){ .type = DTSS_REQUEST_SUBMIT,
							    .u.submit = { specs, count == 2 ? 2 : 1 } }),
				 0);
	ck_assert_int_eq(on_task(NULL, NULL, DTSS_REQUEST_RELEASE, 1), DTSS_E_STATE);
	ck_assert_int_eq(on_task(NULL, NULL, DTSS_REQUEST_CANCEL, 9), DTSS_E_NOT_FOUND);
	ck_assert_int_eq(on_task(NULL, NULL, DTSS_REQUEST_GET, 1), 0);
	on_schedule(NULL, "k", DTSS_SCHEDULE_SIGNAL, "unheard");
	ck_assert_str_eq(trail(NULL), "1 10.0.0.1 task.submit 1\n1 10.0.0.1 task.submit 2\n");
}
END_TEST

START_TEST(a_bulk_operation_lists_its_tasks)
{
	const struct dtss_task_query query = { .size = sizeof query };
	struct dtss_many many = { sizeof many, DTSS_REQUEST_CANCEL, DTSS_MANY_COUNT, .query = &query };
	const struct dtss_request request = { .type = DTSS_REQUEST_MANY, .u.many = &many };

	ck_assert_int_eq(submit(NULL, NULL, 3) | submit(NULL, NULL, 3), 0);
	ck_assert_int_eq(on_task(NULL, NULL, DTSS_REQUEST_CANCEL, 2) | on_task(NULL, NULL, DTSS_REQUEST_CANCEL, 5), 0);
	ck_assert_int_eq(ask(&olga, NULL, request), 0);
	many.flags = 0;
	ck_assert_int_eq(ask(&olga, NULL, request), 0);
	many.verb = DTSS_REQUEST_REMOVE;
	ck_assert_int_eq(ask(&olga, NULL, request), 0);
	ck_assert_str_eq(trail("olga"), "3 olga task.cancel 1,3-4,6 bulk\n3 olga task.remove 1-6 bulk\n");
}
END_TEST

/* Every second task is cancelled in one batch, which needs several entries and chunks. */
START_TEST(a_long_list_of_tasks_is_split_without_loss)
{
	const struct dtss_task_query query = { .size = sizeof query, .name = "a" };
	const struct dtss_many many = { sizeof many, DTSS_REQUEST_CANCEL, .query = &query };
	const struct dtss_audit_page *p;
	unsigned long expected = 1;

	for (int i = 0; i < 300; i++)
		ck_assert_int_eq(submit(NULL, NULL, 2), 0);
	ck_assert_int_eq(ask(&olga, NULL, (struct dtss_request){ .type = DTSS_REQUEST_MANY, .u.many = &many }), 0);
	p = page((struct dtss_audit_query){ .actor = "olga" });
	for (size_t i = 0; i < p->count; i++)
		for (char *at = (char *)p->entries[i].object; *at != '\0'; at += *at == ',', expected += 2)
			ck_assert_uint_eq(strtoul(at, &at, 10), expected);
	ck_assert_uint_eq(expected, 601);
}
END_TEST

/* _i: whether the store has applied the commit whose outcome is unknown. */
START_TEST(an_entry_is_durable_exactly_if_its_action_is)
{
	ck_assert_int_eq(submit(NULL, NULL, 1), 0);
	r.gate->commit = DTSS_E_UNKNOWN;
	r.gate->commit_applied = _i;
	ck_assert_int_eq(on_task(&olga, NULL, DTSS_REQUEST_HOLD, 1), DTSS_E_UNKNOWN);
	r.gate->commit = 0;
	rig_pass(&r, 200);
	ck_assert_uint_eq(rig_task_state(&r, (dtss_task_id){ 1 }), _i ? DTSS_TASK_HELD : DTSS_TASK_READY);
	ck_assert_int_eq(on_task(&olga, NULL, DTSS_REQUEST_CANCEL, 1), 0);
	ck_assert_str_eq(trail("olga"), _i ? "3 olga task.hold 1\n3 olga task.cancel 1\n" : "3 olga task.cancel 1\n");
	ck_assert_uint_eq(answer.u.audit->entries[_i].id, 2 + (unsigned)_i);
}
END_TEST

START_TEST(an_entry_adds_no_event_and_no_commit)
{
	const size_t commits = r.gate->commits;
	const uint64_t seq = r.gate->last_seq;

	ck_assert_int_eq(submit(NULL, NULL, 1), 0);
	rig_step(&r);
	ck_assert_uint_eq(r.gate->commits, commits + 1);
	ck_assert_uint_eq(r.gate->last_seq, seq + 1);
}
END_TEST

START_TEST(a_submitter_cannot_evict_administrative_entries)
{
	const struct dtss_audit_page *p;
	int64_t until_ns;

	on_schedule(&olga, NULL, DTSS_SCHEDULE_PUT, "s");
	ck_assert_int_eq(submit(NULL, NULL, 1) | on_task(&olga, NULL, DTSS_REQUEST_CANCEL, 1), 0);
	ck_assert_uint_eq(page((struct dtss_audit_query){ 0 })->gap_count, 0);
	for (uint64_t id = 2; id < 400; id++) {
		r.ms++;
		ck_assert_int_eq(submit(&alice, NULL, 1), 0);
		ck_assert_int_eq(on_task(&alice, NULL, DTSS_REQUEST_CANCEL, id), 0);
		on_schedule(&alice, NULL, DTSS_SCHEDULE_PUT, "hers");
	}
	ck_assert_str_eq(trail("olga"), "4 olga schedule.create s\n3 olga task.cancel 1\n");
	p = answer.u.audit;
	ck_assert_uint_eq(p->gap_count, 2);
	ck_assert_uint_eq(p->gaps[0].log, DTSS_AUDIT_LOAD);
	ck_assert_uint_eq(p->gaps[1].log, DTSS_AUDIT_UNPRIVILEGED);
	until_ns = p->gaps[1].until_ns;
	ck_assert_uint_eq(page((struct dtss_audit_query){ .since_ns = until_ns })->gap_count, 1);
	p = page((struct dtss_audit_query){ .since_ns = until_ns + 1 });
	ck_assert_uint_eq(p->gap_count, 0);
	ck_assert_uint_eq(p->count, 3 * (uint64_t)(rig_now(&r).wall_ns - until_ns) / 1000000);
	ck_assert_uint_gt(p->count, 300);
}
END_TEST

START_TEST(a_lower_limit_takes_effect_after_a_reload)
{
	configure(0);
	for (int i = 0; i < 900; i++)
		ck_assert_int_eq(submit(NULL, NULL, 1), 0);
	r.gate->commit = DTSS_E_UNKNOWN;
	ck_assert_int_eq(submit(NULL, NULL, 1), DTSS_E_UNKNOWN);
	r.gate->commit = 0;
	rig_pass(&r, 200);
	ck_assert_uint_eq(page((struct dtss_audit_query){ 0 })->count, 900);
	configure(DTSS_AUDIT_BYTES_MIN);
	for (int i = 0; i < 10; i++)
		ck_assert_int_eq(submit(NULL, NULL, 1), 0);
	ck_assert_uint_eq(page((struct dtss_audit_query){ 0 })->gap_count, 1);
	ck_assert_uint_lt(answer.u.audit->count, 300);
	ck_assert_uint_gt(answer.u.audit->count, 240);
}
END_TEST

START_TEST(pages_return_each_entry_once_and_are_bounded)
{
	const uint64_t total = DTSS_SCAN_MAX + 50;
	const struct dtss_audit_page *p;
	uint64_t after = 0, expected = 1;

	configure(0);
	for (uint64_t i = 0; i < total; i++)
		ck_assert_int_eq(dtss_node_audit_add(r.node, rig_now(&r), i % 3 ? &olga : &alice, NULL, "x.y", "z"), 0);
	rig_step(&r);
	do {
		p = page((struct dtss_audit_query){ .after = after, .limit = 333 });
		for (size_t i = 0; i < p->count; i++)
			if (p->entries[i].id != expected++)
				ck_abort_msg("entry %llu is missing", (unsigned long long)expected - 1);
	} while ((after = p->next) != 0);
	ck_assert_uint_eq(expected, total + 1);
	p = page((struct dtss_audit_query){ .actor = "nobody" });
	ck_assert_uint_eq(p->count, 0);
	ck_assert_uint_eq(p->next, DTSS_SCAN_MAX);
}
END_TEST

START_TEST(the_longest_texts_are_truncated)
{
	char text[2000];
	const struct dtss_audit_entry *entry;

	memset(text, 'x', sizeof text - 1);
	text[sizeof text - 1] = '\0';
	for (int i = 0; i < 2; i++)
		ck_assert_int_eq(dtss_node_audit_add(r.node, rig_now(&r), NULL, text, text, text), 0);
	rig_step(&r);
	ck_assert_uint_eq(page((struct dtss_audit_query){ 0 })->count, 2);
	entry = &answer.u.audit->entries[1];
	ck_assert_uint_eq(strlen(entry->actor), DTSS_NAME_LEN_MAX);
	ck_assert_uint_eq(strlen(entry->object), DTSS_AUDIT_OBJECT_LEN_MAX);
}
END_TEST

START_TEST(bad_arguments_are_rejected)
{
	struct dtss_audit_config config = { sizeof config, .bytes_max = DTSS_AUDIT_BYTES_MIN - 1 };
	struct dtss_audit_query query = { sizeof query, .limit = DTSS_LIST_MAX + 1 };
	const struct dtss_request request = { .type = DTSS_REQUEST_AUDIT, .u.audit = &query };

	ck_assert_int_eq(dtss_node_audit(r.node, &config), DTSS_E_INVALID);
	config.bytes_max = DTSS_AUDIT_BYTES_MAX + 1;
	ck_assert_int_eq(dtss_node_audit(r.node, &config), DTSS_E_INVALID);
	ck_assert_int_eq(ask(NULL, NULL, request), DTSS_E_INVALID);
	ck_assert_int_eq(ask(NULL, NULL, (struct dtss_request){ .type = DTSS_REQUEST_AUDIT }), DTSS_E_INVALID);
	query.limit = 1;
	rig_close(&r);
	rig_open(&r);
	ck_assert_int_eq(ask(NULL, NULL, request), DTSS_E_UNSUPPORTED);
	ck_assert_int_eq(dtss_node_audit_add(r.node, rig_now(&r), NULL, NULL, "a", "b"), DTSS_E_UNSUPPORTED);
}
END_TEST

static void note_denial(void *ctx, const char *name, const char *address, const char *reason)
{
	char *text = ctx;

	(void)address;
	(void)sprintf(text + strlen(text), "%s %.*s; ", name, (int)strcspn(reason, ";"), reason);
}

START_TEST(denials_on_links_are_reported)
{
	char denials[512] = "";
	const struct dtss_audit_config config = { sizeof config, .denied = note_denial, .ctx = denials };
	const struct dtss_task_spec spec = spec_in("b");
	struct dtss_guest *guest;

	callers_open(CALLERS_OVER_LINK);
	ck_assert_int_eq(dtss_node_audit(callers.rig.node, &config), 0);
	ck_assert_int_eq(ask_submit_as(&as_alice, &spec), DTSS_E_DENIED);
	ck_assert_int_eq(ask_submit_as(&as_bob, &spec), 0);
	guest = link_as(&as_wb);
	ck_assert_int_eq(link_hello(guest, "wa", 1).result, DTSS_E_DENIED);
	link_hang_up(guest);
	guest = link_as(&as_wa);
	ck_assert_int_eq(link_beat(guest, (struct dtss_heartbeat){ .name = "wb" }, NULL), DTSS_E_DENIED);
	link_hang_up(guest);
	callers.way = CALLERS_IN_PROCESS; /* The server sees these responses itself. */
	ck_assert_int_eq(ask_submit_as(&as_alice, &spec), DTSS_E_DENIED);
	ck_assert_str_eq(denials, "alice permission denied: \"alice\" may not use the queue \"b\"; "
				  "wb permission denied: a worker must use the name of its token; "
				  "wa permission denied: \"wa\" may not act as the worker \"wb\"; ");
	callers_close();
}
END_TEST

/* Returns the result of the request, after a recovery if the node needs one. */
static int ask_node(struct dtss_node *node, struct dtss_time *now, const struct dtss_request *request)
{
	int rc = dtss_node_request(node, *now, request);

	for (int i = 0; i < 10; i++) {
		now->mono_ns += 200000000;
		(void)dtss_node_step(node, *now);
	}
	if (rc != 0)
		return rc;
	ck_assert_int_eq(dtss_node_answer(node, &answer), 1);
	return answer.result;
}

START_TEST(a_failed_allocation_never_separates_an_entry_from_its_action)
{
	const struct dtss_task_spec spec = rig_spec("a");
	const struct dtss_audit_query query = { sizeof query, .limit = 10 };
	const struct dtss_request add = { sizeof add, .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 } };
	const struct dtss_request get = { sizeof get, .type = DTSS_REQUEST_GET, .u.task = { 1 } };
	const struct dtss_request list = { sizeof list, .type = DTSS_REQUEST_AUDIT, .u.audit = &query };

	for (size_t n = 1, failed = 1; failed; n++) {
		struct dtss_time now = rig_now(&r);
		struct fail_mem f;
		struct dtss_node_config cfg = { sizeof cfg, .mem = &f.mem };
		struct dtss_node *node;
		size_t exists;

		fail_mem_init(&f, 0);
		ck_assert_int_eq(dtss_memory_open(&cfg.store, NULL), 0);
		ck_assert_int_eq(dtss_node_open(&node, &cfg, now), 0);
		ck_assert_int_eq(dtss_node_audit(node, NULL), 0);
		f.fail_at = f.count + n;
		(void)ask_node(node, &now, &add);
		failed = f.count >= f.fail_at;
		f.fail_at = 0;
		exists = ask_node(node, &now, &get) == 0;
		ck_assert(exists || failed);
		ck_assert_int_eq(ask_node(node, &now, &list), 0);
		ck_assert_uint_eq(answer.u.audit->count, exists);
		dtss_node_close(node);
		ck_assert_uint_eq(f.blocks, 0);
	}
}
END_TEST

Suite *suite_unit_node_audit(void)
{
	Suite *s = suite_create("unit/node_audit");
	TCase *t = tcase_create("audit");

	tcase_set_timeout(t, 120);
	tcase_add_checked_fixture(t, setup, node_teardown);
	tcase_add_test(t, a_repeated_task_operation_is_recorded_once);
	tcase_add_test(t, schedules_signals_workers_and_groups_are_recorded_once);
	tcase_add_test(t, a_change_of_retry_rules_is_named);
	tcase_add_test(t, a_request_that_changes_nothing_is_not_recorded);
	tcase_add_test(t, a_bulk_operation_lists_its_tasks);
	tcase_add_test(t, a_long_list_of_tasks_is_split_without_loss);
	tcase_add_loop_test(t, an_entry_is_durable_exactly_if_its_action_is, 0, 2);
	tcase_add_test(t, an_entry_adds_no_event_and_no_commit);
	tcase_add_test(t, a_submitter_cannot_evict_administrative_entries);
	tcase_add_test(t, a_lower_limit_takes_effect_after_a_reload);
	tcase_add_test(t, pages_return_each_entry_once_and_are_bounded);
	tcase_add_test(t, the_longest_texts_are_truncated);
	tcase_add_test(t, bad_arguments_are_rejected);
	tcase_add_test(t, denials_on_links_are_reported);
	tcase_add_test(t, a_failed_allocation_never_separates_an_entry_from_its_action);
	suite_add_tcase(s, t);
	return s;
}
