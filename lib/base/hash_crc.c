/* SPDX-License-Identifier: MIT */
#include "base/bytes.h"
#include "base/hash.h"

/*
 * Every record and frame has a sum, and SSE 4.2 has an instruction that makes it several times as fast. That is no C99, so it
 * is used only where the build asks for it; the sums are the same.
 */
#if defined(DTSS_CRC_INSTRUCTION) && defined(__GNUC__) && defined(__x86_64__)
#define CRC_BY_INSTRUCTION

static inline int crc_has_instruction(void)
{
	return __builtin_cpu_supports("sse4.2");
}

__attribute__((target("sse4.2"))) static uint32_t crc_by_instruction(uint32_t crc, const uint8_t *p, size_t len)
{
	uint64_t wide = ~crc;

	for (; len >= 16; len -= 16, p += 16)
		wide = __builtin_ia32_crc32di(__builtin_ia32_crc32di(wide, wire_load64(p)), wire_load64(p + 8));
	crc = (uint32_t)(len & 8 ? __builtin_ia32_crc32di(wide, wire_next64(&p)) : wide);
	if (len & 4)
		crc = __builtin_ia32_crc32si(crc, wire_next32(&p));
	if (len & 2)
		crc = __builtin_ia32_crc32hi(crc, (uint16_t)wire_next16(&p));
	return ~(len & 1 ? __builtin_ia32_crc32qi(crc, *p) : crc);
}
#endif

/*
 * The CRC, eight bytes at a time (Kounavis, Berry 2005): table k holds what a byte becomes after k more bytes of zeros.
 * A CRC is linear, so an entry is the exclusive or of its bits' entries, and those are 64 successive shifts of the
 * polynomial, 0x82f63b78: the compiler makes the tables from the 64 numbers below.
 */
#define HASH_BIT(x, i, c) ((((x) >> (i)) & 1u) * UINT32_C(c))
#define HASH_T(x, c0, c1, c2, c3, c4, c5, c6, c7)                                                                      \
	(HASH_BIT(x, 0, c0) ^ HASH_BIT(x, 1, c1) ^ HASH_BIT(x, 2, c2) ^ HASH_BIT(x, 3, c3) ^ HASH_BIT(x, 4, c4) ^      \
	 HASH_BIT(x, 5, c5) ^ HASH_BIT(x, 6, c6) ^ HASH_BIT(x, 7, c7))
#define HASH_T0(x)                                                                                                     \
	HASH_T(x, 0xf26b8303, 0xe13b70f7, 0xc79a971f, 0x8ad958cf, 0x105ec76f, 0x20bd8ede, 0x417b1dbc, 0x82f63b78)
#define HASH_T1(x)                                                                                                     \
	HASH_T(x, 0x13a29877, 0x274530ee, 0x4e8a61dc, 0x9d14c3b8, 0x3fc5f181, 0x7f8be302, 0xff17c604, 0xfbc3faf9)
#define HASH_T2(x)                                                                                                     \
	HASH_T(x, 0xa541927e, 0x4f6f520d, 0x9edea41a, 0x38513ec5, 0x70a27d8a, 0xe144fb14, 0xc76580d9, 0x8b277743)
#define HASH_T3(x)                                                                                                     \
	HASH_T(x, 0xdd45aab8, 0xbf672381, 0x7b2231f3, 0xf64463e6, 0xe964b13d, 0xd725148b, 0xaba65fe7, 0x52a0c93f)
#define HASH_T4(x)                                                                                                     \
	HASH_T(x, 0x38116fac, 0x7022df58, 0xe045beb0, 0xc5670b91, 0x8f2261d3, 0x1ba8b557, 0x37516aae, 0x6ea2d55c)
#define HASH_T5(x)                                                                                                     \
	HASH_T(x, 0xef306b19, 0xdb8ca0c3, 0xb2f53777, 0x6006181f, 0xc00c303e, 0x85f4168d, 0x0e045beb, 0x1c08b7d6)
#define HASH_T6(x)                                                                                                     \
	HASH_T(x, 0x68032cc8, 0xd0065990, 0xa5e0c5d1, 0x4e2dfd53, 0x9c5bfaa6, 0x3d5b83bd, 0x7ab7077a, 0xf56e0ef4)
#define HASH_T7(x)                                                                                                     \
	HASH_T(x, 0x493c7d27, 0x9278fa4e, 0x211d826d, 0x423b04da, 0x847609b4, 0x0d006599, 0x1a00cb32, 0x34019664)
#define HASH_4(t, x) t(x), t((x) + 1u), t((x) + 2u), t((x) + 3u)
#define HASH_16(t, x) HASH_4(t, x), HASH_4(t, (x) + 4u), HASH_4(t, (x) + 8u), HASH_4(t, (x) + 12u)
#define HASH_64(t, x) HASH_16(t, x), HASH_16(t, (x) + 16u), HASH_16(t, (x) + 32u), HASH_16(t, (x) + 48u)
#define HASH_256(t) HASH_64(t, 0u), HASH_64(t, 64u), HASH_64(t, 128u), HASH_64(t, 192u)

