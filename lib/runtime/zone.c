/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "runtime/impl.h"

#define ZONE_BYTES_MAX 65536 /* The largest time zone file has 4 KB. */
#define ZONE_PATH_MAX 4096

/* A node in this process evaluates its schedules itself, so it needs the system's time zone files. */
int hub_zone(void *ctx, const char *name, const void **ret_bytes, size_t *ret_len)
{
	const char *dir = getenv("TZDIR");
	void **buffer = ctx;
	char path[ZONE_PATH_MAX];
	FILE *file;

	if (name[0] == '/' || strstr(name, "..") != NULL)
		return DTSS_E_NOT_FOUND;
	if (*buffer == NULL)
		*buffer = malloc(ZONE_BYTES_MAX);
	if (*buffer == NULL)
		return DTSS_E_NOMEM;
	snprintf(path, sizeof path, "%s/%s", dir != NULL && dir[0] != '\0' ? dir : "/usr/share/zoneinfo", name);
	file = fopen(path, "rbe");
	if (file == NULL)
		return DTSS_E_NOT_FOUND;
	*ret_len = fread(*buffer, 1, ZONE_BYTES_MAX, file);
	*ret_bytes = *buffer;
	(void)fclose(file);
	return 0;
}
