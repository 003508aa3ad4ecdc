/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_WIRE_H
#define DTSS_CODEC_WIRE_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <dtss/error.h>
#include "base/bytes.h"
#include "base/check.h"

/*
 * What all encodings have in common. Numbers are little-endian and of fixed width.
 *
 *      0         4        5      6       8        12
 *      +---------+--------+------+-------+--------+------------------
 *      | crc-32c | format | kind | flags | length | body ...
 *      +---------+--------+------+-------+--------+------------------
 *                \_______________ the sum covers _________________/
 *
 *      length   of all, header included: nothing may follow
 *      string   u32 length, the bytes, NUL: so that a decoded string can be used in place. NULL is the length 2^32 - 1
 *      array    a count, then its elements
 *      record   first its key (id; id and sub; or a string), then its value
 *
 * The first twelve bytes never change, so that any version can tell damage (the sum) from news (the format).
 *
 * What uses nothing newer than the first release is written in format 1, the same bytes for ever. All else is format 2:
 *
 *      +--------+------------------+------------------------+---------------------------------
 *      | header | body of format 1 | u32: which news follow | the new fields, in order of bits
 *      +--------+------------------+------------------------+---------------------------------
 *
 * So a further field changes nothing for those that lack it. Who finds a bit that he does not know, or anything else that
 * he cannot read in format 2, has something newer before him: DTSS_E_VERSION, never DTSS_E_CORRUPT.
 *
 * To add a field: give it the next bit of its kind (ANSWER_NEWS_* below is an example), write it behind
 * wire_put_news() when it is not zero, and read it behind wire_get_news(). A new value of an enumeration, in a body of
 * format 1, sets WIRE_NEWS_VALUE; a new kind sets WIRE_NEWS_KIND, always. tests/unit/golden keeps the bytes of each.
 */
#define WIRE_FORMAT_FIRST 1
#define WIRE_FORMAT_NEWS 2
#define WIRE_NEWS_VALUE (UINT32_C(1) << 31) /* a value of an enumeration that the first release did not know */
#define WIRE_NEWS_KIND (UINT32_C(1) << 30)  /* a kind that it did not know */
#define WIRE_HEADER 12
#define WIRE_NULL UINT32_MAX
#define WIRE_TEXT_MAX (WIRE_NULL - 1) /* of strings whose length somebody else checks */

/* Kinds below 16 are those of enum dtss_record_kind. */
enum wire_kind {
	WIRE_SPEC = 16,
	WIRE_SCHEDULE = 17, /* values of lib/schedule */
	WIRE_SLOTS = 18,
	WIRE_SIGNAL = 19,
	WIRE_GROUP = 20,    /* a value of lib/core/group/group.c */
	WIRE_TOKEN = 21,    /* a value of lib/node/access/token_store.c */
	WIRE_LIMIT = 22,    /* a value of lib/core/limit/limit_store.c */
	WIRE_CELL_MAP = 23, /* a value of lib/node/cells/map.c */
	WIRE_CELL_COPY = 24,
	WIRE_RUN = 25, /* values of lib/codec/run_record.c */
	WIRE_WORKFLOW = 26,
	WIRE_SKIPS = 27,   /* a value of lib/codec/skip_record.c */
	WIRE_MAILBOX = 28, /* a value of lib/core/mail/mailbox.c */
	WIRE_MESSAGE = 32, /* + enum dtss_message_type */
	WIRE_ASSIGN = 40,  /* an ASSIGN that names a heartbeat: its number, then as the one without */
	WIRE_BATCH = 48,
	WIRE_STATE = 64,   /* a piece of a snapshot: lib/core/persist/snapshot.h */
	WIRE_AGENT = 72,   /* a saved agent: lib/agent/save.c */
	WIRE_REQUEST = 80, /* request.h */
	WIRE_ANSWER = 81,  /* answer.h */
	WIRE_HELLO = 82,   /* a link: lib/link/hello.h */
	WIRE_WELCOME = 83,
	WIRE_BYE = 84,
	WIRE_WATCH = 85,
	WIRE_TRACE = 128 /* + enum trace_kind: lib/codec/trace.h */
};

