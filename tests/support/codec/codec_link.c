/* SPDX-License-Identifier: MIT */
#include "codec/answer.h"
#include "codec/request.h"
#include "support/codec/codec_samples.h"
#include "support/codec/link_samples.h"

/* What programs and a node in another process say to each other. */

int again_request(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len)
{
	struct dtss_request *request;
	struct dtss_problem problem;
	int error = request_decode(data, len, mem, &request);

	if (error < 0)
		return error == DTSS_E_TOO_BIG ? DTSS_E_VERSION : error;
	if ((request_origin(request) != NULL ? request_check_forwarded : request_check)(request, &problem) < 0)
		error = DTSS_E_VERSION; /* what a node would refuse */
	else
		*ret_len = request_encode_forwarded(request, request_origin(request), buf, CODEC_SAMPLE_BYTES);
	request_free(request, mem);
	return error;
}

int again_answer(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len)
{
	struct answer_held *held;
	int error = answer_decode(data, len, mem, &held);

	if (error < 0)
		return error;
	*ret_len = answer_encode_held(held, 0, buf, CODEC_SAMPLE_BYTES);
	answer_free(held, mem);
	return DTSS_OK;
}

#define ENCODE_REQUEST(name, type)                                                                                     \
	size_t encode_request_##name(void *buf, size_t cap)                                                            \
	{                                                                                                              \
		return request_encode(linked_request(type), buf, cap);                                                 \
	}
CODEC_REQUEST_MAP(ENCODE_REQUEST)

static size_t encode_held(const struct answer_held *held, void *buf, size_t cap)
{
	return answer_encode(&held->answer, held->links, held->link_count, 0, buf, cap);
}

#define ENCODE_ANSWER(name, type)                                                                                      \
	size_t encode_answer_##name(void *buf, size_t cap)                                                             \
	{                                                                                                              \
		return encode_held(linked_answer(type), buf, cap);                                                     \
	}
CODEC_ANSWER_MAP(ENCODE_ANSWER)

size_t encode_refusal(void *buf, size_t cap)
{
	struct answer_held held = link_refusal(DTSS_REQUEST_SUBMIT);

	return answer_encode(&held.answer, NULL, 0, 0, buf, cap);
}
