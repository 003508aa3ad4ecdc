/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_TRACE_H
#define DTSS_CODEC_TRACE_H

#include <dtss/sched.h>
#include "codec/wire.h"

/*
 * A segment is a sequence of frames as wire.h says:
 *
 *      HEAD · pieces of a snapshot · [ MARK ] · calls … · MARK
 *             └ of an engine that leads: then the MARK is of it as it was taken; or of one that was just loaded: then
 *               the first call is LEAD
 *
 *      HEAD    magic, flags, seq, time, configuration (no zeros: with the defaults of then), version of the library
 *      call    time (mono, wall), result, the engine's last event afterwards, and then by kind what it was given
 *      MARK    the same, and dtss_sched_digest_all(): at the beginning and at the orderly end of a segment
 *
 * A call that was refused left the engine as it was and is not here; but for reports and placements, which are counted,
 * and so are all that it answered. What a submit found known is not here either. A heartbeat stands as a whole
 * message, a specification as the bytes of dtss_spec_encode() and what became of the tasks that it waits for. Those of a
 * submit stand by their ids, and who waits for another of them names that id.
 *
 * A trace can be cut off anywhere: what is not a whole frame ends it.
 *
 * A frame is changed as wire.h says. A change in what a call does with the same arguments needs no new format: HEAD
 * names the rules of the recording release (core/rules.h), and the replay follows them.
 */
#define TRACE_MAGIC "dtss-trace\n"
#define TRACE_MAGIC_LEN 12
#define TRACE_CHUNK_BYTES 262144 /* a submit of more than that stands in several frames */

/* Since 0.4, in the dependency count of a submitted task: its start time was given as a delay. */
#define TRACE_SPEC_DELAYED (UINT32_C(1) << 31)

/* X(enumerator, value, name) */
#define TRACE_KIND_MAP(X)                                                                                              \
	X(TRACE_HEAD, 1, "head")                                                                                       \
	X(TRACE_MARK, 2, "mark")                                                                                       \
	X(TRACE_LEAD, 3, "lead")                                                                                       \
	X(TRACE_SUBMIT, 4, "submit")                                                                                   \
	X(TRACE_CANCEL, 5, "cancel")                                                                                   \
	X(TRACE_RETRY, 6, "retry")                                                                                     \
	X(TRACE_HOLD, 7, "hold")                                                                                       \
	X(TRACE_RELEASE, 8, "release")                                                                                 \
	X(TRACE_HEARTBEAT, 9, "heartbeat")                                                                             \
	X(TRACE_REPORT, 10, "report")                                                                                  \
	X(TRACE_PLACE, 11, "place")                                                                                    \
	X(TRACE_DRAIN, 12, "drain")                                                                                    \
	X(TRACE_CORDON, 13, "cordon")                                                                                  \
	X(TRACE_UNCORDON, 14, "uncordon")                                                                              \
	X(TRACE_TICK, 15, "tick")                                                                                      \
	X(TRACE_BATCH, 16, "batch")                                                                                    \
	X(TRACE_STORED, 17, "stored")                                                                                  \
	X(TRACE_ACTIONS, 18, "actions") /* so many calls of dtss_sched_next_action() */                                \
	X(TRACE_STANDSTILL, 19, "standstill")                                                                          \
	X(TRACE_ONCE, 20, "once") /* what the call before did was asked for so: dtss_sched_once() and _done() */       \
	X(TRACE_LEAVE, 21, "leave")                                                                                    \
	X(TRACE_AGAIN, 22, "again") /* a retry; RETRY is that of the first release */                                  \
	X(TRACE_BLAME, 23, "blame")                                                                                    \
	X(TRACE_FOLLOWED, 24, "followed")                                                                              \
	X(TRACE_REMOVE, 25, "remove")                                                                                  \
	X(TRACE_HASHES, 26, "submit") /* for what the keys of the SUBMIT that follows stand */                         \
	X(TRACE_SIGNAL, 27, "signal")                                                                                  \
	X(TRACE_PUT, 28, "put")                                                                                        \
	X(TRACE_FORGET_KEY, 29, "forget_key")                                                                          \
	X(TRACE_CLOSE, 32, "close") /* a group */                                                                      \
	X(TRACE_AWAIT, 33, "await") /* the agents of an earlier leader */                                              \
	X(TRACE_QUEUE_SET, 34, "queue_set")                                                                            \
	X(TRACE_LIMIT_SET, 35, "limit_set")                                                                            \
	X(TRACE_FORGET, 36, "forget")                                                                                  \
	X(TRACE_YIELD, 37, "yield")                                                                                    \
	X(TRACE_WAIVE, 38, "waive")                                                                                    \
	X(TRACE_REJECTED, 39, "heartbeat") /* A rejected one, which may have shown a step of the wall clock. */        \
	X(TRACE_PRIORITY, 40, "priority")                                                                              \
	X(TRACE_LEAD_TOOK, 41, "lead")                                                                                 \
	X(TRACE_RECALL, 42, "recall")                                                                                  \
	X(TRACE_PROMOTE, 43, "promote")                                                                                \
	X(TRACE_BARRIER, 44, "barrier")                                                                                \
	X(TRACE_EXTEND, 45, "extend")                                                                                  \
	X(TRACE_STOP_BY, 46, "stop_by")                                                                                \
	X(TRACE_TIMEOUT, 47, "timeout")                                                                                \
	X(TRACE_EARLY_INDEX, 48, "early_index")                                                                        \
	X(TRACE_DISCONNECT, 49, "disconnect")                                                                          \
	X(TRACE_NEW_STEPS, 50, "new_steps")                                                                            \
	X(TRACE_KEEP_ATTEMPT, 51, "keep_attempt")                                                                      \
	X(TRACE_OUTPUT_AT, 52, "output_at")                                                                            \
	X(TRACE_WAIT, 53, "wait")                                                                                      \
	X(TRACE_SEND, 54, "send")                                                                                      \
	X(TRACE_RECORDED, 55, "recorded") /* a step that ends a wait */                                                \
	X(TRACE_STEPS_BEGIN, 56, "steps_begin")                                                                        \
	X(TRACE_MAIL_REMOVE, 57, "mail_remove")                                                                        \
	X(TRACE_SUBMISSION, 58, "submission") /* the tasks that a step has submitted */                                \
	X(TRACE_CASCADE, 59, "cascade")                                                                                \
	X(TRACE_ANNOUNCED, 60, "announced")                                                                            \
	X(TRACE_CASCADE_END, 61, "cascade_end")                                                                        \
	X(TRACE_PARENT, 62, "parent")                                                                                  \
	X(TRACE_CANCEL_WITH, 63, "cancel_with")                                                                        \
	X(TRACE_DROPPED_LOGS, 64, "dropped_logs")