/* What came after the first release, in each kind: bits of wire_put_news(). See also spec_fields.h and query_fields.h. */
enum answer_news {
	ANSWER_NEWS_RELEASE = 1,
	ANSWER_NEWS_AWAY = 2,
	ANSWER_NEWS_ORPHAN = 4,
	ANSWER_NEWS_WATCHED = 8,
	ANSWER_NEWS_MEMBERS = 16, /* the version, grace_ms and the list */
	ANSWER_NEWS_TERMS = 32,   /* a count, and three numbers for each */
	ANSWER_NEWS_KNOWN = 63
};
enum heartbeat_news {
	HEARTBEAT_NEWS_MEMBERS = 1, /* the acknowledged version of the member list */
	HEARTBEAT_NEWS_STOP = 2
};
enum agent_news { AGENT_NEWS_EXTENDED = 1 };  /* two numbers for each attempt */
enum attempt_news { ATTEMPT_NEWS_LEASE = 1 }; /* Release 0.6 rejects it, and so cannot reassign the task too early. */
enum assign_news {
	ASSIGN_NEWS_TOKEN = 1,
	ASSIGN_NEWS_ALTERNATIVE = 2, /* a flag without a field, like the next three */
	ASSIGN_NEWS_NO_STEPS = 4,
	ASSIGN_NEWS_CONTINUED = 8,
	ASSIGN_NEWS_RESUMED = 16 /* only together with CONTINUED */
};
enum token_news { TOKEN_NEWS_OWNER = 1 };
enum request_news {
	REQUEST_NEWS_OWNER = 1,   /* of the query in a FIND or MANY */
	REQUEST_NEWS_CELLS = 2,   /* cell_flags, cell and cursor */
	REQUEST_NEWS_FORWARD = 4, /* between cells; see forward.h */
	REQUEST_NEWS_LABELS = 8,  /* the further labels of the query in a FIND or MANY */
	REQUEST_NEWS_WORKFLOW = 16,
	REQUEST_NEWS_MARK = 32,
	REQUEST_NEWS_ALLOW = 64,         /* of a RUNS */
	REQUEST_NEWS_FOLLOW_UP = 128,    /* of a SUBMIT; it has no data */
	REQUEST_NEWS_PRIORITY = 65536,   /* of a MANY */
	REQUEST_NEWS_ACTOR = 131072,     /* of the principal in the origin */
	REQUEST_NEWS_TOKEN = 262144,     /* the owner of the token in a TOKEN */
	REQUEST_NEWS_CHANGE = 524288,    /* of a RETRY, between cells */
	REQUEST_NEWS_KEY = 1048576,      /* of the query in a client's FIND or MANY */
	REQUEST_NEWS_SUBMITTER = 2097152 /* of a SUBMIT */
};
enum task_news {
	TASK_NEWS_SUCCESSOR = 1,
	TASK_NEWS_CULPRIT = 2,
	TASK_NEWS_FIRST = 4,
	TASK_NEWS_KEY_HASH = 8,
	TASK_NEWS_FOLLOWS = 16, /* says all */
	TASK_NEWS_HEARD = 32,   /* likewise */
	TASK_NEWS_HELD = 64,
	TASK_NEWS_RELEASED = 128,
	TASK_NEWS_ARRAY = 65536,      /* it is one: how far, behind all other numbers */
	TASK_NEWS_TOLERATED = 131072, /* one number, after those of the array */
	TASK_NEWS_UNMET = 262144,
	TASK_NEWS_BYPASSED = 524288,    /* one number, after tolerated */
	TASK_NEWS_DEBOUNCE = 1048576,   /* two numbers, after bypassed */
	TASK_NEWS_REPLACED = 2097152,   /* one number, after those */
	TASK_NEWS_SNOOZES = 4194304,    /* one number, after replaced */
	TASK_NEWS_FLOW = 8388608,       /* two numbers, after snoozes */
	TASK_NEWS_PRIORITY = 16777216,  /* one number, after those */
	TASK_NEWS_TIMEOUT = 33554432,   /* three numbers, after priority */
	TASK_NEWS_NEW_STEPS = 67108864, /* a flag without a field, like the next one */
	TASK_NEWS_KEEPS_ATTEMPT = 134217728,
	TASK_NEWS_OUTPUT = 268435456,         /* three numbers, after those of the timeout */
	TASK_NEWS_CHILDREN = 536870912,       /* a flag without a field */
	TASK_NEWS_CANCELLED_WITH = 1073741824 /* one number, after those of the output */
};
enum group_news {
	GROUP_NEWS_UNMET = 1,  /* one number */
	GROUP_NEWS_ORIGIN = 2, /* two numbers */
	GROUP_NEWS_RUN = 4,    /* one byte */
	GROUP_NEWS_ALLOWED = 8 /* one number */
};
/* These have no fields; see RECORD_VALUE_TOKENS. */
enum value_news {
	VALUE_NEWS_TOKENS = 1,
	VALUE_NEWS_SHARE = 2,
	VALUE_NEWS_CELLS = 4,
	VALUE_NEWS_RELEASE_4 = 8,
	VALUE_NEWS_RELEASE_5 = 16,
	VALUE_NEWS_RELEASE_6 = 32,
	VALUE_NEWS_RELEASE_7 = 64,
	VALUE_NEWS_RELEASE_8 = 128,
	VALUE_NEWS_RELEASE_9 = 256,
	VALUE_NEWS_RELEASE_10 = 512
};
enum links_news {
	LINKS_NEWS_INDICES = 1,      /* of an answer: how many arrays it has links of, and of each which, and how far */
	LINKS_NEWS_PROGRESS = 2,     /* likewise, the tasks that have snoozed or have progress */
	LINKS_NEWS_CELLS = 4,        /* struct dtss_answer_cells */
	LINKS_NEWS_INFOS = 8,        /* the names for each event */
	LINKS_NEWS_ZONE = 16,        /* the time zone file of the first schedule; only between cells */
	LINKS_NEWS_HEALTH = 32,      /* the health of each worker */
	LINKS_NEWS_REASONS = 64,     /* the reason for the state of each task that has links */
	LINKS_NEWS_ERROR = 128,      /* the specific reason for an error */
	LINKS_NEWS_WARNINGS = 65536, /* those of the request and of each task */
	LINKS_NEWS_STATUS = 131072,  /* the status of each schedule */
	LINKS_NEWS_REPAIRS = 262144, /* the plan of a rerun, and the stale tasks of each run */
	LINKS_NEWS_STARTED = 524288, /* that count of a MANY */
	LINKS_NEWS_OWNERS = 1048576, /* the owner of each token */
	LINKS_NEWS_PROCESSES = 2097152, /* the process of each worker */
	LINKS_NEWS_KNOWN = 2097152 + 1048576 + 524288 + 262144 + 131072 + 65536 + 255
};
enum batch_news { BATCH_NEWS_ACTORS = 1 }; /* their names, and for each event which of them */

