/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>
#include "base/units.h"
#include "node/worker/tune.h"
#include "runtime/output/output.h"

#define HUB_POKE 1              /* In the wake pipe, this byte asks for a turn, and 0 only for a new timeout. */
#define HUB_STACK_MIN 1048576   /* The default of musl, 128 KiB, is too little for a scheduler or a handler. */
#define HUB_STACK_USUAL 8388608 /* Without a stack limit, the default of glibc drops from this to 2 MiB. */
#define HUB_TURNS_MAX 16        /* of one call; the thread does the rest */

/* Somebody else's turn may have left less time than the thread waits for, or another connection. */
static void hub_wake(struct hub *h)
{
	if (h->due_ns >= h->until_ns && dtss_node_fd_serial(h->node) == h->fd_serial && !h->closing)
		return;
	h->until_ns = 0; /* once is enough */
	while (write(h->wake[1], "", 1) < 0 && errno == EINTR)
		;
}

int hub_enter(struct hub *h)
{
	pthread_mutex_lock(&h->lock);
	if (!h->closing)
		return 0;
	pthread_mutex_unlock(&h->lock);
	return DTSS_E_CLOSED;
}

void hub_turn_by(struct hub *h, uint64_t due_ns)
{
	if (due_ns < h->due_ns)
		h->due_ns = due_ns;
	hub_wake(h);
}

int hub_is_connected(struct hub *h)
{
	struct dtss_node_info info = { .size = sizeof info };

	dtss_node_info(h->node, &info);
	return info.state == DTSS_NODE_LEADING;
}

/* A full disk or table of workers fails no call of a worker, which would otherwise stand still without a sign. */
static void hub_log_disk(struct hub *h)
{
	struct dtss_node_info info = { .size = sizeof info };

	dtss_node_info(h->node, &info);
	if (h->works && info.error == DTSS_E_NOSPC && h->logged != info.error)
		(void)fprintf(stderr,
			      "dtss: the scheduler's disk is full; no job starts or finishes until it has space\n");
	if (h->works && info.error == DTSS_E_FULL && h->logged != info.error)
		(void)fprintf(stderr, "dtss: this worker gets no jobs because the scheduler has reached workers_max, "
				      "and can drop no worker; see too_many_workers in dtss_reasons(7)\n");
	h->logged = h->works ? info.error : 0;
}

static void hub_log_release(struct hub *h)
{
	char message[HUB_MESSAGE_MAX];

	if (h->works && dtss_private_release_warning(h->node, message, sizeof message))
		(void)fprintf(stderr, "dtss: %s\n", message);
}

/* Taking reads from the connection too, so answers and ends are looked at after it. */
static void hub_turns(struct hub *h, int may_connect)
{
	struct dtss_answer answer = { .size = sizeof answer };
	struct dtss_time now;
	uint64_t again_ns, attached_ns, deadline_ns, resume_ns, output_ns;
	int turns = 0;

	do {
		now = dtss_now();
		deadline_ns = hub_turn_deadlines(h, now);
		(void)dtss_node_step(h->node, now); /* what goes wrong is told to those who ask */
		hub_log_disk(h);
		hub_log_release(h);
		hub_turn_events(h);
		hub_turn_takes(h, now);
		resume_ns = hub_turn_resume(h, &now);
		while (dtss_node_answer(h->node, &answer) == 1)
			hub_answered(h, &answer);
		output_ns = hub_turn_outputs(h, now);
		again_ns = hub_turn_ends(h, now);
		if (h->waiting > 0)
			hub_turn_events(h);
		attached_ns = h->turn != NULL ? h->turn(h->turn_ctx, now) : DTSS_NEVER;
		h->due_ns = dtss_node_next_ns(h->node);
		if (again_ns < h->due_ns)
			h->due_ns = again_ns;
		if (attached_ns < h->due_ns)
			h->due_ns = attached_ns;
		if (deadline_ns < h->due_ns)
			h->due_ns = deadline_ns;
		if (resume_ns < h->due_ns)
			h->due_ns = resume_ns;
		if (output_ns < h->due_ns)
			h->due_ns = output_ns;
	} while (++turns < HUB_TURNS_MAX && h->due_ns <= now.mono_ns && (may_connect || hub_is_connected(h)));
	if (!pthread_equal(pthread_self(), h->thread))
		hub_wake(h);
}

void hub_turn(struct hub *h)
{
	hub_turns(h, 1);
}

void hub_turn_while_connected(struct hub *h)
{
	hub_turns(h, 0);
}

/* Until when the node, or an end that is to be tried again, wants nothing. */
static int hub_wait_ms(struct hub *h)
{
	uint64_t next = h->due_ns, now = dtss_now().mono_ns, ms;

	h->until_ns = next;
	h->fd_serial = dtss_node_fd_serial(h->node);
	if (next <= now)
		return 0;
	ms = (next - now - 1) / NS_PER_MS + 1;
	return ms < INT_MAX ? (int)ms : INT_MAX;
}

