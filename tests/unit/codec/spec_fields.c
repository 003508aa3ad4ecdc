/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "codec/spec.h"
#include "common/json/json.h"

Suite *suite_unit_spec_fields(void);

enum shape { IS_NUMBER, IS_TEXT, IS_ARRAY, IS_OTHER };

struct row {
	const char *member;
	size_t offset, size;
	size_t count_offset; /* of an array */
	enum shape shape;
	uint32_t release;
};

#define AT(member) offsetof(struct dtss_task_spec, member)
#define ROW(name, kind, count, bit, since, ...)                                                                        \
	{ #name,                                                                                                       \
	  AT(name),                                                                                                    \
	  sizeof((struct dtss_task_spec *)0)->name,                                                                    \
	  SPEC_AS_##kind(0, 0, AT(count), 0),                                                                          \
	  SPEC_AS_##kind(IS_NUMBER, IS_TEXT, IS_ARRAY, IS_OTHER),                                                      \
	  since },
static const struct row rows[] = { SPEC_FIELDS(ROW, ROW) }; /* NOLINT(bugprone-sizeof-expression) */

/* The members of a task in JSON. */
struct offer {
	const char *name;
	const char *type; /* in the table, or NULL */
	size_t offset;
	int has_grpc;
};

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define OFFERS_MAX (2 * LENGTH(rows))

static size_t list_offers(struct offer *offers)
{
	const struct row *row = rows;
	size_t count = 0;

#define C_ONLY
#define HTTP_ONLY offers[count++] = (struct offer){ row->member, NULL, row->offset, 0 };
#define NO_SQL offers[count++] = (struct offer){ row->member, NULL, row->offset, 1 };
#define SQL(name, type) offers[count++] = (struct offer){ #name, #type, row->offset, 1 };
#define OFFER(member, kind, count, bit, release, key, worker, access, limit, interfaces) interfaces row++;
	SPEC_FIELDS(OFFER, OFFER)
	return count;
}

/* Every field is set. The task is not valid, because some fields exclude each other. */
static struct dtss_task_spec full_task(void)
{
	static const struct {
		const char *name, *value;
		uint64_t rest[2];
	} element = { "name", "value", { 1, 1 } }; /* It serves as an element of any array. */
	static const void *const pointers[] = { "text", &element };
	static const struct dtss_after after = { { 1 }, 0, 0 };
	static uint8_t when = DTSS_AFTER_ANY;
	struct dtss_task_spec spec = { .size = sizeof spec, .after_when = &when };
	char *const base = (char *)&spec;
	const size_t one = 1;

	for (const struct row *row = rows; row < rows + LENGTH(rows); row++) {
		if (row->shape == IS_NUMBER)
			memset(base + row->offset, 1, row->size);
		else if (row->shape != IS_OTHER)
			memcpy(base + row->offset, &pointers[row->shape == IS_ARRAY], sizeof pointers[0]);
		if (row->shape == IS_ARRAY)
			memcpy(base + row->count_offset, &one, sizeof one);
	}
	spec.after = &after;
	spec.array_of = 1;
	spec.flags = DTSS_SPEC_HELD;
	return spec;
}

/* Returns the members that differ from full_task(), among those up to a release, each followed by a space. */
static const char *changed(const struct dtss_task_spec *spec, uint32_t release)
{
	static char names[2048];
	const struct dtss_task_spec full = full_task();
	size_t len = 0;

	names[0] = '\0';
	for (const struct row *row = rows; row < rows + LENGTH(rows); row++)
		if (row->release <= release &&
		    memcmp((const char *)spec + row->offset, (const char *)&full + row->offset, row->size) != 0)
			len += (size_t)snprintf(names + len, sizeof names - len, "%s ", row->member);
	return names;
}

/* The next tests repeat the decisions about the fields up to release 0.4, which users rely on. */
START_TEST(each_role_sees_its_fields)
{
	static const struct {
		uint32_t role;
		const char *name, *hidden;
	} cases[] = {
		{ DTSS_ROLE_SUBMITTER, "text", "" },
		{ DTSS_ROLE_ADMIN, "text", "" },
		{ DTSS_ROLE_OPERATOR, "other", "input input_min here_env " },
		{ DTSS_ROLE_READER, "other", "payload env input input_min here_env " },
		{ DTSS_ROLE_WORKER, "text",
		  "payload argv env input input_min here_env notify_run entrypoint run_if run_unless " },
	};
	const struct dtss_principal principal = { .size = sizeof principal,
						  .name = cases[_i].name,
						  .role = cases[_i].role };
	struct dtss_task_spec spec = full_task();
	struct dtss_pair env;

	dtss_principal_redact(&principal, &spec, &env);
	ck_assert_str_eq(changed(&spec, 4), cases[_i].hidden);
	ck_assert_uint_eq(spec.env_count, 1);
	ck_assert_str_eq(spec.env[0].name, "name");
	ck_assert_str_eq(spec.env[0].value, strstr(cases[_i].hidden, " env ") ? "" : "value");
	ck_assert_str_eq(spec.entrypoint, cases[_i].role == DTSS_ROLE_WORKER ? "(hidden)" : "text");
}
END_TEST