/* Writes while there is room, and counts in any case. */
struct wire_out {
	uint8_t *buf;
	size_t cap;
	size_t len;
};

/* The length; fills in the header when all of it was written. */
size_t wire_end(struct wire_out *out);
void wire_seal(uint8_t *data, size_t len);
void wire_seal_two(uint8_t *a, size_t a_len, uint8_t *b, size_t b_len);
/* Behind the body: which new fields follow. 0: none, and the bytes stay those of the first format. */
void wire_put_news(struct wire_out *out, uint32_t news);

/* Room for the next len bytes, or NULL: there is none. They are counted in any case. */
static inline uint8_t *wire_room(struct wire_out *out, size_t len)
{
	size_t at = out->len;

	out->len += len;
	return out->len <= out->cap ? out->buf + at : NULL;
}

/* Room for what has an encoding of its own, whose length is then to be added. */
static inline uint8_t *wire_rest(const struct wire_out *out, size_t *ret_cap)
{
	*ret_cap = out->len < out->cap ? out->cap - out->len : 0;
	return *ret_cap > 0 ? out->buf + out->len : NULL;
}

static inline void wire_put8(struct wire_out *out, uint32_t v)
{
	size_t at = out->len++;

	if (at < out->cap)
		out->buf[at] = (uint8_t)v;
}