/* Empties the wake pipe. Returns 1 if it had a poke. */
static int hub_is_poked(struct hub *h)
{
	char bytes[64];
	ssize_t len;
	int poked = 0;

	do {
		len = read(h->wake[0], bytes, sizeof bytes);
		poked |= len > 0 && memchr(bytes, HUB_POKE, (size_t)len) != NULL;
	} while (len == (ssize_t)sizeof bytes);
	return poked;
}

static void *hub_run(void *ctx)
{
	struct hub *h = ctx;
	struct pollfd fds[2] = { { .events = POLLIN }, { .events = POLLIN } };
	int ms, poked = 0;

	fds[1].fd = h->wake[0];
	pthread_mutex_lock(&h->lock);
	while (!h->closing) {
		if (poked || fds[0].revents != 0 || h->due_ns <= dtss_now().mono_ns)
			hub_turn(h);
		ms = hub_wait_ms(h);
		fds[0].fd = dtss_node_fd(h->node);
		pthread_mutex_unlock(&h->lock);
		poked = poll(fds, 2, ms) > 0 && fds[1].revents != 0 && hub_is_poked(h);
		pthread_mutex_lock(&h->lock);
	}
	pthread_mutex_unlock(&h->lock);
	return NULL;
}

int hub_thread_create(pthread_t *ret_thread, size_t stack, void *(*run)(void *ctx), void *ctx)
{
	struct rlimit limit;
	const int is_unlimited = getrlimit(RLIMIT_STACK, &limit) == 0 && limit.rlim_cur == RLIM_INFINITY;
	const size_t least = is_unlimited ? HUB_STACK_USUAL : HUB_STACK_MIN;
	pthread_attr_t attributes;
	int error = pthread_attr_init(&attributes);

	if (error != 0)
		return error;
	if (stack == 0 && (pthread_attr_getstacksize(&attributes, &stack) != 0 || stack < least))
		stack = least;
	error = pthread_attr_setstacksize(&attributes, stack);
	if (error == 0)
		error = pthread_create(ret_thread, &attributes, run, ctx);
	pthread_attr_destroy(&attributes);
	return error;
}

int hub_thread_start(pthread_t *ret_thread, void *(*run)(void *ctx), void *ctx)
{
	sigset_t all, before;
	int error;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	error = hub_thread_create(ret_thread, 0, run, ctx);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return error == 0 ? 0 : DTSS_E_NOMEM;
}

/* The lock keeps the thread from running before h->thread is set. */
static int hub_start(struct hub *h)
{
	int rc;

	pthread_mutex_lock(&h->lock);
	rc = hub_thread_start(&h->thread, hub_run, h);
	pthread_mutex_unlock(&h->lock);
	return rc;
}

void hub_attach(struct hub *h, uint64_t (*turn)(void *ctx, struct dtss_time now), void *ctx)
{
	pthread_mutex_lock(&h->lock);
	h->turn = turn;
	h->turn_ctx = ctx;
	pthread_mutex_unlock(&h->lock);
}

void hub_poke(struct hub *h)
{
	static const char poke = HUB_POKE;

	(void)!write(h->wake[1], &poke, 1); /* The thread empties the pipe before it can fill up. */
}

int hub_pipe(int fds[2])
{
	int i;

	if (pipe(fds) < 0) {
		fds[0] = fds[1] = -1;
		return DTSS_E_IO;
	}
	for (i = 0; i < 2; i++) {
		(void)fcntl(fds[i], F_SETFL, O_NONBLOCK);
		(void)fcntl(fds[i], F_SETFD, FD_CLOEXEC);
	}
	return 0;
}

void hub_unpipe(int fds[2])
{
	if (fds[0] < 0)
		return;
	close(fds[0]);
	close(fds[1]);
	fds[0] = fds[1] = -1;
}

void hub_clock_init(pthread_condattr_t *ret_clock)
{
	pthread_condattr_init(ret_clock);
#ifndef __APPLE__
	pthread_condattr_setclock(ret_clock, HUB_CLOCK);
#endif
}

struct timespec hub_until(int ms)
{
	struct timespec until;

	clock_gettime(HUB_CLOCK, &until);
	until.tv_sec += ms / 1000;
	until.tv_nsec += ms % 1000 * 1000000L;
	until.tv_sec += until.tv_nsec / 1000000000;
	until.tv_nsec %= 1000000000;
	return until;
}

