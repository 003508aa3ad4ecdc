/* SPDX-License-Identifier: MIT */
/* A part of make bench-cost: cycle TASKS submits, leases, starts and completes that many tasks in the engine. */
#include <stdlib.h>
#include "bench/support/cycle.h"

#define OPERATIONS_PER_COMMIT 1000

int main(int argc, char **argv)
{
	struct cycle *c = argc == 2 ? cycle_open(CYCLE_ENGINE, NULL, OPERATIONS_PER_COMMIT, NULL) : NULL;

	if (c == NULL)
		return 1;
	while (c->submitted < strtoull(argv[1], NULL, 10) && c->refused == 0)
		cycle_round(c);
	return cycle_close(c) != 0;
}
