/* SPDX-License-Identifier: MIT */
#ifndef DTSS_BASE_PROVISIONAL_H
#define DTSS_BASE_PROVISIONAL_H

/*
 * A worker may report a success right after sending its result, with this value in the outcome's err field, so that both
 * share a commit. The scheduler ignores the report unless it is storing that result. Once the worker has the response to the
 * result, it replaces an unacknowledged report by an ordinary one. Schedulers before 0.4 must never receive this value.
 */
#define OUTCOME_PROVISIONAL 65539

/* A private store feature, which such reports need: a COMMIT fails while the failure of a result has not been polled. */
#define STORE_CHAINS_RESULTS 0x80000000u

#endif
