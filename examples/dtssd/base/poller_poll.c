/* SPDX-License-Identifier: MIT */
#include "dtssd/base/poller.h"

#include <errno.h>
#include <stdlib.h>
#include "common/clock.h"
#include "common/os/sockets.h"

struct member {
	void *data;
	unsigned events;
	int has_unread; /* 1: its owner leaves bytes in the socket, so waiting for POLLIN would spin. */
};

/* Both arrays are indexed by descriptor. poll() skips the entries of other descriptors, whose fd is -1. */
struct poller {
	struct pollfd *fds;
	struct member *members;
	int end; /* one more than the highest member */
	int cap;
	int turn; /* the descriptor that is reported first next time */
};

struct poller *poller_open(void)
{
	return calloc(1, sizeof(struct poller));
}

void poller_close(struct poller *poller)
{
	if (!poller)
		return;
	free(poller->fds);
	free(poller->members);
	free(poller);
}

static int grow(struct poller *poller, int cap)
{
	struct pollfd *fds = realloc(poller->fds, (size_t)cap * sizeof *fds);
	struct member *members;

	if (!fds)
		return -1;
	poller->fds = fds;
	members = realloc(poller->members, (size_t)cap * sizeof *members);
	if (!members)
		return -1;
	poller->members = members;
	poller->cap = cap;
	return 0;
}

static int is_member(const struct poller *poller, int fd)
{
	return fd >= 0 && fd < poller->end && poller->fds[fd].fd == fd;
}

int poller_add(struct poller *poller, int fd, unsigned events, void *data)
{
	const unsigned wanted = poller_translate(events, POLLER_IN | POLLER_CLOSED, POLLIN) |
				poller_translate(events, POLLER_OUT, POLLOUT);

	if (fd < 0) {
		errno = EBADF;
		return -1;
	}
	if (fd >= poller->cap && grow(poller, 2 * fd + 1) != 0)
		return -1;
	while (poller->end <= fd)
		poller->fds[poller->end++] = (struct pollfd){ .fd = -1 };
	poller->fds[fd] = (struct pollfd){ .fd = fd, .events = (short)wanted };
	poller->members[fd] = (struct member){ .data = data, .events = events };
	return 0;
}

int poller_change(struct poller *poller, int fd, unsigned events, void *data)
{
	if (is_member(poller, fd))
		return poller_add(poller, fd, events, data);
	errno = ENOENT;
	return -1;
}

void poller_remove(struct poller *poller, int fd)
{
	if (is_member(poller, fd))
		poller->fds[fd] = (struct pollfd){ .fd = -1 };
	while (poller->end > 0 && poller->fds[poller->end - 1].fd < 0)
		poller->end--;
}

/* Returns the events to report after poll(). */
static unsigned take_events(struct poller *poller, int fd)
{
	struct member *member = &poller->members[fd];
	const unsigned found = (unsigned short)poller->fds[fd].revents;
	const int is_read = (member->events & POLLER_IN) && !(member->events & POLLER_PEEKS);
	unsigned events = poller_translate(found, POLLIN, POLLER_IN) | poller_translate(found, POLLOUT, POLLER_OUT);

	if (found && (member->events & POLLER_CLOSED) && socket_peer_has_closed(fd))
		events |= POLLER_CLOSED;
	events = (events & member->events) | poller_translate(found, POLLHUP | POLLERR, POLLER_FAILED);
	member->has_unread = (found & POLLIN) && !is_read;
	if (found & POLLNVAL)
		events = 0;
	if ((found & POLLNVAL) || (events && (member->events & POLLER_ONCE)))
		poller_remove(poller, fd);
	return events;
}

int poller_ready(struct poller *poller, struct poller_event *ret_events, int most)
{
	const int end = poller->end, first = poller->turn;
	int count = 0;

	if (end == 0 || poll(poller->fds, (nfds_t)end, 0) < 0)
		return 0;
	for (int i = 0; i < end && count < most && count < POLLER_EVENTS_MAX; i++) {
		const int fd = (first + i) % end;
		const unsigned events = is_member(poller, fd) ? take_events(poller, fd) : 0;

		if (events == 0)
			continue;
		ret_events[count++] = (struct poller_event){ poller->members[fd].data, events };
		poller->turn = fd + 1;
	}
	return count;
}

int poller_wait(struct poller *poller, long timeout_ns)
{
	return poll(poller->fds, (nfds_t)poller->end, (int)(((uint64_t)timeout_ns + NS_PER_MS - 1) / NS_PER_MS)) > 0;
}

void poller_enlist(const struct poller *poller, struct wait_list *list)
{
	for (int fd = 0; poller && fd < poller->end; fd++)
		if (is_member(poller, fd) && poller->members[fd].has_unread)
			list->is_incomplete = 1;
		else
			wait_list_add(list, poller->fds[fd].fd, poller->fds[fd].events);
}

/* Searching the list would cost more than asking the kernel again. */
int poller_has_news(const struct poller *poller, const struct wait_list *list)
{
	(void)list;
	return poller && poller->end > 0;
}
