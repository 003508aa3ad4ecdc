/* SPDX-License-Identifier: MIT */
#include "core/limit/caps.h"
#include "codec/body/queue_policy.h"
#include "codec/schedule_record.h"

/* Each quantity has two consecutive rules: its default, which also identifies the quantity here, and its cap. */
#define CAPS_ONE_CPU 1000
#define CAPS_LABELS_MAX (DTSS_LABELS_MAX - 6) /* Reruns, marks and arrays need room for their own labels. */

static const char *caps_name(int rule)
{
	static const char names[][12] = { "cpu", "memory", "gpu", "timeout_ms", "priority", "retries" };

	return names[rule / 2];
}

static int caps_is_resource(int rule)
{
	return rule < DTSS_QUEUE_DEFAULT_TIMEOUT;
}

static const struct queue *caps_queue(const struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	const struct queue *q;

	if (!s->limits.policies)
		return NULL;
	q = queue_find(s, spec->queue ? spec->queue : "default");
	return q && q->policy.set ? q : NULL;
}

/* Returns 0 if the task does not have the quantity. */
static int64_t caps_value(const struct dtss_task_spec *spec, int rule)
{
	if (rule == DTSS_QUEUE_DEFAULT_RETRIES)
		return spec->retry.attempts_max > 1 ? spec->retry.attempts_max - 1 : 0;
	if (!caps_is_resource(rule))
		return rule == DTSS_QUEUE_DEFAULT_TIMEOUT ? (int64_t)spec->timeout_ms : spec->priority;
	for (size_t i = 0; i < spec->resource_count; i++)
		if (strcmp(spec->resources[i].name, caps_name(rule)) == 0)
			return (int64_t)spec->resources[i].amount;
	return 0;
}

/* Writes an element of QUEUE_DEFAULTS_LABEL, after a comma. */
static void caps_note(struct sentence *out, int rule, int64_t value)
{
	sentence_add_data(out, ",");
	sentence_add_data(out, caps_name(rule));
	sentence_add_data(out, value < 0 ? "=-" : "=");
	sentence_number_data(out, (uint64_t)(value < 0 ? -value : value));
}

/* Returns 0 if the task does not request the quantity. An earlier default is not a request. */
static int64_t caps_asked(const struct dtss_sched *s, const struct dtss_task_spec *spec, int rule)
{
	const char *label = sched_since(s, RULES_0_5) ? slot_label(spec, QUEUE_DEFAULTS_LABEL) : NULL;
	const int64_t value = caps_value(spec, rule);
	char note[CAPS_NOTE_MAX];
	size_t len;

	if (!label)
		return value;
	caps_note(&(struct sentence){ note, sizeof note - 1 }, rule, value);
	len = strlen(note + 1);
	for (const char *at = label; *at; at++)
		if (strncmp(at, note + 1, len) == 0 && (at[len] == ',' || at[len] == '\0'))
			return 0;
	return value;
}

/* Returns 1 if the task requests a 0 for the quantity. */
static int caps_asks_zero(const struct dtss_task_spec *spec, int rule)
{
	static const uint8_t flags[QUEUE_RULES] = { [DTSS_QUEUE_DEFAULT_GPU] = DTSS_ZERO_GPUS,
						    [DTSS_QUEUE_DEFAULT_TIMEOUT] = DTSS_ZERO_TIMEOUT,
						    [DTSS_QUEUE_DEFAULT_PRIORITY] = DTSS_ZERO_PRIORITY,
						    [DTSS_QUEUE_DEFAULT_RETRIES] = DTSS_ZERO_RETRIES };

	return (spec->explicit_zeros & flags[rule]) != 0 && caps_value(spec, rule) == 0;
}

/* A task without CPUs, memory or a timeout is unlimited, so a cap implies a default. */
static int64_t caps_default(const struct dtss_queue_policy *policy, int rule)
{
	const int64_t cap = policy->values[rule + 1];

	if (queue_policy_has(policy, rule))
		return policy->values[rule];
	if (rule == DTSS_QUEUE_DEFAULT_CPU)
		return cap < CAPS_ONE_CPU ? cap : CAPS_ONE_CPU;
	if (rule == DTSS_QUEUE_DEFAULT_MEMORY || rule == DTSS_QUEUE_DEFAULT_TIMEOUT)
		return cap;
	return cap < 0 ? cap : 0;
}

