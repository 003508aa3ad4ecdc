/* SPDX-License-Identifier: MIT */
#ifndef COMMON_BUNDLE_PATTERN_H
#define COMMON_BUNDLE_PATTERN_H

/* Returns 1 if the pattern matches the path or one of its parents, by the rules of bundle_send(). */
int pattern_covers(const char *pattern, const char *path);

#endif
