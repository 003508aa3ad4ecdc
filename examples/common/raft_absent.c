/* SPDX-License-Identifier: MIT */
/* Takes the place of libdtss-raft in programs that are built without it. No Raft store exists then. */
#include <stdio.h>
#include <dtss.h>
#include "common/os/libc.h"

#ifndef WITH_RAFT
#pragma GCC diagnostic ignored "-Wunused-parameter"
/* NOLINTBEGIN(misc-unused-parameters) */

static int absent(char *message, size_t message_cap)
{
	if (message && build_is_portable())
		snprintf(message, message_cap, "a Raft store needs Linux; this portable build has only SQLite");
	else if (message)
		snprintf(
			message, message_cap,
			"this program was built without Raft support, which needs libraft 0.22, libuv and libzstd (the packages "
			"libraft-dev, libuv1-dev and libzstd-dev); run make deps-raft and build it again");
	return DTSS_E_UNSUPPORTED;
}

int dtss_raft_open(struct dtss_store **ret_store, const struct dtss_raft_config *cfg, char *message, size_t message_cap)
{
	return absent(message, message_cap);
}

int dtss_raft_admit(struct dtss_store *store, const char *credential, char *message, size_t message_cap)
{
	return absent(message, message_cap);
}

int dtss_raft_accept(struct dtss_store *store, int fd, struct dtss_layer *layer)
{
	return DTSS_E_UNSUPPORTED;
}

int dtss_raft_add(struct dtss_store *store, uint64_t id, const char *url, char ret_ticket[DTSS_RAFT_TICKET_LEN + 1],
		  char *message, size_t message_cap)
{
	return absent(message, message_cap);
}

int dtss_raft_remove(struct dtss_store *store, uint64_t id, char *message, size_t message_cap)
{
	return absent(message, message_cap);
}

int dtss_raft_members(struct dtss_store *store, struct dtss_raft_member ret_members[DTSS_RAFT_MEMBERS_MAX])
{
	return DTSS_E_UNSUPPORTED;
}

int dtss_raft_inspect(const char *dir, struct dtss_raft_summary *ret_summary, char *message, size_t message_cap)
{
	return absent(message, message_cap);
}

int dtss_raft_recover(const char *dir, char *message, size_t message_cap)
{
	return absent(message, message_cap);
}

/* NOLINTEND(misc-unused-parameters) */
#endif
