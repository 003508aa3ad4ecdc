/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "codec/answer.h"
#include "codec/request.h"
#include "support/codec/link_samples.h"
#include "support/rig_bytes.h"
#include "node/kernel/node.h"
#include "node/kernel/warn.h"

int rig_send(struct dtss_node *node, struct dtss_time now, const struct dtss_request *request)
{
	struct dtss_request *copy = NULL;
	struct dtss_problem problem;
	uint8_t *bytes;
	size_t len;
	int result;

	if (request_check(request, &problem) < 0) /* the node says so itself */
		return dtss_node_request(node, now, request);
	len = request_encode(request, NULL, 0);
	bytes = malloc(len);
	ck_assert_ptr_nonnull(bytes);
	ck_assert_uint_eq(request_encode(request, bytes, len), len);
	result = request_decode(bytes, len, dtss_mem_libc(), &copy);
	ck_assert(result == 0 || result == DTSS_E_TOO_BIG);
	if (result == 0)
		copy->principal = request->principal; /* A link gets it from its server. */
	result = dtss_node_request(node, now, result == 0 ? copy : request);
	request_free(copy, dtss_mem_libc());
	free(bytes);
	return result;
}

/* As many as the node has. */
static struct dtss_task_links *received_links(struct dtss_node *node, size_t *ret_count)
{
	struct dtss_task_links link = { .size = sizeof link }, *links = NULL;
	size_t cap = 0;

	for (*ret_count = 0; dtss_node_answer_links(node, *ret_count, &link) == 0; (*ret_count)++) {
		if (*ret_count == cap)
			links = realloc(links, (cap = 2 * cap + 1) * sizeof *links);
		ck_assert_ptr_nonnull(links);
		links[*ret_count] = link;
	}
	return links;
}

void rig_received(struct dtss_node *node, const struct dtss_answer *answer)
{
	struct answer_held *held = NULL, given = { .answer = *answer };
	struct dtss_task_links *links = received_links(node, &given.link_count);
	struct keep keep = { 0 };
	uint8_t *bytes;
	size_t len;

	given.links = links;
	if (node->given != NULL)
		ck_assert_int_eq(node_warnings_for_link(node->given, &keep, &given), 0);
	len = answer_encode_held(&given, 0, NULL, 0);
	bytes = malloc(len);
	ck_assert_ptr_nonnull(bytes);
	ck_assert_uint_eq(answer_encode_held(&given, 0, bytes, len), len);
	ck_assert_int_eq(answer_decode(bytes, len, dtss_mem_libc(), &held), 0);
	ck_assert_int_eq(held->answer.result, answer->result);
	if (answer->result == 0) {
		given.link_count = held->link_count; /* those behind are none */
		link_same_answer(&given, held);
	}
	answer_free(held, dtss_mem_libc());
	keep_fini(&keep);
	free(bytes);
	free(links);
}
