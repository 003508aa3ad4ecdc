/* SPDX-License-Identifier: MIT */
#include "bench/swarm/swarm.h"

#include <signal.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include "bench/support/daemon.h"
#include "bench/swarm/drone.h"

#define FILES_SPARE 64
#define EVENTS 256
#define SWEEP_MS 5
#define NS_PER_MS UINT64_C(1000000)

/* The times are kept apart from the agents, so that a sweep touches little memory. */
static void swarm_serve(struct swarm *s, size_t first, size_t count)
{
	struct drone *drones = bench_alloc(count * sizeof *drones);
	uint64_t *next_ns = bench_alloc(count * sizeof *next_ns), sweep_ns = 0;
	int epoll = epoll_create1(EPOLL_CLOEXEC), orders = 0;

	for (size_t i = 0; i < count; i++)
		drone_open(&drones[i], s, (unsigned)(first + i), epoll);
	for (;;) {
		struct epoll_event events[EVENTS];
		int ready = epoll_wait(epoll, events, EVENTS, SWEEP_MS), before = orders;
		uint64_t now_ns;

		for (int i = 0; i < ready; i++) {
			struct drone_socket *socket = events[i].data.ptr;

			drone_event(socket, events[i].events);
			next_ns[socket->drone - drones] = drone_step(socket->drone);
		}
		now_ns = dtss_now().mono_ns;
		if (now_ns < sweep_ns)
			continue;
		sweep_ns = now_ns + SWEEP_MS * NS_PER_MS;
		orders = s->hold_batches + 2 * s->release_pins;
		for (size_t i = 0; i < count; i++)
			if (next_ns[i] <= now_ns || orders != before)
				next_ns[i] = drone_step(&drones[i]);
	}
}

struct swarm *swarm_start(size_t agents, unsigned port, unsigned other_port)
{
	struct swarm *s = mmap(NULL, sizeof *s, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	size_t each = (files_raise() - FILES_SPARE) / 2; /* An agent has up to two connections. */

	bench_must(s == MAP_FAILED ? DTSS_E_NOMEM : 0, "mapping the counters");
	bench_must(agents > each * SWARM_PROCESSES_MAX ? DTSS_E_FULL : 0, "the limit of open files");
	s->ports[0] = port;
	s->ports[1] = other_port;
	s->hold_batches = 1;
	each = agents / ((agents + each - 1) / each) + 1;
	for (size_t first = 0; first < agents; first += each) {
		pid_t pid = fork();

		bench_must(pid < 0 ? DTSS_E_NOMEM : 0, "starting the agents");
		if (pid == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0)
			swarm_serve(s, first, agents - first < each ? agents - first : each);
		if (pid == 0)
			_exit(1);
		s->children[s->child_count++] = pid;
	}
	return s;
}

void swarm_check(const struct swarm *s)
{
	for (size_t i = 0; i < s->child_count; i++)
		bench_must(waitpid(s->children[i], NULL, WNOHANG) == 0 ? 0 : DTSS_E_STATE, "the agents have ended");
}

void swarm_stop(struct swarm *s)
{
	for (size_t i = 0; i < s->child_count; i++) {
		(void)kill(s->children[i], SIGKILL);
		(void)waitpid(s->children[i], NULL, 0);
	}
	(void)munmap(s, sizeof *s);
}
