/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/progress.h"

#include <stdio.h>
#include <string.h>
#include "common/limits.h"
#include "dtss-agent/base/limits.h"

const char *progress_note(struct progress_feed *p, const char *text, size_t len)
{
	if (len > STEP_PROGRESS_MAX)
		return "the progress message is too long";
	memcpy(p->text, text, len);
	p->text[len] = '\0';
	p->changed = 1;
	return NULL;
}

/* A failed request needs no handling, because the next repetition replaces it. */
void progress_step(struct progress_feed *p, struct post_client *client, const char *log_path, uint64_t now_ns,
		   uint64_t *ret_again_ns)
{
	const uint64_t gap_ms = p->changed ? DTSS_PROGRESS_GAP_MS : DTSS_PROGRESS_REPEAT_MS;
	uint64_t due_ns = p->sent_ns + gap_ms * NS_PER_MS;
	char path[PATH_LEN_MAX], *body;

	if (!p->text[0] || p->post.state == POST_BUSY)
		return;
	p->post.state = POST_IDLE;
	if (now_ns >= due_ns) {
		body = strdup(p->text);
		snprintf(path, sizeof path, "%s&stream=progress", log_path);
		if (body)
			(void)post_begin(client, &p->post, path, POST_BYTES, body, strlen(p->text), POST_TIMEOUT_MS);
		p->changed = 0;
		p->sent_ns = now_ns;
		due_ns = now_ns + DTSS_PROGRESS_REPEAT_MS * NS_PER_MS;
	}
	if (due_ns < *ret_again_ns)
		*ret_again_ns = due_ns;
}
