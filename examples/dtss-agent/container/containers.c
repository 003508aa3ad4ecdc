/* SPDX-License-Identifier: MIT */
#include "dtss-agent/container/containers.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>
#include "common/log.h"
#include "common/text.h"
#include "dtss-agent/container/program.h"

#define EVENTS_MAX 64 /* per step; the descriptor stays readable if there are more */

/* With "auto", an agent that cannot run containers still runs other tasks. */
static int containers_refuse(const struct containers *all, const char *why)
{
	log_line(all->options->automatic ? LOG_WARNING : LOG_ERROR, "cannot run container tasks: %s", why);
	return !all->options->automatic;
}

/* Returns 0, or -1 after a warning. The user has chosen an engine with DOCKER_HOST, so no other is tried. */
static int containers_find_sockets(struct engine_sockets *sockets)
{
	const char *host = getenv("DOCKER_HOST"), *why;

	if (!host || !host[0]) {
		engine_sockets_usual(sockets, getenv("XDG_RUNTIME_DIR"));
		return 0;
	}
	why = engine_sockets_parse(sockets, host);
	if (why)
		log_line(LOG_WARNING, "cannot run container tasks: DOCKER_HOST=%s: %s", host, why);
	return why ? -1 : 0;
}

int containers_open(struct containers *all, const char *name, const char *work_dir, const char *dir, int other_users)
{
	struct engine_sockets sockets = all->options->sockets;
	struct epoll_event event = { .events = EPOLLIN };
	const char *why;

	if (all->options->automatic ? containers_find_sockets(&sockets) < 0 : sockets.count == 0)
		return 0;
	if (!volume_path_is_plain(dir))
		return containers_refuse(all, "--work-dir and --name must be UTF-8 and contain no colon");
	snprintf(all->bin_dir, sizeof all->bin_dir, "%s/bin", dir);
	if ((why = init_program_install(all->bin_dir, 1)) != NULL)
		return containers_refuse(all, why);
	if (container_engine_init(&all->engine, &sockets, all->options->automatic, other_users) < 0)
		return containers_refuse(all, strerror(errno));
	all->inventory = (struct inventory){ .engine = &all->engine, .agent = name, .work_dir = work_dir };
	all->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	all->enabled = 1;
	if (all->epoll_fd >= 0 && epoll_ctl(all->epoll_fd, EPOLL_CTL_ADD, all->engine.client.fd, &event) == 0)
		return 0;
	why = strerror(errno);
	containers_close(all);
	return containers_refuse(all, why);
}

static void containers_step(struct containers *all, uint64_t now_ns, uint64_t *ret_again_ns)
{
	inventory_step(&all->inventory, now_ns, ret_again_ns);
	container_engine_deadline(&all->engine, ret_again_ns);
}

void containers_close(struct containers *all)
{
	const uint64_t end_ns = dtss_now().mono_ns + REMOVAL_AT_EXIT_MS * NS_PER_MS;
	uint64_t now_ns;

	if (!all->enabled)
		return;
	while (all->inventory.first && container_engine_is_up(&all->engine) && (now_ns = dtss_now().mono_ns) < end_ns) {
		struct pollfd client = { .fd = all->engine.client.fd, .events = POLLIN };
		uint64_t again_ns = end_ns;

		container_engine_step(&all->engine, now_ns);
		containers_step(all, now_ns, &again_ns);
		if (all->inventory.first && again_ns > now_ns)
			(void)poll(&client, 1, (int)((again_ns - now_ns) / NS_PER_MS) + 1);
	}
	if (all->inventory.first)
		log_line(LOG_WARNING, "some stopped containers remain; the agent will remove them on its next start");
	inventory_fini(&all->inventory);
	container_engine_fini(&all->engine);
	if (all->epoll_fd >= 0)
		close(all->epoll_fd);
	all->enabled = 0;
}

void containers_set_store(struct containers *all, const uint8_t identity[DTSS_IDENTITY_LEN])
{
	if (all->enabled)
		text_hex(all->store, identity, DTSS_IDENTITY_LEN);
}

int containers_fd(const struct containers *all)
{
	return all->enabled ? all->epoll_fd : -1;
}

/* Tells the scheduler which container tasks the agent can run now. */
static void containers_advertise(struct containers *all, struct dtss_time now)
{
	uint32_t flags = DTSS_CONTAINERS_RUN;

	if (all->options->host_network)
		flags |= DTSS_CONTAINERS_HOST_NETWORK;
	if (all->options->volume_roots.count > 0)
		flags |= DTSS_CONTAINERS_VOLUMES;
	if (dtss_agent_containers(all->agent, now, container_engine_is_up(&all->engine) ? flags : 0) == 0 ||
	    all->refused)
		return;
	log_line(LOG_ERROR, "cannot run container tasks: there is no room for their tags; give fewer --tags");
	all->refused = 1;
}

void containers_receive(struct containers *all, struct dtss_time now)
{
	struct epoll_event events[EVENTS_MAX];
	int count;

	if (!all->enabled)
		return;
	count = epoll_wait(all->epoll_fd, events, EVENTS_MAX, 0);
	for (int i = 0; i < count; i++)
		if (events[i].data.ptr)
			*(int *)events[i].data.ptr = 1;
	container_engine_step(&all->engine, now.mono_ns);
}

void containers_send(struct containers *all, struct dtss_time now, uint64_t *ret_again_ns)
{
	if (!all->enabled)
		return;
	containers_step(all, now.mono_ns, ret_again_ns);
	containers_advertise(all, now);
}
