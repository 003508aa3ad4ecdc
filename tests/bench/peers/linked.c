/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "bench/bench.h"
#include "bench/peers/support/peer.h"
#include "bench/support/secure.h"
#include <dtss.h>

/*
 * Programs that share the store of a dtssd: each line is a node that is linked to it. A tag brings the tasks of a line to itself:
 * without it they would be spread over all of them, and nobody would have his batch to finish.
 */
struct linked_line {
	struct dtss_node *node;
	char tag[32];
	struct dtss_task_spec specs[PEER_BATCH_MAX];
	char payloads[PEER_BATCH_MAX][PEER_PAYLOAD + 1];
	uint64_t fences[PEER_BATCH_MAX];
	unsigned taken;
};

static int linked_start(struct peer_server *server)
{
	return daemon_dtssd(&server->daemon, strcmp(server->peer->durable, "no") == 0 ? "memory" : "sqlite", NULL);
}

static int linked_open(struct line *line, unsigned batch)
{
	struct linked_line *l = bench_alloc(sizeof *l);
	struct dtss_node_config config = { .size = sizeof config, .slots = batch, .tag_count = 1 };
	const char *tags[1] = { l->tag };

	line->state = l;
	snprintf(l->tag, sizeof l->tag, "line-%u-%u", batch, line->index);
	config.tags = tags;
	config.worker = l->tag;
	return secure_node_open(&l->node, &line->server->daemon, config);
}

static int linked_put(struct line *line, struct linked_line *l, unsigned count)
{
	struct dtss_task_spec *specs = l->specs;
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SUBMIT };
	struct dtss_answer answer = { .size = sizeof answer };
	const char *const tag[1] = { l->tag };

	memset(specs, 0, count * sizeof specs[0]);
	for (unsigned i = 0; i < count; i++) {
		line_payload(line, l->payloads[i]);
		specs[i].size = sizeof specs[i];
		specs[i].payload = l->payloads[i];
		specs[i].payload_len = PEER_PAYLOAD;
		specs[i].tags = tag;
		specs[i].tag_count = 1;
	}
	request.u.submit.specs = specs;
	request.u.submit.count = count;
	if (dtss_node_request(l->node, dtss_now(), &request) != 0)
		return -1;
	while (dtss_node_answer(l->node, &answer) != 1)
		if (dtss_node_run(l->node, 1000) < 0)
			return -1;
	return answer.result;
}

/* Takes them, and tells of their ends together. */
static int linked_work(struct line *line, struct linked_line *l, unsigned count)
{
	struct dtss_work work;
	int rc = 0;

	while (rc >= 0 && l->taken < count) {
		rc = dtss_node_take(l->node, dtss_now(), &work);
		if (rc == 0)
			rc = bench_ns() < line->deadline_ns ? dtss_node_run(l->node, 100) : -1;
		else if (rc == 1 && !work.stop)
			l->fences[l->taken++] = work.fence;
	}
	for (unsigned i = 0; i < l->taken; i++) /* A mistake shows when they are waited for. */
		(void)dtss_node_end(l->node, dtss_now(), l->fences[i], NULL);
	return rc;
}

/* A task counts when its end was acknowledged. */
static int linked_finish(struct line *line, struct linked_line *l)
{
	int rc = 0;

	for (unsigned i = 0; rc >= 0 && i < l->taken; i++) {
		rc = dtss_node_finish(l->node, dtss_now(), l->fences[i], NULL);
		atomic_fetch_add(&line->finished, rc == 0);
	}
	l->taken = 0;
	return rc;
}

static int linked_cycle(struct line *line, unsigned count)
{
	struct linked_line *l = line->state;

	return linked_put(line, l, count) < 0 || linked_work(line, l, count) < 0 || linked_finish(line, l) < 0 ? -1 : 0;
}

/* As with gearmand, which answers no end: the next tasks are put without waiting for the ends of the last. */
static int linked_cycle_pipelined(struct line *line, unsigned count)
{
	struct linked_line *l = line->state;

	return linked_put(line, l, count) < 0 || linked_finish(line, l) < 0 || linked_work(line, l, count) < 0 ? -1 : 0;
}

static void linked_close(struct line *line)
{
	struct linked_line *l = line->state;

	(void)linked_finish(line, l); /* A pipelined cycle leaves its last tasks; a failure shows in their count. */
	dtss_node_close(l->node);
	free(l);
}

#define LINKED(how, last, way)                                                                                         \
	{                                                                                                              \
		.system = "linked", .settings = how, .durable = last, .program = "dtssd",                              \
		.version_option = "--version", .start = linked_start, .open = linked_open, .cycle = way,               \
		.close = linked_close, .own_connection = 1                                                             \
	}

const struct peer peers_linked[] = { LINKED("memory", "no", linked_cycle),
				     LINKED("memory,pipelined", "no", linked_cycle_pipelined),
				     LINKED("sqlite", "yes", linked_cycle),
				     { 0 } };
