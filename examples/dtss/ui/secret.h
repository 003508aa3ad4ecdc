/* SPDX-License-Identifier: MIT */
#ifndef DTSS_UI_SECRET_H
#define DTSS_UI_SECRET_H

#include <stddef.h>

/*
 * Where the owner of a connection cannot be told, the relay serves the UI under a secret path. A cookie would not do, because a
 * browser sends it to every port of the host, including those of other users.
 */
#define SECRET_BYTES 16
#define SECRET_PATH_CAP (2 * SECRET_BYTES + 2)
#define SECRET_RESPONSE_CAP 256

struct secret {
	char path[SECRET_PATH_CAP]; /* "/" and random digits; "": no secret is needed */
};

enum secret_verdict {
	SECRET_INCOMPLETE, /* The request line has not arrived yet. */
	SECRET_ADMITTED, /* The request has been rewritten for the scheduler, which will close the connection afterwards. */
	SECRET_ANSWERED /* Send the response, and close the connection. */
};

/* Returns 0, or -1 if there are no random numbers. */
int secret_create(struct secret *s);
/* Checks the first *len bytes of a connection. An admitted request only becomes shorter. */
enum secret_verdict secret_check(const struct secret *s, char *request, size_t *len,
				 char ret_response[SECRET_RESPONSE_CAP]);

#endif
