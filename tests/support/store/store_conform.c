/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include <dtss/conform.h>
#include "store_kit.h"
#include "support/postgres_proxy.h"

#define WAIT_MS 50000

static struct store_kit k;
static uint64_t cuts;

static int is_durable(void)
{
	return kit_is_sqlite(&k) || kit_is_shared(&k);
}

static int open_store(void *ctx, int fresh, struct dtss_store **ret_store)
{
	if (fresh)
		kit_init(&k, *(enum store_kind *)ctx);
	kit_open_store(&k);
	*ret_store = k.store;
	k.store = NULL; /* The suite closes it. */
	return 0;
}

static void cleanup(void *ctx)
{
	(void)ctx;
	cuts += k.proxy != NULL ? k.proxy->cuts : 0;
	kit_close(&k);
}

static int lacks_feature(const char *name)
{
	if (strcmp(name, "lead/exclusive") == 0 || strcmp(name, "lead/members") == 0)
		return !kit_is_shared(&k);
	return strstr(name, "/reopen") != NULL && !is_durable();
}

static void report(void *ctx, const struct dtss_conform_report *r)
{
	const uint32_t expected = lacks_feature(r->name) ? DTSS_CONFORM_SKIPPED : DTSS_CONFORM_PASSED;

	(void)ctx;
	ck_assert_msg(r->outcome == expected, "%s: outcome %u: %s (%s)", r->name, r->outcome, r->detail, r->rule);
}

void kit_conform(enum store_kind kind, const char *only)
{
	struct dtss_conform_config cfg = { .size = sizeof cfg, .ctx = &kind, .only = only, .timeout_ms = WAIT_MS };

	cfg.store_open = open_store;
	cfg.report = report;
	cfg.cleanup = cleanup;
	cuts = 0;
	ck_assert_int_eq(dtss_store_conform(&cfg), 0);
	ck_assert(kind != STORE_POSTGRES_CUT || cuts >= 2);
}
