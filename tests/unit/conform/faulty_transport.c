/* SPDX-License-Identifier: MIT */
/* dtss_transport_conform() must catch plausible bugs. Each one is put into a copy of the loop transport's function table. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <dtss.h>
#include <dtss/conform.h>

Suite *suite_unit_faulty_transport(void);

enum bug {
	DUPLICATES,
	DROPS_REPORTS,
	EXTENDS_LEASES,
	SMALL_FRAMES,
	ONE_STOP_ONLY,
	BROADCASTS,
	NO_SENDER,
	NEVER_SIGNALS,
	KEEPS_POINTERS
};

static const struct {
	enum bug bug;
	const char *name;
	const char *detail;
} findings[] = {
	{ DROPS_REPORTS, "send/intact",
	  "poll on the scheduler's end: the message differs from all that were sent to this end" },
	{ EXTENDS_LEASES, "send/intact",
	  "poll on the worker's end: the message differs from all that were sent to this end" },
	{ KEEPS_POINTERS, "send/intact",
	  "poll on the scheduler's end: the message differs from all that were sent to this end" },
	{ NO_SENDER, "send/intact", "poll on the scheduler's end: the sender is wrong" },
	{ SMALL_FRAMES, "send/large", "send: the result is DTSS_E_TOO_BIG (-3), expected DTSS_OK" },
	{ ONE_STOP_ONLY, "send/burst", "poll on the worker's end: the message did not arrive before the timeout" },
	{ BROADCASTS, "send/peer",
	  "poll on the worker's end: the message differs from all that were sent to this end" },
	{ NEVER_SIGNALS, "poll/descriptor", "fd: the descriptor did not become readable before the timeout" },
};

static enum bug bug;
static const struct dtss_transport_ops *loop;
static const struct dtss_message *borrowed;
static const char *worker_name;
static int stops, silent[2];
static char reports[1024];

static int faulty_send(struct dtss_transport *end, const char *peer, const struct dtss_message *message)
{
	struct dtss_message m = *message;

	borrowed = message;
	if (bug == DROPS_REPORTS && m.type == DTSS_MESSAGE_HEARTBEAT)
		m.u.heartbeat.report_count = 0;
	if (m.type == DTSS_MESSAGE_ASSIGN) /* Only a longer lease is a bug. */
		m.u.assign.lease_ms = bug == EXTENDS_LEASES ? m.u.assign.lease_ms + 1 : m.u.assign.lease_ms - 1;
	if (bug == SMALL_FRAMES && dtss_message_encode(&m, NULL, 0) > UINT16_MAX)
		return DTSS_E_TOO_BIG;
	if (bug == ONE_STOP_ONLY && m.type == DTSS_MESSAGE_STOP && stops++ > 0)
		return 0;
	if (bug == DUPLICATES)
		(void)loop->send(end, peer, &m);
	return loop->send(end, bug == BROADCASTS && peer != NULL ? worker_name : peer, &m);
}

static int faulty_poll(struct dtss_transport *end, const struct dtss_message **ret_message, const char **ret_peer)
{
	const int rc = loop->poll(end, ret_message, ret_peer);

	if (rc == 1 && bug == NO_SENDER)
		*ret_peer = NULL;
	if (rc == 1 && bug == KEEPS_POINTERS)
		*ret_message = borrowed;
	return rc;
}

static int faulty_fd(struct dtss_transport *end)
{
	(void)end;
	return bug == NEVER_SIGNALS ? silent[0] : -1;
}

static int open_pair(void *ctx, const char *worker, struct dtss_transport **ret_scheduler,
		     struct dtss_transport **ret_worker)
{
	static struct dtss_transport_ops ops;

	(void)ctx;
	ck_assert_int_eq(dtss_loop_open(ret_scheduler, ret_worker, worker, NULL), 0);
	worker_name = worker;
	loop = (*ret_worker)->ops;
	ops = (struct dtss_transport_ops){ sizeof ops, "faulty", faulty_send, faulty_poll, faulty_fd, loop->close };
	(*ret_scheduler)->ops = (*ret_worker)->ops = &ops;
	return 0;
}

static void report(void *ctx, const struct dtss_conform_report *r)
{
	const size_t len = strlen(reports);

	(void)ctx;
	if (r->outcome != DTSS_CONFORM_PASSED)
		(void)snprintf(reports + len, sizeof reports - len, "%s: %s\n", r->name, r->detail);
}

static int run_with(enum bug with, const char *only)
{
	struct dtss_conform_config cfg = { .size = sizeof cfg, .transport_open = open_pair, .report = report };

	bug = with;
	reports[0] = '\0';
	cfg.only = only;
	/* The loop transport delivers at once, so only a message that was lost can time out. */
	cfg.timeout_ms = bug == ONE_STOP_ONLY || bug == NEVER_SIGNALS ? 20 : 0;
	return dtss_transport_conform(&cfg);
}

START_TEST(each_bug_fails_the_case_of_its_rule)
{
	char expected[256];

	ck_assert_int_eq(pipe(silent), 0);
	ck_assert_int_eq(run_with(findings[_i].bug, findings[_i].name), 1);
	(void)snprintf(expected, sizeof expected, "%s: %s\n", findings[_i].name, findings[_i].detail);
	ck_assert_str_eq(reports, expected);
	close(silent[0]);
	close(silent[1]);
}
END_TEST

START_TEST(duplicates_and_shorter_leases_are_allowed)
{
	ck_assert_int_eq(run_with(DUPLICATES, NULL), 0);
	ck_assert_str_eq(reports, "poll/descriptor: fd: the scheduler's end has no descriptor\n");
}
END_TEST

Suite *suite_unit_faulty_transport(void)
{
	Suite *s = suite_create("unit/faulty_transport");
	TCase *tc = tcase_create("bugs");

	tcase_add_loop_test(tc, each_bug_fails_the_case_of_its_rule, 0, sizeof findings / sizeof findings[0]);
	tcase_add_test(tc, duplicates_and_shorter_leases_are_allowed);
	suite_add_tcase(s, tc);
	return s;
}
