/* SPDX-License-Identifier: MIT */
#include "dtss-agent/machine/gpus.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/log.h"
#include "common/utf8.h"
#include "dtss-agent/exec/tool.h"

#define BLANKS " \t\r\n"
#define UUID_CHARACTERS "0123456789abcdefABCDEFGIMPU-/" /* as in GPU-8932f937 and MIG-GPU-8932f937/1/0 */
#define SHOWN_MAX 64

/* ---- detection ---- */

/*
 * Each device has a line such as "GPU 0: NVIDIA A100 (UUID: GPU-8932f937-...)". Its MIG instances follow, indented.
 * Counting stops at a device that is missing, because the IDs must have no gaps.
 */
static uint32_t gpus_count_lines(const char *text)
{
	uint32_t count = 0;

	for (; *text; text += strcspn(text, "\n"), text += *text == '\n') {
		char start[24];

		count += strncmp(text, start, (size_t)sprintf(start, "GPU %u:", count)) == 0;
	}
	return count;
}

static const char *gpus_reason_for_none(const struct tool *tool)
{
	if (tool->out[0])
		return tool->out;
	if (tool->err[0])
		return tool->err;
	return "it listed no device";
}

static void gpus_warn(const char *reason)
{
	reason += strspn(reason, BLANKS);
	log_line(LOG_WARNING, "offering no GPUs, because nvidia-smi failed: %.*s", (int)strcspn(reason, "\r\n"),
		 reason);
}

void gpus_detect_start(struct tool *tool, uint64_t timeout_ms)
{
	static const char *const argv[] = { "nvidia-smi", "--list-gpus", NULL };
	const int err = tool_start(tool, argv, "", timeout_ms);

	if (err != 0 && err != ENOENT)
		gpus_warn(strerror(err));
}

int gpus_detect_poll(struct tool *tool, int wait_ms, uint32_t *ret_count)
{
	enum tool_state state;

	*ret_count = 0;
	if (tool->pid == 0)
		return 1;
	state = tool_poll(tool, wait_ms);
	if (state == TOOL_RUNNING)
		return 0;
	if (state == TOOL_TIMED_OUT)
		gpus_warn("it did not finish in time");
	else if (state != TOOL_EXITED)
		gpus_warn("its output is too long");
	else if ((*ret_count = gpus_count_lines(tool->out)) == 0)
		gpus_warn(gpus_reason_for_none(tool));
	tool_fini(tool);
	return 1;
}

uint32_t gpus_detect(uint64_t timeout_ms)
{
	struct tool tool;
	uint32_t count;

	gpus_detect_start(&tool, timeout_ms);
	while (!gpus_detect_poll(&tool, TOOL_POLL_MS, &count))
		continue;
	return count;
}

/* ---- lists of IDs ---- */

/* Copies the next entry of a list, without blanks and leading zeros. Returns 0 if it is not an ID. */
static int gpus_next_id(const char **list, uint32_t present, char id[GPU_ID_LEN_MAX + 1])
{
	const char *start = *list + strspn(*list, BLANKS);
	const size_t len = strspn(start, UUID_CHARACTERS);
	const char *end = start + len + strspn(start + len, BLANKS);

	if (len == 0 || len > GPU_ID_LEN_MAX || (*end != ',' && *end != '\0'))
		return 0;
	if (strncmp(start, "GPU-", 4) == 0 || strncmp(start, "MIG-", 4) == 0)
		snprintf(id, GPU_ID_LEN_MAX + 1, "%.*s", (int)len, start);
	else if (strspn(start, "0123456789") == len && strtoull(start, NULL, 10) < present)
		snprintf(id, GPU_ID_LEN_MAX + 1, "%llu", strtoull(start, NULL, 10));
	else
		return 0;
	*list = *end == ',' ? end + 1 + strspn(end + 1, BLANKS) : end;
	return 1;
}

/* Returns the position of the ID, or count. */
static uint32_t gpus_find(const struct gpus *gpus, const char *id)
{
	uint32_t i = 0;

	while (i < gpus->count && strcmp(gpus->ids[i], id) != 0)
		i++;
	return i;
}

void gpus_init(struct gpus *gpus, const char *visible, uint32_t present)
{
	char id[GPU_ID_LEN_MAX + 1], shown[SHOWN_MAX];

	gpus->count = 0;
	for (; !visible && gpus->count < present && gpus->count < GPUS_MAX; gpus->count++)
		snprintf(gpus->ids[gpus->count], sizeof gpus->ids[0], "%u", gpus->count);
	if (!visible || present == 0)
		return;
	while (gpus->count < GPUS_MAX && gpus_next_id(&visible, present, id))
		if (gpus_find(gpus, id) == gpus->count)
			memcpy(gpus->ids[gpus->count++], id, strlen(id) + 1);
	if (visible[0] && strcmp(visible, "-1") != 0) /* -1 is the usual way to hide all devices. */
		log_line(LOG_WARNING, GPUS_VARIABLE ": not using \"%s\"; expected indices or UUIDs from nvidia-smi -L",
			 utf8_cut(shown, sizeof shown, visible));
}

