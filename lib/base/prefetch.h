/* SPDX-License-Identifier: MIT */
#ifndef DTSS_BASE_PREFETCH_H
#define DTSS_BASE_PREFETCH_H

/* Starts to load the memory at that address into the cache. It never faults, and only affects speed. */
#ifdef __GNUC__
#define PREFETCH(address) __builtin_prefetch(address)
#else
#define PREFETCH(address) ((void)(address))
#endif

#endif
