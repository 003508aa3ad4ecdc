/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_SERVER_TUNE_H
#define DTSS_NODE_SERVER_TUNE_H

#include <dtss/link.h>

/*
 * For the simulator: responds to this client without reasons, as release 0.4 does. A simulated link breaks after a number of
 * bytes, so longer responses would change the runs of existing seeds.
 */
DTSS_API void dtss_private_omit_reasons(struct dtss_guest *guest);

#endif