START_TEST(redaction_stays_inside_the_struct_of_an_older_program)
{
	struct dtss_task_spec spec = full_task();
	struct dtss_pair env;

	spec.size = AT(run_if);
	spec_redact(&spec, SPEC_ACCESS_PUBLIC, &env);
	ck_assert_str_eq(spec.argv[0], "(hidden)");
	ck_assert_str_eq(spec.run_if, "text");
}
END_TEST

START_TEST(a_key_ignores_only_how_the_task_was_submitted)
{
	struct dtss_task_spec spec = full_task();

	ck_assert_int_eq(spec_strip(&spec), 1);
	ck_assert_str_eq(changed(&spec, 4), "here here_boot here_host one_output input input_min here_env headers ");
	ck_assert_int_eq(spec_strip(&spec), 0);
}
END_TEST

START_TEST(an_older_worker_loses_only_optional_fields)
{
	struct dtss_task_spec spec = full_task();

	spec_strip_for_worker(&spec, 3);
	ck_assert_str_eq(changed(&spec, 4), "");
	spec_strip_for_worker(&spec, 2);
	ck_assert_str_eq(changed(&spec, 4), "delay_ms owner concurrency rates debounce debounce_ms debounce_max_ms "
					    "fair_key prefer_tags avoid_tags headers ");
}
END_TEST

/* The struct grows only at its end, so a member's offset shows its release. */
START_TEST(a_client_gets_exactly_the_fields_of_its_release)
{
	static const size_t ends[] = { 0, AT(output_max), AT(on_failure), AT(run_if), AT(artifact_count) + 1 };
	const uint32_t release = (uint32_t)_i;
	struct dtss_task_spec spec = full_task();

	for (const struct row *row = rows; row < rows + LENGTH(rows); row++)
		ck_assert_msg((row->offset < ends[release]) == (row->release <= release), "%s", row->member);
	ck_assert_uint_eq(spec_release(&spec), DTSS_SPEC_RELEASE);
	if (release < 2)
		return;
	spec_strip_for_client(&spec, release);
	ck_assert_uint_eq(spec_release(&spec), release);
	ck_assert_str_eq(changed(&spec, release), "");
}
END_TEST

START_TEST(the_json_members_are_those_of_the_table)
{
	struct offer offers[OFFERS_MAX];
	const size_t count = list_offers(offers);

	for (const struct offer *offer = offers; offer < offers + count; offer++) {
		const struct json_field *field = json_task.fields, *end = field + json_task.count;

		while (field < end && strcmp(field->name, offer->name) != 0)
			field++;
		ck_assert_msg(field < end, "json_task.c lacks %s", offer->name);
		ck_assert_msg(field->size == 0 || field->offset == offer->offset, "%s: another member", offer->name);
	}
	ck_assert_uint_eq(json_task.count, count);
}
END_TEST

/* Returns 1 if a field that is declared this way in a .proto file can hold that type of the table. */
static int declaration_fits(const char *declared, const char *type)
{
	static const char *const pairs[][2] = {
		{ "BOOLEAN", "bool " },
		{ "NAME", "string " },
		{ "STRING", "string " },
		{ "STRING", "Pull " },
		{ "STRING", "Network " },
		{ "RANGE(-", "int" },
		{ "RANGE(0", "uint" },
		{ "RANGE(1", "uint" },
		{ "ARRAY", "repeated " },
		{ "OBJECT_OF(string)", "map<string, string> " },
		{ "OBJECT_OF(number)", "map<string, uint64> " },
		{ "OBJECT", "RetryPolicy " },
	};

	for (size_t i = 0; type != NULL && i < LENGTH(pairs); i++)
		if (strncmp(type, pairs[i][0], strlen(pairs[i][0])) == 0 &&
		    strncmp(declared, pairs[i][1], strlen(pairs[i][1])) == 0)
			return 1;
	return type == NULL;
}

