/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_REPLAY_H
#define DTSS_NODE_REPLAY_H

#include <dtss/trace.h>
#include "base/check.h"
#include "codec/trace.h"
#include "core/driver.h"

#define REPLAY_VERSION_MAX 64

struct dtss_replay {
	struct dtss_mem mem;
	struct dtss_sched *sched; /* NULL: no segment was begun */
	struct dtss_replay_info info;
	char version[REPLAY_VERSION_MAX];
	int broken;      /* 1: what follows an error means nothing */
	int continues;   /* 1: the next mark is of the engine before, too */
	uint64_t digest; /* of which this is the digest */
	uint8_t *specs;  /* of a submit: how many there are stands in spec_count */
	size_t spec_cap;
	size_t spec_len;
	size_t spec_count;
	uint64_t *hashes; /* for what their keys stand; NULL: for themselves */
	size_t hash_count;
	int partial; /* 1: the frame was not the last of its submit */
};

static inline int replay_whole(struct wire_in *in) /* nothing may be left over */
{
	return wire_close(in) == DTSS_OK;
}

/* replay_submit.c */
int replay_submit(struct dtss_replay *r, struct wire_in *in, uint32_t flags);
int replay_hashes(struct dtss_replay *r, struct wire_in *in);
void replay_drop_hashes(struct dtss_replay *r);
/* To be freed; what became of the tasks that it waits for is in it. */
int replay_spec(struct dtss_replay *r, struct wire_in *in, struct dtss_task_spec **ret_spec);

/* replay_verb.c. Its result. What it was given does not fit: then in has failed, or something is left of it. */
int replay_verb(struct dtss_replay *r, uint32_t kind, struct wire_in *in, uint32_t flags);

/* replay_mail.c */
int replay_wait(struct dtss_replay *r, struct wire_in *in);
int replay_send(struct dtss_replay *r, struct wire_in *in);
int replay_step_recorded(struct dtss_replay *r, struct wire_in *in);
int replay_steps_begin(struct dtss_replay *r, struct wire_in *in);
int replay_submission(struct dtss_replay *r, struct wire_in *in);

/* replay_retry.c */
int replay_retry(struct dtss_replay *r, struct wire_in *in);
int replay_again(struct dtss_replay *r, struct wire_in *in);
int replay_blame(struct dtss_replay *r, struct wire_in *in);

#endif
