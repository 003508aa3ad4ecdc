/* SPDX-License-Identifier: MIT */
#include "codec/request.h"
#include "codec/run_record.h"
#include "support/codec/codec_samples.h"
#include "support/codec/link_samples.h"

/* Samples of workflow runs: the stored records, and the extension fields of requests. */

static const struct dtss_run_page *sample_page(void)
{
	return linked_answer(DTSS_REQUEST_RUNS)->answer.u.runs;
}

size_t encode_run(void *buf, size_t cap)
{
	return run_record_encode(&(struct run_record){ *sample_page()->runs[0], 17 }, buf, cap);
}

int again_run(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len)
{
	struct run_record *record;
	const int error = run_record_decode(data, len, mem, &record);

	if (error < 0)
		return error;
	*ret_len = run_record_encode(record, buf, CODEC_SAMPLE_BYTES);
	block_free(record, mem);
	return DTSS_OK;
}

size_t encode_workflow(void *buf, size_t cap)
{
	return workflow_record_encode(&(struct workflow_record){ *sample_page()->workflow, sample_page()->version },
				      buf, cap);
}

int again_workflow(const void *data, size_t len, const struct dtss_mem *mem, void *buf, size_t *ret_len)
{
	struct workflow_record *record;
	const int error = workflow_record_decode(data, len, mem, &record);

	if (error < 0)
		return error;
	*ret_len = workflow_record_encode(record, buf, CODEC_SAMPLE_BYTES);
	block_free(record, mem);
	return DTSS_OK;
}

size_t encode_archive(void *buf, size_t cap)
{
	const struct dtss_record_body body = { .kind = DTSS_RECORD_ARCHIVE, .u.archive = { "archive/i2a", "run", 3 } };

	return dtss_record_encode(&body, buf, cap);
}

size_t encode_request_mark(void *buf, size_t cap)
{
	const struct dtss_request request = {
		.size = sizeof request, .type = DTSS_REQUEST_RETRY, .u.task = { 42 }, .mark = "loaded by hand"
	};

	return request_encode(&request, buf, cap);
}
