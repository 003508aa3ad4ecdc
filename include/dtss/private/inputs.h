/* SPDX-License-Identifier: MIT */
#ifndef DTSS_PRIVATE_INPUTS_H
#define DTSS_PRIVATE_INPUTS_H

#include <stddef.h>
#include <stdint.h>

/*
 * Inserts the results of dependencies into a payload, for dtssd, C++ and Python; see "Results as arguments" in dtss_results(7).
 * The Go package has its own code, and examples/go/testdata/splice.txt has the test cases of all four.
 * A pointer to bytes may be NULL if their length is 0.
 *
 * This header is for libdtss and its own programs. It is not installed, and the shared library exports none of its functions.
 */

#define INPUTS_BYTES_MAX 67108864 /* of a payload with its results */
#define INPUTS_ALLOW_NONFINITE 1  /* a flag: NaN, Infinity and -Infinity count as JSON, as in Python */

struct inputs_result {
	const char *bytes;
	size_t len; /* 0 if the result is empty or missing */
};

/* Finds the next {"$job":ID} from the offset *at on. Returns 1, sets *ret_id and moves *at past the reference; or returns 0. */
int inputs_next_reference(const char *payload, size_t len, size_t *at, uint64_t *ret_id);

/*
 * Replaces the i-th reference of the payload with results[i]. The caller passes *ret_payload, which is not NULL, to free().
 * Returns 0, DTSS_E_TOO_BIG beyond INPUTS_BYTES_MAX, DTSS_E_NOMEM, or DTSS_E_INVALID if count is not the number of references.
 */
int inputs_insert(const char *payload, size_t len, const struct inputs_result *results, size_t count, unsigned flags,
		  char **ret_payload, size_t *ret_len);

/*
 * Removes, in place, the names of time zones that Python and Go add to their times, and reduces *len; see "Time zones" in
 * dtss_results(7). A result that is not JSON keeps its bytes. Returns 0 or DTSS_E_NOMEM.
 */
int inputs_remove_zones(char *result, size_t *len);

#endif
