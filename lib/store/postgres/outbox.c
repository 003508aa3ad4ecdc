/* SPDX-License-Identifier: MIT */
#include "store/postgres/outbox.h"

#include <stdlib.h>
#include <string.h>
#include <dtss/error.h>

#define RECEIPT_NAME "receipt:dtss.submit" /* dtssd submits the rows as the client "dtss.submit". */

static int is_receipt(const struct dtss_record *record)
{
	return record->kind == DTSS_RECORD_VALUE && !(record->flags & DTSS_RECORD_DELETE) &&
	       record->key_len == strlen(RECEIPT_NAME) && memcmp(record->key, RECEIPT_NAME, record->key_len) == 0;
}

static int copy_value(const struct dtss_record *record, void **ret_data, size_t *ret_len)
{
	struct dtss_record_body *body;
	int rc = dtss_record_decode(record->data, record->len, dtss_mem_libc(), &body);

	if (rc != 0)
		return rc;
	*ret_data = malloc(body->u.value.len + 1);
	if (*ret_data != NULL) {
		*ret_len = body->u.value.len;
		memcpy(*ret_data, body->u.value.data, *ret_len);
	}
	dtss_record_free(body, dtss_mem_libc());
	return *ret_data != NULL ? 0 : DTSS_E_NOMEM;
}

int pg_outbox_receipt(const struct dtss_batch *batch, void **ret_data, size_t *ret_len)
{
	size_t i;

	*ret_data = NULL;
	*ret_len = 0;
	for (i = 0; i < batch->record_count; i++)
		if (is_receipt(&batch->records[i]))
			return copy_value(&batch->records[i], ret_data, ret_len);
	return 0;
}
