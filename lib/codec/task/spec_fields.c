/* SPDX-License-Identifier: MIT */
#include "codec/spec_flow.h"
#include "base/check.h"

/* Applies the decisions in the table of task fields: what keys compare, which peers get a field, and who sees what. */

/* NOLINTBEGIN(bugprone-macro-parentheses, bugprone-sizeof-expression): The macros take members, and make parts of lists. */
#define SPEC_REQUIRE(name, condition) typedef char name[(condition) ? 1 : -1]

/*
 * Sizes cannot prove that every member has a row, because a member may hide in padding. Instead, this initializes an array of
 * tasks without inner braces. It has one zero for each scalar of the table, and those for size and the rest of retry. One
 * further zero starts a second task only if no member is left over.
 */
#define SPEC_ZERO 0,
#define SPEC_ZEROS(member, kind, ...) 0, SPEC_AS_##kind(, , SPEC_ZERO, )
#ifdef __GNUC__
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wmissing-braces"
#pragma GCC diagnostic ignored "-Wmissing-field-initializers"
#endif
SPEC_REQUIRE(every_member_of_a_task_needs_a_row_in_spec_fields_h,
	     sizeof((struct dtss_task_spec[]){ SPEC_FIELDS(SPEC_ZEROS, SPEC_ZEROS) 0, 0, 0, 0, 0, 0, 0, 0, 0 }) ==
		     2 * sizeof(struct dtss_task_spec));
#ifdef __GNUC__
#pragma GCC diagnostic pop
#endif

/* An enumerator cannot be declared twice, so no member has two rows. Each LEAST follows from the value of the row before. */
#define SPEC_ALSO(more) , more
#define SPEC_MEMBER_ONCE(member, kind, count, ...) SPEC_ROW_##member SPEC_AS_##kind(, , SPEC_ALSO(SPEC_ROW_##count), ),
#define SPEC_BIT_ORDER(member, kind, count, bit, ...) SPEC_LEAST_BIT_##member, SPEC_BIT_##member = (bit),
#define SPEC_RELEASE_ORDER(member, kind, count, bit, release, ...)                                                     \
	SPEC_LEAST_RELEASE_##member, SPEC_BEFORE_##member = (release)-1,
enum { SPEC_FIELDS(SPEC_MEMBER_ONCE, SPEC_MEMBER_ONCE) };
enum { SPEC_NEWS_MAP(SPEC_BIT_ORDER) };
enum { SPEC_BEFORE_EXTENSIONS = 1, SPEC_NEWS_MAP(SPEC_RELEASE_ORDER) };

/* The functions below reject an unknown word in the other columns. A narrow number would leave padding in the struct. */
#define C_ONLY 1 +
#define HTTP_ONLY 1 +
#define NO_SQL 1 +
#define SQL(name, type) 1 +
#define SPEC_IS_VALID(member, kind, count, bit, release, key, worker, access, limit, interfaces)                       \
	(interfaces 0) > 0 && (release) >= SPEC_LEAST_RELEASE_##member && (bit) >= SPEC_LEAST_BIT_##member &&          \
		(bit) < 64 &&                                                                                          \
		SPEC_AS_##kind(sizeof((struct dtss_task_spec *)0)->member == sizeof(uint64_t), 1, 1, 1) &&
SPEC_REQUIRE(a_row_in_spec_fields_h_is_invalid, SPEC_NEWS_MAP(SPEC_IS_VALID) 1);
#undef C_ONLY
#undef HTTP_ONLY
#undef NO_SQL
#undef SQL

#define SPEC_RELEASE_BIT(member, kind, count, bit, release, ...) | 1 << (release)
SPEC_REQUIRE(DTSS_SPEC_RELEASE_must_be_that_of_the_newest_field,
	     (0 SPEC_NEWS_MAP(SPEC_RELEASE_BIT)) >> DTSS_SPEC_RELEASE == 1 && DTSS_SPEC_RELEASE <= DTSS_RELEASE);

static const char *const spec_worker_tags[] = { DTSS_TAG_RELEASE_2,   DTSS_TAG_RELEASE_3,   DTSS_TAG_RELEASE_4,
						DTSS_TAG_RELEASE "5", DTSS_TAG_RELEASE "6", DTSS_TAG_RELEASE "7",
						DTSS_TAG_RELEASE "8", DTSS_TAG_RELEASE "9", DTSS_TAG_RELEASE "10" };
SPEC_REQUIRE(the_new_release_needs_a_worker_tag,
	     sizeof spec_worker_tags / sizeof spec_worker_tags[0] >= DTSS_RELEASE - 1);

#define SPEC_IF_COMPARED(member, kind, count, bit, release, key, ...) | (uint64_t)SPEC_KEY_##key << (bit)
#define SPEC_IF_NEEDED(member, kind, count, bit, release, key, worker, ...) | (uint64_t)SPEC_WORKER_##worker << (bit)
#define SPEC_IS_FIXED(member, kind, count, bit, release, key, worker, ...)                                             \
	(release) == 1 && SPEC_KEY_##key &&SPEC_WORKER_##worker &&
SPEC_REQUIRE(the_first_fields_are_compared_and_needed, SPEC_FIELDS(SPEC_IS_FIXED, SPEC_SKIP) 1);
static const uint64_t spec_compared = 0 SPEC_NEWS_MAP(SPEC_IF_COMPARED), spec_needed = 0 SPEC_NEWS_MAP(SPEC_IF_NEEDED);

