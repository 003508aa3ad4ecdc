/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RUN_DOCKER_ADVICE_H
#define DTSS_RUN_DOCKER_ADVICE_H

/* Returns what to use in place of an option of "docker run", such as "--rm". Returns NULL for any other option. */
const char *docker_advice(const char *option);

#endif
