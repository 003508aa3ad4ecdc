/* SPDX-License-Identifier: MIT */
#include <dtss/error.h>
#include "agent/agent.h"
#include "codec/container.h"
#include "codec/image.h"
#include "codec/outcome.h"

#define CONTAINERS_ALL (DTSS_CONTAINERS_RUN | DTSS_CONTAINERS_HOST_NETWORK | DTSS_CONTAINERS_VOLUMES)

/* The container tags are the last of the agent's tags, and dtss_agent_create() has left room for them. */
int dtss_agent_containers(struct dtss_agent *a, struct dtss_time now, uint32_t flags)
{
	const char *tags[CONTAINER_TAGS_MAX];
	const size_t others = a->tag_count - container_tags(a->containers, tags);

	if ((flags & ~(uint32_t)CONTAINERS_ALL) != 0)
		return DTSS_E_INVALID;
	if (!(flags & DTSS_CONTAINERS_RUN))
		flags = 0;
	if (others + container_tags(flags, tags) > DTSS_WORKER_TAGS_MAX)
		return DTSS_E_TOO_BIG;
	agent_enter(a, now);
	if (flags == a->containers)
		return 0;
	a->containers = flags;
	a->tag_count = others + container_tags(flags, a->tags + others);
	agent_changed(a);
	return 0;
}

int dtss_agent_image(struct dtss_agent *a, uint64_t fence, const char *digest)
{
	struct agent_attempt *t = agent_attempt_find(a, fence);

	if (digest == NULL || !image_is_digest(digest))
		return DTSS_E_INVALID;
	if (t == NULL || !t->given)
		return DTSS_E_NOT_FOUND;
	if (t->started || !agent_attempt_alive(t))
		return DTSS_E_STATE;
	t->outcome.detail = outcome_pack(&(struct dtss_typed_outcome){ .image_digest = digest }, t->detail).detail;
	t->has_image = 1;
	return 0;
}
