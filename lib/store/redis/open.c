/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "store/redis/redis.h"

void rd_log_interrupt(struct replicated_log *base)
{
	struct rd_log *log = (struct rd_log *)base;

	(void)pthread_mutex_lock(&log->lock);
	log->interrupted = 1;
	for (int i = 0; i < REPLICATED_LANES; i++) {
		rd_cancel(&log->lanes[i].server);
		rd_cancel(&log->lanes[i].sentinel);
	}
	(void)pthread_mutex_unlock(&log->lock);
}

void rd_log_close(struct replicated_log *base)
{
	struct rd_log *log = (struct rd_log *)base;

	for (int i = 0; i < REPLICATED_LANES; i++) {
		rd_hang_up(&log->lanes[i].server);
		freeReplyObject(log->lanes[i].reply);
		free(log->lanes[i].entries);
	}
	rd_tls_close(log);
	(void)pthread_mutex_destroy(&log->lock);
	explicit_bzero(&log->url, sizeof log->url);
	free(log);
}

int rd_log_open(struct replicated_log **ret_log, const char *url, const char *password,
		char problem[DTSS_STORE_PROBLEM_MAX])
{
	static const char *const suffixes[RD_KEYS + 1] = { "head", "log", "snapshot", "upload", "events" };
	struct rd_log *log = calloc(1, sizeof *log);
	int error;

	if (log == NULL) {
		(void)snprintf(problem, DTSS_STORE_PROBLEM_MAX, "out of memory");
		return DTSS_E_NOMEM;
	}
	log->base.ops = &rd_log_ops;
	(void)pthread_mutex_init(&log->lock, NULL);
	for (int i = 0; i < REPLICATED_LANES; i++) {
		log->lanes[i].server = (struct rd_conn){ .log = log, .fd = -1, .silence_ms = RD_SILENCE_MS };
		log->lanes[i].sentinel = (struct rd_conn){ .log = log, .fd = -1, .silence_ms = RD_SENTINEL_MS };
	}
	error = rd_url_parse(&log->url, url, password, problem);
	if (error == DTSS_OK && log->url.tls)
		error = rd_tls_open(log, problem);
	if (error < 0) {
		rd_log_close(&log->base);
		return error;
	}
	for (int i = 0; i <= RD_KEYS; i++)
		(void)snprintf(log->keys[i], sizeof log->keys[i], "%s:%s", log->url.prefix, suffixes[i]);
	log->base.pauses_after_loss = log->url.service == NULL; /* Sentinel is there to go on without an operator. */
	if (log->url.service != NULL)
		log->lanes[REPLICATED_LANE_MEMBER].server.silence_ms = RD_WATCH_MS;
	*ret_log = &log->base;
	return DTSS_OK;
}
