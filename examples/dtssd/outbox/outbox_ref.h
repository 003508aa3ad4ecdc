/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_OUTBOX_REF_H
#define DTSSD_OUTBOX_REF_H

#define OUTBOX_REF_CAP 33 /* for the first 16 bytes of a row's ref in hexadecimal */
#define OUTBOX_REF_EXPECTED "the ref of an outbox row, as a UUID or at most 32 hexadecimal digits"

/* Copies the digits of a ref in lowercase, without the dashes of a UUID. Returns 0 or DTSS_E_INVALID. */
int outbox_ref_parse(const char *text, char ret_ref[OUTBOX_REF_CAP]);

#endif
