/* SPDX-License-Identifier: MIT */
#include "codec/wire.h"
#include "base/check.h"
#include "base/hash.h"

void wire_seal(uint8_t *data, size_t len)
{
	DTSS_ASSERT(len >= WIRE_HEADER);
	wire_store32(data, hash_crc32c(0, data + 4, len - 4));
}

void wire_seal_two(uint8_t *a, size_t a_len, uint8_t *b, size_t b_len)
{
	uint32_t crc[2];

	DTSS_ASSERT(a_len >= WIRE_HEADER && b_len >= WIRE_HEADER);
	hash_crc32c_two(a + 4, a_len - 4, b + 4, b_len - 4, crc);
	wire_store32(a, crc[0]);
	wire_store32(b, crc[1]);
}

size_t wire_end(struct wire_out *out)
{
	size_t len = wire_finish(out);

	if (len <= out->cap)
		wire_seal(out->buf, len);
	return len;
}

void wire_put_news(struct wire_out *out, uint32_t news)
{
	DTSS_ASSERT(out->len >= WIRE_HEADER);
	if (news == 0)
		return;
	if (out->cap >= WIRE_HEADER)
		out->buf[4] = WIRE_FORMAT_NEWS;
	wire_put32(out, news);
}

static int wire_long(const uint8_t *data, size_t len)
{
	return len >= WIRE_HEADER && wire_load32(data + 8) == len;
}

int wire_whole(const uint8_t *data, size_t len)
{
	return wire_long(data, len) && wire_load32(data) == hash_crc32c(0, data + 4, len - 4);
}

int wire_whole_two(const uint8_t *a, size_t a_len, const uint8_t *b, size_t b_len)
{
	uint32_t crc[2];

	if (!wire_long(a, a_len) || !wire_long(b, b_len))
		return 0;
	hash_crc32c_two(a + 4, a_len - 4, b + 4, b_len - 4, crc);
	return wire_load32(a) == crc[0] && wire_load32(b) == crc[1];
}

int wire_enter(struct wire_in *in, const uint8_t *data, size_t len, uint32_t *ret_kind, uint32_t *ret_flags)
{
	DTSS_ASSERT(len >= WIRE_HEADER);
	if (data[4] < WIRE_FORMAT_FIRST || data[4] > WIRE_FORMAT_NEWS)
		return data[4] > WIRE_FORMAT_NEWS ? DTSS_E_VERSION : DTSS_E_CORRUPT;
	*ret_kind = wire_kind(data);
	*ret_flags = (uint32_t)data[6] | (uint32_t)data[7] << 8;
	in->p = data + WIRE_HEADER;
	in->left = len - WIRE_HEADER;
	in->failed = 0;
	in->format = data[4];
	in->news = 0;
	return DTSS_OK;
}

int wire_open(struct wire_in *in, const void *data, size_t len, uint32_t *ret_kind, uint32_t *ret_flags)
{
	return wire_whole(data, len) ? wire_enter(in, data, len, ret_kind, ret_flags) : DTSS_E_CORRUPT;
}

uint32_t wire_get_news(struct wire_in *in, uint32_t known)
{
	DTSS_ASSERT(in->news == 0);
	if (in->format < WIRE_FORMAT_NEWS)
		return 0;
	in->news = wire_get32(in);
	if (in->news == 0 || (in->news & ~(known | WIRE_NEWS_VALUE | WIRE_NEWS_KIND)) != 0)
		in->failed = 1;
	return in->failed ? 0 : in->news;
}

int wire_close(struct wire_in *in)
{
	if (in->format >= WIRE_FORMAT_NEWS && in->news == 0)
		(void)wire_get_news(in, 0);
	return in->failed || in->left > 0 ? wire_error(in) : DTSS_OK;
}

const void *wire_get_bytes(struct wire_in *in, size_t len)
{
	return wire_take(in, len);
}

static const char *wire_get_chars(struct wire_in *in, uint32_t len, size_t max)
{
	const uint8_t *p;

	if (len > max) {
		in->failed = 1;
		return NULL;
	}
	p = wire_take(in, (size_t)len + 1);
	/* the only NUL is the last byte */
	if (p != NULL && memchr(p, 0, (size_t)len + 1) != p + len) {
		in->failed = 1;
		p = NULL;
	}
	return (const char *)p;
}

const char *wire_get_string(struct wire_in *in, size_t max)
{
	return wire_get_chars(in, wire_get32(in), max);
}

const char *wire_get_optional(struct wire_in *in, size_t max)
{
	uint32_t len = wire_get32(in);

	return len == WIRE_NULL ? NULL : wire_get_chars(in, len, max);
}
