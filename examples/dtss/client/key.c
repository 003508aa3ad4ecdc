/* SPDX-License-Identifier: MIT */
#include "dtss/client/key.h"

#include <stdint.h>
#include <stdio.h>
#include <sys/random.h>
#include <unistd.h>

int task_new_key(char key[TASK_KEY_LEN])
{
	uint64_t noise[2];

	if (getentropy(noise, sizeof noise) != 0)
		return -1;
	snprintf(key, TASK_KEY_LEN, "dtss-%016llx%016llx", (unsigned long long)noise[0], (unsigned long long)noise[1]);
	return 0;
}
