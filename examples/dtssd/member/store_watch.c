/* SPDX-License-Identifier: MIT */
#include "dtssd/member/store_watch.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <dtss/private/losses.h>
#include "common/clock.h"
#include "common/log.h"
#include "common/os/libc.h"

#define PRUNE_PERCENT 90 /* of the size limit; the node starts to prune above it */
#define WARN_PERCENT 75  /* Pruning ends at 80%, so the warning stays while it recurs. */
#define AHEAD_CHECK_MS 1000

const char *store_limit_name(struct dtss_node *node, const struct dtss_store_info *info)
{
	struct dtss_cluster cluster = { .size = sizeof cluster };
	uint64_t configured = DTSS_REPLICATED_BYTES_DEFAULT;

	if (dtss_node_cluster(node, &cluster, NULL) != 0)
		return "store_bytes_max";
	for (size_t i = 0; i < cluster.setting_count; i++)
		if (strcmp(cluster.settings[i].name, "store_bytes_max") == 0)
			configured = strtoull(cluster.settings[i].value, NULL, 10);
	return info->bytes_max < configured ? "Redis's maxmemory, of which the limit is a quarter" : "store_bytes_max";
}

static void watch_pruning(struct store_watch *w, struct dtss_node *node, const struct dtss_store_info *info,
			  int leading, uint64_t now_ns)
{
	if (!leading || info->bytes <= info->bytes_max / 100 * PRUNE_PERCENT) {
		w->pruning = 0;
	} else if (!w->pruning && now_ns >= w->pruning_log_ns) {
		log_line(
			LOG_WARNING,
			"the store is above %d%% of its size limit of %" PRIu64 " bytes; removing the oldest finished "
			"tasks and their output, unless a setting keeps them longer than the default, and if necessary the oldest "
			"records of runs whose tasks are gone, which a backfill can then repeat; "
			"idempotency keys are limited to a third of the store; to keep more, raise %s",
			PRUNE_PERCENT, info->bytes_max, store_limit_name(node, info));
		w->pruning = 1;
		w->pruning_log_ns = now_ns + OUTAGE_LOG_MS * NS_PER_MS;
	}
}

static void watch_logs(struct store_watch *w, struct dtss_node *node, const struct dtss_store_info *info)
{
	if (w->drops_logs || dtss_private_losses(node)->logs == 0)
		return;
	log_line(LOG_WARNING,
		 "the store is near its size limit, so the logs of some jobs are dropped; such jobs have the warning "
		 "dropped_logs; log less, or raise %s",
		 store_limit_name(node, info));
	w->drops_logs = 1;
}

static void watch_full(struct store_watch *w, struct dtss_node *node, const struct dtss_store_info *info,
		       uint64_t now_ns)
{
	if (info->bytes < info->bytes_max) {
		if (w->full_logged)
			log_line(LOG_INFO, "the store is below its size limit again");
		w->full_logged = 0;
		w->size_warning[0] = '\0';
		if (info->bytes > info->bytes_max / 100 * WARN_PERCENT)
			snprintf(
				w->size_warning, sizeof w->size_warning,
				"the store is above %d%% of its size limit; above %d%%, the oldest finished tasks are "
				"removed early, unless a setting keeps them longer than the default; a full store rejects "
				"new tasks; raise %s",
				WARN_PERCENT, PRUNE_PERCENT, store_limit_name(node, info));
		return;
	}
	snprintf(w->size_warning, sizeof w->size_warning,
		 "the store has reached its size limit of %" PRIu64
		 " bytes; unless removing finished tasks makes room, "
		 "new tasks and output are rejected; cancel tasks, or raise %s",
		 info->bytes_max, store_limit_name(node, info));
	if (w->full_logged || now_ns < w->full_log_ns)
		return;
	log_line(LOG_WARNING, "%s", w->size_warning);
	w->full_logged = 1;
	w->full_log_ns = now_ns + OUTAGE_LOG_MS * NS_PER_MS;
}

/* Of the shared stores, only Redis can have the class D0. */
static void watch_durability(struct store_watch *w, const struct dtss_store_info *info)
{
	if (info->durability != DTSS_DURABILITY_D0) {
		if (w->durability_warning)
			log_line(LOG_INFO, "the store's durability class is above D0 again");
		w->durability_warning = NULL;
		w->was_persistent = 1;
	} else if (w->was_persistent && !w->durability_warning) {
		w->durability_warning =
			"the store's durability class has dropped to D0: Redis now has an allkeys maxmemory-policy, or "
			"no persistence; with such a policy, Redis can evict the store and no scheduler can start, so set "
			"it to noeviction; see dtss_redis(7)";
		log_line(LOG_WARNING, "%s", w->durability_warning);
	}
}

static void watch_ahead(struct store_watch *w, uint64_t now_ns)
{
	struct stat st;

	if (!w->ahead_path[0] || now_ns < w->ahead_check_ns)
		return;
	w->ahead_check_ns = now_ns + AHEAD_CHECK_MS * NS_PER_MS;
	if (stat(w->ahead_path, &st) != 0 || (stat_modified(&st).tv_sec == w->ahead_changed.tv_sec &&
					      stat_modified(&st).tv_nsec == w->ahead_changed.tv_nsec))
		return;
	w->ahead_changed = stat_modified(&st);
	log_line(
		LOG_WARNING,
		"a replica with changes that the store's log has lost was set aside as %s; restore it with dtss store restore, "
		"or remove it; see dtss_stores(7)",
		w->ahead_path);
}

void store_watch_update(struct store_watch *w, struct dtss_node *node, const struct dtss_store_info *info, int leading,
			uint64_t now_ns)
{
	if (info->bytes_max == 0) /* Only Redis and Raft have a limit, and none of this applies to other stores. */
		return;
	watch_pruning(w, node, info, leading, now_ns);
	watch_logs(w, node, info);
	watch_full(w, node, info, now_ns);
	watch_durability(w, info);
	watch_ahead(w, now_ns);
}
