/* SPDX-License-Identifier: MIT */
#include "codec/body/body.h"

const struct request_encoding *request_encoding(uint32_t type)
{
#define ENCODING(body, check, response)                                                                                \
	{                                                                                                              \
		request_check_##check, request_put_##body, request_get_##body, answer_put_##response,                  \
			answer_get_##response                                                                          \
	}
/* NOLINTNEXTLINE(bugprone-macro-parentheses): The column expands to a braced initializer. */
#define X(name, flags, encoding, access, audit, route, handler) [DTSS_REQUEST_##name] = encoding,
	static const struct request_encoding encodings[] = { REQUEST_TYPES(X) };
#undef X
#undef ENCODING

	return type < sizeof encodings / sizeof *encodings && encodings[type].put != NULL ? &encodings[type] : NULL;
}

/* ---- empty bodies, and requests that can always be encoded ---- */

int request_check_any(const struct dtss_request *r, struct dtss_problem *ret)
{
	(void)r, (void)ret;
	return DTSS_OK;
}

void request_put_none(struct wire_out *out, const struct dtss_request *r)
{
	(void)out, (void)r;
}

void request_get_none(struct pass *p, struct dtss_request *r)
{
	(void)p, (void)r;
}

void answer_put_none(struct wire_out *out, const struct dtss_answer *a)
{
	(void)out, (void)a;
}

void answer_get_none(struct pass *p, struct dtss_answer *a)
{
	(void)p, (void)a;
}
