/* SPDX-License-Identifier: MIT */
/* With LD_PRELOAD, makes libraft 0.22.1 return a copy of the array of new entries, as its later commits do. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dlfcn.h>
#include <raft.h>
#include <string.h>

int raft_step(struct raft *r, struct raft_event *event, struct raft_update *update)
{
	int (*step)(struct raft *, struct raft_event *, struct raft_update *);
	int status;

	*(void **)&step = dlsym(RTLD_NEXT, "raft_step");
	status = step(r, event, update);
	if (status == 0 && (update->flags & RAFT_UPDATE_ENTRIES)) {
		size_t size = update->entries.n * sizeof *update->entries.batch;

		update->entries.batch = memcpy(raft_malloc(size), update->entries.batch, size);
	}
	return status;
}
