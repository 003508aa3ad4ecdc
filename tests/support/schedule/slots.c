/* SPDX-License-Identifier: MIT */
#include "support/rig_bytes.h"
#include "support/schedule/slots.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct slots_node slots = { .answer = { .size = sizeof slots.answer }, .task = { .size = sizeof slots.task } };
static char path[64];

/* Of this system's; a law may give a zone the clocks of another. */
static int zone_bytes(void *ctx, const char *name, const void **ret_bytes, size_t *ret_len)
{
	static uint8_t bytes[4096];
	char file[200];
	FILE *f;

	(void)ctx;
	snprintf(file, sizeof file, "/usr/share/zoneinfo/%s", slots.law ? slots.law : name);
	f = fopen(file, "re");
	if (!f)
		return DTSS_E_NOT_FOUND;
	*ret_len = fread(bytes, 1, sizeof bytes, f);
	*ret_bytes = bytes;
	fclose(f);
	return 0;
}

void slots_open(void)
{
	struct dtss_node_config cfg = { .size = sizeof cfg, .slots = 100, .zone = zone_bytes, .mem = slots.mem };

	slots.sched.size = sizeof slots.sched;
	cfg.sched = &slots.sched;
	ck_assert_int_eq(dtss_sqlite_open(&cfg.store, path, NULL, 0), 0);
	ck_assert_int_eq(dtss_node_open(&slots.node, &cfg, slots.now), 0);
}

void slots_restart(void)
{
	dtss_node_close(slots.node);
	slots_open();
}

void slots_setup(void)
{
	int fd;

	strcpy(path, "/tmp/dtss-check-XXXXXX");
	fd = mkstemp(path);
	ck_assert_int_ge(fd, 0);
	close(fd);
	unlink(path);
	slots.now = (struct dtss_time){ 1000 * (uint64_t)S, NOON };
	slots_open();
}

void slots_teardown(void)
{
	char command[128];

	dtss_node_close(slots.node);
	memset(&slots.sched, 0, sizeof slots.sched);
	slots.mem = NULL;
	snprintf(command, sizeof command, "rm -f %s*", path);
	ck_assert_int_eq(system(command), 0);
}

/* Steps as a program does, until so many seconds have passed; its wall clock goes on likewise. */
void slots_pass(double seconds)
{
	uint64_t end = slots.now.mono_ns + (uint64_t)(seconds * 1e9);

	while (slots.now.mono_ns < end) {
		uint64_t next;

		ck_assert_int_eq(dtss_node_step(slots.node, slots.now), 0);
		next = dtss_node_next_ns(slots.node);
		next = next > slots.now.mono_ns ? next : slots.now.mono_ns + 1000;
		next = next < end ? next : end;
		slots.now.wall_ns += (int64_t)(next - slots.now.mono_ns);
		slots.now.mono_ns = next;
	}
	ck_assert_int_eq(dtss_node_step(slots.node, slots.now), 0);
}

const struct dtss_schedule_view *slots_ask_once(struct dtss_schedule_request *what, int result,
						const struct dtss_once *once)
{
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SCHEDULE, .once = once };

	what->size = sizeof *what;
	request.u.schedule = what;
	ck_assert_int_eq(rig_send(slots.node, slots.now, &request), 0);
	for (int i = 0; dtss_node_answer(slots.node, &slots.answer) == 0; i++) {
		ck_assert_int_lt(i, 100);
		dtss_node_step(slots.node, slots.now);
	}
	rig_received(slots.node, &slots.answer);
	ck_assert_msg(slots.answer.result == result, "%s, %s: %s", dtss_errname(slots.answer.result),
		      slots.answer.problem.field ? slots.answer.problem.field : "",
		      slots.answer.problem.expected ? slots.answer.problem.expected : "");
	return result == 0 && slots.answer.u.schedules.count > 0 ? slots.answer.u.schedules.views : NULL;
}

const struct dtss_schedule_view *slots_ask(struct dtss_schedule_request *what, int result)
{
	return slots_ask_once(what, result, NULL);
}

const struct dtss_schedule_view *slots_put(const char *name, const char *when, struct dtss_schedule def)
{
	def.size = sizeof def;
	def.name = name;
	def.when = when;
	def.task = &slots.task;
	return slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &def }, 0);
}

const struct dtss_schedule_view *slots_get(const char *name)
{
	return slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_GET, .name = name }, 0);
}

/* The next task that there is, which is finished at once; its slot as a label. "": none. */
const char *slots_work(void)
{
	static char slot[40];
	struct dtss_work w;

	slot[0] = '\0';
	if (dtss_node_take(slots.node, slots.now, &w) != 1)
		return slot;
	for (size_t i = 0; i < w.spec->label_count; i++)
		if (strcmp(w.spec->labels[i].name, "slot") == 0)
			snprintf(slot, sizeof slot, "%s", w.spec->labels[i].value);
	ck_assert_int_eq(dtss_node_finish(slots.node, slots.now, w.fence, NULL), 0);
	return slot;
}

void slots_works(const char *slot)
{
	ck_assert_str_eq(slots_work(), slot);
}
