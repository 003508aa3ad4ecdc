/* SPDX-License-Identifier: MIT */
#ifndef COMMON_LINK_URL_H
#define COMMON_LINK_URL_H

/* Returns 1 if the text starts with dtss:// or dtsss://. */
int link_url_is(const char *text);
/* Returns 1 for HOST:PORT, or a list of them, which must not be taken for the name of a file. */
int link_url_lacks_scheme(const char *text);
/* Returns 1 if a list has both dtsss:// and a scheme without TLS. */
int link_url_is_mixed(const char *list);
/* Converts such a list to HTTP: dtsss://a:1,b:1 becomes https://a:1,https://b:1. The caller frees it. NULL: no memory. */
char *link_url_to_http(const char *list);

#endif
