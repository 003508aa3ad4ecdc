/* SPDX-License-Identifier: MIT */
#include "dtssd/base/poller.h"

#include <stdlib.h>
#include <sys/epoll.h>
#include <unistd.h>

struct poller {
	int fd;
};

struct poller *poller_open(void)
{
	struct poller *poller = malloc(sizeof *poller);

	if (poller && (poller->fd = epoll_create1(EPOLL_CLOEXEC)) >= 0)
		return poller;
	free(poller);
	return NULL;
}

void poller_close(struct poller *poller)
{
	if (poller)
		close(poller->fd);
	free(poller);
}

static int control(struct poller *poller, int operation, int fd, unsigned events, void *data)
{
	struct epoll_event event = { .data.ptr = data };

	event.events = poller_translate(events, POLLER_IN, EPOLLIN) | poller_translate(events, POLLER_OUT, EPOLLOUT) |
		       poller_translate(events, POLLER_CLOSED, EPOLLRDHUP) |
		       poller_translate(events, POLLER_PEEKS, EPOLLET) |
		       poller_translate(events, POLLER_ONCE, EPOLLONESHOT);
	return epoll_ctl(poller->fd, operation, fd, &event);
}

int poller_add(struct poller *poller, int fd, unsigned events, void *data)
{
	return control(poller, EPOLL_CTL_ADD, fd, events, data);
}

int poller_change(struct poller *poller, int fd, unsigned events, void *data)
{
	return control(poller, EPOLL_CTL_MOD, fd, events, data);
}

void poller_remove(struct poller *poller, int fd)
{
	(void)control(poller, EPOLL_CTL_DEL, fd, 0, NULL);
}

int poller_ready(struct poller *poller, struct poller_event *ret_events, int most)
{
	struct epoll_event ready[POLLER_EVENTS_MAX];
	const int count = epoll_wait(poller->fd, ready, most < POLLER_EVENTS_MAX ? most : POLLER_EVENTS_MAX, 0);

	for (int i = 0; i < count; i++) {
		const uint32_t events = ready[i].events;

		ret_events[i].data = ready[i].data.ptr;
		ret_events[i].events = poller_translate(events, EPOLLIN, POLLER_IN) |
				       poller_translate(events, EPOLLOUT, POLLER_OUT) |
				       poller_translate(events, EPOLLRDHUP, POLLER_CLOSED) |
				       poller_translate(events, EPOLLHUP | EPOLLERR, POLLER_FAILED);
	}
	return count > 0 ? count : 0;
}

int poller_wait(struct poller *poller, long timeout_ns)
{
	struct pollfd input = { .fd = poller->fd, .events = POLLIN };

	return ppoll(&input, 1, &(struct timespec){ .tv_nsec = timeout_ns }, NULL) > 0;
}

void poller_enlist(const struct poller *poller, struct wait_list *list)
{
	if (poller)
		wait_list_add(list, poller->fd, POLLIN);
}

int poller_has_news(const struct poller *poller, const struct wait_list *list)
{
	return poller && wait_list_has_news(list, poller->fd);
}
