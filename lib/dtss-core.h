/* SPDX-License-Identifier: MIT */
/*
 * The scheduler and worker engines of libdtss: C99 without I/O, a clock or threads. Compile dtss-core.c with your program.
 * These macros apply to dtss-core.c; see dtss(7).
 *
 * DTSS_OMIT_MESSAGES        Drops the texts for people, and keeps the codes.
 * DTSS_OMIT_MALLOC          Drops dtss_mem_libc(), so each call that takes a struct dtss_mem requires one.
 * DTSS_OMIT_ASSERT_HANDLER  You define dtss_assert_failed(). The default one stops the program without a message.
 */
#ifndef DTSS_CORE_H
#define DTSS_CORE_H

#include <dtss/error.h>
#include <dtss/sched.h>
#include <dtss/share.h>
#include <dtss/agent.h>
#include <dtss/classify.h>
#include <dtss/graph.h>
#include <dtss/warning.h>

#endif
