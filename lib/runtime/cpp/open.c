/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "base/size.h"
#include "codec/packed/packed.h"
#include "runtime/cpp/impl.h"

/* The life of a node, in its own process and in forked children. */

#define CPP_SPARE_TAGS (DTSS_SPEC_RELEASE + 3) /* The library adds up to this many tags. */

static void cpp_node_free(struct dtss_cpp_node *node)
{
	if (node->hub != NULL) {
		hub_close(node->hub);
		hub_destroy(node->hub);
	}
	pthread_cond_destroy(&node->has_stopped);
	pthread_mutex_destroy(&node->lock);
	pthread_mutex_destroy(&node->offer_lock);
	pthread_mutex_destroy(&node->join_lock);
	free((void *)node->config.location);
	free((void *)node->files.ca);
	free((void *)node->files.cert);
	free((void *)node->files.key);
	free(node);
}

static int cpp_check_worker(const struct dtss_app_options *options, struct dtss_cpp_call *call)
{
	struct dtss_queue_tags queues;
	const int rc = dtss_queue_tags_make(&queues, options->queues, options->queue_count);

	if (options->worker != NULL && strlen(options->worker) > DTSS_NAME_LEN_MAX)
		return cpp_fail_about(call, DTSS_E_INVALID, "options.worker: expected a name of at most 255 bytes");
	if (rc < 0)
		return cpp_fail_about(call, rc, "options.queues: expected at most 32 names of 1 to 255 bytes");
	if (options->tag_count + queues.count + 1 >= DTSS_WORKER_TAGS_MAX)
		return cpp_fail(call, DTSS_E_TOO_BIG, "options.tags has %zu tags; expected at most %zu",
				options->tag_count, DTSS_WORKER_TAGS_MAX - 2 - queues.count);
	if (options->prefetch < -1 || options->prefetch > DTSS_PREFETCH_MAX)
		return cpp_fail(call, DTSS_E_INVALID, "options.prefetch is %" PRId64 "; expected -1 (off) to %d",
				options->prefetch, DTSS_PREFETCH_MAX);
	return 0;
}

/* Where agents may connect, commands are left to them, unless the program's own tags say that it takes commands. */
static void cpp_choose_tags(struct dtss_cpp_node *node, int has_agents)
{
	const struct dtss_app_options *options = &node->options;
	const size_t room = DTSS_WORKER_TAGS_MAX - (size_t)hub_queues(node->hub, options->queues, options->queue_count);
	size_t count;

	for (count = 0; count < options->tag_count; count++)
		node->tags[count] = options->tags[count];
	node->tags[count++] = DTSS_CPP_INPUTS_TAG;
	if (options->prefetch >= 0 && count + CPP_SPARE_TAGS < room) {
		packed_write_prefetch(node->prefetch_tag, (uint32_t)options->prefetch);
		node->tags[count++] = node->prefetch_tag;
	}
	if (has_agents && packed_takes(options->tags, options->tag_count) == 0 && count + 1 < room)
		node->tags[count++] = DTSS_TAG_TAKES_PAYLOADS;
	node->tag_count = count;
}

static int cpp_open_hub(struct dtss_cpp_node *node, const char *location, struct dtss_cpp_call *call)
{
	const struct hub_limit limit = { cpp_request_limit_ms, node };
	char message[HUB_MESSAGE_MAX] = "";
	uint32_t reason = DTSS_REASON_NONE;
	struct cpp_attempt *caller;
	struct hub_config config;
	int rc = cpp_connect(node, location, &config, call);

	if (rc < 0)
		return rc;
	config.reason = &reason;
	rc = hub_open_limited(&node->hub, &config, &limit, message);
	if (rc == 0) {
		hub_keep_specs(node->hub);
		cpp_choose_tags(node, config.path != NULL || config.wire != NULL);
		return 0;
	}
	caller = cpp_calling_attempt(node);
	if (caller != NULL && caller->node->stopped) /* The limit has ended the wait for the scheduler. */
		caller->job.outages++;
	(void)cpp_fail(call, rc, "%s", message[0] != '\0' ? message : dtss_strerror(rc));
	if (reason != DTSS_REASON_NONE)
		call->reason = reason;
	return rc;
}

