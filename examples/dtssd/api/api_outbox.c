/* SPDX-License-Identifier: MIT */
#include "dtssd/store/outbox.h"
#include "dtssd/store/outbox_table.h"
#include "dtssd/server.h"

struct outbox_made {
	const char *sql;
};
static const struct json_field made_fields[] = {
	{ .name = "sql",
	  .kind = &kind_text,
	  JSON_AT(struct outbox_made, sql),
	  .flags = JSON_REQUIRED,
	  .about = "SQL that creates the outbox table in the application's database" },
};
const struct json_shape api_outbox_made = { JSON_SHAPE("Outbox", made_fields, struct outbox_made), .tolerant = 1 };

/* The body is the path of an application's SQLite file. */
void api_outbox(struct exchange *x)
{
	const struct outbox_made made = { OUTBOX_SQL };
	struct problem p;

	if (!x->server->outboxes)
		problem_set(&p, DTSS_E_UNSUPPORTED,
			    "outboxes need a SQLite store, but this scheduler uses --store memory");
	else if (outboxes_add(x->server->outboxes, x->body ? x->body : "", &p) == 0) {
		reply_object(x, MHD_HTTP_OK, &api_outbox_made, &made);
		return;
	}
	reply_problem(x, &p);
}
