/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <dtss/time.h>
#include "base/check.h"
#include "base/units.h"
#include "conform/conform.h"

#define CONFORM_TIMEOUT_MS 30000
#define CONFORM_PAUSE_MS 2

void conform_end(struct conform *c, uint32_t outcome, const char *text)
{
	(void)snprintf(c->detail, sizeof c->detail, "%s%s: %s", c->step, c->query, text);
	c->outcome = outcome;
	longjmp(c->end, 1);
}

void conform_require(struct conform *c, int holds, const char *reason)
{
	if (!holds)
		conform_end(c, DTSS_CONFORM_SKIPPED, reason);
}

void conform_equal(struct conform *c, uint64_t actual, uint64_t expected, const char *what)
{
	char text[160];

	if (actual == expected)
		return;
	(void)snprintf(text, sizeof text, "%s is %llu, expected %llu", what, (unsigned long long)actual,
		       (unsigned long long)expected);
	conform_end(c, DTSS_CONFORM_FAILED, text);
}

void conform_result(struct conform *c, int actual, int expected)
{
	char text[160];

	if (actual == expected)
		return;
	(void)snprintf(text, sizeof text, "the result is %s (%d), expected %s", dtss_errname(actual), actual,
		       dtss_errname(expected));
	conform_end(c, DTSS_CONFORM_FAILED, text);
}

void *conform_alloc(struct conform *c, size_t size)
{
	size_t words = size / sizeof *c->arena + 1;

	DTSS_ASSERT(c->arena_used + words <=
		    CONFORM_ARENA_BYTES / sizeof *c->arena); /* No size depends on a response. */
	c->arena_used += words;
	return memset(c->arena + c->arena_used - words, 0, size);
}

uint64_t conform_deadline(const struct conform *c)
{
	return dtss_now().mono_ns + c->cfg->timeout_ms * NS_PER_MS;
}

int conform_wait(struct conform *c, int fd, uint64_t deadline_ns, const char *problem)
{
	struct pollfd ready = { fd, POLLIN, 0 };

	conform_check(c, dtss_now().mono_ns < deadline_ns, problem);
	if (c->cfg->pump != NULL)
		c->cfg->pump(c->cfg->ctx);
	return poll(&ready, 1, CONFORM_PAUSE_MS) > 0;
}

void conform_close(struct conform *c)
{
	if (c->store != NULL)
		c->store->ops->close(c->store);
	c->store = NULL;
	for (int side = CONFORM_TO_WORKER; side >= CONFORM_TO_SCHEDULER; side--)
		if (c->ends[side] != NULL)
			c->ends[side]->ops->close(c->ends[side]);
	if (c->needs_cleanup && c->cfg->cleanup != NULL)
		c->cfg->cleanup(c->cfg->ctx);
	c->needs_cleanup = 0;
}

static void conform_run_case(struct conform *c, const struct conform_case *test, void (*begin)(struct conform *c))
{
	if (setjmp(c->end) == 0) {
		begin(c);
		test->run(c);
	}
	conform_close(c);
	c->cfg->report(c->cfg->ctx, &(struct dtss_conform_report){ sizeof(struct dtss_conform_report), test->name,
								   test->rule, c->detail, c->outcome, 0 });
}

/* A program that was built with a newer header may set only the fields that this release knows. */
static int conform_config_import(struct dtss_conform_config *cfg, const struct dtss_conform_config *from)
{
	for (size_t i = sizeof *cfg; i < from->size; i++)
		if (((const unsigned char *)from)[i] != 0)
			return DTSS_E_INVALID;
	*cfg = *from;
	if (cfg->only == NULL)
		cfg->only = "";
	if (cfg->timeout_ms == 0)
		cfg->timeout_ms = CONFORM_TIMEOUT_MS;
	return cfg->report != NULL && cfg->timeout_ms <= DTSS_DURATION_MS_MAX ? 0 : DTSS_E_INVALID;
}

int conform_run(const struct dtss_conform_config *from, const struct conform_case *const *tables,
		void (*begin)(struct conform *c))
{
	struct dtss_conform_config cfg;
	struct conform *c;
	int ran = 0, failed = 0;

	if (conform_config_import(&cfg, from) < 0)
		return DTSS_E_INVALID;
	c = malloc(sizeof *c + CONFORM_ARENA_BYTES);
	if (c == NULL)
		return DTSS_E_NOMEM;
	for (; *tables != NULL; tables++) {
		for (const struct conform_case *test = *tables; test->name != NULL; test++) {
			if (strncmp(test->name, cfg.only, strlen(cfg.only)) != 0)
				continue;
			memset(c, 0, sizeof *c); /* A compound literal might not fit on the stack. */
			c->cfg = &cfg;
			c->query = "";
			c->arena = (uint64_t *)(c + 1);
			conform_run_case(c, test, begin);
			ran++;
			failed += c->outcome == DTSS_CONFORM_FAILED;
		}
	}
	free(c);
	return ran > 0 ? failed : DTSS_E_NOT_FOUND;
}
