/* SPDX-License-Identifier: MIT */
#ifndef AGENT_PROGRESS_H
#define AGENT_PROGRESS_H

#include "common/step.h"
#include "dtss-agent/net/post.h"

/* Forwards the latest text of `dtss progress` to the scheduler, and repeats it for a scheduler that has restarted. */
struct progress_feed {
	char text[STEP_PROGRESS_MAX + 1]; /* "": the task has reported none */
	int changed;                      /* since it was sent */
	uint64_t sent_ns;
	struct post post;
};

/* Returns NULL, or why the text is refused. */
const char *progress_note(struct progress_feed *p, const char *text, size_t len);
/* Lowers *ret_again_ns to the time at which it needs the next call. */
void progress_step(struct progress_feed *p, struct post_client *client, const char *log_path, uint64_t now_ns,
		   uint64_t *ret_again_ns);

#endif