static inline void wire_store32(uint8_t *p, uint32_t v)
{
	p[0] = (uint8_t)v;
	p[1] = (uint8_t)(v >> 8);
	p[2] = (uint8_t)(v >> 16);
	p[3] = (uint8_t)(v >> 24);
}

static inline uint8_t *wire_add8(uint8_t *p, uint32_t v)
{
	*p = (uint8_t)v;
	return p + 1;
}

static inline uint8_t *wire_add16(uint8_t *p, uint32_t v)
{
	p[0] = (uint8_t)v;
	p[1] = (uint8_t)(v >> 8);
	return p + 2;
}

static inline uint8_t *wire_add32(uint8_t *p, uint32_t v)
{
	wire_store32(p, v);
	return p + 4;
}

static inline uint8_t *wire_add64(uint8_t *p, uint64_t v)
{
	wire_store32(p, (uint32_t)v);
	wire_store32(p + 4, (uint32_t)(v >> 32));
	return p + 8;
}

static inline void wire_put16(struct wire_out *out, uint32_t v)
{
	wire_put8(out, v & 0xff);
	wire_put8(out, v >> 8 & 0xff);
}

/* The length is counted before the bytes are stored: as far as a compiler knows, those might overwrite it. */
static inline void wire_put32(struct wire_out *out, uint32_t v)
{
	out->len += 4;
	if (out->len <= out->cap)
		wire_store32(out->buf + out->len - 4, v);
}

static inline void wire_put64(struct wire_out *out, uint64_t v)
{
	out->len += 8;
	if (out->len <= out->cap)
		(void)wire_add64(out->buf + out->len - 8, v);
}

/* The first thing that does not fit or is out of range sets failed; from then on everything read is 0 or NULL. */
struct wire_in {
	const uint8_t *p;
	size_t left;
	int failed;
	uint32_t format;
	uint32_t news; /* what wire_get_news() has found; 0: not yet asked */
};

/* Bytes that stand in something which was opened. */
static inline struct wire_in wire_part(const void *data, size_t len)
{
	struct wire_in in;

	in.p = data;
	in.left = len;
	in.failed = 0;
	in.format = WIRE_FORMAT_FIRST;
	in.news = 0;
	return in;
}

/* What it says that it is, of at least WIRE_HEADER bytes; nothing is checked. */
static inline uint32_t wire_kind(const uint8_t *data)
{
	return data[5];
}

/* Are length and sum right? */
int wire_whole(const uint8_t *data, size_t len);
/* Of both: the sums are made at once, which takes little longer than of one. */
int wire_whole_two(const uint8_t *a, size_t a_len, const uint8_t *b, size_t b_len);
/* Reads the header of what is whole. DTSS_E_CORRUPT, DTSS_E_VERSION. */
int wire_enter(struct wire_in *in, const uint8_t *data, size_t len, uint32_t *ret_kind, uint32_t *ret_flags);
/* wire_whole() and wire_enter(). DTSS_E_CORRUPT, DTSS_E_VERSION. */
int wire_open(struct wire_in *in, const void *data, size_t len, uint32_t *ret_kind, uint32_t *ret_flags);
/* Behind the body: which new fields follow, of those that the caller knows; 0 in the first format. */
uint32_t wire_get_news(struct wire_in *in, uint32_t known);
/* What it means that something whole cannot be read. DTSS_E_CORRUPT; DTSS_E_VERSION: not of the first format. */
static inline int wire_error(const struct wire_in *in)
{
	return in->format >= WIRE_FORMAT_NEWS ? DTSS_E_VERSION : DTSS_E_CORRUPT;
}
/* DTSS_OK, or wire_error(): something failed, or something is left over. */
int wire_close(struct wire_in *in);
/* NULL only when it failed. */
const void *wire_get_bytes(struct wire_in *in, size_t len);
/* Of at most max bytes; a NULL one fails. */
const char *wire_get_string(struct wire_in *in, size_t max);
/* Likewise, but NULL is fine. */
const char *wire_get_optional(struct wire_in *in, size_t max);

