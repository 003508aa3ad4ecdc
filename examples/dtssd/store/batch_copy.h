/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_BATCH_COPY_H
#define DTSSD_BATCH_COPY_H

#include <dtss.h>

/* A batch that stays as it is while the engine goes on. Zero to begin; its room is used again, and is to be freed. */
struct batch_copy {
	struct dtss_batch batch;
	void *room;
};

/* DTSS_E_TOO_BIG: it has more than COMMIT_COPY_BYTES_MAX. DTSS_E_NOMEM. */
int batch_copy(struct batch_copy *copy, const struct dtss_batch *batch);

#endif