/* ---- claims ---- */

static int gpu_set_has(const struct gpu_set *set, uint32_t n)
{
	return set->bits[n / 8] >> n % 8 & 1;
}

static void gpu_set_flip(struct gpu_set *set, uint32_t n)
{
	set->bits[n / 8] ^= (uint8_t)(1 << n % 8);
}

/* Excludes every device that the list does not name. Returns the number of the others. */
static uint32_t gpu_claim_restrict(struct gpu_claim *claim, const struct gpus *gpus, const char *list)
{
	char id[GPU_ID_LEN_MAX + 1];
	uint32_t allowed = 0;

	memset(&claim->excluded, 0xff, sizeof claim->excluded);
	while (gpus_next_id(&list, UINT32_MAX, id)) {
		uint32_t n = gpus_find(gpus, id);

		if (n < gpus->count && gpu_set_has(&claim->excluded, n)) {
			gpu_set_flip(&claim->excluded, n);
			allowed++;
		}
	}
	return allowed;
}

/* Returns 1 if the list consists of indices below count. */
static int gpus_are_below(const char *list, uint32_t count)
{
	char id[GPU_ID_LEN_MAX + 1];

	while (gpus_next_id(&list, count, id))
		if (strchr(id, '-'))
			return 0;
	return list[0] == '\0' || strcmp(list, "-1") == 0;
}

int gpu_claim_init(struct gpu_claim *claim, const struct gpus *gpus, const struct dtss_task_spec *spec,
		   char detail[DTSS_DETAIL_LEN_MAX + 1])
{
	const char *own = NULL;
	uint64_t wanted = 0;
	uint32_t allowed;
	char shown[SHOWN_MAX];

	*claim = (struct gpu_claim){ .for_container = spec->image != NULL };
	for (size_t i = 0; i < spec->resource_count; i++)
		if (strcmp(spec->resources[i].name, GPUS_RESOURCE) == 0)
			wanted = spec->resources[i].amount;
	if (wanted == 0 || gpus->count == 0) /* Without devices, the resource is only counted. */
		return 0;
	if (wanted > gpus->count) {
		snprintf(detail, DTSS_DETAIL_LEN_MAX + 1, "gpus: the task requests %llu, but this worker has %u",
			 (unsigned long long)wanted, gpus->count);
		return EINVAL;
	}
	for (size_t i = 0; i < spec->env_count; i++)
		if (strcmp(spec->env[i].name, GPUS_VARIABLE) == 0)
			own = spec->env[i].value;
	claim->keeps_variable = claim->for_container && own && gpus_are_below(own, (uint32_t)wanted);
	if (own && !claim->keeps_variable && (allowed = gpu_claim_restrict(claim, gpus, own)) < wanted) {
		snprintf(detail, DTSS_DETAIL_LEN_MAX + 1,
			 "env: " GPUS_VARIABLE "=\"%s\" names %u of this worker's GPUs, but the task requests %llu; "
			 "remove the variable to let the agent choose",
			 utf8_cut(shown, sizeof shown, own), allowed, (unsigned long long)wanted);
		return EINVAL;
	}
	claim->wanted = (uint32_t)wanted;
	return 0;
}

void gpu_claim_mark(const struct gpu_claim *claim, struct gpu_set *busy)
{
	for (size_t i = 0; i < sizeof busy->bits; i++)
		busy->bits[i] |= claim->held.bits[i];
}

int gpu_claim_take(struct gpu_claim *claim, const struct gpus *gpus, const struct gpu_set *busy)
{
	struct gpu_set chosen = { 0 };
	uint32_t count = 0;
	size_t len = 0;

	for (uint32_t n = 0; n < gpus->count && count < claim->wanted; n++) {
		if (!gpu_set_has(busy, n) && !gpu_set_has(&claim->excluded, n)) {
			gpu_set_flip(&chosen, n);
			count++;
		}
	}
	if (count < claim->wanted)
		return claim->wanted > gpus->count ? ENODEV : EBUSY;
	if (count > 0 && !(claim->ids = malloc(count * sizeof gpus->ids[0])))
		return ENOMEM;
	for (uint32_t n = 0; n < gpus->count; n++)
		if (gpu_set_has(&chosen, n))
			len += (size_t)sprintf(claim->ids + len, "%s%s", len > 0 ? "," : "", gpus->ids[n]);
	claim->held = chosen;
	return 0;
}

const char *gpu_claim_visible(const struct gpu_claim *claim, char indices[GPU_INDICES_CAP])
{
	size_t len = 0;

	if (!claim->for_container)
		return claim->ids;
	for (uint32_t n = 0; n < claim->wanted; n++)
		len += (size_t)sprintf(indices + len, "%s%u", n > 0 ? "," : "", n);
	return claim->keeps_variable || len == 0 ? NULL : indices;
}
