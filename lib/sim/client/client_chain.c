/* SPDX-License-Identifier: MIT */
#include "sim/client/client_chain.h"

#define CHAIN_LINKS 4
#define CHAIN_WAIT_NS (40 * SIM_S) /* The last link waits for much longer than retention keeps a task. */
#define CHAIN_EPOCH_NS INT64_C(1700000000000000000)

int client_chain_replaces(const struct sim *s, const struct sim_call *call)
{
	const int has_room = call->index < 200;

	return client_retains(s) && s->sched_cfg.seed % 2 == 0 && call->more == RUN_LIST && call->index % 5 == 0 &&
	       has_room;
}

int client_chain_deliver(struct sim *s, uint32_t scheduler, struct dtss_request *r)
{
	static const char *const names[CHAIN_LINKS] = { "c0", "c1", "c2", "c3" };
	static const char work[250] = "works"; /* The length of the payload decides how long a task runs. */
	static const struct dtss_pair refused = { "dtss:refused", "key: already used" };
	struct dtss_task_spec specs[CHAIN_LINKS + 1];
	struct dtss_after after[CHAIN_LINKS];

	for (size_t i = 0; i < CHAIN_LINKS; i++) {
		specs[i] = (struct dtss_task_spec){ .size = sizeof *specs,
						    .name = names[i],
						    .payload = work,
						    .payload_len = 1,
						    .after = i > 0 ? &after[i - 1] : NULL,
						    .after_count = i > 0,
						    .retry.lost_max = 1000 };
		after[i] = (struct dtss_after){ .task = { DTSS_TASK_SIBLING + i } };
	}
	if (s->clients[0].walls_agree)
		specs[CHAIN_LINKS - 1].not_before_ns = CHAIN_EPOCH_NS + (int64_t)(s->true_ns + CHAIN_WAIT_NS);
	else
		specs[CHAIN_LINKS - 1].payload_len = sizeof work;
	specs[CHAIN_LINKS] = (struct dtss_task_spec){
		.size = sizeof *specs, .name = "r", .flags = DTSS_SPEC_HELD, .labels = &refused, .label_count = 1
	};
	r->type = DTSS_REQUEST_SUBMIT;
	r->u.submit.specs = specs;
	r->u.submit.count = CHAIN_LINKS + 1;
	return link_request(s, scheduler, r);
}
