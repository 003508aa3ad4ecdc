/* SPDX-License-Identifier: MIT */
#include "common/zoneinfo.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "common/files.h"
#include "common/nearest.h"
#include "common/rfc3339.h"

#define ZONE_BYTES_MAX 1048576 /* the largest has 4 KB */
#define ZONE_LOCAL "/etc/localtime"
#define ZONE_LOCAL_NAME "/etc/timezone"
#define ZONE_DEFAULT_DST ",M3.2.0,M11.1.0" /* The C library assumes these dates for a rule such as EST5EDT. */
#define ZONE_COMPARED_HOURS (2 * 366 * 24)

static const char *zoneinfo_dir(void)
{
	const char *dir = getenv("TZDIR");

	return dir && dir[0] ? dir : "/usr/share/zoneinfo";
}

/* Below the directory, wherever dots would lead. */
static int zoneinfo_is_name(const char *name)
{
	return name[0] && name[0] != '/' && name[0] != '.' && !strstr(name, "/.") && strlen(name) < 64;
}

/* Returns the text of a zone table, to be freed, or NULL. */
static char *table_read(const char *file)
{
	char path[PATH_LEN_MAX], *text = NULL;
	size_t len;

	snprintf(path, sizeof path, "%s/%s", zoneinfo_dir(), file);
	return file_read(path, ZONE_BYTES_MAX, &text, &len, &(struct problem){ 0 }) == 0 ? text : NULL;
}

/* Returns the next zone name, which is the third column of a table, or NULL. */
static const char *table_next(char **rest)
{
	char *line;

	while ((line = strsep(rest, "\n"))) {
		if (line[0] == '#')
			continue;
		(void)strsep(&line, "\t");
		(void)strsep(&line, "\t");
		if (line)
			return strsep(&line, "\t");
	}
	return NULL;
}

static int zoneinfo_unknown(const char *name, struct problem *p)
{
	static const char legacy[] = "old names such as Asia/Calcutta may need the tzdata-legacy package";
	struct nearest near = { name, NULL, 0 };
	char *text = table_read("zone.tab"), *rest = text;

	for (const char *known; (known = table_next(&rest));)
		nearest_try(&near, known);
	if (!text)
		problem_set(p, DTSS_E_NOT_FOUND,
			    "unknown time zone %.64s: it is not in %.200s; install the tzdata package (%s)", name,
			    zoneinfo_dir(), legacy);
	else if (near.best)
		problem_set(p, DTSS_E_NOT_FOUND, "unknown time zone %.64s (did you mean %s?); %s", name, near.best,
			    legacy);
	else
		problem_set(p, DTSS_E_NOT_FOUND, "unknown time zone %.64s: expected a name such as Europe/Berlin; %s",
			    name, legacy);
	free(text);
	return DTSS_E_NOT_FOUND;
}

static int zoneinfo_load(struct zoneinfo *zone, const char *path, struct problem *p)
{
	int rc = file_read(path, ZONE_BYTES_MAX, &zone->bytes, &zone->len, p);

	if (rc == 0)
		rc = dtss_zone_open(&zone->zone, zone->bytes, zone->len);
	else
		return rc;
	if (rc == 0)
		return 0;
	zoneinfo_close(zone);
	return problem_set(p, rc, "%s is not a valid time zone file: %s", path, dtss_strerror(rc));
}

/* Builds a zone file (RFC 9636) that has no transitions, only a POSIX rule. Returns 0, or -1 if the rule is invalid. */
static int load_rule(struct zoneinfo *zone, const char *rule, const char *dates)
{
	/* A header that announces one local time type and one byte of abbreviations, followed by these seven bytes. */
	static const char block[51] = { 'T', 'Z', 'i', 'f', '2', [39] = 1, [43] = 1 };
	size_t cap = 2 * sizeof block + strlen(rule) + strlen(dates) + 3;

	zone->bytes = strchr(rule, '\n') ? NULL : malloc(cap);
	if (!zone->bytes)
		return -1;
	memcpy(zone->bytes, block, sizeof block);
	memcpy(zone->bytes + sizeof block, block, sizeof block);
	snprintf(zone->bytes + 2 * sizeof block, cap - 2 * sizeof block, "\n%s%s\n", rule, dates);
	zone->len = cap - 1;
	if (dtss_zone_open(&zone->zone, zone->bytes, zone->len) == 0)
		return 0;
	zoneinfo_close(zone);
	return -1;
}

