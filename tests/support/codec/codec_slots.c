/* SPDX-License-Identifier: MIT */
#include "schedule/skips.h"
#include "support/codec/codec_samples.h"

/* What a node keeps of its schedules. */

size_t encode_schedule(void *buf, size_t cap)
{
	const struct dtss_schedule schedule = {
		.size = sizeof schedule,
		.name = "backup",
		.when = "30 2 * * Mon-Fri",
		.signal = "deployed",
		.zone = "Europe/Berlin",
		.except = "2026-12-24 2026-12-31..2027-01-01",
		.rules = DTSS_CRON_GAP_SKIP | DTSS_CRON_FOLD_BOTH,
		.missed = DTSS_MISSED_ALL,
		.overlap = DTSS_OVERLAP_CANCEL,
		.missed_max = 7,
		.missed_ms = 3600000,
		.splay_ms = 60000,
		.begin_ns = 1700000000000000000,
		.end_ns = 1800000000000000000,
		.task = &sample_spec,
	};

	return plan_encode(&schedule, buf, cap);
}

size_t encode_schedule_each(void *buf, size_t cap)
{
	const struct dtss_schedule schedule = {
		.size = sizeof schedule, .name = "update", .when = "@daily", .task = &sample_spec, .each = "web"
	};

	return plan_encode(&schedule, buf, cap);
}

size_t encode_schedule_expect(void *buf, size_t cap)
{
	const struct dtss_schedule schedule = {
		.size = sizeof schedule, .name = "backup", .when = "@daily", .task = &sample_spec, .expect_ms = 93600000
	};

	return plan_encode(&schedule, buf, cap);
}

size_t encode_schedule_workflow(void *buf, size_t cap)
{
	const struct dtss_after first = { .task = { DTSS_TASK_SIBLING } };
	const struct dtss_task_spec tasks[] = {
		{ .size = sizeof tasks[0], .name = "extract" },
		{ .size = sizeof tasks[0], .name = "load", .after = &first, .after_count = 1 },
		{ .size = sizeof tasks[0], .name = "finally", .after_group = "etl" },
	};
	const struct dtss_schedule schedule = {
		.size = sizeof schedule, .name = "etl", .when = "@daily", .task = tasks, .task_count = 3
	};

	return plan_encode(&schedule, buf, cap);
}

int again_schedule(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len)
{
	struct plan plan;
	int error = plan_decode(&plan, data, len, mem);

	if (error < 0)
		return error;
	*ret_len = plan_encode(&plan.def, buf, CODEC_SAMPLE_BYTES);
	plan_free(&plan, mem);
	return DTSS_OK;
}

size_t encode_slots(void *buf, size_t cap)
{
	static const struct slots slots = {
		.created_ns = 1700000000000000001,
		.decided_ns = 1700000000000000002,
		.paused = 1,
		.skipped_for = DTSS_SLOT_PAUSED,
		.last_ns = 1700000000000000003,
		.last_task = 4,
		.skipped_ns = 1700000000000000005,
		.runs = 6,
		.skips = 7,
		.signal_skips = 1,
		.signal = 8,
		.queued_ns = 1700000000000000009,
		.live_count = 2,
		.live = { 3, 4 },
	};

	return slots_encode(&slots, buf, cap);
}

size_t encode_slots_each(void *buf, size_t cap)
{
	static const struct slots slots = { .created_ns = 1, .each_ns = 1700000000000000000, .each_after = "w17" };

	return slots_encode(&slots, buf, cap);
}

size_t encode_slots_ran(void *buf, size_t cap)
{
	static const struct slots slots = { .created_ns = 1, .clock_ns = 9, .ran = { 2, { { 2, 3 }, { 7, 7 } } } };

	return slots_encode(&slots, buf, cap);
}

int again_slots(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len)
{
	struct slots *slots = mem->alloc(mem->ctx, sizeof *slots);
	int error = slots ? slots_decode(slots, data, len) : DTSS_E_NOMEM;

	if (error == DTSS_OK)
		*ret_len = slots_encode(slots, buf, CODEC_SAMPLE_BYTES);
	if (slots)
		mem->release(mem->ctx, slots, sizeof *slots);
	return error;
}

size_t encode_skips(void *buf, size_t cap)
{
	static const struct skips skips = {
		1, 2, 9, 2, { { 3, 4, 5, DTSS_SLOT_MISSED, 0 }, { 6, 7, 2, DTSS_SLOT_PAUSED, DTSS_SKIP_SIGNAL } }, 0, 0
	};

	return skips_encode(&skips, buf, cap);
}

size_t encode_skips_unwanted(void *buf, size_t cap)
{
	static const struct skips skips = { 1, 2, 5, 1, { { 3, 4, 5, DTSS_SLOT_MISSED, 0 } }, 4, 2 };

	return skips_encode(&skips, buf, cap);
}

int again_skips(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len)
{
	struct skips *skips = mem->alloc(mem->ctx, sizeof *skips);
	const int error = skips ? skips_decode(skips, data, len) : DTSS_E_NOMEM;

	if (error == DTSS_OK)
		*ret_len = skips_encode(skips, buf, CODEC_SAMPLE_BYTES);
	if (skips)
		mem->release(mem->ctx, skips, sizeof *skips);
	return error;
}

size_t encode_signal(void *buf, size_t cap)
{
	static const struct signal signal = { "deployed", "version 7", 1700000000123000000, 42 };

	return signal_encode(&signal, buf, cap);
}

int again_signal(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len)
{
	struct signal *signal = mem->alloc(mem->ctx, sizeof *signal);
	int error = signal ? signal_decode(signal, data, len) : DTSS_E_NOMEM;

	if (error == DTSS_OK)
		*ret_len = signal_encode(signal, buf, CODEC_SAMPLE_BYTES);
	if (signal)
		mem->release(mem->ctx, signal, sizeof *signal);
	return error;
}
