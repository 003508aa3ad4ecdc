/* SPDX-License-Identifier: MIT */
#include "dtss/client/local_admin.h"

#include <string.h>
#include "common/address/admin_socket.h"
#include "dtss/client/members.h"

static struct near current;
static int has_used_tcp;

static const struct near *find(const struct cli *cli)
{
	struct near found = { 0 };

	if (cli->token.text[0] || cli->tls.cert || !admin_socket_find(members_url(), found.path))
		return NULL;
	if (current.socket[0] && strcmp(current.path, found.path) == 0)
		return &current;
	near_close(&current);
	return near_borrow(&current, &found) == 0 ? &current : NULL;
}

const struct near *local_admin_socket(const struct cli *cli)
{
	const struct near *near = cli->near.socket[0] ? &cli->near : find(cli);

	has_used_tcp |= !near;
	return near;
}

int local_admin_has_appeared(const struct cli *cli)
{
	if (!has_used_tcp || cli->near.socket[0] || !find(cli))
		return 0;
	has_used_tcp = 0;
	return 1;
}
