/* SPDX-License-Identifier: MIT */
#include "dtss-agent/container/config.h"

#include <inttypes.h>
#include <string.h>
#include "dtss-agent/container/init/protocol.h"
#include "dtss-agent/container/inventory.h"

#define CPU_PERIOD_US 100000
#define CPU_QUOTA_US_MIN 1000 /* the kernel's minimum */

/* Appends a new value. If either is NULL or memory is short, it releases both and returns NULL. */
static json_t *append(json_t *array, json_t *value)
{
	if (json_array_append_new(array, value) == 0)
		return array;
	json_decref(array);
	return NULL;
}

/* Like append(), for a member of an object. */
static json_t *put(json_t *object, const char *name, json_t *value)
{
	if (json_object_set_new(object, name, value) == 0)
		return object;
	json_decref(object);
	return NULL;
}

/* "Mounts" is avoided, because Podman joins its fields with commas. A comma in a path could then add mount options. */
static json_t *config_binds(const struct container_config *config)
{
	json_t *binds = append(json_array(), json_sprintf("%s:" INIT_BIN ":ro", config->bin_dir));

	if (config->place)
		binds = append(binds, json_sprintf("%s:" INIT_PLACE ":rw", config->place));
	if (config->files)
		binds = append(binds, json_sprintf("%s:" INIT_FILES ":rw", config->files));
	for (size_t i = 0; i < config->volumes->count; i++) {
		const struct volume *v = &config->volumes->all[i];

		binds = append(binds, json_sprintf("%s:%s:%s", v->source, v->target, v->read_only ? "ro" : "rw"));
	}
	return binds;
}

static json_t *config_groups(const struct container_config *config)
{
	const struct account *account = config->account;
	json_t *groups = json_array();

	for (int i = 0; !config->traits.rootless && i < account->group_count; i++)
		if (account->groups[i] != account->gid)
			groups = append(groups, json_sprintf("%u", (unsigned)account->groups[i]));
	return groups;
}

/* Docker has a driver for NVIDIA's devices. Podman knows them only by their names in the Container Device Interface. */
static json_t *config_devices(const struct container_config *config)
{
	const char *prefix = config->traits.podman ? "nvidia.com/gpu=" : "";
	json_t *ids = json_array();

	for (const char *at = config->gpu_ids; *at; at += *at == ',') {
		const int len = (int)strcspn(at, ",");

		ids = append(ids, json_sprintf("%s%.*s", prefix, len, at));
		at += len;
	}
	if (config->traits.podman)
		return json_pack("[{s:s s:o}]", "Driver", "cdi", "DeviceIDs", ids);
	return json_pack("[{s:s s:o s:[[s]]}]", "Driver", "nvidia", "DeviceIDs", ids, "Capabilities", "gpu");
}

/* Docker rejects a NanoCpus above the number of CPUs, which --resource can offer. It accepts any quota. */
static json_t *put_limits(json_t *host, const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < spec->resource_count; i++) {
		const char *name = spec->resources[i].name;
		const json_int_t amount = (json_int_t)spec->resources[i].amount;

		if (amount > 0 && amount <= INT32_MAX && strcmp(name, "cpu") == 0) {
			const json_int_t quota = amount * (CPU_PERIOD_US / 1000);

			host = put(host, "CpuPeriod", json_integer(CPU_PERIOD_US));
			host = put(host, "CpuQuota", json_integer(quota > CPU_QUOTA_US_MIN ? quota : CPU_QUOTA_US_MIN));
		} else if (amount > 0 && strcmp(name, "memory") == 0) {
			host = put(host, "Memory", json_integer(amount));
			host = put(host, "MemorySwap", json_integer(amount)); /* the total, so there is no swap */
			host = put(host, "ShmSize", json_integer(amount));    /* Its pages count against the limit. */
		}
	}
	return host;
}

/* An SELinux label would keep the container from the agent's sockets and pipes. */
static json_t *config_host(const struct container_config *config)
{
	static const char *const networks[] = {
		[DTSS_NETWORK_DEFAULT] = "default",
		[DTSS_NETWORK_NONE] = "none",
		[DTSS_NETWORK_BRIDGE] = "bridge",
		[DTSS_NETWORK_HOST] = "host",
	};
	const uint64_t network = config->spec->network <= DTSS_NETWORK_HOST ? config->spec->network : DTSS_NETWORK_NONE;
	json_t *host = json_pack("{s:o s:o s:s s:b s:b s:[ss] s:{s:s}}", "Binds", config_binds(config), "GroupAdd",
				 config_groups(config), "NetworkMode", networks[network], "Privileged", 0, "Init", 0,
				 "SecurityOpt", "no-new-privileges", "label=disable", "LogConfig", "Type", "none");

	if (config->gpu_ids)
		host = put(host, "DeviceRequests", config_devices(config));
	return put_limits(host, config->spec);
}

static json_t *config_labels(const struct container_config *config)
{
	json_t *labels = put(json_object(), "dtss.store", json_string(config->store));

	labels = put(labels, CONTAINER_LABEL_AGENT, json_string(config->agent));
	labels = put(labels, CONTAINER_LABEL_WORK_DIR, json_string(config->work_dir));
	labels = put(labels, "dtss.task", json_sprintf("%" PRIu64, config->task));
	return put(labels, "dtss.fence", json_sprintf("%" PRIu64, config->fence));
}

json_t *container_config_json(const struct container_config *config)
{
	const unsigned uid = config->traits.rootless ? 0 : config->account->uid;
	const unsigned gid = config->traits.rootless ? 0 : config->account->gid;
	json_t *body = json_pack("{s:s s:[s] s:s s:I}", "Image", config->image_id, "Entrypoint", INIT_BIN "/" INIT_NAME,
				 "StopSignal", "SIGTERM", "StopTimeout", (json_int_t)(config->grace_ms / 1000));

	body = put(body, "User", json_sprintf("%u:%u", uid, gid));
	/* CUDA images set this variable to "all", and NVIDIA's runtime would then add the GPUs of other tasks. */
	body = put(body, "Env",
		   append(json_array(),
			  json_sprintf("NVIDIA_VISIBLE_DEVICES=%s", config->gpu_ids ? config->gpu_ids : "void")));
	body = put(body, "Labels", config_labels(config));
	return put(body, "HostConfig", config_host(config));
}
