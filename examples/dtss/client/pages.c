/* SPDX-License-Identifier: MIT */
#include "dtss/client/pages.h"

#include <stdio.h>
#include <string.h>
#include "dtss/base/member.h"
#include "dtss/client/again.h"
#include "dtss/client/filter.h"

/* until_ms is 0, or the deadline of a hint. */
static int read_pages(struct cli *cli, enum pages_order order, uint64_t until_ms, int (*take)(void *ctx, json_t *task),
		      void *ctx)
{
	size_t size = order == PAGES_NEWEST && cli->limit && cli->limit < LIST_PAGE ? cli->limit : LIST_PAGE;
	char path[CALL_PATH_MAX + CURSOR_LEN_MAX + 128], query[CALL_PATH_MAX], cursor[CURSOR_LEN_MAX + 1];
	struct call call = { .quiet = 1, .reached = cli->new_tasks };
	json_int_t after = 0;
	int rc = 0, over = 0;

	(void)snprintf(cursor, sizeof cursor, "%s", order == PAGES_OLDEST ? "" : CURSOR_START);
	while (!over) {
		json_t *task, *next;
		size_t i;

		if (filter_query(cli, query) != 0) {
			rc = -1;
			break;
		}
		snprintf(path, sizeof path, "/tasks?limit=%zu&after=%lld%s%s%s%s", size, (long long)after,
			 order == PAGES_NEWEST ? "&order=newest" : "", query, cursor[0] ? "&cursor=" : "", cursor);
		rc = (cli->new_tasks ? call_persist : call_ask)(cli, &call, "GET", path, NULL);
		if (rc != 0) {
			rc = until_ms ? -1 : call_tell_quiet(cli, &call);
			break;
		}
		json_array_foreach (json_object_get(call.json, "tasks"), i, task)
			if (!over)
				over = take(ctx, task);
		next = json_object_get(call.json, "next");
		after = json_integer_value(next);
		(void)snprintf(cursor, sizeof cursor, "%s", task_text(call.json, "cursor"));
		over |= (!json_is_integer(next) && !cursor[0]) || (until_ms && clock_ms() >= until_ms);
	}
	call_fini(&call);
	return rc;
}

int pages_each(struct cli *cli, enum pages_order order, int (*take)(void *ctx, json_t *task), void *ctx)
{
	return read_pages(cli, order, 0, take, ctx);
}

void pages_each_for_hint(struct cli *cli, uint64_t until_ms, int (*take)(void *ctx, json_t *task), void *ctx)
{
	cli->advisory = 1;
	(void)read_pages(cli, PAGES_OLDEST, until_ms, take, ctx);
}

static int take_id(void *ctx, json_t *task)
{
	*(json_int_t *)ctx = task_number(task, "id");
	return 1;
}

json_int_t pages_first_id(struct cli *cli)
{
	json_int_t id = 0;

	cli->advisory = 1;
	return pages_each(cli, PAGES_OLDEST, take_id, &id) == 0 ? id : 0;
}