/* The next len bytes, or NULL and failed. */
static inline const uint8_t *wire_take(struct wire_in *in, size_t len)
{
	const uint8_t *p = in->p;

	if (len > in->left || in->failed) {
		in->failed = 1;
		return NULL;
	}
	in->p += len;
	in->left -= len;
	return p;
}

static inline uint32_t wire_get8(struct wire_in *in)
{
	const uint8_t *p = wire_take(in, 1);

	return p == NULL ? 0 : p[0];
}

static inline uint32_t wire_get16(struct wire_in *in)
{
	const uint8_t *p = wire_take(in, 2);

	return p == NULL ? 0 : (uint32_t)p[0] | (uint32_t)p[1] << 8;
}

static inline uint32_t wire_get32(struct wire_in *in)
{
	const uint8_t *p = wire_take(in, 4);

	return p == NULL ? 0 : wire_load32(p);
}

static inline uint64_t wire_get64(struct wire_in *in)
{
	const uint8_t *p = wire_take(in, 8);

	return p == NULL ? 0 : wire_load64(p);
}

static inline void wire_put_bytes(struct wire_out *out, const void *data, size_t len)
{
	if (len > 0 && out->len + len <= out->cap)
		memcpy(out->buf + out->len, data, len);
	out->len += len;
}

/* Fails when the value is not in that range. */
static inline uint32_t wire_in_range(struct wire_in *in, uint32_t v, uint32_t min, uint32_t max)
{
	if (v < min || v > max)
		in->failed = 1;
	return v;
}

/* A u32, the number of elements of at least min_size bytes each that follow later; fails when they cannot all be there. */
static inline size_t wire_get_count(struct wire_in *in, size_t max, size_t min_size)
{
	size_t count = wire_get32(in);

	if (count > max || (uint64_t)count * min_size > in->left) {
		in->failed = 1;
		return 0;
	}
	return count;
}

static inline void wire_begin(struct wire_out *out, void *buf, size_t cap, uint32_t kind, uint32_t flags)
{
	uint8_t *p;

	DTSS_ASSERT(buf != NULL || cap == 0);
	DTSS_ASSERT(kind <= UINT8_MAX && flags <= UINT16_MAX);
	out->buf = buf;
	out->cap = cap;
	out->len = 0;
	p = wire_room(out, WIRE_HEADER);
	if (p == NULL)
		return;
	wire_store32(p, 0);
	p = wire_add8(p + 4, WIRE_FORMAT_FIRST);
	p = wire_add8(p, kind);
	p = wire_add16(p, flags);
	wire_store32(p, 0);
}

/* As wire_end() but for the sum, which is made later: of two at once it takes little longer than of one. */
static inline size_t wire_finish(struct wire_out *out)
{
	DTSS_ASSERT(out->len >= WIRE_HEADER);
	DTSS_ASSERT(out->len < UINT32_MAX);
	if (out->len <= out->cap)
		wire_store32(out->buf + 8, (uint32_t)out->len);
	return out->len;
}

/* NULL is fine */
static inline void wire_put_string(struct wire_out *out, const char *s)
{
	size_t len;

	if (s == NULL) {
		wire_put32(out, WIRE_NULL);
		return;
	}
	len = strlen(s);
	DTSS_ASSERT(len < WIRE_NULL);
	wire_put32(out, (uint32_t)len);
	wire_put_bytes(out, s, len + 1);
}

#endif
