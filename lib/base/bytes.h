/* SPDX-License-Identifier: MIT */
#ifndef DTSS_BASE_BYTES_H
#define DTSS_BASE_BYTES_H

#include <stdint.h>

/* Little-endian loads that work at any alignment and on any byte order. The caller checks the bounds. */

static inline uint32_t wire_load32(const uint8_t *p)
{
	return (uint32_t)p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
}

static inline uint64_t wire_load64(const uint8_t *p)
{
	return (uint64_t)p[0] | (uint64_t)p[1] << 8 | (uint64_t)p[2] << 16 | (uint64_t)p[3] << 24 |
	       (uint64_t)p[4] << 32 | (uint64_t)p[5] << 40 | (uint64_t)p[6] << 48 | (uint64_t)p[7] << 56;
}

/* These read one number and advance the pointer past it. */
static inline uint32_t wire_next8(const uint8_t **p)
{
	return *(*p)++;
}

static inline uint32_t wire_next16(const uint8_t **p)
{
	*p += 2;
	return (uint32_t)(*p)[-2] | (uint32_t)(*p)[-1] << 8;
}

static inline uint32_t wire_next32(const uint8_t **p)
{
	*p += 4;
	return wire_load32(*p - 4);
}

static inline uint64_t wire_next64(const uint8_t **p)
{
	*p += 8;
	return wire_load64(*p - 8);
}

#endif
