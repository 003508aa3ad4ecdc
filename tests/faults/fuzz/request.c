/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "codec/request.h"
#include "faults/fuzz/support/fuzz.h"

/* What a program asks a node in another process: whatever comes is refused, or can be asked for. */

static void request_release(void *object, const struct dtss_mem *mem)
{
	request_free(object, mem);
}

/* What a node would refuse has no encoding. */
static int request_read(const void *data, size_t len, const struct dtss_mem *mem, void **ret_object)
{
	struct dtss_request *request = NULL;
	struct dtss_problem problem;
	int error = request_decode(data, len, mem, &request);

	if (error == DTSS_OK &&
	    (request_origin(request) != NULL ? request_check_forwarded : request_check)(request, &problem) < 0) {
		request_free(request, mem);
		return DTSS_E_VERSION;
	}
	*ret_object = request;
	return error == DTSS_E_TOO_BIG ? DTSS_E_VERSION : error;
}

static size_t request_write(const void *object, void *buf, size_t cap)
{
	return request_encode_forwarded(object, request_origin(object), buf, cap);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct fuzz_codec codec = { request_read, request_write, request_release, NULL, 1 };
	uint8_t *copy = fuzz_copy(data, size);

	fuzz_codec(&codec, copy, size);
	fuzz_seal(copy, size);
	fuzz_codec(&codec, copy, size);
	free(copy);
	return 0;
}
