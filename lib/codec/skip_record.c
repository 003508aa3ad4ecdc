/* SPDX-License-Identifier: MIT */
#include "codec/skip_record.h"

#define SKIPS_NEWS_UNWANTED 1 /* unwanted_ns and run_ns */

void skip_put(struct wire_out *out, const struct dtss_skip *skip)
{
	wire_put64(out, (uint64_t)skip->first_ns);
	wire_put64(out, (uint64_t)skip->last_ns);
	wire_put64(out, skip->count);
	wire_put8(out, skip->reason);
	wire_put8(out, skip->flags);
}

void skip_get(struct wire_in *in, struct dtss_skip *ret_skip)
{
	ret_skip->first_ns = (int64_t)wire_get64(in);
	ret_skip->last_ns = (int64_t)wire_get64(in);
	ret_skip->count = wire_get64(in);
	ret_skip->reason = wire_in_range(in, wire_get8(in), DTSS_SLOT_MISSED, DTSS_SLOT_AWAY);
	ret_skip->flags = wire_get8(in);
	in->failed |= ret_skip->first_ns < 0 || ret_skip->first_ns > ret_skip->last_ns || ret_skip->count == 0;
}

size_t skips_encode(const struct skips *skips, void *buf, size_t cap)
{
	struct wire_out out;

	DTSS_ASSERT(skips->count <= DTSS_SKIPS_MAX);
	wire_begin(&out, buf, cap, WIRE_SKIPS, 0);
	wire_put64(&out, (uint64_t)skips->created_ns);
	wire_put64(&out, skips->timetable);
	wire_put64(&out, skips->accounted);
	wire_put32(&out, skips->count);
	for (uint32_t i = 0; i < skips->count; i++)
		skip_put(&out, &skips->at[i]);
	wire_put_news(&out, WIRE_NEWS_KIND | (skips->unwanted_ns != 0 ? SKIPS_NEWS_UNWANTED : 0));
	if (skips->unwanted_ns != 0) {
		wire_put64(&out, (uint64_t)skips->unwanted_ns);
		wire_put64(&out, (uint64_t)skips->run_ns);
	}
	return wire_end(&out);
}

int skips_decode(struct skips *ret_skips, const void *data, size_t len)
{
	struct wire_in in;
	uint32_t kind, flags;
	const int error = wire_whole(data, len) ? wire_enter(&in, data, len, &kind, &flags) : DTSS_E_CORRUPT;

	if (error != 0)
		return error;
	if (kind != WIRE_SKIPS || flags != 0)
		return wire_error(&in);
	ret_skips->created_ns = (int64_t)wire_get64(&in);
	ret_skips->timetable = wire_get64(&in);
	ret_skips->accounted = wire_get64(&in);
	ret_skips->count = wire_in_range(&in, wire_get32(&in), 0, DTSS_SKIPS_MAX);
	for (uint32_t i = 0; i < ret_skips->count && !in.failed; i++)
		skip_get(&in, &ret_skips->at[i]);
	ret_skips->unwanted_ns = ret_skips->run_ns = 0;
	if (wire_get_news(&in, SKIPS_NEWS_UNWANTED) & SKIPS_NEWS_UNWANTED) {
		ret_skips->unwanted_ns = (int64_t)wire_get64(&in);
		ret_skips->run_ns = (int64_t)wire_get64(&in);
		in.failed |= ret_skips->unwanted_ns == 0;
	}
	return wire_close(&in);
}
