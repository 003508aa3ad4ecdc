/* SPDX-License-Identifier: MIT */
#include "codec/outcome.h"
#include <dtss/error.h>
#include <dtss/warning.h>
#include "base/size.h"
#include "codec/cut.h"
#include "codec/image.h"

/*
 * struct dtss_outcome cannot grow, so its err and detail carry what later releases have added. Only this file knows how.
 * Unpacking and packing again changes no byte: an unknown number stays in err, and unknown text stays in the message.
 *
 * A circumstance is a number above every errno value. A scheduler ignores one that it does not know.
 * examples/go/declare.sh reads these definitions.
 */
#define PACKED_PERMANENT 65536
#define PACKED_DECLINED 65537
#define PACKED_SILENT_CHECK DTSS_ERR_SILENT_CHECK
#define PACKED_PROVISIONAL 65539
#define PACKED_PREFETCHED 65540
#define PACKED_TRANSIENT 65541
#define PACKED_STORAGE 65542
#define PACKED_SUSPENDED 65543
#define PACKED_CONTINUED 65544
#define PACKED_LOST_STOPPING 65550
#define PACKED_LOST_SHARED 65551
#define PACKED_LOST_ALONE 65552
#define PACKED_DELAY 0x40000000   /* The lower bits apply. */
#define PACKED_STORED 0x20000000  /* has_stored */
#define PACKED_SECONDS 0x10000000 /* The bits below this one count seconds, not milliseconds. */

/*
 * The detail has these optional parts, in this order:
 *
 *      image_digest=sha256:0123...cdef; usage=1536KiB,12ms,3000ms; warn=left_files(a, b); the message; last words: no such table
 *
 * The third number is the duration. Without a digest and a usage, the duration is written as usage=,,3000ms.
 */
#define PACKED_JOINT "; "
#define PACKED_DIGEST "image_digest="
#define PACKED_USAGE "usage="
#define PACKED_WARNING OUTCOME_WARNING_MARK
#define PACKED_WARNINGS_LEN_MAX 120 /* So much room is left after a SHA-256 digest and a usage. */
#define PACKED_CODE_LEN_MAX 23      /* Warnings without arguments then always fit. */
#define PACKED_LAST_LINE "last words: "
#define PACKED_NUMBER_MAX UINT64_C(999999999999) /* 900 TiB, or 31 years */
#define PACKED_DIGITS_MAX 12

/* A start can fail with ENOENT for several files. Only the message tells which, so these words are a part of the format. */
#define PACKED_ENOENT 2
#define PACKED_NO_CWD "cwd:"
#define PACKED_NO_VOLUME "volume "
#define PACKED_NO_IMAGE "image "
#define PACKED_NO_PROGRAM "cannot run "

static const int32_t packed_errs[] = {
	[DTSS_CIRCUMSTANCE_PERMANENT] = PACKED_PERMANENT,
	[DTSS_CIRCUMSTANCE_DELAY] = PACKED_DELAY,
	[DTSS_CIRCUMSTANCE_DECLINED] = PACKED_DECLINED,
	[DTSS_CIRCUMSTANCE_TRANSIENT] = PACKED_TRANSIENT,
	[DTSS_CIRCUMSTANCE_SILENT_CHECK] = PACKED_SILENT_CHECK,
	[DTSS_CIRCUMSTANCE_PROVISIONAL] = PACKED_PROVISIONAL,
	[DTSS_CIRCUMSTANCE_PREFETCHED] = PACKED_PREFETCHED,
	[DTSS_CIRCUMSTANCE_LOST_STOPPING] = PACKED_LOST_STOPPING,
	[DTSS_CIRCUMSTANCE_LOST_SHARED] = PACKED_LOST_SHARED,
	[DTSS_CIRCUMSTANCE_LOST_ALONE] = PACKED_LOST_ALONE,
	[DTSS_CIRCUMSTANCE_STORAGE] = PACKED_STORAGE,
	[DTSS_CIRCUMSTANCE_SUSPENDED] = PACKED_SUSPENDED,
	[DTSS_CIRCUMSTANCE_CONTINUED] = PACKED_CONTINUED,
};
#define PACKED_ERR_COUNT (sizeof packed_errs / sizeof packed_errs[0])

/* ---- packing ---- */

struct packer {
	size_t len, parts;
	char text[OUTCOME_TEXT_SIZE + 1]; /* The extra byte shows cut_text() that the detail is too long. */
};