static int is_utc_alias(const char *name)
{
	static const char *const aliases[] = { "UTC",  "UCT",   "Universal", "Zulu", "Greenwich", "GMT",
					       "GMT0", "GMT+0", "GMT-0",     "UTC0", "UTC+0",     "UTC-0" };

	name += strncasecmp(name, "Etc/", 4) == 0 ? 4 : 0;
	for (size_t i = 0; i < sizeof aliases / sizeof aliases[0]; i++)
		if (strcasecmp(name, aliases[i]) == 0)
			return 1;
	return 0;
}

/* In POSIX, "UTC+2" is two hours behind UTC. Most people mean the opposite. */
static int has_ambiguous_sign(const char *name)
{
	return (strncasecmp(name, "UTC", 3) == 0 || strncasecmp(name, "GMT", 3) == 0) &&
	       (name[3] == '+' || name[3] == '-') && !strchr(name, ',') && !is_utc_alias(name);
}

static int open_named(struct zoneinfo *zone, const char *name, struct problem *p)
{
	char path[PATH_LEN_MAX];
	struct stat st;

	*zone = (struct zoneinfo){ .name = "UTC" };
	if (name[0] == '\0' || strcmp(name, "UTC") == 0)
		return 0;
	if (!zoneinfo_is_name(name))
		return zoneinfo_unknown(name, p);
	snprintf(zone->name, sizeof zone->name, "%s", name);
	snprintf(path, sizeof path, "%s/%s", zoneinfo_dir(), name);
	if (stat(path, &st) == 0 && !S_ISDIR(st.st_mode))
		return zoneinfo_load(zone, path, p);
	if (is_utc_alias(name)) {
		snprintf(zone->name, sizeof zone->name, "UTC");
		return load_rule(zone, "UTC0", "") == 0 ? 0 : problem_set(p, DTSS_E_NOMEM, "out of memory");
	}
	if (has_ambiguous_sign(name))
		return problem_set(p, DTSS_E_NOT_FOUND,
				   "ambiguous time zone %s: in POSIX, + means west of Greenwich; "
				   "use a name such as Europe/Berlin",
				   name);
	if (load_rule(zone, name, "") == 0 || load_rule(zone, name, ZONE_DEFAULT_DST) == 0)
		return 0;
	return zoneinfo_unknown(name, p);
}

/* ---- the local zone ---- */

/* Compares the UTC offsets of the next two years. NULL stands for UTC. */
static int same_offsets(const struct dtss_zone *a, const struct dtss_zone *b)
{
	int64_t now = time(NULL);

	for (int hour = 0; hour < ZONE_COMPARED_HOURS; hour++) {
		int64_t ns = (now + (int64_t)hour * 3600) * 1000000000;

		if (dtss_zone_offset(a, ns) != dtss_zone_offset(b, ns))
			return 0;
	}
	return 1;
}

/* Gives the zone this name if the name stands for the same file or, unless exact is set, the same offsets. */
static int try_name(struct zoneinfo *zone, const char *name, int exact)
{
	struct zoneinfo named;
	int same;

	if (!name[0] || open_named(&named, name, &(struct problem){ 0 }) != 0)
		return 0;
	same = named.bytes && named.len == zone->len && memcmp(named.bytes, zone->bytes, zone->len) == 0;
	/* In a container, a mount on /etc/localtime replaces the file of Etc/UTC. */
	if (is_utc_alias(name))
		same = same_offsets(&zone->zone, NULL);
	else if (!same && !exact)
		same = same_offsets(&zone->zone, &named.zone);
	if (same)
		memcpy(zone->name, named.name, sizeof zone->name);
	zoneinfo_close(&named);
	return same;
}

