/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/claim.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define POLL_MS 50
#define QUIET_POLLS 100 /* After these, a step says that it waits. */
#define QUEUE_BYTE 0    /* Of the steps that wait, only the one with this lock polls. */
#define CHOICE_BYTE 1   /* This lock makes a choice of units atomic. */
#define REGION_BITS                                                                                                    \
	24 /* Each kind of unit has a range of bytes, for the job and for each step that has nested steps. */

/* A unit has one byte to lock for each state but the first. */
enum unit_state { FREE, USED, HELD };

static int steps_fd; /* -1: the file is out of reach, as from a container */

static void lock(short type, off_t byte)
{
	struct flock range = { .l_type = type, .l_start = byte, .l_len = 1 };

	if (steps_fd >= 0 && fcntl(steps_fd, F_OFD_SETLKW, &range) != 0)
		fail("cannot reserve the job's CPUs and GPUs: %s", strerror(errno));
}

static off_t byte_of(int64_t region, int64_t unit, enum unit_state state)
{
	return ((region + 1) << REGION_BITS) + 2 * unit + state;
}

static enum unit_state state_of(int64_t region, int64_t unit)
{
	for (enum unit_state state = HELD; state > FREE; state--) {
		struct flock probe = { .l_type = F_WRLCK, .l_start = byte_of(region, unit, state), .l_len = 1 };

		if (fcntl(steps_fd, F_OFD_GETLK, &probe) == 0 && probe.l_type != F_UNLCK)
			return state;
	}
	return FREE;
}

/* Chooses free units first. Steps that must share start at different units. Returns 0 if the step has to wait. */
static int choose(struct claim *claim, int64_t region, int64_t step)
{
	int64_t missing = claim->count;

	memset(claim->is_chosen, 0, (size_t)claim->total);
	for (enum unit_state state = FREE; state <= (claim->waits ? USED : HELD); state++) {
		for (int64_t i = 0; i < claim->total && missing > 0; i++) {
			const int64_t unit = (i + (state == FREE ? 0 : step * claim->count)) % claim->total;

			if (!claim->is_chosen[unit] && state_of(region, unit) <= state) {
				claim->is_chosen[unit] = 1;
				missing--;
			}
		}
	}
	return missing == 0;
}

/* The caller holds CHOICE_BYTE, which this releases while it waits. */
static void await_units(struct claim claims[CLAIM_KINDS], int64_t first, int64_t step)
{
	struct claim *cpus = &claims[CLAIM_CPUS], *gpus = &claims[CLAIM_GPUS];

	for (int64_t polls = 0; !choose(cpus, first + CLAIM_CPUS, step) || !choose(gpus, first + CLAIM_GPUS, step);
	     polls++) {
		lock(F_UNLCK, CHOICE_BYTE);
		if (polls == QUIET_POLLS)
			(void)fprintf(stderr,
				      "srun: step %lld waits for CPUs or GPUs that other steps hold; "
				      "with --exact a step takes only its share, and with --overlap it does not wait\n",
				      (long long)step);
		(void)poll(NULL, 0, POLL_MS);
		lock(F_WRLCK, CHOICE_BYTE);
	}
}

int64_t claim_units(struct claim claims[CLAIM_KINDS], int64_t parent)
{
	const int64_t first = (parent + 1) * CLAIM_KINDS;
	int64_t step;

	/* Steps may start at the same time, and an append gives each its own number. */
	steps_fd = open(env_value(STEPS_VARIABLE), O_RDWR | O_APPEND | O_CLOEXEC);
	if (steps_fd < 0 && claims[CLAIM_CPUS].waits)
		fail("cannot wait for the job's CPUs: %s", strerror(errno));
	step = write(steps_fd, "", 1) == 1 ? lseek(steps_fd, 0, SEEK_CUR) - 1 : 0;
	for (int kind = 0; kind < CLAIM_KINDS; kind++)
		claims[kind].is_chosen = lasting((size_t)claims[kind].total);
	if (claims[CLAIM_CPUS].waits)
		lock(F_WRLCK, QUEUE_BYTE);
	lock(F_WRLCK, CHOICE_BYTE);
	await_units(claims, first, step);
	for (int kind = 0; kind < CLAIM_KINDS; kind++)
		for (int64_t unit = 0; claims[kind].is_counted && unit < claims[kind].total; unit++)
			if (claims[kind].is_chosen[unit])
				lock(F_RDLCK, byte_of(first + kind, unit, claims[kind].waits ? HELD : USED));
	lock(F_UNLCK, CHOICE_BYTE);
	lock(F_UNLCK, QUEUE_BYTE);
	return step;
}