static void packer_add(struct packer *p, const char *text)
{
	while (*text != '\0' && p->len < OUTCOME_TEXT_SIZE)
		p->text[p->len++] = *text++;
}

static inline void packer_part(struct packer *p, const char *mark, const char *text)
{
	if (text == NULL)
		return;
	packer_add(p, p->parts++ > 0 ? PACKED_JOINT : "");
	packer_add(p, mark);
	packer_add(p, text);
}

static inline void packer_number(struct packer *p, uint64_t number, const char *unit)
{
	char digits[PACKED_DIGITS_MAX + 1] = "", *at = digits + PACKED_DIGITS_MAX;

	number = number < PACKED_NUMBER_MAX ? number : PACKED_NUMBER_MAX;
	do
		*--at = (char)('0' + number % 10);
	while ((number /= 10) > 0);
	packer_add(p, at);
	packer_add(p, unit);
}

static int32_t pack_delay(const struct dtss_typed_outcome *o)
{
	if (o->delay_in_seconds || o->delay_ms >= PACKED_SECONDS)
		return (int32_t)(PACKED_SECONDS | (o->delay_ms + 999) / 1000);
	return (int32_t)o->delay_ms;
}

int32_t outcome_pack_err(const struct dtss_typed_outcome *o)
{
	if (o->circumstance == DTSS_CIRCUMSTANCE_NONE)
		return o->err;
	if (o->circumstance == DTSS_CIRCUMSTANCE_DELAY)
		return PACKED_DELAY | (o->has_stored ? PACKED_STORED : 0) | pack_delay(o);
	return packed_errs[o->circumstance];
}

static size_t warning_bare_len(const struct dtss_outcome_warning *w)
{
	return sizeof PACKED_WARNING PACKED_JOINT - 1 + strlen(dtss_reason_code(w->reason));
}

/* An argument cannot contain a semicolon, which would end its part, or a control character. */
static void pack_warnings(struct packer *p, const struct dtss_typed_outcome *o)
{
	char argument[DTSS_OUTCOME_ARGUMENT_LEN_MAX + 1];
	size_t len = 0;

	for (size_t i = 0; i < o->warning_count; i++)
		len += warning_bare_len(&o->warnings[i]);
	for (size_t i = 0; i < o->warning_count; i++) {
		packer_part(p, PACKED_WARNING, dtss_reason_code(o->warnings[i].reason));
		cut_text(argument, sizeof argument, o->warnings[i].argument ? o->warnings[i].argument : "");
		if (argument[0] == '\0' || len + strlen(argument) + 2 > PACKED_WARNINGS_LEN_MAX)
			continue;
		len += strlen(argument) + 2;
		for (char *at = argument; *at != '\0'; at++)
			if (*at == ';' || (unsigned char)*at < ' ' || *at == 0x7f)
				*at = '?';
		packer_add(p, "(");
		packer_add(p, argument);
		packer_add(p, ")");
	}
}

static const char *pack_detail(const struct dtss_typed_outcome *o, char text[OUTCOME_TEXT_SIZE])
{
	struct packer p;

	p.len = p.parts = 0;
	packer_part(&p, PACKED_DIGEST, o->image_digest);
	if (o->has_usage || o->has_duration)
		packer_part(&p, PACKED_USAGE, o->has_usage ? "" : ",");
	if (o->has_usage) {
		packer_number(&p, o->peak_kib, "KiB,");
		packer_number(&p, o->cpu_ms, "ms");
	}
	if (o->has_duration) {
		packer_add(&p, ",");
		packer_number(&p, o->duration_ms, "ms");
	}
	pack_warnings(&p, o);
	packer_part(&p, "", o->message);
	packer_part(&p, PACKED_LAST_LINE, o->last_line);
	p.text[p.len] = '\0';
	if (p.len < OUTCOME_TEXT_SIZE)
		return memcpy(text, p.text, p.len + 1);
	cut_text(text, OUTCOME_TEXT_SIZE, p.text);
	return text;
}

struct dtss_outcome outcome_pack(const struct dtss_typed_outcome *o, char text[OUTCOME_TEXT_SIZE])
{
	const int has_detail = o->image_digest || o->has_usage || o->has_duration || o->message || o->last_line ||
			       o->warning_count;

	return (struct dtss_outcome){ o->cause, o->exit_code, o->signal, outcome_pack_err(o),
				      has_detail ? pack_detail(o, text) : NULL };
}

