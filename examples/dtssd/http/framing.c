/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <string.h>

/*
 * Heads that libmicrohttpd takes, and that a proxy in front may read in another way: whoever sends one wants the two to
 * disagree about where the next request begins. Here is what shows in the fields; versions of the library before 1.0 also
 * forgive what does not.
 */
struct framing {
	unsigned fields;
	unsigned hosts;
	unsigned bodies; /* fields that say how long the body is */
	int empty;       /* and it has no byte */
	int chunked;
	const char *why; /* NULL: nothing is wrong */
};

static int is(const char *name, const char *other)
{
	return strcasecmp(name, other) == 0;
}

static enum MHD_Result look_at_field(void *cls, enum MHD_ValueKind kind, const char *name, const char *value)
{
	struct framing *f = cls;

	(void)kind;
	f->fields++;
	if (strpbrk(name, " \t\r"))
		f->why = "request headers: expected NAME: VALUE";
	else if (value && strchr(value, '\r'))
		f->why = "request headers: expected lines that end with CR LF";
	else if (is(name, MHD_HTTP_HEADER_HOST) && ++f->hosts > 1)
		f->why = "expected one Host";
	if (is(name, MHD_HTTP_HEADER_CONTENT_LENGTH)) {
		f->bodies++;
		f->empty = value && value[strspn(value, "0")] == '\0';
	} else if (is(name, MHD_HTTP_HEADER_TRANSFER_ENCODING)) {
		f->bodies++;
		f->chunked = 1;
		if (!value || !is(value, "chunked"))
			f->why = "Transfer-Encoding: expected chunked";
	}
	return f->why ? MHD_NO : MHD_YES;
}

static struct flaw flaw_of(const struct framing *f, size_t head_len, int bare, int old)
{
	if (f->why)
		return (struct flaw){ MHD_HTTP_BAD_REQUEST, f->why };
	if (f->fields > HTTP_FIELDS_MAX)
		return (struct flaw){ MHD_HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE,
				      "request headers: expected at most 64 fields" };
	if (head_len > HTTP_HEAD_MAX)
		return (struct flaw){ MHD_HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE,
				      "request headers: expected at most 8192 bytes" };
	if (f->bodies > 1)
		return (struct flaw){ MHD_HTTP_BAD_REQUEST, "expected one Content-Length or Transfer-Encoding" };
	if (f->chunked && old)
		return (struct flaw){ MHD_HTTP_BAD_REQUEST, "Transfer-Encoding: expected none in HTTP/1.0" };
	if (f->bodies && !f->empty && bare)
		return (struct flaw){ MHD_HTTP_BAD_REQUEST, "expected no body with this method" };
	return (struct flaw){ 0 };
}

struct flaw framing_of_head(struct MHD_Connection *connection, const char *method, const char *version)
{
	struct framing f = { 0 };
	size_t len = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE)->header_size;

	MHD_get_connection_values(connection, MHD_HEADER_KIND, look_at_field, &f);
	return flaw_of(&f, len, strcmp(method, "GET") == 0 || strcmp(method, "HEAD") == 0,
		       strcmp(version, "HTTP/1.0") == 0);
}

struct flaw framing_of_target(const char *target)
{
	static const char digits[] = "0123456789abcdefABCDEF";

	if (strlen(target) > HTTP_TARGET_MAX)
		return (struct flaw){ MHD_HTTP_URI_TOO_LONG, "request URL: expected at most 2048 bytes" };
	while ((target = strchr(target, '%'))) {
		if (strspn(target + 1, digits) < 2 || strncmp(target, "%00", 3) == 0)
			return (struct flaw){ MHD_HTTP_BAD_REQUEST,
					      "request URL: expected two hexadecimal digits after %, and no NUL" };
		target += 3;
	}
	return (struct flaw){ 0 };
}
