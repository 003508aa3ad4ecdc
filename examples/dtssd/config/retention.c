/* SPDX-License-Identifier: MIT */
#include "dtssd/config/retention.h"

#include <stdlib.h>
#include <string.h>
#include "common/log.h"
#include "common/nearest.h"
#include "common/units.h"

#define EXAMPLE "such as 7d, 100000, 20G or forever"

/* What a text says; the rules' strings stand in it. */
struct rules {
	struct dtss_retention retention;
	struct dtss_retention_rule all[DTSS_RETENTION_RULES_MAX];
	char *text;
};

/* ---- reading ---- */

static int unknown_word(const char *word, struct problem *p)
{
	struct nearest near = { word, NULL, 0 };

	for (uint32_t i = DTSS_TASK_SUCCEEDED; i < DTSS_TASK_STATES; i++)
		nearest_try(&near, dtss_task_state_name(i));
	if (near.best)
		return problem_set(p, DTSS_E_INVALID, "unknown state \"%.40s\" (did you mean %s?)", word, near.best);
	return problem_set(p, DTSS_E_INVALID,
			   "expected a terminal state, queue=NAME, or a limit " EXAMPLE ", not \"%.40s\"", word);
}

/* A plain number is how many; with a unit it is a time, or bytes. */
static int read_word(struct dtss_retention_rule *rule, char *word, int *limited, struct problem *p)
{
	int state = dtss_task_state_parse(word);
	int plain = word[strspn(word, "0123456789")] == '\0';
	int64_t number;

	if (state >= 0 && dtss_task_state_terminal((uint32_t)state)) {
		rule->states |= UINT32_C(1) << state;
		return 0;
	}
	if (strncmp(word, "queue=\"", 7) == 0 || strncmp(word, "queue='", 7) == 0)
		return problem_set(p, DTSS_E_INVALID, "expected a queue name without quotes, not %.40s", word + 6);
	if (strncmp(word, "queue=", 6) == 0 && word[6]) {
		rule->queue = word + 6;
		return 0;
	}
	*limited = 1;
	if (strcmp(word, "forever") == 0)
		return 0;
	if (!plain && units_time_ms(word, DTSS_DURATION_MS_MAX, &number) == 0)
		rule->age_ms = (uint64_t)number;
	else if (units_amount(word, INT64_MAX, &number) == 0)
		*(plain ? &rule->count_max : &rule->bytes_max) = (uint64_t)number;
	else
		return unknown_word(word, p);
	return 0;
}

static int read_rule(struct dtss_retention_rule *rule, char *text, struct problem *p)
{
	int limited = 0, rc = 0;
	char *rest = NULL;

	for (char *word = strtok_r(text, " \t", &rest); word && rc == 0; word = strtok_r(NULL, " \t", &rest))
		rc = read_word(rule, word, &limited, p);
	if (rc == 0 && !limited)
		return problem_set(p, DTSS_E_INVALID,
				   "expected an age, a count or a size in every retention rule, " EXAMPLE);
	return rc;
}

static int read_rules(const char *text, struct rules *rules, struct problem *p)
{
	char *rule, *rest;
	int rc = 0;

	memset(rules, 0, sizeof *rules);
	rules->text = rest = strdup(text);
	if (!rest)
		return problem_set(p, DTSS_E_NOMEM, "out of memory");
	rules->retention.size = sizeof rules->retention;
	rules->retention.rules = rules->all;
	while (rc == 0 && (rule = strsep(&rest, ","))) {
		if (rules->retention.rule_count == DTSS_RETENTION_RULES_MAX)
			return problem_set(p, DTSS_E_TOO_BIG, "expected at most %d rules", DTSS_RETENTION_RULES_MAX);
		rc = read_rule(&rules->all[rules->retention.rule_count++], rule, p);
	}
	return rc;
}

int retention_check(const char *text, struct problem *p)
{
	struct rules *rules = calloc(1, sizeof *rules);
	int rc = rules ? read_rules(text, rules, p) : problem_set(p, DTSS_E_NOMEM, "out of memory");

	if (rules)
		free(rules->text);
	free(rules);
	return rc;
}

/* ---- telling the node ---- */

/* The last matching rule applies, so a general rule at the end silently overrides the specific ones before it. */
static void warn_overridden(const struct dtss_retention *r)
{
	for (const struct dtss_retention_rule *a = r->rules; a < r->rules + r->rule_count; a++) {
		for (const struct dtss_retention_rule *b = a + 1; b < r->rules + r->rule_count; b++) {
			const uint32_t earlier = a->states ? a->states : UINT32_MAX,
				       later = b->states ? b->states : UINT32_MAX;

			if (b->queue && (!a->queue || strcmp(a->queue, b->queue) != 0))
				continue;
			if (a->queue && !b->queue ? (earlier & later) != 0 : (earlier & ~later) == 0)
				log_line(
					LOG_WARNING,
					"keep: rule %td overrides the more specific rule %td, because the last matching "
					"rule applies; put the specific rule last",
					b - r->rules + 1, a - r->rules + 1);
		}
	}
}

int retention_is_configured(const struct settings *s)
{
	return s->keep || s->run_age_ms || s->run_count_max;
}

int retention_is_automatic(const struct settings *s)
{
	return s->file && !retention_is_configured(s);
}

static int is_exempt_from_default(const struct settings *s, enum keeper_mark mark)
{
	if (mark == KEEPER_CONFIGURED)
		return retention_is_automatic(s);
	return mark != KEEPER_UNMARKED;
}

void retention_apply(struct dtss_node *node, const struct settings *s, enum keeper_mark mark)
{
	const int is_exempt = is_exempt_from_default(s, mark);
	const char *fallback = is_exempt ? "forever" : RETENTION_DEFAULT;
	const char *text = s->keep ? s->keep : fallback;
	const int keeps_all = is_exempt && !retention_is_configured(s);
	struct rules *rules = calloc(1, sizeof *rules);
	struct problem p;
	int rc = rules ? read_rules(text, rules, &p) : DTSS_E_NOMEM;

	if (!s->keep && mark == KEEPER_ALL)
		log_line(
			LOG_INFO,
			"this store keeps all finished tasks; to remove old ones, set keep to a value such as \"" RETENTION_DEFAULT
			"\", see dtssd.conf(5)");
	if (rc == 0) {
		warn_overridden(&rules->retention);
		rules->retention.run_age_ms = s->run_age_ms;
		rules->retention.run_count_max = s->run_count_max;
		rc = dtss_node_retention(node, keeps_all ? NULL : &rules->retention);
	}
	if (rc != 0)
		log_line(LOG_WARNING, "cannot apply the setting keep; retention is unchanged: %s", dtss_strerror(rc));
	if (rules)
		free(rules->text);
	free(rules);
}

void retention_log_automatic(const struct settings *s, enum keeper_mark mark)
{
	if (retention_is_automatic(s) && mark == KEEPER_CONFIGURED)
		log_line(LOG_INFO,
			 "this automatic scheduler applies no retention, because a scheduler with its own retention "
			 "settings has used the store; see RETENTION in dtss_stores(7)");
}
