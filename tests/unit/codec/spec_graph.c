/* SPDX-License-Identifier: MIT */
/* The data that dtss_graph_check() reports. story/grpc_graphs gives bad graphs to every interface. */
#include <check.h>
#include <dtss/error.h>
#include <dtss/graph.h>
#include <string.h>

Suite *suite_unit_spec_graph(void);

static const struct dtss_pair in_g = { "group", "g" };

/* The task "b" waits for the existing task 7, and for "a" or the position given. The task "j" joins "b". */
static const struct {
	struct dtss_task_spec a, b;
	uint8_t when, position;
	uint32_t flags, rule;
} graphs[] = {
	{ .position = 3, .rule = DTSS_GRAPH_UNKNOWN },
	{ .position = 1, .rule = DTSS_GRAPH_CYCLE },
	{ .a = { .after_group = "g" }, .flags = DTSS_GRAPH_ONE_GROUP, .rule = DTSS_GRAPH_AFTER_FINAL },
	{ .a = { .after_group = "g", .labels = &in_g, .label_count = 1 }, .b = { .label_count = 1 } },
	{ .a = { .after_group = "g" }, .b = { .labels = &in_g, .label_count = 1 } },
	{ .a = { .after_group = "g", .labels = &in_g, .label_count = 1 },
	  .b = { .after_group = "g", .labels = &in_g, .label_count = 1 } },
	{ .when = DTSS_AFTER_EACH, .rule = DTSS_GRAPH_EACH_OF_SINGLE },
	{ .a = { .array = "1-2" },
	  .when = DTSS_AFTER_ITEMS,
	  .flags = DTSS_GRAPH_STRICT,
	  .rule = DTSS_GRAPH_ITEMS_OF_ARRAY },
	{ .a = { .array = "1-2" }, .when = DTSS_AFTER_ITEMS },
	{ .when = DTSS_AFTER_ITEMS, .flags = DTSS_GRAPH_STRICT, .rule = DTSS_GRAPH_ITEMS_WITHOUT_COMMAND },
	{ .a = { .run_if = "x" },
	  .when = DTSS_AFTER_STARTED,
	  .flags = DTSS_GRAPH_STRICT,
	  .rule = DTSS_GRAPH_STARTED_CONDITION },
	{ .when = DTSS_AFTER_EXCEPT, .flags = DTSS_GRAPH_STRICT, .rule = DTSS_GRAPH_EXCEPT_JOINED },
	{ .when = DTSS_AFTER_ANY, .flags = DTSS_GRAPH_STRICT },
};

START_TEST(the_task_the_dependency_and_the_rule_are_data)
{
	const struct dtss_after after[] = { { .task = { 7 } },
					    { .task = { DTSS_TASK_SIBLING + graphs[_i].position } } };
	const struct dtss_after joined = { .task = { DTSS_TASK_SIBLING + 1 } };
	const uint8_t whens[] = { DTSS_AFTER_OK, graphs[_i].when }, join = DTSS_AFTER_JOIN;
	struct dtss_task_spec specs[] = { graphs[_i].a,
					  graphs[_i].b,
					  { .after = &joined, .after_count = 1, .after_when = &join } };
	struct dtss_graph_problem problem = { 0 };
	struct dtss_graph_node nodes[3];
	char text[8];

	specs[0].size = specs[1].size = specs[2].size = sizeof *specs;
	specs[1].after = after;
	specs[1].after_when = whens;
	specs[1].after_count = 2;
	ck_assert_int_eq(dtss_graph_check(specs, 3, graphs[_i].flags, nodes, &problem),
			 graphs[_i].rule ? DTSS_E_INVALID : 0);
	ck_assert_uint_eq(problem.rule, graphs[_i].rule);
	if (problem.rule == 0) {
		ck_assert(nodes[1].leads_to_join && !nodes[2].leads_to_join);
		ck_assert_int_eq(nodes[0].leads_to_join, graphs[_i].when != DTSS_AFTER_ANY);
		ck_assert_int_eq(dtss_graph_check(specs, 3, 4, nodes, &problem), DTSS_E_INVALID);
		return;
	}
	ck_assert(problem.task == 1 && problem.dependency == 1 && strcmp(problem.field, "after") == 0);
	dtss_graph_describe(specs, nodes, &problem, text, sizeof text);
	ck_assert(strlen(text) == sizeof text - 1 && memcmp(text, problem.expected, strlen(text)) == 0);
}
END_TEST

Suite *suite_unit_spec_graph(void)
{
	Suite *suite = suite_create("unit/spec_graph");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, the_task_the_dependency_and_the_rule_are_data, 0, sizeof graphs / sizeof graphs[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
