/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "node/access/access.h"

/* A token that acts for an owner stores only its own limits. The owner's are added whenever the list is read. */

int token_can_be_owner(const struct dtss_token *token)
{
	return token->principal->role == DTSS_ROLE_SUBMITTER && token->owner == NULL &&
	       !(token->flags & DTSS_TOKEN_REVOKED);
}

static int token_has_name(const void *name, const void *element)
{
	return strcmp(name, (*(const struct dtss_token *const *)element)->principal->name);
}

/* Returns 0 if no queue is left, because an empty list would mean all queues. */
static int token_bind_rights(struct dtss_principal *who, const struct dtss_principal *owner)
{
	const char **queues = (const char **)who->queues;
	size_t count = 0;

	who->users = owner->users;
	who->user_count = owner->user_count;
	if (who->queue_count == 0) {
		who->queues = owner->queues;
		who->queue_count = owner->queue_count;
		return 1;
	}
	for (size_t i = 0; i < who->queue_count; i++)
		if (dtss_principal_may_queue(owner, DTSS_RIGHT_CONTROL, queues[i]))
			queues[count++] = queues[i];
	if (count > 0)
		who->queue_count = count;
	return count > 0;
}

void token_bind_all(const struct dtss_token **list, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		struct dtss_token *token = (struct dtss_token *)list[i];
		const struct dtss_token *const *owner;

		if (token->owner == NULL)
			continue;
		owner = bsearch(token->owner, list, count, sizeof(const struct dtss_token *), token_has_name);
		if (owner == NULL || !token_can_be_owner(*owner) ||
		    !token_bind_rights((struct dtss_principal *)token->principal, (*owner)->principal)) {
			token->flags |= DTSS_TOKEN_SUSPENDED;
			continue;
		}
		token->flags |= (*owner)->flags & DTSS_TOKEN_DEFAULT_USER;
		if ((*owner)->expires_ns != 0 && (token->expires_ns == 0 || (*owner)->expires_ns < token->expires_ns))
			token->expires_ns = (*owner)->expires_ns;
	}
}
