/* SPDX-License-Identifier: MIT */
#include "dtssd/cells/peer.h"

#include <stdio.h>
#include <string.h>
#include "dtssd/auth/auth.h"
#include "dtssd/http/standby.h"

#define DEPLOYMENT_DIGITS 16
#define GENERATION_DIGITS 8

int cell_peer_claimed(const struct exchange *x)
{
	const char *bearer = auth_bearer(x);

	return bearer && strncmp(bearer, DTSS_CELL_SECRET_PREFIX, strlen(DTSS_CELL_SECRET_PREFIX)) == 0;
}

/* After its prefix, a secret has hexadecimal digits for the deployment, and then for a generation. */
static int was_replaced(const char *bearer, const char *current)
{
	const size_t at = strlen(DTSS_CELL_SECRET_PREFIX) + DEPLOYMENT_DIGITS;

	return strncmp(bearer, current, at) == 0 && strncmp(bearer + at, current + at, GENERATION_DIGITS) < 0;
}

/* A standby may not have the newest map, so it leaves the decision to the leader. */
void cell_peer_admit(struct exchange *x)
{
	const char *secrets = dtss_node_cell_secret(x->server->node);

	if (standby_refuses(x))
		return;
	for (const char *at = secrets; at && *at; at += strcspn(at, ","), at += *at == ',') {
		struct token secret = { 0 };

		snprintf(secret.text, sizeof secret.text, "%.*s", (int)strcspn(at, ","), at);
		x->from_cell |= token_equals(&secret, auth_bearer(x));
	}
	if (x->from_cell)
		return;
	if (secrets && was_replaced(auth_bearer(x), secrets))
		reply_because(x, DTSS_E_DENIED, DTSS_REASON_CELL_SECRET_REPLACED, "the cell secret was replaced");
	else
		auth_reply_invalid(x, "the cell secret belongs to another cell map");
}