/* The packed err holds either an errno value or a circumstance, and only a delay has further bits. */
static int pack_err_is_valid(const struct dtss_typed_outcome *o)
{
	const int has_delay_fields = o->delay_ms || o->has_stored || o->delay_in_seconds;

	if (o->circumstance >= PACKED_ERR_COUNT || (o->circumstance && o->err))
		return 0;
	return o->circumstance == DTSS_CIRCUMSTANCE_DELAY || !has_delay_fields;
}

static int pack_detail_is_valid(const struct dtss_typed_outcome *o)
{
	if (!o->has_usage && (o->peak_kib || o->cpu_ms))
		return 0;
	if (!o->has_duration && o->duration_ms)
		return 0;
	if (o->image_digest == NULL)
		return 1;
	return image_is_digest(o->image_digest) && (o->has_usage || !o->has_duration);
}

int dtss_outcome_pack(const struct dtss_typed_outcome *typed, struct dtss_outcome *ret_outcome, char *text)
{
	struct dtss_typed_outcome o;

	if (size_import(&o, sizeof o, typed) != 0 || !pack_err_is_valid(&o) || !pack_detail_is_valid(&o))
		return DTSS_E_INVALID;
	for (size_t i = 0; i < o.warning_count; i++)
		if (i == DTSS_OUTCOME_WARNINGS_MAX || dtss_warning_bit(o.warnings[i].reason) == 0)
			return DTSS_E_INVALID;
	if (o.delay_ms > (PACKED_SECONDS - 1) * UINT64_C(1000))
		return DTSS_E_TOO_BIG;
	*ret_outcome = outcome_pack(&o, text);
	return 0;
}

/* ---- unpacking: each packed_ function returns the text after what it expects, or NULL, and accepts NULL ---- */

static const char *packed_skip(const char *at, const char *expected)
{
	while (at != NULL && *expected != '\0')
		at = *at == *expected++ ? at + 1 : NULL;
	return at;
}

/* A number with a leading zero would not be packed in the same way again, so it is not recognized. */
static const char *packed_number(const char *at, const char *unit, uint64_t *ret_number)
{
	size_t len = 0;

	for (*ret_number = 0; at != NULL && len < PACKED_DIGITS_MAX && at[len] >= '0' && at[len] <= '9'; len++)
		*ret_number = *ret_number * 10 + (uint64_t)(at[len] - '0');
	return len == 1 || (len > 1 && at[0] != '0') ? packed_skip(at + len, unit) : NULL;
}

/* Returns 1 if a part ends here, and then sets *rest to the next part, or to NULL after the last one. */
static int unpack_part_ends(const char *at, const char **rest)
{
	const char *next = packed_skip(at, PACKED_JOINT);

	if (next == NULL && (at == NULL || *at != '\0'))
		return 0;
	*rest = next;
	return 1;
}

static const char *unpack_copy(char *to, const char *from, size_t len)
{
	to[len] = '\0';
	return memcpy(to, from, len);
}

static void unpack_usage(const char **rest, struct dtss_typed_outcome *o)
{
	const char *at = packed_skip(*rest, PACKED_USAGE);
	const int has_usage = at == NULL || *at != ',' || o->image_digest != NULL;
	uint64_t peak_kib = 0, cpu_ms = 0, duration_ms = 0;
	int has_duration;

	at = has_usage ? packed_number(packed_number(at, "KiB,", &peak_kib), "ms", &cpu_ms) : at + 1;
	has_duration = !has_usage || (at != NULL && *at == ',');
	if (!unpack_part_ends(has_duration ? packed_number(packed_skip(at, ","), "ms", &duration_ms) : at, rest))
		return;
	o->has_usage = (uint8_t)has_usage;
	o->has_duration = (uint8_t)has_duration;
	o->peak_kib = peak_kib;
	o->cpu_ms = cpu_ms;
	o->duration_ms = duration_ms;
}

/* Returns 1 if it has read a warning. One of a later release stays in the message. */
static int unpack_warning(const char *detail, const char **rest, struct dtss_typed_outcome *o, char *text)
{
	const char *at = packed_skip(*rest, PACKED_WARNING), *end = at, *argument;
	struct dtss_outcome_warning w = { 0 };
	char code[PACKED_CODE_LEN_MAX + 1];

	if (at == NULL || o->warning_count == DTSS_OUTCOME_WARNINGS_MAX)
		return 0;
	while (*end != '\0' && *end != ';')
		end++;
	for (argument = at; argument != end && *argument != '(';)
		argument++;
	if (end - detail >= OUTCOME_TEXT_SIZE || argument - at > PACKED_CODE_LEN_MAX)
		return 0;
	if (argument != end && (end[-1] != ')' || end - argument < 3))
		return 0;
	w.reason = dtss_reason_parse(unpack_copy(code, at, (size_t)(argument - at)));
	if (dtss_warning_bit(w.reason) == 0 || !unpack_part_ends(end, rest))
		return 0;
	if (argument++ != end)
		w.argument = unpack_copy(text + (argument - detail), argument, (size_t)(end - 1 - argument));
	o->warnings[o->warning_count++] = w;
	return 1;
}

