/* SPDX-License-Identifier: MIT */
#include "support/bundle/depot.h"

#include <check.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "support/outside.h"

#define BLOCKS_MAX 64

struct depot depot;
static struct MHD_Daemon *server;
static struct block {
	char hash[DIGEST_LEN + 1];
	struct text data;
} blocks[BLOCKS_MAX];

static struct text *block_of(const char *hash)
{
	struct block *b = blocks;

	while (b->hash[0] && strcmp(b->hash, hash) != 0)
		if (++b == blocks + BLOCKS_MAX)
			abort();
	snprintf(b->hash, sizeof b->hash, "%s", hash);
	return &b->data;
}

static enum MHD_Result respond(struct MHD_Connection *c, unsigned status, const char *body, size_t len)
{
	struct MHD_Response *response = MHD_create_response_from_buffer(len, (void *)body, MHD_RESPMEM_MUST_COPY);
	const enum MHD_Result result = status == DEPOT_DISCONNECT ? MHD_NO : MHD_queue_response(c, status, response);

	MHD_destroy_response(response);
	return result;
}

static enum MHD_Result get_manifest(struct MHD_Connection *c, struct text *copy)
{
	const struct manifest *m = &depot.manifest;

	text_add(copy, m->text, m->len);
	if (m->modes && MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "modes")) {
		text_add(copy, m->times, strlen(m->times) + 1);
		text_add(copy, m->modes, strlen(m->modes) + 1);
	}
	return respond(c, 200, copy->bytes, copy->len);
}

static enum MHD_Result get(struct MHD_Connection *c, const char *url, struct text *copy)
{
	const char *number = MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "block");
	const struct text *block = number ? block_of(depot.manifest.blocks[strtoul(number, NULL, 10) - 1].name) : NULL;

	if (strstr(url, "/files"))
		return respond(c, !strstr(url, "/blocks/") || block_of(basename(url))->len ? 200 : 404, "{}", 2);
	if (!block)
		return get_manifest(c, copy);
	depot.blocks_out++;
	text_add(copy, block->bytes, block->len);
	if (depot.is_damaged && strtoul(number, NULL, 10) == depot.manifest.block_count)
		copy->bytes[0] ^= 1;
	return respond(c, 200, copy->bytes, copy->len);
}

static enum MHD_Result post(struct MHD_Connection *c, const char *url, struct text *body)
{
	char hash[DIGEST_LEN + 1], json[128];
	struct problem p;
	int is_bad;

	if (depot.failures-- > 0)
		return respond(c, depot.failure_status, json, (size_t)sprintf(json, "{\"error\":\"the reason\"}"));
	digest_of(hash, body->bytes, body->len);
	if (strstr(url, "/blocks/")) {
		is_bad = !strstr(url, hash);
		text_fini(block_of(hash));
		*block_of(hash) = *body;
		depot.blocks_in++;
	} else {
		manifest_fini(&depot.manifest);
		is_bad = manifest_parse(&depot.manifest, body->bytes, body->len, &p);
		if (!is_bad) /* The ID does not cover the times. */
			digest_of(hash, depot.manifest.text, depot.manifest.len);
	}
	*body = (struct text){ 0 };
	return respond(c, is_bad ? 400 : 200, json, (size_t)sprintf(json, "{\"id\":\"%s\"}", hash));
}

static enum MHD_Result handle(void *cls, struct MHD_Connection *c, const char *url, const char *method,
			      const char *version, const char *data, size_t *len, void **body)
{
	(void)cls, (void)version;
	if (!*body)
		*body = calloc(1, sizeof(struct text));
	else if (*len > 0)
		text_add(*body, data, *len);
	else
		return (method[0] == 'G' ? get : post)(c, url, *body);
	*len = 0;
	return MHD_YES;
}

static void completed(void *cls, struct MHD_Connection *c, void **body, enum MHD_RequestTerminationCode code)
{
	(void)cls, (void)c, (void)code;
	if (*body)
		text_fini(*body);
	free(*body);
}

static int prepare(void *ctx, CURL **easy, const char *method, const char *path)
{
	char url[256];

	(void)ctx;
	*easy = *easy ? *easy : curl_easy_init();
	curl_easy_reset(*easy);
	snprintf(url, sizeof url, "http://127.0.0.1:%d%s", MHD_get_daemon_info(server, MHD_DAEMON_INFO_BIND_PORT)->port,
		 path);
	return -(curl_easy_setopt(*easy, CURLOPT_URL, url) || curl_easy_setopt(*easy, CURLOPT_PROXY, "") ||
		 curl_easy_setopt(*easy, CURLOPT_CUSTOMREQUEST, method));
}

int depot_available(void)
{
	if (bundle_unsupported())
		printf("skipped: %s\n", bundle_unsupported());
	return !bundle_unsupported();
}

void depot_open(void)
{
	struct sockaddr_in address = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };

	outside_enter();
	depot_shell("mkdir in out");
	server = MHD_start_daemon(MHD_USE_INTERNAL_POLLING_THREAD, 0, NULL, NULL, handle, NULL, MHD_OPTION_SOCK_ADDR,
				  &address, MHD_OPTION_NOTIFY_COMPLETED, completed, NULL, MHD_OPTION_END);
	ck_assert_ptr_nonnull(server);
	depot.courier = (struct courier){ .prepare = prepare, .retry_ms = 60000 };
}

void depot_close(void)
{
	courier_fini(&depot.courier);
	MHD_stop_daemon(server);
	depot_shell("chmod -R u+rwx in out && ! find . -name '.dtss-*' | grep .");
	outside_leave();
}

int depot_send(const char *patterns, unsigned flags)
{
	char text[2048], id[BUNDLE_ID_CAP], *rest = text;
	const char *list[8];
	struct bundle_source source = { "in", list, 0, flags, NULL };

	snprintf(text, sizeof text, "%s", patterns);
	while (rest)
		list[source.count++] = strsep(&rest, " ");
	return bundle_send(&depot.courier, &source, "/files/uploads", id);
}

int depot_receive(const char *subdir, unsigned flags)
{
	struct manifest m;
	int rc = bundle_manifest(&depot.courier, "/bundle?a=1", &m);

	if (rc == 0)
		rc = bundle_receive(&depot.courier, "/bundle?a=1", &m, "out", subdir, flags);
	manifest_fini(&m);
	return rc;
}

void depot_shell(const char *command)
{
	outside_ok(command, NULL);
}

void depot_assert_error(int result, int expected, const char *part)
{
	ck_assert_msg(result == expected && strstr(depot.courier.problem.sentence, part),
		      "expected %d with \"%s\", got %d: %s", expected, part, result, depot.courier.problem.sentence);
}
