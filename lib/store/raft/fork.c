/* SPDX-License-Identifier: MIT */
/*
 * libuv's destructor joins the threads of its pool, and crashes in a forked child, where they do not exist. libuv starts a new
 * pool when the child first queues work, so an exit handler, which runs before any destructor, queues an empty job.
 */
#include <stdlib.h>
#include <unistd.h>
#include "store/raft/member.h"

static pid_t pool_owner;

static void do_nothing(uv_work_t *work)
{
	(void)work;
}

static void restart_pool(void)
{
	uv_loop_t loop;
	uv_work_t work;

	if (getpid() == pool_owner || uv_loop_init(&loop) != 0)
		return;
	if (uv_queue_work(&loop, &work, do_nothing, NULL) == 0)
		uv_run(&loop, UV_RUN_DEFAULT);
	uv_loop_close(&loop);
}

static void register_handler(void)
{
	pool_owner = getpid();
	(void)atexit(restart_pool); /* The store itself works without it. */
}

void rs_allow_exit_after_fork(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	(void)pthread_once(&once, register_handler);
}