/* A part that does not end the detail is copied to the same offset in text. */
static const char *unpack_detail(const char *detail, struct dtss_typed_outcome *o, char *text)
{
	const char *rest = detail, *at = packed_skip(detail, PACKED_DIGEST);
	const size_t len = at != NULL ? image_digest_length(at) : 0;

	if (len > 0 && unpack_part_ends(at + len, &rest))
		o->image_digest = unpack_copy(text + (at - detail), at, len);
	unpack_usage(&rest, o);
	while (unpack_warning(detail, &rest, o, text))
		;
	o->last_line = packed_skip(rest, PACKED_LAST_LINE);
	o->message = o->last_line == NULL ? rest : NULL;
	at = o->message != NULL ? strchr(rest, ';') : NULL;
	for (; at != NULL && o->last_line == NULL && at - detail < OUTCOME_TEXT_SIZE; at = strchr(at + 1, ';'))
		if ((o->last_line = packed_skip(at, PACKED_JOINT PACKED_LAST_LINE)) != NULL)
			o->message = unpack_copy(text + (rest - detail), rest, (size_t)(at - rest));
	return rest;
}

uint32_t outcome_circumstance(int32_t packed_err)
{
	for (uint32_t i = 1; packed_err >= PACKED_PERMANENT && i < PACKED_ERR_COUNT; i++)
		if (packed_errs[i] == (packed_err < PACKED_DELAY ? packed_err : PACKED_DELAY))
			return i;
	return DTSS_CIRCUMSTANCE_NONE;
}

int outcome_is_interruption(uint32_t cause, int32_t packed_err)
{
	return cause == DTSS_CAUSE_RELEASED && (packed_err & ~PACKED_STORED) == PACKED_DELAY;
}

const char *outcome_unpack(const struct dtss_outcome *packed, struct dtss_typed_outcome *ret, char *text)
{
	*ret = (struct dtss_typed_outcome){ .size = sizeof *ret,
					    .cause = packed->cause,
					    .exit_code = packed->exit_code,
					    .signal = packed->signal,
					    .circumstance = outcome_circumstance(packed->err),
					    .message = packed->detail };
	if (ret->circumstance == DTSS_CIRCUMSTANCE_NONE) {
		ret->err = packed->err;
	} else if (ret->circumstance == DTSS_CIRCUMSTANCE_DELAY) {
		ret->has_stored = (packed->err & PACKED_STORED) != 0;
		ret->delay_in_seconds = (packed->err & PACKED_SECONDS) != 0;
		ret->delay_ms = (uint64_t)(packed->err & (PACKED_SECONDS - 1)) * (ret->delay_in_seconds ? 1000 : 1);
	}
	return packed->detail != NULL && text != NULL ? unpack_detail(packed->detail, ret, text) : packed->detail;
}

void dtss_outcome_unpack(const struct dtss_outcome *outcome, struct dtss_typed_outcome *ret_typed, char *text)
{
	struct dtss_typed_outcome o;

	(void)outcome_unpack(outcome, &o, text);
	o.size = ret_typed->size;
	memset(ret_typed, 0, o.size);
	memcpy(ret_typed, &o, o.size < sizeof o ? o.size : sizeof o);
}

/* ---- questions about an outcome, and the public functions for packed outcomes ---- */

int outcome_has_room_for_duration(const char *detail)
{
	const size_t room = sizeof PACKED_USAGE ",,ms" PACKED_JOINT + PACKED_DIGITS_MAX;

	return detail == NULL || (strlen(detail) + room <= OUTCOME_TEXT_SIZE &&
				  dtss_outcome_image(&(struct dtss_outcome){ .detail = detail }, NULL) == detail);
}

