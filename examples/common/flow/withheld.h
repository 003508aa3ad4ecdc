/* SPDX-License-Identifier: MIT */
#ifndef COMMON_FLOW_WITHHELD_H
#define COMMON_FLOW_WITHHELD_H

/*
 * If results of a dependency are missing, a command that uses $DTSS_RESULTS must fail, and any other may succeed. Its command line
 * does not show which it is. The directory is therefore replaced by a dangling link, whose access time changes with any use.
 */

/*
 * Replaces the directory PLACE/results, which nobody else may change meanwhile. Returns 0 or a positive errno, which is ENOTSUP
 * if the file system does not record access times.
 */
int withheld_begin(const char *place);
/* Returns 1 if anything has followed, read or replaced the link since withheld_begin(). */
int withheld_was_used(const char *place);

#endif
