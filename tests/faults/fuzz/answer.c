/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "codec/answer.h"
#include "faults/fuzz/support/fuzz.h"

/* What a node in another process answers a program, which looks at it without looking twice. */

static int answer_read(const void *data, size_t len, const struct dtss_mem *mem, void **ret_object)
{
	struct answer_held *held = NULL;
	int error = answer_decode(data, len, mem, &held);

	*ret_object = held;
	return error;
}

static size_t answer_write(const void *object, void *buf, size_t cap)
{
	return answer_encode_held(object, 0, buf, cap);
}

static void answer_release(void *object, const struct dtss_mem *mem)
{
	answer_free(object, mem);
}

static void answer_look_at_task(const struct dtss_task_view *task)
{
	struct dtss_problem problem;
	size_t i;

	ck_assert_str_ne(dtss_task_state_name(task->state), "?");
	ck_assert_str_ne(dtss_cause_name(task->cause), "?");
	ck_assert_int_eq(dtss_spec_check(task->spec, &problem), DTSS_OK);
	for (i = 0; i < task->attempt_count; i++)
		ck_assert_uint_le(strlen(task->attempts[i].worker), DTSS_NAME_LEN_MAX);
}

static void answer_look(const void *object, const void *data, size_t len)
{
	const struct answer_held *held = object;
	const struct dtss_answer *answer = &held->answer;
	size_t i;

	(void)data;
	(void)len;
	if (answer->result < 0)
		return;
	if (answer->type == DTSS_REQUEST_GET)
		answer_look_at_task(answer->u.task);
	if (answer->type == DTSS_REQUEST_LIST || answer->type == DTSS_REQUEST_FIND)
		for (i = 0; i < answer->u.list.count; i++)
			answer_look_at_task(answer->u.list.tasks[i]);
	if (answer->type == DTSS_REQUEST_WORKERS)
		for (i = 0; i < answer->u.workers.count; i++)
			ck_assert_str_ne(dtss_worker_status_name(answer->u.workers.workers[i].status), "?");
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct fuzz_codec codec = { answer_read, answer_write, answer_release, answer_look, 1 };
	uint8_t *copy = fuzz_copy(data, size);

	fuzz_codec(&codec, copy, size);
	fuzz_seal(copy, size);
	fuzz_codec(&codec, copy, size);
	free(copy);
	return 0;
}
