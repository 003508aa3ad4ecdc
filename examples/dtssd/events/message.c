/* SPDX-License-Identifier: MIT */
#include "dtssd/events/message.h"

#include <string.h>

int message_take(struct text *text, size_t *at, struct message *ret)
{
	const char *blank = *at < text->len ? memmem(text->bytes + *at, text->len - *at, "\n\n", 2) : NULL;

	if (!blank)
		return 0;
	*ret = (struct message){ "", "", "" };
	for (char *line = text->bytes + *at, *newline; line <= blank; line = newline + 1) {
		newline = memchr(line, '\n', (size_t)(blank + 1 - line));
		*newline = '\0';
		if (strncmp(line, "event: ", strlen("event: ")) == 0)
			ret->event = line + strlen("event: ");
		else if (strncmp(line, "id: ", strlen("id: ")) == 0)
			ret->id = line + strlen("id: ");
		else if (strncmp(line, "data: ", strlen("data: ")) == 0)
			ret->data = line + strlen("data: ");
	}
	*at = (size_t)(blank + 2 - text->bytes);
	return 1;
}
