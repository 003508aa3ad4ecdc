/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/fixture/http.h"

#define BURST_TASKS 800
#define TASK_BYTES 60000

static size_t resident_bytes(void)
{
	char path[64], *text;
	size_t kib;

	snprintf(path, sizeof path, "/proc/%d/status", (int)run.pid);
	text = file_text(path);
	ck_assert_ptr_nonnull(strstr(text, "VmRSS:"));
	kib = strtoul(strstr(text, "VmRSS:") + strlen("VmRSS:"), NULL, 10);
	ck_assert_uint_gt(kib, 0);
	free(text);
	return kib * 1024;
}

/* Submits 20 large tasks. */
static void submit(const char *queue)
{
	static char body[20 * (TASK_BYTES + 64)];
	int len = 0;

	for (int i = 0; i < 20; i++)
		len += sprintf(body + len, "%c{\"queue\":\"%s\",\"argv\":[\"%*d\"]}", i ? ',' : '[', queue, TASK_BYTES,
			       0);
	memcpy(body + len, "]", sizeof "]");
	http_post(&reply, &run, "/api/v2/tasks", body);
	ck_assert_msg(reply.status / 100 == 2, "%.200s", reply.body);
}

/* The newest tasks stay, and with them the top of the heap. */
START_TEST(the_memory_of_a_burst_returns_to_the_system)
{
	const size_t idle = resident_bytes(), burst = (size_t)BURST_TASKS * TASK_BYTES;

	for (int i = 0; i < BURST_TASKS / 20; i++)
		submit("burst");
	submit("stays");
	ck_assert_uint_gt(resident_bytes(), idle + burst);
	do {
		http_post(&reply, &run, "/api/v2/tasks/cancel?queue=burst", "");
		ck_assert_int_eq(reply.status, 200);
	} while (http_int(&reply, "found") > 0);
#if defined(__GLIBC__) && !defined(__SANITIZE_ADDRESS__) /* Other allocators decide for themselves. */
	for (int tries = 0; resident_bytes() > idle + burst / 2; tries++) {
		ck_assert_msg(tries < 3000, "%zu bytes are resident, after %zu at the start", resident_bytes(), idle);
		(void)poll(NULL, 0, 20);
	}
#endif
}
END_TEST

Suite *suite_story_http_memory(void);
Suite *suite_story_http_memory(void)
{
	Suite *suite = suite_create("story/http_memory");
	TCase *tc = tcase_create("memory");

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, http_setup, http_teardown);
	tcase_add_test(tc, the_memory_of_a_burst_returns_to_the_system);
	suite_add_tcase(suite, tc);
	return suite;
}