/* Writes the exact value in the largest unit that divides it. A rounded cap might itself be refused. */
static void caps_write(struct sentence *out, int rule, int64_t value)
{
	static const char sizes[][8] = { " bytes", "K", "M", "G", "T" }, times[][4] = { "ms", "s", "m", "h", "d" };
	static const uint64_t steps[] = { 1000, 60, 60, 24 };
	const char *suffix = "";
	uint64_t n = (uint64_t)(value < 0 ? -value : value);
	size_t unit = 0;

	if (rule == DTSS_QUEUE_DEFAULT_CPU) {
		sentence_number(out, n / 1000);
		sentence_add(out, n % 1000 ? "." : "");
		for (uint64_t rest = n % 1000; rest; rest = rest % 100 * 10)
			sentence_number(out, rest / 100);
		sentence_add(out, n == CAPS_ONE_CPU ? " CPU" : " CPUs");
		return;
	}
	if (rule == DTSS_QUEUE_DEFAULT_MEMORY) {
		for (; unit < 4 && n % 1024 == 0; unit++)
			n /= 1024;
		suffix = sizes[unit];
	} else if (rule == DTSS_QUEUE_DEFAULT_TIMEOUT) {
		for (; unit < 4 && n % steps[unit] == 0; unit++)
			n /= steps[unit];
		suffix = times[unit];
	}
	sentence_add(out, value < 0 ? "-" : "");
	sentence_number(out, n);
	sentence_add(out, suffix);
}

/* Returns NULL, or what was expected instead of the value. */
static const char *caps_problem(struct dtss_sched *s, const struct dtss_queue_policy *policy, int rule, int64_t value)
{
	struct sentence out = { s->limits.refusal, sizeof s->limits.refusal - 1 };

	if (!queue_policy_has(policy, rule + 1) || value <= policy->values[rule + 1])
		return NULL;
	sentence_add(&out, "at most ");
	caps_write(&out, rule, policy->values[rule + 1]);
	sentence_add(&out, " (the queue's cap), not ");
	caps_write(&out, rule, value);
	return s->limits.refusal;
}

/* As caps_problem(), for a requested 0. A timeout of 0 is unlimited, so it exceeds every cap. */
static const char *caps_zero_problem(struct dtss_sched *s, const struct dtss_queue_policy *policy, int rule)
{
	struct sentence out = { s->limits.refusal, sizeof s->limits.refusal - 1 };

	if (rule != DTSS_QUEUE_DEFAULT_TIMEOUT || !queue_policy_has(policy, DTSS_QUEUE_MAX_TIMEOUT))
		return caps_problem(s, policy, rule, 0);
	sentence_add(&out, "at most ");
	caps_write(&out, rule, policy->values[DTSS_QUEUE_MAX_TIMEOUT]);
	sentence_add(&out, " (the queue's cap), not 0 for no limit");
	return s->limits.refusal;
}

int caps_merge(struct dtss_sched *s, struct dtss_queue_policy *policy, const struct dtss_queue_policy *change)
{
	policy->set = (policy->set | change->set) & ~change->remove;
	for (int rule = 0; rule < QUEUE_RULES; rule++)
		if ((change->set | change->remove) >> rule & 1)
			policy->values[rule] = change->values[rule];
	for (int rule = 0; rule <= DTSS_QUEUE_DEFAULT_PRIORITY; rule += 2) {
		const char *expected = caps_problem(s, policy, rule, caps_default(policy, rule));

		if (expected)
			return sched_problem(s, DTSS_E_INVALID, queue_rule_name(rule), expected, 0);
	}
	return 0;
}

int caps_in_use(const struct dtss_sched *s)
{
	return s->limits.policies != 0;
}