int outcome_lacks_program(const struct dtss_typed_outcome *o)
{
	const char *m = o->message != NULL ? o->message : "", *image = m;

	if (o->cause != DTSS_CAUSE_START_FAILED || o->err != PACKED_ENOENT)
		return 0;
	while (*image != '\0' && !packed_skip(image, PACKED_NO_IMAGE))
		image++;
	return !packed_skip(m, PACKED_NO_CWD) && !packed_skip(m, PACKED_NO_VOLUME) &&
	       (packed_skip(m, PACKED_NO_PROGRAM) || *image == '\0');
}

uint32_t outcome_control(const struct dtss_typed_outcome *o, uint64_t *ret_delay_ms)
{
	const int failed = o->cause == DTSS_CAUSE_EXIT && o->exit_code != 0;
	const int waits = o->circumstance == DTSS_CIRCUMSTANCE_DELAY && (failed || o->cause == DTSS_CAUSE_RELEASED);
	const uint64_t capped_ms = o->delay_ms < DTSS_DURATION_MS_MAX ? o->delay_ms : DTSS_DURATION_MS_MAX;

	if (ret_delay_ms != NULL)
		*ret_delay_ms = waits ? capped_ms : 0;
	if (waits)
		return failed ? DTSS_CONTROL_RETRY : DTSS_CONTROL_SNOOZE;
	if (o->cause == DTSS_CAUSE_RELEASED && o->circumstance == DTSS_CIRCUMSTANCE_SUSPENDED)
		return DTSS_CONTROL_SUSPEND;
	if (o->cause == DTSS_CAUSE_RELEASED && o->circumstance == DTSS_CIRCUMSTANCE_CONTINUED)
		return DTSS_CONTROL_SNOOZE;
	return failed && o->circumstance == DTSS_CIRCUMSTANCE_PERMANENT ? DTSS_CONTROL_FATAL : DTSS_CONTROL_NONE;
}

uint32_t dtss_outcome_control(const struct dtss_outcome *outcome, uint64_t *ret_delay_ms)
{
	struct dtss_typed_outcome o;

	(void)outcome_unpack(outcome, &o, NULL);
	return outcome_control(&o, ret_delay_ms);
}

int dtss_outcome_set_control(struct dtss_outcome *outcome, uint32_t control, uint64_t delay_ms)
{
	static const uint32_t circumstances[] = { [DTSS_CONTROL_FATAL] = DTSS_CIRCUMSTANCE_PERMANENT,
						  [DTSS_CONTROL_RETRY] = DTSS_CIRCUMSTANCE_DELAY,
						  [DTSS_CONTROL_SNOOZE] = DTSS_CIRCUMSTANCE_DELAY,
						  [DTSS_CONTROL_SUSPEND] = DTSS_CIRCUMSTANCE_SUSPENDED };
	struct dtss_typed_outcome o = { .delay_ms = delay_ms };

	if (control < DTSS_CONTROL_FATAL || control > DTSS_CONTROL_SUSPEND)
		return DTSS_E_INVALID;
	o.circumstance = circumstances[control];
	if (o.circumstance != DTSS_CIRCUMSTANCE_DELAY && delay_ms != 0)
		return DTSS_E_INVALID;
	if (delay_ms > DTSS_DURATION_MS_MAX)
		return DTSS_E_TOO_BIG;
	if (control == DTSS_CONTROL_SNOOZE || control == DTSS_CONTROL_SUSPEND) {
		outcome->cause = DTSS_CAUSE_RELEASED;
		outcome->exit_code = 0;
	} else {
		outcome->cause = DTSS_CAUSE_EXIT;
		if (outcome->exit_code == 0)
			outcome->exit_code = 1;
	}
	outcome->signal = 0;
	outcome->err = outcome_pack_err(&o);
	return 0;
}

const char *dtss_outcome_image(const struct dtss_outcome *outcome, char *ret_digest)
{
	char text[OUTCOME_TEXT_SIZE];
	struct dtss_typed_outcome o;
	const char *rest = outcome_unpack(outcome, &o, text), *digest = o.image_digest ? o.image_digest : "";

	if (ret_digest != NULL)
		memcpy(ret_digest, digest, strlen(digest) + 1);
	return rest;
}

int dtss_outcome_usage(const struct dtss_outcome *outcome, uint64_t *ret_peak_bytes, uint64_t *ret_cpu_ms)
{
	char text[OUTCOME_TEXT_SIZE];
	struct dtss_typed_outcome o;

	(void)outcome_unpack(outcome, &o, text);
	*ret_peak_bytes = o.peak_kib * 1024;
	*ret_cpu_ms = o.cpu_ms;
	return o.has_usage;
}
