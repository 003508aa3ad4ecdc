/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_SPEC_FIELDS_H
#define DTSS_CODEC_SPEC_FIELDS_H

/*
 * The table of task fields: one row for each member of struct dtss_task_spec. See dtss_hacking(7).
 *
 *      member
 *      kind        NUMBER, SIGNED: 64 bits. TEXT: a string; "" is encoded as NULL, except in a TEXT_OR_EMPTY. SET: strings.
 *                  AMOUNTS, RATES, PAIRS: struct dtss_resource, dtss_rate, dtss_pair. These four are encoded as a count and
 *                  the elements, sorted by name. WHENS: a byte for each of after. The other kinds are only for FIRST rows.
 *      count       the member that holds the length of an array, or _
 *      bit         its bit in the extension fields. Bits 32 to 63 are in a second u32, which follows SPEC_NEWS_MORE.
 *      release     the first DTSS_RELEASE that has it. Older clients get a task without it, and a shared store takes the
 *                  task only when all its schedulers run that release.
 *      key         COMPARED by an idempotency key, or IGNORED
 *      worker      NEEDED: the task waits for a worker of that release. OPTIONAL: an older one gets the task without it.
 *      access      who may see it; enum spec_access
 *      limit       the greatest number, length or count, as a macro for a decimal literal. 0: task/ has its own check, or
 *                  every value is valid.
 *      interfaces  C_ONLY: C and the link. HTTP_ONLY: also JSON. NO_SQL: also gRPC. SQL(name, type): all of them, under that
 *                  name; store/postgres/schema_fields.h has the types.
 *
 * The FIRST rows have a fixed place in the encoding. The X rows follow in the order of their bits,
 * and a released row keeps its kind, bit, release and key. task/spec_fields.c does not compile unless the table is complete.
 */
