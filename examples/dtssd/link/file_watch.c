/* SPDX-License-Identifier: MIT */
#include "dtssd/link/file_watch.h"

#include "common/log.h"

int file_watch_check(struct file_watch *w, int has_new_client)
{
	struct dtss_store_info info = { .size = sizeof info };

	/* While the store has a descriptor, a thread is committing. Asking would wait for it, and the commit checks too. */
	if (w->replaced || (!has_new_client && w->store->ops->fd(w->store) >= 0))
		return w->replaced;
	w->replaced = w->store->ops->info(w->store, &info) == DTSS_E_REPLACED;
	if (w->replaced)
		log_line(LOG_ERROR, "the store %s was removed or replaced while it was in use; exiting", w->file);
	return w->replaced;
}