#define SPEC_CLEAR(member, kind, count)                                                                                \
	memset(&spec->member, 0, sizeof spec->member) SPEC_AS_##kind(, , SPEC_ALSO(spec->count = 0), )

static void spec_clear(struct dtss_task_spec *spec, uint64_t news)
{
#define X(member, kind, count, bit, ...)                                                                               \
	if (news & SPEC_BIT(bit))                                                                                      \
		SPEC_CLEAR(member, kind, count);
	SPEC_NEWS_MAP(X)
#undef X
}

int spec_strip(struct dtss_task_spec *spec)
{
	const uint64_t ignored = spec_news(spec) & ~spec_compared;

	if (ignored != 0)
		spec_clear(spec, ignored);
	return ignored != 0;
}

void spec_redact(struct dtss_task_spec *spec, enum spec_access level, struct dtss_pair *env)
{
	static const char *const hidden[] = { "(hidden)" };
	const struct dtss_pair *const variables = spec->env;
	const size_t env_count = spec->env_count, argc = spec->argc;
	const int granted = (int)level; /* Where an enum is one byte, gcc warns that level is never below 0. */

#define X(member, kind, count, bit, release, key, worker, access, ...)                                                 \
	if (granted < SPEC_ACCESS_##access && offsetof(struct dtss_task_spec, member) < spec->size)                    \
		SPEC_AS_##kind(SPEC_CLEAR(member, kind, count),                                                        \
			       spec->member = spec_has_text(spec->member) ? hidden[0] : spec->member,                  \
			       SPEC_CLEAR(member, kind, count), SPEC_CLEAR(member, kind, count));
	SPEC_FIELDS(X, X)
#undef X
	if (spec->argc < argc) { /* The placeholder keeps the task valid, and still shows that it is a command. */
		spec->argv = hidden;
		spec->argc = 1;
	}
	for (; spec->env_count < env_count; spec->env_count++) {
		env[spec->env_count] = (struct dtss_pair){ variables[spec->env_count].name, "" };
		spec->env = env;
	}
}

/* NOLINTEND(bugprone-macro-parentheses, bugprone-sizeof-expression) */

/* Returns the bits of the fields that came after a release. */
static uint64_t spec_newer_than(uint32_t known)
{
#define X(member, kind, count, bit, release, ...) | (uint64_t)((release) > known) << (bit)
	return 0 SPEC_NEWS_MAP(X);
#undef X
}

/* Returns the oldest release that has these fields and flags. */
static uint32_t spec_release_of_fields(uint64_t news, uint32_t flags)
{
#define X(member, kind, count, bit, release, ...) [bit] = (release),
	static const uint8_t releases[64] = { SPEC_NEWS_MAP(X) };
#undef X
	const uint32_t least = flags & DTSS_SPEC_UNIQUE ? 4 : 1;
	unsigned top = 0;

	if (news == 0)
		return least;
	for (unsigned step = 32; step > 0; step /= 2) /* The highest bit is that of the newest field. */
		top += news >> (top + step) != 0 ? step : 0;
	return releases[top] > least ? releases[top] : least;
}

/* Only a worker with the tag DTSS_TAG_RELEASE_3 gets a specification that names a task outside cell 0. */
static int spec_names_cell(const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < spec->after_count; i++)
		if (spec->after[i].task.v > DTSS_CELL_LAST_ID(0) && spec->after[i].task.v <= DTSS_TASK_ID_MAX)
			return 1;
	return spec->array_of > DTSS_CELL_LAST_ID(0);
}

/* Raises a release to the one that also knows the task's values. Some values are newer than their fields. */
static uint32_t spec_release_of_values(const struct dtss_task_spec *spec, uint32_t release)
{
	for (size_t i = 0; release < 4 && spec->after_when != NULL && i < spec->after_count; i++)
		if (spec->after_when[i] > DTSS_AFTER_EACH)
			return 4;
	return release < 3 && spec_names_cell(spec) ? 3 : release;
}

uint32_t spec_release(const struct dtss_task_spec *spec)
{
	return spec_release_of_fields(spec_news(spec), spec->flags);
}

const char *spec_worker_tag(uint32_t release)
{
	DTSS_ASSERT(release >= 2 && release <= DTSS_RELEASE);
	return spec_worker_tags[release - 2];
}

const char *spec_release_tag(const struct dtss_task_spec *spec, size_t len)
{
	uint32_t release = spec_release_of_values(spec, spec_release_of_fields(spec_news(spec) & spec_needed, 0));

	if (spec_is_large(len) && release < 4)
		release = 4;
	return release > 1 ? spec_worker_tag(release) : NULL;
}

uint32_t spec_optional_release(const void *spec, size_t len)
{
	uint64_t news = 0;

	if (((const uint8_t *)spec)[4] != WIRE_FORMAT_FIRST) {
		struct dtss_task_spec fixed;
		struct wire_in in;

		news = spec_enter(&in, spec, len, &fixed) == 0 ? spec_news(&fixed) : 0;
	}
	return spec_release_of_fields(news & ~spec_needed, wire_load32((const uint8_t *)spec + WIRE_HEADER));
}

void spec_strip_for_worker(struct dtss_task_spec *spec, uint32_t release)
{
	spec_clear(spec, spec_newer_than(release) & ~spec_needed);
	if (release < 4)
		spec->flags &= ~(uint32_t)DTSS_SPEC_UNIQUE;
}

void spec_strip_for_client(struct dtss_task_spec *spec, uint32_t release)
{
	spec_clear(spec, spec_newer_than(release));
}
