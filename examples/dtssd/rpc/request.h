/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RPC_REQUEST_H
#define DTSSD_RPC_REQUEST_H

#include <protobuf-c/protobuf-c.h>
#include "common/problem.h"
#include "common/text.h"

/*
 * Translates a request message for the handler of an HTTP route. A field keeps its name, and is left out if it is not
 * set. An enum value becomes a word: TASK_STATE_READY is "ready". Only enum values are checked here, because the handler
 * checks everything else.
 */
#define REQUEST_PARAMETERS_MAX 32 /* more than any request has fields */

struct request_query {
	const char *pairs[2 * REQUEST_PARAMETERS_MAX + 1]; /* name, value, name, value, NULL */
	struct text values;                                /* The caller frees it, also after an error. */
};

/* Makes a parameter of each field except the one named skip. Returns 0, or the code of the problem. */
int request_write_query(const ProtobufCMessage *message, const char *skip, struct request_query *ret_query,
			struct problem *ret_problem);
/* Writes the named field, or the whole message if name is NULL, as JSON of at most HTTP_BODY_MAX bytes. Returns 0, or the code
 * of the problem. */
int request_body(const ProtobufCMessage *message, const char *name, struct text *json, struct problem *ret_problem);
/* Replaces the prefix of the problem's field, so that an error of the handler names the field of the message. */
void request_rename(struct problem *p, const char *prefix, const char *replacement);

#endif