static const uint32_t hash_crc_table[8][256] = { { HASH_256(HASH_T0) }, { HASH_256(HASH_T1) }, { HASH_256(HASH_T2) },
						 { HASH_256(HASH_T3) }, { HASH_256(HASH_T4) }, { HASH_256(HASH_T5) },
						 { HASH_256(HASH_T6) }, { HASH_256(HASH_T7) } };

/* Only the first four bytes meet the sum so far: theirs come last, so that nothing else waits for it. */
static inline uint32_t hash_crc_word(uint64_t word, uint32_t crc)
{
	uint32_t low = (uint32_t)word ^ crc, high = (uint32_t)(word >> 32);
	uint32_t rest = hash_crc_table[3][high & 0xff] ^ hash_crc_table[2][high >> 8 & 0xff] ^
			hash_crc_table[1][high >> 16 & 0xff] ^ hash_crc_table[0][high >> 24];

	return (rest ^ hash_crc_table[4][low >> 24] ^ hash_crc_table[5][low >> 16 & 0xff]) ^
	       (hash_crc_table[6][low >> 8 & 0xff] ^ hash_crc_table[7][low & 0xff]);
}

/* A product of two polynomials modulo that of the CRC, in which the highest bit is x^0. */
static uint32_t hash_crc_multiply(uint32_t a, uint32_t b)
{
	uint32_t product = 0;

	for (; a != 0; a <<= 1) {
		product ^= b & (0u - (a >> 31));
		b = b >> 1 ^ (UINT32_C(0x82f63b78) & (0u - (b & 1u)));
	}
	return product;
}

/* What a CRC becomes after len more bytes of zeros, which is x^(8 len) times as much. */
static uint32_t hash_crc_shift(uint32_t crc, size_t len)
{
	uint32_t power = UINT32_C(1) << 23; /* x^8 */

	for (; len > 0; len >>= 1) {
		if (len & 1)
			crc = hash_crc_multiply(crc, power);
		power = hash_crc_multiply(power, power);
	}
	return crc;
}

/* Both halves at once: then putting them together costs less than it saves. */
#define HASH_HALVES_MIN 4096

static uint32_t hash_crc_halves(uint32_t crc, const uint8_t *p, size_t len)
{
	uint32_t halves[2];

	hash_crc32c_two(p, len - len / 2, p + len - len / 2, len / 2, halves);
	halves[0] ^= crc != 0 ? hash_crc_shift(crc, len - len / 2) : 0;
	return hash_crc_shift(halves[0], len / 2) ^ halves[1];
}

/* A build for size takes one byte at a time, so that it needs 1 KB of tables instead of 8. */
#ifdef __OPTIMIZE_SIZE__
#define HASH_BYTEWISE 1
#else
#define HASH_BYTEWISE 0
#endif

static uint32_t hash_crc_bytewise(uint32_t crc, const uint8_t *p, size_t len)
{
	static const uint32_t table[256] = { HASH_256(HASH_T0) };

	for (crc = ~crc; len > 0; len--)
		crc = crc >> 8 ^ table[(crc ^ *p++) & 0xff];
	return ~crc;
}

uint32_t hash_crc32c(uint32_t crc, const void *data, size_t len)
{
	const uint8_t *p = data;
	uint64_t before;
	size_t i;

#ifdef CRC_BY_INSTRUCTION
	if (crc_has_instruction())
		return crc_by_instruction(crc, p, len);
#endif
	if (HASH_BYTEWISE)
		return hash_crc_bytewise(crc, p, len);
	if (len >= HASH_HALVES_MIN)
		return hash_crc_halves(crc, data, len);
	for (crc = ~crc; len >= 8; len -= 8, p += 8)
		crc = hash_crc_word(wire_load64(p), crc);
	before = crc;
	crc = (uint32_t)(before >> 8 * len);
	for (i = 0; i < len; i++) /* none waits for another */
		crc ^= hash_crc_table[len - 1 - i][(before >> 8 * i ^ p[i]) & 0xff];
	return ~crc;
}

void hash_crc32c_two(const void *a, size_t a_len, const void *b, size_t b_len, uint32_t ret_crc[2])
{
	size_t i, both = HASH_BYTEWISE ? 0 : (a_len < b_len ? a_len : b_len) / 8 * 8;
	const uint8_t *p = a, *q = b;
	uint32_t x = ~(uint32_t)0, y = ~(uint32_t)0;

#ifdef CRC_BY_INSTRUCTION
	if (crc_has_instruction()) {
		ret_crc[0] = crc_by_instruction(0, p, a_len);
		ret_crc[1] = crc_by_instruction(0, q, b_len);
		return;
	}
#endif
	for (i = 0; i < both; i += 8) {
		x = hash_crc_word(wire_load64(p + i), x);
		y = hash_crc_word(wire_load64(q + i), y);
	}
	ret_crc[0] = hash_crc32c(~x, p + both, a_len - both);
	ret_crc[1] = hash_crc32c(~y, q + both, b_len - both);
}
