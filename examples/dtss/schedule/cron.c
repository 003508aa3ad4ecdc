/* SPDX-License-Identifier: MIT */
#include "dtss/base/cli.h"

#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <dtss.h>
#include "common/saved.h"
#include "common/zoneinfo.h"

#define CRON_SHOWN 5

/* The words of an expression, which a shell may have taken apart. 0, or -1: they are too long. */
static int expression_join(const struct cli *cli, char *text, size_t cap)
{
	size_t len = 0;

	for (int i = 0; i < cli->operand_count; i++) {
		len += (size_t)snprintf(text + len, cap - len, "%s%s", i > 0 ? " " : "", cli->operands[i]);
		if (len >= cap) {
			say("the cron expression is longer than %zu characters", cap - 1);
			return -1;
		}
	}
	return 0;
}

/* "CRON_TZ=Europe/Berlin 30 2 * * *", as many tools take it: gives what is behind the zone. */
static char *expression_zone(char *text, const char **zone)
{
	char *value = strncmp(text, "CRON_TZ=", 8) == 0 ? text + 8 : strncmp(text, "TZ=", 3) == 0 ? text + 3 : NULL;
	char *end = value ? value + strcspn(value, " \t") : NULL;

	if (!end || !*end)
		return text;
	*end = '\0';
	*zone = value;
	return end + 1;
}

/* The expression, and below it where it is wrong. */
static int expression_refuse(const char *text, const struct dtss_cron_problem *problem)
{
	char name[SAVED_NAME_MAX];

	if (saved_find_lookalike(text, strlen(text), name))
		say("the expression contains a %s; " SAVED_RETYPE, name);
	else
		say("%s", problem->reason);
	output_printf(stderr, "  %s\n  %*s^\n", text, (int)problem->at, "");
	return CLI_USAGE;
}

/* RFC 3339, by the clocks of the zone; where they are seconds apart from UTC, which that cannot say, in UTC. */
static void instant_print(const struct dtss_zone *zone, int64_t ns)
{
	int32_t offset = dtss_zone_offset(zone, ns), minutes = offset / 60 < 0 ? -(offset / 60) : offset / 60;
	time_t second;
	struct tm tm;
	char text[40];

	offset = offset % 60 ? 0 : offset;
	second = (time_t)((ns - (ns % NS_PER_S < 0 ? NS_PER_S - 1 : 0)) / NS_PER_S + offset);
	gmtime_r(&second, &tm);
	strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &tm);
	if (offset)
		output_printf(stdout, "%s%c%02d:%02d\n", text, offset < 0 ? '-' : '+', minutes / 60, minutes % 60);
	else
		output_printf(stdout, "%sZ\n", text);
}

static int next_print(const struct cli *cli, const struct dtss_cron *cron, const struct zoneinfo *zone)
{
	const struct dtss_zone *clocks = zone->bytes ? &zone->zone : NULL;
	uint64_t count = cli->cron.count ? cli->cron.count : CRON_SHOWN, shown = 0;
	int64_t now = dtss_now().wall_ns;
	char words[SENTENCE_MAX];

	if (cli->cron.from && zoneinfo_time(cli->cron.from, clocks, &now) != 0) {
		say("--from: expected a time such as '2027-01-05 03:00', not \"%.64s\"", cli->cron.from);
		return CLI_USAGE;
	}
	if (isatty(STDERR_FILENO)) {
		(void)dtss_cron_words(cron, words, sizeof words);
		output_printf(stderr, "%s%s%s\n", words, zone->name[0] ? ", " : "", zone->name);
	}
	while (shown < count && dtss_cron_next(cron, clocks, cli->cron.rules, now, &now) == 0) {
		instant_print(clocks, now);
		shown++;
	}
	if (shown > 0)
		return CLI_OK;
	say("the expression has no future run times");
	return CLI_FAILED;
}

int command_cron(struct cli *cli)
{
	const char *name = NULL, *expression;
	char text[SENTENCE_MAX], whole[SENTENCE_MAX];
	struct dtss_cron_problem wrong;
	struct problem p = { 0 };
	struct dtss_cron cron;
	struct zoneinfo zone;
	int status;

	if (expression_join(cli, text, sizeof text) != 0)
		return CLI_USAGE;
	expression = expression_zone(text, &name);
	snprintf(whole, sizeof whole, "%s", expression);
	if (dtss_cron_parse(&cron, whole, &wrong) != 0)
		return expression_refuse(whole, &wrong);
	if (strcmp(whole, "@reboot") == 0) {
		say("@reboot runs when the machine starts, so it has no run times to show");
		return CLI_FAILED;
	}
	if (zoneinfo_open(&zone, cli->cron.zone ? cli->cron.zone : name, &p) != 0) {
		say("%s", p.sentence);
		return CLI_USAGE;
	}
	status = next_print(cli, &cron, &zone);
	zoneinfo_close(&zone);
	return status;
}