enum trace_kind {
#define TRACE_KIND_ENUM(name, value, text) name = value,
	TRACE_KIND_MAP(TRACE_KIND_ENUM)
#undef TRACE_KIND_ENUM
		TRACE_KINDS = 65,
	TRACE_NEWS = TRACE_STANDSTILL /* from this one on the first release knew none */
};

/* What came after the first release, in HEAD: bits of wire_put_news(). */
enum trace_head_news {
	TRACE_HEAD_ABSENCE = 1,    /* orphan_ms and door, of the configuration */
	TRACE_HEAD_STARVATION = 2, /* ageing_ms and reserve_ms */
	TRACE_HEAD_CELL = 4,
	TRACE_HEAD_LOCAL = 8
};

/* The numbers of QUEUE_SET and LIMIT_SET, which follow the names. */
#define TRACE_SHARE_NUMBERS(X) X(fields) X(concurrency) X(rate_count) X(rate_period_ms) X(rate_burst)
#define TRACE_QUEUE_NUMBERS(X) TRACE_SHARE_NUMBERS(X) X(paused) X(max_waiting) X(weight)
#define TRACE_LIMIT_NUMBERS(X) TRACE_SHARE_NUMBERS(X) X(shared)

#define TRACE_RUN_BYTES 13 /* of ONCE: the first id, how many follow it, their flag */
#define TRACE_NEWS_BYTES 4 /* behind a call of such a kind */

/* HEAD: the engine of the segment before went on; it links tasks, which that of the first release did not */
enum trace_head_flag { TRACE_CONTINUES = 1, TRACE_LINKED = 2 };
#define TRACE_RULES_SHIFT 8 /* Since 0.3, the upper byte of the flags of HEAD is an enum sched_rules. */
enum trace_put_flag { TRACE_PUT_DATA = 1, TRACE_PUT_ATTACH = 2 /* without an event */ }; /* the byte after the name */
enum trace_submit_flag { TRACE_MORE = 1 }; /* SUBMIT: the rest of it is in the next frame */

#define TRACE_PREFIX_BYTES 28 /* of a call: time, result, seq */

/* trace_config.c: every field, in the order of the struct */
void trace_put_config(struct wire_out *out, const struct dtss_config *cfg);
void trace_get_config(struct wire_in *in, struct dtss_config *cfg);
/* What came later, behind all else in HEAD. */
void trace_put_config_news(struct wire_out *out, const struct dtss_config *cfg);
void trace_get_config_news(struct wire_in *in, struct dtss_config *cfg);

#endif