/* Finds the name of a zone that was loaded from a copy of a zone file. */
static void identify(struct zoneinfo *zone)
{
	static const char *const tables[] = { "zone1970.tab", "zone.tab" };
	char *text = NULL, *rest;
	size_t len;
	int found = try_name(zone, "UTC", 0);

	if (!found && file_read(ZONE_LOCAL_NAME, ZONE_BYTES_MAX, &text, &len, &(struct problem){ 0 }) == 0) {
		text[strcspn(text, " \t\r\n")] = '\0';
		found = try_name(zone, text, 0);
		free(text);
	}
	for (size_t i = 0; !found && i < sizeof tables / sizeof tables[0]; i++) {
		rest = text = table_read(tables[i]);
		for (const char *name; !found && (name = table_next(&rest));)
			found = try_name(zone, name, 1);
		free(text);
	}
}

/* Opens a zone file, which is usually a symbolic link into the database. */
static int open_file(struct zoneinfo *zone, const char *path, struct problem *p)
{
	char link[PATH_LEN_MAX] = "";
	const char *name = strstr(path, "zoneinfo/");
	int rc;

	*zone = (struct zoneinfo){ .name = "" };
	if (!name && readlink(path, link, sizeof link - 1) > 0)
		name = strstr(link, "zoneinfo/");
	name = name ? name + strlen("zoneinfo/") : "";
	if (access(path, R_OK) != 0 && (name[0] || strcmp(path, ZONE_LOCAL) == 0))
		return open_named(zone, name, p);
	rc = zoneinfo_load(zone, path, p);
	if (rc == 0 && !try_name(zone, name, 0))
		identify(zone);
	return rc;
}

static int open_local(struct zoneinfo *zone, struct problem *p)
{
	const char *name = getenv("TZ");
	char quoted[sizeof zone->name + 2];

	name = name ? name + (name[0] == ':') : ZONE_LOCAL;
	if (name[0] == '/')
		return open_file(zone, name, p);
	if (!has_ambiguous_sign(name))
		return open_named(zone, name, p);
	/* $TZ always has the POSIX meaning. The quoted form says so to the scheduler as well. */
	snprintf(quoted, sizeof quoted, "<%.3s>%.60s", name, name + 3);
	return open_named(zone, quoted, p);
}

int zoneinfo_open(struct zoneinfo *ret_zone, const char *name, struct problem *p)
{
	size_t dir_len = strlen(zoneinfo_dir());

	if (!name)
		return open_local(ret_zone, p);
	name += name[0] == ':';
	if (strcmp(name, ZONE_LOCAL) == 0)
		return open_file(ret_zone, ZONE_LOCAL, p);
	if (strncmp(name, zoneinfo_dir(), dir_len) == 0)
		name += dir_len + strspn(name + dir_len, "/");
	return open_named(ret_zone, name, p);
}

void zoneinfo_close(struct zoneinfo *zone)
{
	free(zone->bytes);
	zone->bytes = NULL;
}

int zoneinfo_give(void *ctx, const char *name, const void **ret_bytes, size_t *ret_len)
{
	static struct zoneinfo zone;
	struct problem p;
	int rc;

	(void)ctx;
	zoneinfo_close(&zone);
	rc = zoneinfo_open(&zone, name, &p);
	if (rc == 0 && !zone.bytes && load_rule(&zone, "UTC0", "") != 0) /* The node needs a zone file even for UTC. */
		rc = DTSS_E_NOMEM;
	*ret_bytes = zone.bytes;
	*ret_len = zone.len;
	return rc;
}

int zoneinfo_time(const char *text, const struct dtss_zone *zone, int64_t *ret_ns)
{
	unsigned hour, minute;
	struct dtss_cron cron;
	char expression[80];
	int end = 0;

	if (rfc3339_parse(text, ret_ns) == 0)
		return 0;
	if (sscanf(text, "%2u:%2u%n", &hour, &minute, &end) == 2 && text[end] == '\0') {
		snprintf(expression, sizeof expression, "%u %u * * *", minute, hour);
		return dtss_cron_parse(&cron, expression, NULL) == 0 ? dtss_cron_next(&cron, zone, 0, *ret_ns, ret_ns) :
								       -1;
	}
	snprintf(expression, sizeof expression, "@at %.70s", text);
	return dtss_cron_parse(&cron, expression, NULL) == 0 && dtss_cron_next(&cron, zone, 0, INT64_MIN, ret_ns) == 0 ?
		       0 :
		       -1;
}
