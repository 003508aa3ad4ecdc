/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "bench/peers/support/peer.h"
#include "bench/support/run.h"

/*
 * dtssd and what else one might keep tasks in, each as a server on loopback: put, take, finish, over the same number of
 * connections, one task at a time or in batches.
 */
#define MEASURE_MS 2000

/* With --quick. */
#define QUICK_LINES 2
#define QUICK_BATCH 5

/* What programs that are linked to dtssd did with the same batch: [0] in memory, [1] durable. */
struct peers {
	struct bench_run *run;
	double ours[2][2];
};

/* The first word of what it says that has a digit in front, or behind "v=". */
static void version_of(const struct peer *peer, char *version, size_t cap)
{
	const char *program = program_find(peer->program);
	char command[600], line[256] = "";
	FILE *out;

	snprintf(command, sizeof command, "'%s' %s 2>&1", program, peer->version_option);
	out = popen(command, "r");
	while (out && fgets(line, sizeof line, out) && line[0] == '\n')
		continue;
	if (out)
		pclose(out);
	snprintf(version, cap, "?");
	for (char *word = strtok(line, " \n"); word; word = strtok(NULL, " \n")) {
		const char *number = strncmp(word, "v=", 2) == 0 ? word + 2 : word;

		if (number[0] >= '0' && number[0] <= '9') {
			snprintf(version, cap, "%s", number);
			break;
		}
	}
}

static void peer_row(struct peers *p, const struct peer *peer, const char *version, unsigned batch, struct measured m)
{
	int durable = strcmp(peer->durable, "no") != 0, batched = batch > 1;
	double per_s = m.tasks_per_s;

	if (strcmp(peer->system, "linked") == 0 && p->ours[durable][batched] == 0)
		p->ours[durable][batched] = per_s;
	bench_row(p->run);
	bench_text(p->run, "system", peer->system);
	bench_text(p->run, "version", version);
	bench_text(p->run, "settings", peer->settings);
	bench_text(p->run, "durable", peer->durable);
	bench_count(p->run, "connections", bench_quick(p->run) ? QUICK_LINES : PEER_LINES_MAX);
	bench_count(p->run, "batch", batch);
	bench_figure(p->run, "tasks_per_s", per_s);
	bench_figure(p->run, "ratio_peer", per_s > 0 ? p->ours[durable][batched] / per_s : 0);
	bench_figure(p->run, "server_cpu_ns", m.server_cpu_ns);
	bench_figure(p->run, "client_cpu_ns", m.client_cpu_ns);
}

/* "redis" is all of its rows, and "redis-yes-batched" those that are durable and batched: one can be profiled alone. */
static int peer_wanted(struct peers *p, const struct peer *peer, int batched)
{
	char row[64];

	snprintf(row, sizeof row, "%s-%s-%s", peer->system, peer->durable, batched ? "batched" : "single");
	return bench_case(p->run, row) | bench_case(p->run, peer->system);
}

static int peer_measure(struct peers *p, const struct peer *peer)
{
	struct peer_server server = { .peer = peer };
	char version[32];
	int rc = 0;

	if (!program_find(peer->program))
		return bench_fail(p->run, "%s was not found; run make deps-peers", peer->program);
	version_of(peer, version, sizeof version);
	if (peer->start(&server) != 0) {
		daemon_tell(&server.daemon);
		rc = bench_fail(p->run, "%s (%s) did not start", peer->system, peer->settings);
	}
	for (int i = 0; rc == 0 && i < 2; i++) {
		unsigned batch = i == 0              ? 1 :
				 bench_quick(p->run) ? QUICK_BATCH :
				 peer->batch         ? peer->batch :
						       PEER_BATCH_MAX;
		struct measured m;

		if (!peer_wanted(p, peer, i))
			continue;
		m = bench_quick(p->run) ? peer_run(&server, batch, QUICK_LINES, 50) :
					  peer_run(&server, batch, PEER_LINES_MAX, MEASURE_MS);
		if (m.tasks_per_s < 0)
			rc = bench_fail(p->run, "%s (%s) refused what it was asked, or hung up", peer->system,
					peer->settings);
		else
			peer_row(p, peer, version, batch, m);
	}
	daemon_stop(&server.daemon);
	bench_dir_remove(server.daemon.dir);
	return rc;
}

static int peers(struct bench_run *run)
{
	struct peers p = { .run = run };
	int rc = 0;

	for (const struct peer *const *list = peer_lists; *list; list++)
		for (const struct peer *peer = *list; peer->system; peer++)
			if ((peer_wanted(&p, peer, 0) || peer_wanted(&p, peer, 1)) && peer_measure(&p, peer) != 0)
				rc = -1;
	return rc;
}

static const struct bench bench_peers = { "peers", "put, take, finish: dtssd beside other systems",
					  "SYSTEM, SYSTEM-DURABLE-single, SYSTEM-DURABLE-batched", peers };

const struct bench *const bench_list[] = { &bench_peers, NULL };
