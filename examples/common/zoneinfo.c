/* SPDX-License-Identifier: MIT */
#include "common/zoneinfo.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/files.h"
#include "common/nearest.h"
#include "common/rfc3339.h"

#define ZONE_BYTES_MAX 1048576 /* the largest has 4 KB */
#define ZONE_LOCAL "/etc/localtime"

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

/* What somebody may have meant; in zone.tab names are the third word of a line. */
static int zoneinfo_unknown(const char *name, struct problem *p)
{
	struct nearest near = { name, NULL, 0 };
	char path[PATH_LEN_MAX], *text = NULL, *rest, *line;
	size_t len;

	snprintf(path, sizeof path, "%s/zone.tab", zoneinfo_dir());
	rest = file_read(path, ZONE_BYTES_MAX, &text, &len, p) == 0 ? text : NULL;
	while ((line = strsep(&rest, "\n"))) {
		(void)strsep(&line, "\t");
		(void)strsep(&line, "\t");
		if (line)
			nearest_try(&near, strsep(&line, "\t"));
	}
	if (near.best)
		problem_set(p, DTSS_E_NOT_FOUND, "unknown time zone %.64s (did you mean %s?)", name, near.best);
	else
		problem_set(p, DTSS_E_NOT_FOUND, "unknown time zone %.64s: expected a name such as Europe/Berlin",
			    name);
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

/* As the system's link to it says: /usr/share/zoneinfo/Europe/Berlin. */
static int zoneinfo_local(struct zoneinfo *zone, struct problem *p)
{
	char link[PATH_LEN_MAX] = "";
	const char *name;

	if (readlink(ZONE_LOCAL, link, sizeof link - 1) < 0 && access(ZONE_LOCAL, R_OK) < 0)
		return 0; /* then clocks show UTC */
	name = strstr(link, "zoneinfo/");
	snprintf(zone->name, sizeof zone->name, "%.63s", name ? name + strlen("zoneinfo/") : "");
	return zoneinfo_load(zone, ZONE_LOCAL, p);
}

int zoneinfo_open(struct zoneinfo *ret_zone, const char *name, struct problem *p)
{
	char path[PATH_LEN_MAX];

	*ret_zone = (struct zoneinfo){ .name = "UTC" };
	if (!name && !(name = getenv("TZ")))
		return zoneinfo_local(ret_zone, p);
	name += name[0] == ':';
	if (strcmp(name, ZONE_LOCAL) == 0)
		return zoneinfo_local(ret_zone, p);
	if (strncmp(name, zoneinfo_dir(), strlen(zoneinfo_dir())) == 0)
		name += strlen(zoneinfo_dir()) + strspn(name + strlen(zoneinfo_dir()), "/");
	if (name[0] == '\0' || strcmp(name, "UTC") == 0)
		return 0;
	snprintf(path, sizeof path, "%s/%s", zoneinfo_dir(), name);
	if (!zoneinfo_is_name(name) || access(path, F_OK) < 0)
		return zoneinfo_unknown(name, p);
	snprintf(ret_zone->name, sizeof ret_zone->name, "%s", name);
	return zoneinfo_load(ret_zone, path, p);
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
	*ret_bytes = zone.bytes;
	*ret_len = zone.len;
	return rc == 0 && !zone.bytes ? DTSS_E_NOT_FOUND : rc;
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
