/* SPDX-License-Identifier: MIT */
#ifndef AGENT_JOIN_H
#define AGENT_JOIN_H

#include <dtss.h>
#include "common/files.h"

/*
 * dtss-agent --join URL[,URL]#INVITATION[.CA[~CA]], where CA is a certificate in unpadded base64url DER.
 *
 * The agent exchanges the invitation for a worker token once. It saves the line, its name, the token and the members that it
 * learns in the work directory as join.json, or as join-NAME.json with --name.
 * The CA file beside it is rewritten from the line at each start, unless certificates have been appended to it.
 */
#define JOIN_LINE_MAX 16384

struct join {
	char line[JOIN_LINE_MAX + 1];
	char server[JOIN_LINE_MAX + 1];
	char members[JOIN_LINE_MAX + 1]; /* the cluster's URLs as last learned, separated by commas; or "" */
	char name[DTSS_NAME_LEN_MAX + 1];
	char base[PATH_LEN_MAX];    /* the path of the files, without their suffixes */
	char ca[PATH_LEN_MAX + 16]; /* "": the line has no CA */
	struct token token;
};

/* Returns NULL, or what was expected. */
const char *join_check(const char *line);
/* Reads the saved state. name is that of --name, or NULL. Returns 1, 0 if there is none, or an error with a problem. */
int join_load(struct join *j, const char *work_dir, const char *name, struct problem *p);
/* Like join_load(), for an entry of the work directory. Returns 0 if the entry is not a saved state. */
int join_load_file(struct join *j, const char *work_dir, const char *file, struct problem *p);
/* After join_load(): exchanges the invitation in a checked line, at server or, if that is NULL, at the line's URLs, and saves the result.
 * Returns 0 or an error. */
int join_exchange(struct join *j, const char *line, const char *server, const char *name,
		  const struct dtss_tls_config *tls, struct problem *p);
/* Returns 1 if the line has a CA certificate. */
int join_has_ca(const char *line);
/* Returns 1 if two checked lines share a CA certificate or, if one has none, an address. */
int join_is_same_cluster(const char *line, const char *other);
/* After join_write_ca(): changes the owner of the saved files. Returns 0 or an error. */
int join_set_owner(const struct join *j, uid_t uid, gid_t gid, struct problem *p);
/* Reads the token that the saved state has now. Returns 0, or an error that leaves *ret_token unchanged. */
int join_read_token(const struct join *j, struct token *ret_token, struct problem *p);
/* Saves another list of members. Returns 0 or an error. */
int join_set_members(struct join *j, const char *members, struct problem *p);
/* Sets j->ca, and writes that file. Returns 0 or an error. */
int join_write_ca(struct join *j, struct problem *p);

#endif