START_TEST(the_proto_file_has_the_fields_of_the_table)
{
	struct offer offers[OFFERS_MAX];
	const size_t count = list_offers(offers);
	char line[1024];
	FILE *proto;

	(void)snprintf(line, sizeof line, "%s/examples/dtssd/proto/dtss/v1/scheduler.proto", getenv("DTSS_SOURCE"));
	proto = fopen(line, "r");
	ck_assert_ptr_nonnull(proto);
	while (fgets(line, sizeof line, proto) != NULL && strcmp(line, "message TaskSpec {\n") != 0)
		;
	while (fgets(line, sizeof line, proto) != NULL && line[0] != '}') {
		char *declared = line + strspn(line, " "), *equals = strstr(declared, " = ");
		struct offer *offer = offers;
		const char *name;

		if (equals == NULL || declared[0] == '/')
			continue;
		*equals = '\0';
		name = strrchr(declared, ' ');
		if (name == NULL) /* a value of an enum */
			continue;
		if (strcmp(name, " handler") == 0 || strcmp(name, " args") == 0 || strcmp(name, " args_base64") == 0 ||
		    strcmp(name, " python") == 0) /* dtssd turns these into the name, the payload and a tag. */
			continue;
		while (offer < offers + count && !(offer->has_grpc && strcmp(offer->name, name + 1) == 0))
			offer++;
		ck_assert_msg(offer < offers + count, "the table lacks%s", name);
		ck_assert_msg(declaration_fits(declared, offer->type), "%s is no %s", declared, offer->type);
		offer->has_grpc = 0;
	}
	ck_assert_int_eq(fclose(proto), 0);
	for (size_t i = 0; i < count; i++)
		ck_assert_msg(!offers[i].has_grpc, "TaskSpec in scheduler.proto lacks %s", offers[i].name);
}
END_TEST

/* Each sed script changes a copy of the public header or of the table. The first one changes nothing. */
static const char *const mistakes[][2] = {
	{ "", "" },
	{ "s/^\\tsize_t artifact_count;/& const char *more;/", "needs_a_row" },
	{ "s/^\\tuint32_t flags; /uint16_t flags, more;/", "needs_a_row" }, /* The struct keeps its size. */
	{ "s/^\\tuint64_t singleton;/uint64_t renamed;/", "singleton" },
	{ "s/X(uploads,/X(image,/", "SPEC_ROW_image" },
	{ "s/X(uploads, TEXT, _, 49/X(uploads, TEXT, _, 48/", "is_invalid" },
	{ "s/X(uploads, TEXT, _, 49, 4/X(uploads, TEXT, _, 49, 30/", "DTSS_SPEC_RELEASE_must" },
	{ "/X(uploads,/s/COMPARED//", "SPEC_KEY_" },
	{ "/X(uploads,/s/NEEDED//", "SPEC_WORKER_" },
	{ "/X(uploads,/s/PUBLIC//", "SPEC_ACCESS_" },
	{ "/X(uploads,/s/NO_SQL//", "is_invalid" },
};

START_TEST(a_field_without_a_decision_does_not_compile)
{
	char command[1024];

	(void)snprintf(command, sizeof command,
		       "cd \"$DTSS_SOURCE\" && d=$(mktemp -d) && trap 'rm -r \"$d\"' EXIT && mkdir $d/dtss $d/codec && "
		       "sed '%s' include/dtss/task.h >$d/dtss/task.h && "
		       "sed '%s' lib/codec/spec_fields.h >$d/codec/spec_fields.h && "
		       "%s cc -std=c99 -fsyntax-only -I$d -Iinclude -Ilib lib/codec/task/spec_fields.c 2>$d/errors && "
		       "{ [ %d = 0 ] || grep -q 'error.*%s' $d/errors; }",
		       mistakes[_i][0], mistakes[_i][0], _i > 0 ? "! LC_ALL=C" : "", _i, mistakes[_i][1]);
	ck_assert_msg(system(command) == 0, "%s", mistakes[_i][0]); /* NOLINT(cert-env33-c) */
}
END_TEST

Suite *suite_unit_spec_fields(void)
{
	Suite *suite = suite_create("unit/spec_fields");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_loop_test(tcase, each_role_sees_its_fields, 0, 5);
	tcase_add_test(tcase, redaction_stays_inside_the_struct_of_an_older_program);
	tcase_add_test(tcase, a_key_ignores_only_how_the_task_was_submitted);
	tcase_add_test(tcase, an_older_worker_loses_only_optional_fields);
	tcase_add_loop_test(tcase, a_client_gets_exactly_the_fields_of_its_release, 1, 5);
	tcase_add_test(tcase, the_json_members_are_those_of_the_table);
	tcase_add_test(tcase, the_proto_file_has_the_fields_of_the_table);
	tcase_add_loop_test(tcase, a_field_without_a_decision_does_not_compile, 0, (int)LENGTH(mistakes));
	suite_add_tcase(suite, tcase);
	return suite;
}
