/* SPDX-License-Identifier: MIT */
#include "node/ops/task/image_check.h"

#include "codec/image.h"
#include "core/driver.h"
#include "node/kernel/warn.h"

static int image_may_differ(const struct dtss_node *n, const struct dtss_task_spec *spec)
{
	if (spec->pull != DTSS_PULL_MISSING || dtss_spec_check(spec, NULL) != 0 || !image_is_latest(spec->image))
		return 0;
	return capable_count_for_image(n->sched, spec) > 1;
}

int image_refuse_latest(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count)
{
	if (specs->size < offsetof(struct dtss_task_spec, pull))
		return 0;
	for (size_t i = 0; i < count; i++) {
		const struct dtss_task_spec *theirs = (const void *)((const char *)specs + i * specs->size);
		const struct dtss_problem problem = {
			"image",
			"a version, or --pull always, because each worker would run the latest image that it happens to have",
			i
		};
		struct dtss_task_spec spec;

		if (theirs->size != specs->size)
			return 0; /* The submission reports that. */
		if (theirs->image == NULL || size_import(&spec, sizeof spec, theirs) != 0)
			continue;
		if (image_may_differ(n, &spec) && node_refuse_guess(n, r, &spec, DTSS_WARNING_LITERAL_VALUE, &problem))
			return 1;
	}
	return 0;
}
