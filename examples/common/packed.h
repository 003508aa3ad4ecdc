/* SPDX-License-Identifier: MIT */
#ifndef COMMON_PACKED_H
#define COMMON_PACKED_H

#include <stdio.h>
#include <string.h>
#include <dtss.h>

/* The programs pack values into other fields only here. lib/codec/packed describes the tags and the arguments of warnings. */

/* The lower 26 bits of here_host identify a directory. The upper ones are those of its machine's fingerprint. */
#define PACKED_DIRECTORY_BITS ((UINT64_C(1) << 26) - 1)

static inline uint64_t packed_host(uint64_t machine, uint64_t directory)
{
	return (machine & ~PACKED_DIRECTORY_BITS) | (directory & PACKED_DIRECTORY_BITS);
}

static inline int packed_host_has_machine(uint64_t host, uint64_t machine)
{
	return host == packed_host(machine, host);
}

static inline int packed_host_has_directory(uint64_t host, uint64_t directory)
{
	return host == packed_host(host, directory);
}

/* Whether a task has marked its result as one that no reader can restore; see dtss_results(7). */
static inline int packed_result_is_lost(const char *result, size_t len)
{
	static const char end[] = "\t \t";

	return len > strlen(end) && result[0] == '\xff' && memcmp(result + len - strlen(end), end, strlen(end)) == 0;
}

static inline int packed_tag_is_prefetch(const char *tag)
{
	return strncmp(tag, DTSS_TAG_PREFETCH, sizeof DTSS_TAG_PREFETCH - 1) == 0;
}

/* Returns 1 if the tag is a setting for the scheduler, which no task requires. */
static inline int packed_tag_is_setting(const char *tag)
{
	return strncmp(tag, DTSS_TAG_TAKES, sizeof DTSS_TAG_TAKES - 1) == 0 || dtss_tag_is_queue(tag) ||
	       packed_tag_is_prefetch(tag) || strncmp(tag, DTSS_TAG_REPLACES, sizeof DTSS_TAG_REPLACES - 1) == 0 ||
	       strcmp(tag, DTSS_TAG_SPARE_SLOT) == 0;
}

static inline void packed_prefetch_tag(char ret_tag[DTSS_TAG_LEN_MAX + 1], uint32_t count)
{
	snprintf(ret_tag, DTSS_TAG_LEN_MAX + 1, DTSS_TAG_PREFETCH "%u", count);
}

static inline void packed_replaces_tag(char ret_tag[DTSS_TAG_LEN_MAX + 1], unsigned long long incarnation)
{
	snprintf(ret_tag, DTSS_TAG_LEN_MAX + 1, DTSS_TAG_REPLACES "%llu", incarnation);
}

/* Returns 1 if a Python job marks fields of its models as unset: in a header, or in white space after its JSON. */
static inline int packed_has_unset_marks(const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < spec->header_count; i++)
		if (strcmp(spec->headers[i].name, "dtss-unset") == 0 && spec->headers[i].value[0] != '\0')
			return 1;
	return spec->payload_len > 0 && ((const char *)spec->payload)[spec->payload_len - 1] == '\r';
}

/* The header with a submitter's umask, in octal; see lib/codec/packed/umask.c. */
#define PACKED_UMASK_HEADER "dtss-umask"

/* Writes the argument of killed_processes for count processes, one of which is this daemon. */
static inline void packed_daemon_argument(char *ret_argument, size_t cap, int count, const char *daemon)
{
	snprintf(ret_argument, cap, "%d (daemon %s)", count, daemon);
}

#endif