/* clang-format off */
#define SPEC_FIELDS(FIRST, X) \
	FIRST(name, TEXT, _, _, 1, COMPARED, NEEDED, PUBLIC, DTSS_NAME_LEN_MAX, SQL(name, NAME)) \
	FIRST(queue, TEXT, _, _, 1, COMPARED, NEEDED, PUBLIC, DTSS_NAME_LEN_MAX, SQL(queue, NAME)) \
	FIRST(key, TEXT, _, _, 1, COMPARED, NEEDED, PUBLIC, DTSS_NAME_LEN_MAX, SQL(key, NAME)) \
	FIRST(payload, BYTES, payload_len, _, 1, COMPARED, NEEDED, PRIVATE, 0, C_ONLY) \
	FIRST(argv, LIST, argc, _, 1, COMPARED, NEEDED, COMMAND, DTSS_ARGC_MAX, SQL(argv, ARRAY_OF(string))) \
	FIRST(env, PAIRS, env_count, _, 1, COMPARED, NEEDED, PRIVATE, DTSS_ENV_MAX, SQL(env, OBJECT_OF(string))) \
	FIRST(cwd, TEXT, _, _, 1, COMPARED, NEEDED, PUBLIC, DTSS_SPEC_SMALL_MAX, SQL(cwd, STRING)) \
	FIRST(tags, SET, tag_count, _, 1, COMPARED, NEEDED, PUBLIC, DTSS_TASK_TAGS_MAX, SQL(tags, ARRAY_OF(string))) \
	FIRST(resources, AMOUNTS, resource_count, _, 1, COMPARED, NEEDED, PUBLIC, DTSS_RESOURCES_MAX, \
	  SQL(resources, OBJECT_OF(number))) \
	FIRST(after, AFTER, after_count, _, 1, COMPARED, NEEDED, PUBLIC, DTSS_AFTER_MAX, SQL(after, ARRAY)) \
	FIRST(labels, PAIRS, label_count, _, 1, COMPARED, NEEDED, PUBLIC, DTSS_LABELS_MAX, \
	  SQL(labels, OBJECT_OF(string))) \
	FIRST(priority, SIGNED, _, _, 1, COMPARED, NEEDED, PUBLIC, 0, SQL(priority, RANGE(-2147483648, 2147483647))) \
	FIRST(flags, NUMBER, _, _, 1, COMPARED, NEEDED, PUBLIC, 0, SQL(hold, BOOLEAN) SQL(unique, BOOLEAN)) \
	FIRST(not_before_ns, SIGNED, _, _, 1, COMPARED, NEEDED, PUBLIC, 0, SQL(not_before, STRING)) \
	FIRST(start_deadline_ms, NUMBER, _, _, 1, COMPARED, NEEDED, PUBLIC, DTSS_DURATION_MS_MAX, \
	  SQL(start_deadline_ms, RANGE(0, DTSS_DURATION_MS_MAX))) \
	FIRST(timeout_ms, NUMBER, _, _, 1, COMPARED, NEEDED, PUBLIC, DTSS_DURATION_MS_MAX, \
	  SQL(timeout_ms, RANGE(0, DTSS_DURATION_MS_MAX))) \
	FIRST(retry, RETRY, _, _, 1, COMPARED, NEEDED, PUBLIC, 0, SQL(retry, OBJECT)) \
	X(output_max, NUMBER, _, 0, 2, COMPARED, NEEDED, PUBLIC, DTSS_LOG_STREAM_MAX, \
	  SQL(output_max, RANGE(0, DTSS_LOG_STREAM_MAX))) \
	X(here, TEXT, _, 1, 2, IGNORED, OPTIONAL, PUBLIC, DTSS_SPEC_SMALL_MAX, HTTP_ONLY) \
	X(here_boot, NUMBER, _, 2, 2, IGNORED, OPTIONAL, PUBLIC, 0, HTTP_ONLY) \
	X(here_host, NUMBER, _, 3, 2, IGNORED, OPTIONAL, PUBLIC, 0, HTTP_ONLY) \
	X(one_output, NUMBER, _, 4, 2, IGNORED, OPTIONAL, PUBLIC, 1, SQL(one_output, BOOLEAN)) \
	X(input, NUMBER, _, 5, 2, IGNORED, OPTIONAL, OWNER, DTSS_INPUT_MAX, HTTP_ONLY) \
	X(input_min, NUMBER, _, 6, 2, IGNORED, NEEDED, OWNER, DTSS_LOG_STREAM_MAX, HTTP_ONLY) \
	X(user, TEXT, _, 7, 2, COMPARED, NEEDED, PUBLIC, DTSS_USER_LEN_MAX, SQL(user, STRING)) \
	X(awaits, TEXT, _, 8, 2, COMPARED, OPTIONAL, PUBLIC, DTSS_NAME_LEN_MAX, SQL(awaits, STRING)) \
	X(here_env, NUMBER, _, 9, 2, IGNORED, OPTIONAL, OWNER, 0, HTTP_ONLY) \
	X(notify_run, TEXT, _, 10, 2, COMPARED, OPTIONAL, COMMAND, DTSS_SPEC_SMALL_MAX, SQL(notify_run, STRING)) \
	X(notify_on, NUMBER, _, 11, 2, COMPARED, OPTIONAL, PUBLIC, 0, SQL(notify_on, ARRAY_OF(string))) \
	X(after_when, WHENS, _, 12, 2, COMPARED, OPTIONAL, PUBLIC, 0, SQL(after_when, ARRAY_OF(string))) \
	X(singleton, NUMBER, _, 13, 2, COMPARED, OPTIONAL, PUBLIC, 1, SQL(singleton, BOOLEAN)) \
	X(after_group, TEXT, _, 14, 2, COMPARED, OPTIONAL, PUBLIC, DTSS_NAME_LEN_MAX, SQL(after_group, STRING)) \
	X(array, TEXT, _, 16, 2, COMPARED, OPTIONAL, PUBLIC, DTSS_ARRAY_LEN_MAX, SQL(array, STRING)) \
	X(array_of, NUMBER, _, 17, 2, COMPARED, OPTIONAL, PUBLIC, 0, NO_SQL) \
	X(max_active, NUMBER, _, 18, 2, COMPARED, OPTIONAL, PUBLIC, 0, \
	  SQL(max_active, RANGE(0, DTSS_ARRAY_INDEX_MAX))) \
	X(max_failed, NUMBER, _, 19, 2, COMPARED, OPTIONAL, PUBLIC, 0, \
	  SQL(max_failed, RANGE(0, DTSS_ARRAY_INDEX_MAX))) \
	X(on_failure, NUMBER, _, 20, 3, COMPARED, NEEDED, PUBLIC, 1, SQL(on_failure, BOOLEAN)) \
	X(delay_ms, NUMBER, _, 21, 3, COMPARED, OPTIONAL, PUBLIC, DTSS_DURATION_MS_MAX, C_ONLY) \
	X(owner, TEXT, _, 22, 3, COMPARED, OPTIONAL, PUBLIC, DTSS_OWNER_LEN_MAX, NO_SQL) \
	X(secrets, SET, secret_count, 23, 3, COMPARED, NEEDED, PUBLIC, DTSS_SECRETS_MAX, \
	  SQL(secrets, ARRAY_OF(string))) \
	X(image, TEXT, _, 24, 3, COMPARED, NEEDED, PUBLIC, 0, SQL(image, STRING)) \
	X(pull, NUMBER, _, 25, 3, COMPARED, NEEDED, PUBLIC, 0, SQL(pull, STRING)) \
	X(network, NUMBER, _, 26, 3, COMPARED, NEEDED, PUBLIC, 0, SQL(network, STRING)) \
	X(volumes, SET, volume_count, 27, 3, COMPARED, NEEDED, PUBLIC, 0, SQL(volumes, ARRAY_OF(string))) \
	X(entrypoint, TEXT_OR_EMPTY, _, 28, 3, COMPARED, NEEDED, COMMAND, 0, SQL(entrypoint, STRING)) \
	X(concurrency, AMOUNTS, concurrency_count, 32, 3, COMPARED, OPTIONAL, PUBLIC, 0, \
	  SQL(concurrency, OBJECT_OF(number))) \
	X(rates, RATES, rate_count, 33, 3, COMPARED, OPTIONAL, PUBLIC, 0, SQL(rate, OBJECT_OF(string))) \
	X(debounce, TEXT, _, 34, 3, COMPARED, OPTIONAL, PUBLIC, 0, SQL(debounce, NAME)) \
	X(debounce_ms, NUMBER, _, 35, 3, COMPARED, OPTIONAL, PUBLIC, 0, \
	  SQL(debounce_ms, RANGE(1, DTSS_DURATION_MS_MAX))) \
	X(debounce_max_ms, NUMBER, _, 36, 3, COMPARED, OPTIONAL, PUBLIC, 0, \
	  SQL(debounce_max_ms, RANGE(1, DTSS_DURATION_MS_MAX))) \
	X(fair_key, TEXT, _, 37, 3, COMPARED, OPTIONAL, PUBLIC, 0, SQL(fair_key, NAME)) \
	X(prefer_tags, SET, prefer_tag_count, 38, 3, COMPARED, OPTIONAL, PUBLIC, 0, \
	  SQL(prefer_tags, ARRAY_OF(string))) \
	X(avoid_tags, SET, avoid_tag_count, 39, 3, COMPARED, OPTIONAL, PUBLIC, 0, SQL(avoid_tags, ARRAY_OF(string))) \
	X(headers, PAIRS, header_count, 40, 3, IGNORED, OPTIONAL, PUBLIC, 0, SQL(headers, OBJECT_OF(string))) \
	X(run_if, TEXT, _, 41, 4, COMPARED, NEEDED, COMMAND, 0, SQL(run_if, STRING)) \
	X(run_unless, TEXT, _, 42, 4, COMPARED, NEEDED, COMMAND, 0, SQL(run_unless, STRING)) \
	X(allow_failure, NUMBER, _, 43, 4, COMPARED, NEEDED, PUBLIC, 0, SQL(allow_failure, BOOLEAN)) \
	X(check_every_ms, NUMBER, _, 44, 4, COMPARED, NEEDED, PUBLIC, 0, \
	  SQL(check_every_ms, RANGE(1, DTSS_DURATION_MS_MAX))) \
	X(give_up_ms, NUMBER, _, 45, 4, COMPARED, NEEDED, PUBLIC, 0, SQL(give_up_ms, RANGE(1, DTSS_DURATION_MS_MAX))) \
	X(after_run, TEXT, _, 46, 4, COMPARED, NEEDED, PUBLIC, 0, SQL(after_run, NAME)) \
	X(after_run_same_time, NUMBER, _, 47, 4, COMPARED, NEEDED, PUBLIC, 0, SQL(after_run_same_time, BOOLEAN)) \
	X(after_run_offset_ms, SIGNED, _, 48, 4, COMPARED, NEEDED, PUBLIC, 0, \
	  SQL(after_run_offset_ms, RANGE(-DTSS_DURATION_MS_MAX, DTSS_DURATION_MS_MAX))) \
	X(uploads, TEXT, _, 49, 4, COMPARED, NEEDED, PUBLIC, 0, NO_SQL) \
	X(artifacts, SET, artifact_count, 50, 4, COMPARED, NEEDED, PUBLIC, 0, SQL(artifacts, ARRAY_OF(string))) \
	X(strict, NUMBER, _, 51, 5, IGNORED, NEEDED, PUBLIC, 1, SQL(strict, BOOLEAN)) \
	X(allow, NUMBER, _, 52, 5, IGNORED, OPTIONAL, PUBLIC, 0, SQL(allow, ARRAY_OF(string))) \
	X(items, TEXT, _, 53, 5, COMPARED, OPTIONAL, COMMAND, DTSS_SPEC_SMALL_MAX, SQL(items, STRING)) \
	X(shared_env, PAIRS, shared_env_count, 54, 6, IGNORED, NEEDED, OWNER, DTSS_ENV_MAX, HTTP_ONLY) \
	X(no_requeue, NUMBER, _, 55, 6, COMPARED, NEEDED, PUBLIC, 1, SQL(no_requeue, BOOLEAN)) \
	X(owner_rights, NUMBER, _, 56, 10, COMPARED, OPTIONAL, PUBLIC, 1, NO_SQL) \
	X(explicit_zeros, NUMBER, _, 57, 10, IGNORED, OPTIONAL, PUBLIC, 15, C_ONLY) \
	X(affinity, NUMBER, _, 58, 10, IGNORED, OPTIONAL, PUBLIC, 3, C_ONLY) \
	X(affinity_host, TEXT, _, 59, 10, IGNORED, OPTIONAL, PUBLIC, DTSS_NAME_LEN_MAX, C_ONLY) \
	X(checked_shell, NUMBER, _, 60, 10, IGNORED, OPTIONAL, COMMAND, 1, HTTP_ONLY) \
	X(kills_background, NUMBER, _, 61, 10, IGNORED, OPTIONAL, PUBLIC, 1, C_ONLY) \
	X(ancestors, TEXT, _, 62, 10, IGNORED, OPTIONAL, PUBLIC, DTSS_ANCESTORS_LEN_MAX, C_ONLY)
