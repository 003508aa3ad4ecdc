/* SPDX-License-Identifier: MIT */
#ifndef DTSS_LINK_REPLACE_H
#define DTSS_LINK_REPLACE_H

#include <dtss/link.h>

/*
 * Replaces an automatic scheduler of an older release; see "Upgrading an automatic scheduler" in dtss_sharing(7). A build without
 * sockets has no such scheduler.
 */

/* A message with this advice still fits into the 512 bytes that the Python package shows. */
#define LINK_ADVICE_MAX 384

#ifdef DTSS_WITHOUT_OS
#define link_is_file(wire) ((void)(wire), 0)
#define link_replace_scheduler(wire, ret_advice) ((void)(wire), (void)(ret_advice), 0)
#else
/* Returns 1 if dtss_wire_open() has made the wire for a store file. */
int link_is_file(const struct dtss_wire *wire);
/*
 * Runs dtssd --for on the file of such a wire, and waits for it. ret_advice says what to upgrade, in case an older scheduler still
 * serves the file afterwards. Returns an error if dtssd has failed, perhaps after it has stopped that scheduler, and otherwise 0.
 */
int link_replace_scheduler(struct dtss_wire *wire, char ret_advice[LINK_ADVICE_MAX]);
#endif

#endif
