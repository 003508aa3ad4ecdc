/* SPDX-License-Identifier: MIT */
#include "dtssd/base/proxy_worker.h"

#include "common/names.h"

int worker_is_proxy(const struct dtss_worker_view *worker)
{
	return names_include(worker->tags, worker->tag_count, LEASE_TAG);
}
