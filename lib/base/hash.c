/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/bytes.h"
#include "base/hash.h"

static inline uint64_t hash_rotate(uint64_t x, unsigned bits)
{
	return x << bits | x >> (64 - bits);
}

static inline void hash_sip_round(uint64_t v[4])
{
	v[0] += v[1];
	v[2] += v[3];
	v[1] = hash_rotate(v[1], 13) ^ v[0];
	v[3] = hash_rotate(v[3], 16) ^ v[2];
	v[0] = hash_rotate(v[0], 32);
	v[2] += v[1];
	v[0] += v[3];
	v[1] = hash_rotate(v[1], 17) ^ v[2];
	v[3] = hash_rotate(v[3], 21) ^ v[0];
	v[2] = hash_rotate(v[2], 32);
}

static inline void hash_sip_word(uint64_t v[4], uint64_t word, unsigned rounds)
{
	v[3] ^= word;
	for (; rounds > 0; rounds--)
		hash_sip_round(v);
	v[0] ^= word;
}

static inline uint64_t hash_sip_end(uint64_t v[4], uint64_t last, unsigned rounds, unsigned end_rounds)
{
	hash_sip_word(v, last, rounds);
	v[2] ^= 0xff;
	for (; end_rounds > 0; end_rounds--)
		hash_sip_round(v);
	return v[0] ^ v[1] ^ v[2] ^ v[3];
}

#define HASH_SIP_BEGIN(key0, key1)                                                                                     \
	{                                                                                                              \
		0x736f6d6570736575 ^ (key0), 0x646f72616e646f6d ^ (key1), 0x6c7967656e657261 ^ (key0),                 \
			0x7465646279746573 ^ (key1)                                                                    \
	}

uint64_t hash_bytes(uint64_t key0, uint64_t key1, const void *data, size_t len)
{
	uint64_t v[4] = HASH_SIP_BEGIN(key0, key1);
	uint64_t last = (uint64_t)(len & 0xff) << 56;
	const uint8_t *p = data;
	size_t i, rest = len % 8;

	for (i = 0; i + 8 <= len; i += 8)
		hash_sip_word(v, wire_load64(p + i), 2);
	if (rest > 0 && len > 8) {
		last |= wire_load64(p + len - 8) >> (64 - 8 * rest); /* some of them once more, shifted out */
	} else {
		for (i = 0; i < rest; i++)
			last |= (uint64_t)p[i] << (8 * i);
	}
	return hash_sip_end(v, last, 2, 4);
}

void hash_stream_begin(struct hash_stream *h, uint64_t key0, uint64_t key1)
{
	const uint64_t v[4] = HASH_SIP_BEGIN(key0, key1);

	memcpy(h->v, v, sizeof v);
	h->len = 0;
}

void hash_stream_add(struct hash_stream *h, const uint64_t *words, size_t count)
{
	uint64_t v[4];
	size_t i;

	memcpy(v, h->v, sizeof v); /* stays in registers */
	for (i = 0; i + 3 <= count; i += 3) {
		hash_sip_word(v, words[i], 1);
		hash_sip_word(v, words[i + 1], 1);
		hash_sip_word(v, words[i + 2], 1);
	}
	for (; i < count; i++)
		hash_sip_word(v, words[i], 1);
	memcpy(h->v, v, sizeof v);
	h->len += 8 * (uint64_t)count;
}

uint64_t hash_stream_end(const struct hash_stream *h)
{
	uint64_t v[4];

	memcpy(v, h->v, sizeof v);
	return hash_sip_end(v, (h->len & 0xff) << 56, 1, 3);
}
