/* SPDX-License-Identifier: MIT */
#include "dtssd/link/identity.h"

#include <string.h>
#include <strings.h>
#include "dtssd/http/cell_members.h"

#define DIGITS ((size_t)2 * DTSS_IDENTITY_LEN)

static const char *requested(const struct exchange *x)
{
	return exchange_header(x, STORE_HEADER);
}

/* Behind a load balancer, a client may name the store of any cell. It gets that name back, so it sees a single store. */
static const char *actual(const struct exchange *x, char text[DIGITS + 1])
{
	struct dtss_node_info info = { .size = sizeof info };
	const struct dtss_node *node = x->server->node;
	const uint32_t own = (uint32_t)x->server->sched->cell;
	struct members members = { 0 };

	if (dtss_node_cell_reachable(node, own) == 1) /* The map of a restored store may be outdated. */
		members.count = dtss_node_cell_numbers(node, members.cells);
	for (size_t i = 0; i < members.count; i++) {
		const uint8_t *identity = dtss_node_cell_identity(node, members.cells[i]);

		if (identity && strcasecmp(requested(x), text_hex(text, identity, DTSS_IDENTITY_LEN)) == 0)
			return text;
	}
	dtss_node_info(node, &info);
	return text_hex(text, info.identity, DTSS_IDENTITY_LEN);
}

int identity_refuses(struct exchange *x)
{
	const char *wanted = requested(x);
	char text[DIGITS + 1];
	struct problem p = { 0 };

	if (!wanted || x->server->standby || strcmp(wanted, "*") == 0 || strcasecmp(wanted, actual(x, text)) == 0)
		return 0;
	if (strlen(wanted) != DIGITS || strspn(wanted, "0123456789abcdefABCDEF") != DIGITS) {
		reply_field(x, DTSS_E_INVALID, STORE_HEADER, "* or 32 hexadecimal digits");
	} else {
		problem_set(&p, DTSS_E_REPLACED, "the request is for store %s, but this scheduler uses store %s",
			    wanted, text);
		reply_status(x, MHD_HTTP_PRECONDITION_FAILED, &p);
	}
	return 1;
}

void identity_report(struct exchange *x)
{
	char text[DIGITS + 1];

	/* A standby's knowledge of the identity may be missing or outdated. */
	if (x->status != MHD_HTTP_UNAUTHORIZED && x->status != MHD_HTTP_FORBIDDEN && !x->server->standby &&
	    requested(x))
		MHD_add_response_header(x->response, STORE_HEADER, actual(x, text));
}