void hub_destroy(struct hub *h)
{
	dtss_node_close(h->node);
	hub_recycler_clear(&h->recycler);
	hub_attempt_warnings_free(h->attempt_warnings);
	for (struct hub_end *end = h->ends, *next; end != NULL; end = next) {
		next = end->next;
		hub_output_free(end->output);
		free(end);
	}
	hub_outputs_clear(&h->outputs);
	for (struct hub_work *work = h->work, *next; work != NULL; work = next) {
		next = work->next;
		free(work);
	}
	hub_waiters_drop(h);
	hub_unpipe(h->wake);
	hub_unpipe(h->tell);
	free((void *)h->tags);
	free(h->zone);
	pthread_cond_destroy(&h->came);
	pthread_cond_destroy(&h->stored);
	pthread_condattr_destroy(&h->clock);
	pthread_mutex_destroy(&h->handler_waits.lock);
	pthread_mutex_destroy(&h->lock);
	free(h);
}

int hub_timer_has_expired(void *ctx)
{
	struct hub_timer *timer = ctx;
	const uint64_t limit_ms = timer->limit->ms(timer->limit->ctx), now_ns = dtss_now().mono_ns;

	if (limit_ms == 0)
		timer->since_ns = 0;
	else if (timer->since_ns == 0)
		timer->since_ns = now_ns;
	return limit_ms != 0 && (now_ns - timer->since_ns) / NS_PER_MS >= limit_ms;
}

int hub_open_node(struct hub *h, const struct hub_config *cfg, struct dtss_node **ret_node, char *message)
{
	const struct dtss_mem mem = hub_recycler_mem(&h->recycler);
	struct dtss_node_config node = { .size = sizeof node };
	struct hub_timer timer = { .limit = &h->limit };
	int rc;

	node.wire = cfg->wire;
	node.mem = cfg->wire != NULL ? &mem : NULL;
	node.path = cfg->wire == NULL ? cfg->path : NULL;
	node.token = cfg->token;
	node.worker = cfg->worker;
	node.zone = hub_zone;
	node.zone_ctx = &h->zone;
	node.reason = cfg->reason;
	node.message = message;
	node.message_cap = message != NULL ? HUB_MESSAGE_MAX : 0;
	rc = dtss_private_open(ret_node, &node, dtss_now(), h->limit.ms != NULL ? hub_timer_has_expired : NULL, &timer);
	if (rc < 0)
		*ret_node = NULL;
	else
		dtss_private_delay_starts(*ret_node, HUB_BRIEF_MS);
	return rc;
}

/* Without its node: what hub_destroy() undoes. */
static struct hub *hub_new(void)
{
	struct hub *h = calloc(1, sizeof *h);

	if (h == NULL)
		return NULL;
	h->wake[0] = h->wake[1] = h->tell[0] = h->tell[1] = -1;
	h->work_last = &h->work;
	h->ends_last = &h->ends;
	hub_clock_init(&h->clock);
	pthread_mutex_init(&h->lock, NULL);
	pthread_mutex_init(&h->handler_waits.lock, NULL);
	pthread_cond_init(&h->came, &h->clock);
	pthread_cond_init(&h->stored, &h->clock);
	return h;
}

int hub_open_limited(struct hub **ret_hub, const struct hub_config *cfg, const struct hub_limit *limit, char *message)
{
	struct hub *h = hub_new();
	int rc;

	rc = h != NULL ? hub_outputs_init(&h->outputs, cfg->token) : DTSS_E_NOMEM;
	if (rc == 0)
		rc = hub_pipe(h->wake);
	if (rc < 0 && cfg->wire != NULL)
		cfg->wire->ops->close(cfg->wire);
	if (h == NULL)
		return rc;
	h->limit = *limit;
	if (rc == 0)
		rc = hub_open_node(h, cfg, &h->node, message);
	if (rc == 0)
		rc = hub_start(h);
	if (rc < 0)
		hub_destroy(h);
	else
		*ret_hub = h;
	return rc;
}

int hub_open(struct hub **ret_hub, const struct hub_config *cfg, char *message)
{
	return hub_open_limited(ret_hub, cfg, &(struct hub_limit){ NULL, NULL }, message);
}

void hub_close(struct hub *h)
{
	if (hub_enter(h) < 0)
		return;
	h->closing = 1;
	hub_asks_drop(h, DTSS_E_CLOSED);
	hub_waiters_wake(h);
	pthread_cond_broadcast(&h->came);
	hub_wake(h);
	pthread_mutex_unlock(&h->lock);
	pthread_join(h->thread, NULL);
	dtss_node_close(h->node);
	h->node = NULL;
}

int hub_link_problem(struct hub *h, char *message)
{
	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	snprintf(message, HUB_MESSAGE_MAX, "%s", dtss_private_link_problem(h->node));
	pthread_mutex_unlock(&h->lock);
	return 0;
}

void hub_forked(struct hub *h)
{
	hub_unpipe(h->wake);
	hub_unpipe(h->tell);
}