/* Copies the three structs, which a newer header may have extended, and checks the worker's options. */
static int cpp_import(struct dtss_cpp_node *node, const struct dtss_cpp_config *config, struct dtss_cpp_call *call)
{
	if (size_import(&node->config, sizeof node->config, config) < 0 ||
	    size_import(&node->options, sizeof node->options, config->options) < 0 ||
	    size_import(&node->files, sizeof node->files, config->files) < 0)
		return cpp_fail(call, DTSS_E_UNSUPPORTED,
				"the options have fields that libdtss " DTSS_VERSION " does not support");
	node->config.options = &node->options;
	node->config.files = &node->files;
	if (hub_process_id(&node->pid) < 0)
		return cpp_fail_about(call, DTSS_E_NOMEM, "");
	return cpp_check_worker(&node->options, call);
}

int dtss_private_cpp_open(struct dtss_cpp_node **ret_node, const struct dtss_cpp_config *config,
			  struct dtss_cpp_call *call)
{
	struct dtss_cpp_node *node = calloc(1, sizeof *node);
	int rc = node != NULL ? cpp_import(node, config, call) : cpp_fail_about(call, DTSS_E_NOMEM, "");

	if (node == NULL || rc < 0) {
		cpp_close_parts(config->options);
		free(node);
		return rc;
	}
	pthread_mutex_init(&node->join_lock, NULL);
	pthread_mutex_init(&node->offer_lock, NULL);
	pthread_mutex_init(&node->lock, NULL);
	pthread_cond_init(&node->has_stopped, NULL);
	rc = cpp_open_hub(node, config->location, call);
	if (rc < 0)
		cpp_node_free(node);
	else
		*ret_node = node;
	return rc;
}

/* The new node is an ordinary client, because the settings of the store have been applied. */
int cpp_reopen(struct dtss_cpp_node **ret_node, const struct dtss_cpp_node *node, const char *token,
	       struct dtss_cpp_call *call)
{
	struct dtss_cpp_config config = node->config;
	struct dtss_app_options options = node->options;

	options.token = token;
	options.store_bytes_max = 0;
	config.options = &options;
	config.app_connect = NULL;
	return dtss_private_cpp_open(ret_node, &config, call);
}

/* A forked child has a copy of the node without its threads, and possibly with its locks taken, so it never touches those. */
int cpp_enter(struct dtss_cpp_node **node, struct dtss_cpp_call *call)
{
	while (hub_is_inherited((*node)->pid)) {
		struct dtss_cpp_node *parent = *node, *opened = NULL;
		uintptr_t none = 0;
		int rc;

		if (parent->config.location == NULL)
			return cpp_fail_about(call, DTSS_E_FORKED,
					      parent->config.app_connect != NULL ? "in-process node" :
										   "in-memory node");
		if (parent->child == 0) {
			rc = cpp_reopen(&opened, parent, parent->options.token, call);
			if (opened == NULL)
				return rc;
			if (!atomic_compare_exchange_strong(&parent->child, &none, (uintptr_t)opened))
				cpp_node_free(opened);
		}
		*node = (struct dtss_cpp_node *)parent->child;
	}
	return 0;
}

int cpp_leave(const struct dtss_cpp_node *node, int rc)
{
	struct cpp_attempt *caller = rc < 0 ? cpp_calling_attempt(node) : NULL;

	return caller != NULL ? hub_job_note(&caller->job, rc) : rc;
}

int dtss_private_cpp_close(struct dtss_cpp_node *node)
{
	struct dtss_cpp_node *own = node;
	const int is_inherited = hub_is_inherited(node->pid);

	while (own != NULL && hub_is_inherited(own->pid))
		own = (struct dtss_cpp_node *)own->child;
	if (own == NULL)
		return DTSS_E_BUSY;
	if (cpp_own_attempt(own) != NULL) { /* The handler cannot wait for itself. */
		cpp_abandon(own);
		return DTSS_E_BUSY;
	}
	dtss_private_cpp_stop(own);
	cpp_join_threads(own);
	cpp_node_free(own);
	return is_inherited ? DTSS_E_BUSY : 0;
}