/* clang-format on */

#define SPEC_SKIP(...)
#define SPEC_NEWS_MAP(X) SPEC_FIELDS(SPEC_SKIP, X)
#define SPEC_BIT(bit) (UINT64_C(1) << (bit))

/* SPEC_AS_##kind() selects one of its arguments by the C type of a kind. The other three are not compiled. */
#define SPEC_AS_NUMBER(number, text, array, other) number
#define SPEC_AS_TEXT(number, text, array, other) text
#define SPEC_AS_SET(number, text, array, other) array
#define SPEC_AS_WHENS(number, text, array, other) other
#define SPEC_AS_SIGNED SPEC_AS_NUMBER
#define SPEC_AS_TEXT_OR_EMPTY SPEC_AS_TEXT
#define SPEC_AS_AMOUNTS SPEC_AS_SET
#define SPEC_AS_RATES SPEC_AS_SET
#define SPEC_AS_PAIRS SPEC_AS_SET
#define SPEC_AS_BYTES SPEC_AS_SET
#define SPEC_AS_LIST SPEC_AS_SET
#define SPEC_AS_AFTER SPEC_AS_SET
#define SPEC_AS_RETRY SPEC_AS_WHENS

enum { SPEC_KEY_IGNORED, SPEC_KEY_COMPARED };
enum { SPEC_WORKER_OPTIONAL, SPEC_WORKER_NEEDED };

/* Who sees a field, among the principals that may read its task. Each level excludes more than the one before. */
enum spec_access {
	SPEC_ACCESS_PUBLIC,  /* all of them */
	SPEC_ACCESS_COMMAND, /* not workers, except in their assignments */
	SPEC_ACCESS_PRIVATE, /* nor readers: only the task's owner, operators and admins */
	SPEC_ACCESS_OWNER    /* only the task's owner */
};

#endif
