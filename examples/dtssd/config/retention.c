/* SPDX-License-Identifier: MIT */
#include "dtssd/config/retention.h"

#include <dtss/retention.h>
#include <stdlib.h>
#include <string.h>
#include "common/clock.h"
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
	else if (!plain && units_time_ms(word, INT64_MAX / NS_PER_MS, &number) == 0)
		return problem_set(p, DTSS_E_INVALID, "expected an age of at most 365d, or forever, not \"%.40s\"",
				   word);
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

static void free_rules(struct rules *rules)
{
	if (rules)
		free(rules->text);
	free(rules);
}

int retention_check(const char *text, struct problem *p)
{
	struct rules *rules = calloc(1, sizeof *rules);
	int rc = rules ? read_rules(text, rules, p) : problem_set(p, DTSS_E_NOMEM, "out of memory");

	free_rules(rules);
	return rc;
}

/* ---- telling the node ---- */

/* The caller frees *ret_rules with free_rules() in any case. fallback applies without the setting keep. */
static int read_policy(const struct settings *s, const char *fallback, struct rules **ret_rules)
{
	struct rules *rules = *ret_rules = calloc(1, sizeof *rules);
	struct problem p;
	const int rc = rules ? read_rules(s->keep ? s->keep : fallback, rules, &p) : DTSS_E_NOMEM;

	if (rc == 0) {
		rules->retention.run_age_ms = s->run_age_ms;
		rules->retention.run_count_max = s->run_count_max;
	}
	return rc;
}

int retention_is_given(const struct settings *s)
{
	return settings_given(s, "keep") || settings_given(s, "run_age_ms") || settings_given(s, "run_count_max");
}

int retention_exceeds_default(const struct settings *s)
{
	struct rules *rules;
	const int exceeds = read_policy(s, RETENTION_DEFAULT, &rules) != 0 ||
			    dtss_retention_exceeds_default(&rules->retention) != 0;

	free_rules(rules);
	return exceeds;
}

void retention_apply(struct dtss_node *node, const struct settings *s, enum keeper_mark mark)
{
	const int is_exempt = mark == KEEPER_UNKNOWN || mark == KEEPER_ALL;
	const int keeps_all = is_exempt && !s->keep && !s->run_age_ms && !s->run_count_max;
	struct rules *rules;
	int rc = read_policy(s, is_exempt ? "forever" : RETENTION_DEFAULT, &rules);

	if (!s->keep && mark == KEEPER_ALL)
		log_line(
			LOG_INFO,
			"this store keeps all finished tasks; to remove old ones, set keep to a value such as \"" RETENTION_DEFAULT
			"\", see dtssd.conf(5)");
	if (rc == 0)
		rc = dtss_node_retention(node, keeps_all ? NULL : &rules->retention);
	if (rc != 0)
		log_line(LOG_WARNING, "cannot apply the setting keep; retention is unchanged: %s", dtss_strerror(rc));
	free_rules(rules);
}
