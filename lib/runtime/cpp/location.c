/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "runtime/cpp/impl.h"

/* Turns the location and the options of dtss::open() into a path or a wire for the hub. */

#define LOCATION_MEMORY ":memory:"
#define LOCATION_DIRECTORY_MAX 4096
#define LOCATION_OWN_WORKER "app" /* After a crash, a scheduler in the process restarts the attempts of this name. */

/* Returns 1 for HOST:PORT, and for a list that ends with it. A final slash is ignored. */
static int location_lacks_scheme(const char *location)
{
	const size_t len = strcspn(location, "/");
	const char *colon = strrchr(location, ':');

	if (colon == NULL || (location[len] == '/' && location[len + 1] != '\0') || hub_is_postgres(location))
		return 0;
	return colon + 1 < location + len && colon + 1 + strspn(colon + 1, "0123456789") == location + len;
}

/* Returns the name of a setting that needs libdtss-app, or NULL. It omits the location, which may contain a password. */
static const char *location_app_setting(const char *location, const struct dtss_app_options *options)
{
	const struct {
		const char *name;
		int is_set;
	} settings[] = {
		{ "a postgres: location", hub_is_postgres(location) },
		{ "options.listen", options->listen != NULL },
		{ "options.advertise", options->advertise != NULL },
		{ "options.schema", options->schema != NULL },
		{ "options.lead_ms", options->lead_ms != 0 },
		{ "options.store", options->store != NULL },
		{ "options.transport", options->transport != NULL },
		{ "options.retention", options->retention != NULL },
		{ "options.scheduler", options->scheduler != NULL },
		{ "options.store_bytes_max", options->store_bytes_max != 0 },
	};

	for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++)
		if (settings[i].is_set)
			return settings[i].name;
	return NULL;
}

static int location_check(const struct dtss_cpp_node *node, const char *location, struct dtss_cpp_call *call)
{
	const char *setting = location_app_setting(location, &node->options);
	const int has_files = node->files.ca != NULL || node->files.cert != NULL || node->files.key != NULL;
	const char *invalid = dtss_strerror(DTSS_E_INVALID);

	if (location[0] == '\0' && node->options.store == NULL)
		return cpp_fail_about(call, DTSS_E_INVALID,
				      "the path is null or empty; expected a file, dtss://HOST:PORT, or \":memory:\" "
				      "for a node that loses its tasks when it is closed");
	if (location_lacks_scheme(location))
		return cpp_fail(call, DTSS_E_INVALID,
				"the path \"%s\" has no scheme; write dtss://%s, or ./%s for a file: %s", location,
				location, location, invalid);
	if (setting != NULL && node->config.app_connect == NULL)
		return cpp_fail(call, DTSS_E_INVALID,
				"%s needs options from dtss::in_process() and the library libdtss-app: %s", setting,
				invalid);
	if (has_files && !hub_address_is_secure(location))
		return cpp_fail_about(call, DTSS_E_INVALID,
				      "ca, client_cert and client_key need a dtsss:// or https:// address");
	return 0;
}

/* Replaces *path, unless it is NULL, with a copy that a forked child can still use after it has changed its directory. */
static int location_keep(const char **path)
{
	char directory[LOCATION_DIRECTORY_MAX] = "";
	const char *given = *path;
	size_t size;
	char *copy;

	if (given == NULL)
		return 0;
	if (given[0] != '/' && !hub_is_address(given) && getcwd(directory, sizeof directory) == NULL)
		directory[0] = '\0';
	size = strlen(directory) + 1 + strlen(given) + 1;
	*path = copy = malloc(size);
	if (copy == NULL)
		return DTSS_E_NOMEM;
	(void)snprintf(copy, size, "%s%s%s", directory, directory[0] != '\0' ? "/" : "", given);
	return 0;
}

/* Copies the location and the files into the node, which frees them even after an error. */
static int location_keep_all(struct dtss_cpp_node *node, const char *path, struct dtss_cpp_call *call)
{
	const char **const paths[] = { &node->config.location, &node->files.ca, &node->files.cert, &node->files.key };
	int rc = 0;

	node->config.location = path;
	for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++)
		if (location_keep(paths[i]) < 0)
			rc = cpp_fail_about(call, DTSS_E_NOMEM, "");
	return rc;
}

/* Lets libdtss-app apply the options. Unless the location is shared, the wire leads to a scheduler in this process. */
static int location_connect_app(const struct dtss_cpp_node *node, const char *location, struct hub_config *hub_config,
				struct dtss_cpp_call *call)
{
	const struct dtss_cpp_config *config = &node->config;
	struct dtss_app_options options = node->options;
	int rc;

	if (hub_config->worker == NULL)
		options.worker = hub_config->worker = LOCATION_OWN_WORKER;
	options.tags = options.queues = NULL;
	options.tag_count = options.queue_count = 0;
	options.prefetch = 0;
	options.no_logs = 0;
	rc = config->app_connect(&hub_config->wire, location, &options);
	if (rc >= 0)
		return 0;
	(void)cpp_fail(call, rc, "%s", config->app_error != NULL ? config->app_error() : dtss_strerror(rc));
	if (config->app_reason != NULL)
		call->reason = config->app_reason();
	if (call->reason == DTSS_REASON_STORE_OPEN)
		cpp_append(call, "; use the dtss::node that has it open, or destroy that node first");
	else if (rc == DTSS_E_BUSY)
		cpp_append(call,
			   "; if the file was shared until now, its dtssd exits 10 seconds after the last client and "
			   "job; to use a file from several processes, open it as shared:PATH in all of them");
	return rc;
}

void cpp_close_parts(const struct dtss_app_options *options)
{
	if (options->store != NULL)
		options->store->ops->close(options->store);
	if (options->transport != NULL)
		options->transport->ops->close(options->transport);
}

int cpp_connect(struct dtss_cpp_node *node, const char *location, struct hub_config *ret_config,
		struct dtss_cpp_call *call)
{
	const char *text = location != NULL ? location : "";
	const char *target = hub_location_path(text);
	const int hosts = node->config.app_connect != NULL && target == text && !hub_is_address(text);
	const char *path = hosts || strcmp(text, LOCATION_MEMORY) == 0 ? NULL : target;
	int rc = location_keep_all(node, path, call);

	*ret_config = (struct hub_config){ .path = path, .token = node->options.token, .worker = node->options.worker };
	if (rc < 0 || (rc = location_check(node, text, call)) < 0) {
		cpp_close_parts(&node->options);
		return rc;
	}
	if (hosts || location_app_setting(text, &node->options) != NULL)
		rc = location_connect_app(node, location, ret_config, call);
	if (hosts || rc < 0)
		return rc;
	if (ret_config->wire != NULL) /* The settings are applied, and the hub makes its own connection. */
		ret_config->wire->ops->close(ret_config->wire);
	ret_config->wire = NULL;
	/* Without tls_open, the node reports that libdtss-tls is needed. */
	if (hub_address_is_secure(target) && node->config.tls_open != NULL)
		rc = node->config.tls_open(&ret_config->wire, path, ret_config->token, &node->files, NULL);
	return rc < 0 ? cpp_fail_about(call, rc, "") : 0;
}