int caps_check(struct dtss_sched *s, const struct dtss_task_spec *spec, size_t index)
{
	static const char fields[][20] = { "resources.cpu", "resources.memory", "resources.gpu", "timeout_ms",
					   "priority" };
	const struct queue *q = caps_queue(s, spec);
	size_t resources = spec->resource_count;

	for (int rule = 0; q && rule <= DTSS_QUEUE_DEFAULT_PRIORITY; rule += 2) {
		const int64_t asked = caps_asked(s, spec, rule);
		const char *expected = asked ? caps_problem(s, &q->policy, rule, asked) : NULL;

		if (caps_asks_zero(spec, rule))
			expected = caps_zero_problem(s, &q->policy, rule);
		if (expected)
			return sched_problem(s, DTSS_E_INVALID, fields[rule / 2], expected, index);
		if (caps_asks_zero(spec, rule))
			continue;
		if (!caps_value(spec, rule) && caps_is_resource(rule) && caps_default(&q->policy, rule) &&
		    ++resources > DTSS_RESOURCES_MAX)
			return sched_problem(s, DTSS_E_INVALID, "resources",
					     "at most 16, including the queue's defaults", index);
	}
	return 0;
}

int caps_check_priority(struct dtss_sched *s, const struct queue *q, int32_t priority)
{
	const char *expected = caps_problem(s, &q->policy, DTSS_QUEUE_DEFAULT_PRIORITY, priority);

	return expected ? sched_problem(s, DTSS_E_INVALID, "priority", expected, 0) : 0;
}

int caps_check_timeout(struct dtss_sched *s, const struct queue *q, uint64_t timeout_ms)
{
	const char *expected = caps_problem(s, &q->policy, DTSS_QUEUE_DEFAULT_TIMEOUT, (int64_t)timeout_ms);

	return expected ? sched_problem(s, DTSS_E_INVALID, "timeout_ms", expected, 0) : 0;
}

/* A value of 0 removes the quantity. */
static void caps_set(struct dtss_task_spec *spec, int rule, int64_t value, struct dtss_resource *room)
{
	size_t count = 0;

	if (rule == DTSS_QUEUE_DEFAULT_TIMEOUT) {
		spec->timeout_ms = (uint64_t)value;
	} else if (rule == DTSS_QUEUE_DEFAULT_PRIORITY) {
		spec->priority = (int32_t)value;
	} else if (rule == DTSS_QUEUE_DEFAULT_RETRIES) {
		spec->retry.attempts_max = (uint32_t)value + 1;
	} else {
		for (size_t i = 0; i < spec->resource_count; i++)
			if (strcmp(spec->resources[i].name, caps_name(rule)) != 0)
				room[count++] = spec->resources[i];
		if (value && count < DTSS_RESOURCES_MAX)
			room[count++] = (struct dtss_resource){ caps_name(rule), (uint64_t)value };
		spec->resources = room;
		spec->resource_count = count;
	}
}

int caps_fill(const struct dtss_sched *s, struct dtss_task_spec *spec, struct caps_room *room)
{
	static const int rules[] = {
		DTSS_QUEUE_DEFAULT_CPU,     DTSS_QUEUE_DEFAULT_MEMORY,   DTSS_QUEUE_DEFAULT_GPU,
		DTSS_QUEUE_DEFAULT_TIMEOUT, DTSS_QUEUE_DEFAULT_PRIORITY, DTSS_QUEUE_DEFAULT_RETRIES
	};
	const struct queue *q = caps_queue(s, spec);
	struct sentence out = { room->notes, sizeof room->notes - 1 };
	size_t count = 0;
	int changed = 0;

	if (!q && !slot_label(spec, QUEUE_DEFAULTS_LABEL))
		return 0;
	for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
		const int64_t value = q ? caps_default(&q->policy, rules[i]) : 0;

		if (caps_asked(s, spec, rules[i]) || caps_asks_zero(spec, rules[i]))
			continue;
		changed |= value != caps_value(spec, rules[i]);
		caps_set(spec, rules[i], value, room->resources);
		if (value)
			caps_note(&out, rules[i], value);
	}
	if (!changed || !sched_since(s, RULES_0_5))
		return changed;
	for (size_t i = 0; i < spec->label_count; i++)
		if (strcmp(spec->labels[i].name, QUEUE_DEFAULTS_LABEL) != 0)
			room->labels[count++] = spec->labels[i];
	if (out.at != room->notes && (count <= CAPS_LABELS_MAX || count < spec->label_count))
		room->labels[count++] = (struct dtss_pair){ QUEUE_DEFAULTS_LABEL, room->notes + 1 };
	spec->labels = room->labels;
	spec->label_count = count;
	return 1;
}
