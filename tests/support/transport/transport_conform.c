/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "backends/conform/transport.h"

#define FACTORIES_MAX 8

static const struct transport_factory *factories[FACTORIES_MAX], *factory;
static int factory_count;
static struct transport_pair pair;
static const struct dtss_transport_ops *real_ops[2];
static struct dtss_transport_ops noting_ops[2];
static int has_descriptor;

/* A factory's pump and close must know which ends the suite has closed. */
static void close_end(struct dtss_transport *end)
{
	const int is_worker = end == pair.worker;

	*(is_worker ? &pair.worker : &pair.scheduler) = NULL;
	real_ops[is_worker]->close(end);
}

static int open_pair(void *ctx, const char *worker, struct dtss_transport **ret_scheduler,
		     struct dtss_transport **ret_worker)
{
	(void)ctx;
	ck_assert_str_eq(worker, CONFORM_WORKER);
	memset(&pair, 0, sizeof pair);
	factory->open(&pair);
	for (int i = 0; i < 2; i++) {
		struct dtss_transport *end = i ? pair.worker : pair.scheduler;

		real_ops[i] = end->ops;
		noting_ops[i] = *end->ops;
		noting_ops[i].close = close_end;
		end->ops = &noting_ops[i];
	}
	has_descriptor = pair.scheduler->ops->fd(pair.scheduler) >= 0;
	*ret_scheduler = pair.scheduler;
	*ret_worker = pair.worker;
	return 0;
}

static void pump(void *ctx)
{
	(void)ctx;
	if (factory->pump != NULL)
		factory->pump(&pair);
}

static void cleanup(void *ctx)
{
	(void)ctx;
	factory->close(&pair);
}

static void report(void *ctx, const struct dtss_conform_report *r)
{
	const int is_skipped = !has_descriptor && strcmp(r->name, "poll/descriptor") == 0;

	(void)ctx;
	ck_assert_msg(r->outcome == (is_skipped ? DTSS_CONFORM_SKIPPED : DTSS_CONFORM_PASSED),
		      "%s: outcome %u: %s (%s)", r->name, r->outcome, r->detail, r->rule);
}

/* Check passes a loop test nothing but its index. */
START_TEST(all_cases_pass)
{
	struct dtss_conform_config cfg = { .size = sizeof cfg, .transport_open = open_pair, .report = report };

	cfg.cleanup = cleanup;
	cfg.pump = pump;
	factory = factories[_i];
	ck_assert_int_eq(dtss_transport_conform(&cfg), 0);
}
END_TEST

Suite *transport_conform(const char *name, const struct transport_factory *from)
{
	Suite *s = suite_create(name);
	TCase *t = tcase_create("transport");
	int index = factory_count++;

	if (index >= FACTORIES_MAX)
		abort();
	factories[index] = from;
	tcase_add_loop_test(t, all_cases_pass, index, index + 1);
	suite_add_tcase(s, t);
	return s;
}
