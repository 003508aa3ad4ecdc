/* SPDX-License-Identifier: MIT */
#include "dtssd/cells/peer.h"

#include <stdio.h>
#include <string.h>
#include "dtssd/auth/auth.h"
#include "dtssd/cluster/cluster.h"

int cell_peer_claimed(const struct exchange *x)
{
	const char *bearer = auth_bearer(x);

	return bearer && strncmp(bearer, DTSS_CELL_SECRET_PREFIX, strlen(DTSS_CELL_SECRET_PREFIX)) == 0;
}

/* A standby may not have the newest map, so it leaves the decision to the leader. */
void cell_peer_admit(struct exchange *x)
{
	const char *text = dtss_node_cell_secret(x->server->node);
	struct token secret = { 0 };

	if (standby_refuses(x))
		return;
	if (text)
		snprintf(secret.text, sizeof secret.text, "%s", text);
	x->from_cell = text && token_equals(&secret, auth_bearer(x));
	if (!x->from_cell)
		auth_reply_invalid(x, "the cell secret belongs to another cell map");
}
