/* SPDX-License-Identifier: MIT */
#include "dtssd/base/ring.h"

void ring_init(struct ring *head)
{
	head->prev = head->next = head;
}

int ring_is_empty(const struct ring *head)
{
	return head->next == head;
}

void ring_append(struct ring *head, struct ring *member)
{
	if (member->next)
		return;
	*member = (struct ring){ head->prev, head };
	head->prev->next = member;
	head->prev = member;
}

void ring_remove(struct ring *member)
{
	if (!member->next)
		return;
	member->prev->next = member->next;
	member->next->prev = member->prev;
	*member = (struct ring){ 0 };
}

struct ring *ring_take(struct ring *head)
{
	struct ring *first = head->next;

	if (first == head)
		return NULL;
	ring_remove(first);
	return first;
}
