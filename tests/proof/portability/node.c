/* SPDX-License-Identifier: MIT */
/* A node runs one task with the C library alone. Two stores in memory differ, even at the same time and address. */
#include <string.h>
#include <dtss.h>

static int read_identity(struct dtss_store_info *info)
{
	struct dtss_store *store;

	if (dtss_memory_open(&store, NULL) < 0)
		return 0;
	store->ops->info(store, info);
	store->ops->close(store);
	return 1;
}

int main(void)
{
	const struct dtss_time now = { 1, INT64_C(1800000000000000000) };
	const struct dtss_node_config cfg = { .size = sizeof cfg };
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "greet" };
	struct dtss_store_info a = { .size = sizeof a }, b = a;
	struct dtss_node *node;
	struct dtss_work work;
	dtss_task_id id;

	if (!read_identity(&a) || !read_identity(&b) || memcmp(a.identity, b.identity, sizeof a.identity) == 0)
		return 1;
	if (dtss_node_open(&node, &cfg, now) < 0 || dtss_node_submit(node, now, &spec, &id) < 0)
		return 2;
	if (dtss_node_take(node, now, &work) != 1 || dtss_node_finish(node, now, work.fence, NULL) < 0)
		return 3;
	dtss_node_close(node);
	return 0;
}
