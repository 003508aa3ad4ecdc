/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_RAFT_IDENTITY_H
#define DTSS_STORE_RAFT_IDENTITY_H

#include <limits.h>
#include <raft.h>
#include <dtss.h>
#include "store/replicated/log.h"

#define RS_IDENTITY_FILE "member"
#define RS_IDENTITY_UNCHECKED 1 /* from rs_identity_read(): the file has no checksum (data 0.3) */
#define RS_SECRET_LEN 32
#define RS_CREDENTIAL_LEN ((size_t)2 * (8 + 8 + RS_SECRET_LEN))

/* Who this member is, and of which cluster. A ticket carries everything but the ID to a new member. */
struct rs_identity {
	raft_id id;
	uint8_t log[REPLICATED_ID_LEN];
	uint64_t cluster; /* A recovery renews it, and the secret. */
	raft_index
		since; /* Every configuration from this index on has the member, until it is removed. 1: the founder. */
	uint8_t secret[RS_SECRET_LEN];
};

int rs_identity_generate(struct rs_identity *ret, char problem[DTSS_STORE_PROBLEM_MAX]);
int rs_identity_read(struct rs_identity *ret, const char *dir, char problem[DTSS_STORE_PROBLEM_MAX]);
int rs_identity_write(const struct rs_identity *identity, const char *dir, char problem[DTSS_STORE_PROBLEM_MAX]);
void rs_ticket_format(const struct rs_identity *identity, char ret[DTSS_RAFT_TICKET_LEN + 1]);
int rs_ticket_parse(struct rs_identity *identity, const char *ticket); /* DTSS_E_INVALID */

/* The bearer token for a connection to the member with this ID. */
void rs_credential_format(const struct rs_identity *identity, raft_id to, char ret[RS_CREDENTIAL_LEN + 1]);
int rs_credential_check(const struct rs_identity *identity, const char *credential,
			char problem[DTSS_STORE_PROBLEM_MAX]);

/* files.c. These return 0, or -1 and set errno. */
int rs_path(char ret[PATH_MAX], const char *dir, const char *name);
int rs_write_all(int fd, const void *data, size_t len);
int rs_make_dir(const char *dir);                                 /* with its parents; it may exist */
int rs_rename(const char *dir, const char *from, const char *to); /* durably, within dir */
/* Reports errno for an action on a file, and returns the matching error. */
int rs_file_problem(char problem[DTSS_STORE_PROBLEM_MAX], const char *action, const char *path);

#endif
