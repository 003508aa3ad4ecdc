/* SPDX-License-Identifier: MIT */
/* Typed outcomes, and the checks of a graph of tasks. */
#include <dtss.h>
#include <stdio.h>
#include <string.h>

static void outcome(const struct dtss_typed_outcome *typed)
{
	char text[DTSS_DETAIL_LEN_MAX + 1], parsed[DTSS_DETAIL_LEN_MAX + 1];
	struct dtss_typed_outcome copy = { .size = sizeof copy };
	struct dtss_outcome packed;

	printf("pack %d: ", dtss_outcome_pack(typed, &packed, text));
	dtss_outcome_unpack(&packed, &copy, parsed);
	printf("cause %u, exit %d, circumstance %u, delay %u, peak %u, message %s", (unsigned)copy.cause,
	       (int)copy.exit_code, (unsigned)copy.circumstance, (unsigned)copy.delay_ms, (unsigned)copy.peak_kib,
	       copy.message ? copy.message : "-");
	for (size_t i = 0; i < copy.warning_count; i++)
		printf(", warning %s %s", dtss_reason_code(copy.warnings[i].reason), copy.warnings[i].argument);
	printf("\n");
}

static int warn(void *ctx, size_t task, uint32_t reason, const char *message)
{
	printf("%s: task %zu, %s, has a message: %d\n", (char *)ctx, task, dtss_reason_code(reason), message[0] != 0);
	return 0;
}

static void graph(void)
{
	static const char *const argv[] = { "true" };
	const struct dtss_after first[] = { { .task = { DTSS_TASK_SIBLING } } };
	const struct dtss_after last[] = { { .task = { DTSS_TASK_SIBLING + 3 } } };
	const struct dtss_after both[] = { { .task = { DTSS_TASK_SIBLING + 1 } },
					   { .task = { DTSS_TASK_SIBLING + 2 } } };
	const uint8_t notok[] = { DTSS_AFTER_NOTOK };
	struct dtss_task_spec specs[4];
	struct dtss_graph_node nodes[4];
	struct dtss_graph_problem problem;

	for (size_t i = 0; i < 4; i++)
		specs[i] = (struct dtss_task_spec){ .size = sizeof specs[i],
						    .argv = argv,
						    .argc = 1,
						    .after = i == 3 ? both : first,
						    .after_count = i == 3 ? 2 : i > 0 };
	specs[2].after_when = notok;
	printf("check: %d\n", dtss_graph_check(specs, 4, 0, nodes, &problem));
	printf("warn: %d\n", dtss_graph_warn(specs, 4, 0, nodes, warn, "warning"));
	specs[0].after = last;
	specs[0].after_count = 1;
	printf("cycle: %d, ", dtss_graph_check(specs, 4, DTSS_GRAPH_STRICT, nodes, &problem));
	printf("rule %u\n", (unsigned)problem.rule);
}

int main(void)
{
	printf("bits: %d %d\n", dtss_warning_bit(DTSS_WARNING_STALE) == DTSS_WARNING_BIT(DTSS_WARNING_STALE),
	       (int)dtss_warning_bit(DTSS_REASON_HELD));
	outcome(&(struct dtss_typed_outcome){ .size = sizeof(struct dtss_typed_outcome),
					      .cause = DTSS_CAUSE_EXIT,
					      .has_usage = 1,
					      .peak_kib = 2048,
					      .warning_count = 1,
					      .warnings = { { DTSS_WARNING_LEFT_FILES, "model.pt" } } });
	outcome(&(struct dtss_typed_outcome){ .size = sizeof(struct dtss_typed_outcome),
					      .cause = DTSS_CAUSE_EXIT,
					      .exit_code = 1,
					      .circumstance = DTSS_CIRCUMSTANCE_DELAY,
					      .delay_ms = 1500,
					      .message = "busy" });
	graph();
	return 0;
}
