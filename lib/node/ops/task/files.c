/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "codec/spec_files.h"
#include "node/ops/ops.h"

/* File contents never pass through the node. It only refuses tasks whose files its server could not store. */

int dtss_node_files(struct dtss_node *node, const char *expected)
{
	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (node->cfg.wire != NULL)
		return DTSS_E_UNSUPPORTED;
	node->ops->has_files = expected == NULL;
	if (node->cluster != NULL && expected == NULL)
		node->cluster->storage.is_here = 1;
	(void)snprintf(node->ops->files_expected, sizeof node->ops->files_expected, "%s",
		       expected != NULL ? expected : "");
	return 0;
}

int node_files_refuse(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count)
{
	struct dtss_problem problem = { NULL, n->ops->files_expected, 0 };
	struct dtss_task_spec spec;

	if (specs->size <= offsetof(struct dtss_task_spec, artifact_count) ||
	    (specs->size != sizeof spec && spec_resolve(&spec, specs) != 0))
		return 0;
	for (; problem.index < count; problem.index++) {
		const struct dtss_task_spec *one = (const void *)((const char *)specs + problem.index * specs->size);

		if (!spec_has_files(one))
			continue;
		problem.field = one->artifact_count > 0 ? "artifacts" : "uploads";
		if (n->ops->has_files || (r->answer.type == DTSS_REQUEST_SUBMIT && node_submit_adds(n, one, 1) <= 0))
			continue; /* A repeated key still finds its task. */
		if (problem.expected[0] == '\0')
			problem.expected = "a scheduler that stores files, such as dtssd";
		node_answer_problem(n, r, DTSS_E_UNSUPPORTED, &problem);
		return 1;
	}
	return 0;
}
