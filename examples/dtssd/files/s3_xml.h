/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_FILES_S3_XML_H
#define DTSSD_FILES_S3_XML_H

#include "common/text.h"

/* Loads expat, which only a scheduler with S3 needs. Call it before any thread parses. Returns 0 if it is not installed. */
int xml_load(void);

/* Called at the end of an element. path is below the root, as in "/Contents/Key". Returns 0 to continue. */
typedef int xml_visit_fn(void *ctx, const char *path, const char *text);

/* Returns 0, the first other result of visit, or DTSS_E_CORRUPT if the document is malformed or incomplete. */
int xml_parse(const struct text *document, xml_visit_fn *visit, void *ctx);

#endif
