/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLIENT_KEY_H
#define DTSS_CLIENT_KEY_H

#include "dtss/base/bounds.h"

/* Makes up a key that nobody else has. 0, or -1. */
int task_new_key(char key[TASK_KEY_LEN]);

#endif
