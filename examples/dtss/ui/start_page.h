/* SPDX-License-Identifier: MIT */
#ifndef DTSS_UI_START_PAGE_H
#define DTSS_UI_START_PAGE_H

#include "common/limits.h"

#define START_PAGE_PATH_CAP (PATH_LEN_MAX + 16)

/*
 * Other users can read a browser's command line. This writes a private HTML file that redirects to a URL with a secret, so that
 * the browser can get the file's path instead. Each call replaces the file. Returns 0, or -1 after printing an error.
 */
int start_page_write(const char *url, char ret_path[START_PAGE_PATH_CAP]);

#endif
