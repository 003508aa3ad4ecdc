/* SPDX-License-Identifier: MIT */
/*
 * Leadership and the agents' grace period on a shared store: two schedulers, one agent and one task. tests/lint/model.sh
 * checks that the task never runs twice at once, and that each BUG_* variant lets it.
 *
 * Every clock is a count of the ticks that are left. The model covers lib/node/kernel/cluster/grace.c and lib/agent/members.c:
 *
 *  - A scheduler may take a new epoch or stop at any time. A deposed leader responds to no heartbeat, because it steps
 *    down before its lease in the store ends. Its commits may still arrive, and only the store's epoch check stops them.
 *  - A response or a denial may be lost, or be late by any number of ticks.
 *  - The member list may gain or lose the other scheduler at any time.
 *
 * Clock drift, a second agent, an agent that is idle at first and the loss of stored data are left to the simulator.
 */
#define LEASE 2  /* of the attempt */
#define GRACE 1  /* orphan_ms */
#define EPOCHS 3 /* leaders in one run */
#define VERSIONS 2

#define BIT(s) (1 << (s))
#define LESS(t) t = (t > 0 -> t - 1 : 0)
#define RAISE(t, value) t = (t < (value) -> (value) : t)
#define CURRENT(s) (leads[s] != 0 && leads[s] == epoch)

/* The store. */
byte epoch;
byte record; /* the members that the agent has acknowledged, as bits */

/* The schedulers. */
byte leads[2]; /* the epoch in which it believes that it leads; 0: none */
byte list[2], version[2];
byte expires[2]; /* then it assigns the task to another worker */
bool waits[2];   /* for the agent to report its epoch */

/* The agent. */
byte a_runs = LEASE; /* then it kills the attempt */
byte a_grace;        /* a denial renews the attempt until then at the latest */
byte a_epoch, a_list, a_version;
byte a_denied[2]; /* the lease that each member's latest denial would grant */

/* One response and one denial in the network. Their leases count from the request. */
byte r_epoch, r_list, r_version, r_runs, r_grace;
byte d_from, d_runs;
byte left; /* scratch */

inline tick()
{
	LESS(a_runs); LESS(a_grace); LESS(a_denied[0]); LESS(a_denied[1]);
	LESS(expires[0]); LESS(expires[1]); LESS(r_runs); LESS(r_grace); LESS(d_runs)
}

inline lead(s)
{
	epoch++;
	leads[s] = epoch;
	list[s] = record | BIT(s);
	version[s] = 1;
#ifndef BUG_NO_WAIT
	waits[s] = !(record & BIT(s));
#endif
	expires[s] = (waits[s] -> GRACE + LEASE : LEASE)
}

inline stop(s)
{
	leads[s] = 0; list[s] = 0; version[s] = 0; expires[s] = 0; waits[s] = false
}

/* The record loses a member before the list does. */
inline change_list(s)
{
	list[s] = list[s] ^ BIT(1 - s);
	version[s]++;
#ifndef BUG_RECORD_KEEPS_MEMBER
	record = record & list[s];
#endif
}

inline heartbeat(s)
{
	waits[s] = waits[s] && a_epoch < leads[s];
	expires[s] = (waits[s] && expires[s] > LEASE -> expires[s] : LEASE);
#ifndef BUG_NO_ACKNOWLEDGEMENT
	record = (a_epoch == leads[s] && a_version == version[s] -> list[s] : record);
#else
	record = list[s];
#endif
}

inline respond(s)
{
	r_epoch = leads[s]; r_list = list[s]; r_version = version[s];
	r_runs = LEASE; r_grace = GRACE + LEASE
}

/* Any message of a new leader, such as an assignment, voids the list. */
inline follow(e)
{
	if
	:: e > a_epoch ->
		a_epoch = e; a_version = 0;
#ifndef BUG_LIST_OUTLIVES_EPOCH
		a_list = 0; a_grace = 0; a_denied[0] = 0; a_denied[1] = 0
#endif
	:: else
	fi
}

inline take_response(e, members, v, runs, grace)
{
	follow(e);
	if
	:: e == a_epoch ->
		RAISE(a_runs, runs);
		RAISE(a_grace, grace);
		if
#ifndef BUG_OLDER_LIST
		:: v > a_version ->
#else
		:: v != a_version ->
#endif
			a_list = members; a_version = v; a_denied[0] = 0; a_denied[1] = 0
		:: else
		fi
	:: else
	fi
}

inline take_denial()
{
	left = a_grace;
#ifdef BUG_COUNTS_FROM_RECEIPT
	d_runs = LEASE;
#endif
	RAISE(a_denied[d_from - 1], d_runs);
#ifndef BUG_ONE_DENIAL
	left = ((a_list & BIT(0)) && a_denied[0] < left -> a_denied[0] : left);
	left = ((a_list & BIT(1)) && a_denied[1] < left -> a_denied[1] : left);
#endif
	RAISE(a_runs, left);
	left = 0; d_from = 0; d_runs = 0
}

#ifndef BUG_NO_FENCING
#define COMMITS(s) CURRENT(s)
#else
#define COMMITS(s) (leads[s] != 0)
#endif

/* The last step is the property: when the task is assigned again, the attempt is dead. */
#define SCHEDULER(s)                                                                                        \
	:: d_step { !leads[s] && epoch < EPOCHS -> lead(s) }                                                \
	:: d_step { leads[s] -> stop(s) }                                                                   \
	:: d_step { CURRENT(s) && version[s] < VERSIONS -> change_list(s) }                                 \
	:: d_step { CURRENT(s) -> heartbeat(s) }                                                            \
	:: d_step { CURRENT(s) -> heartbeat(s); respond(s) }                                                \
	:: d_step { CURRENT(s) -> heartbeat(s); take_response(epoch, list[s], version[s], LEASE, GRACE + LEASE) } \
	:: d_step { leads[s] > a_epoch -> follow(leads[s]) }                                                \
	:: d_step { !leads[s] && (a_list & BIT(s)) -> d_from = s + 1; d_runs = LEASE }                      \
	:: d_step { COMMITS(s) && expires[s] == 0 -> assert(a_runs == 0) }

/* A run ends when the agent has killed the attempt, because nothing can go wrong after that. */
active proctype cluster() provided (a_runs > 0)
{
end:	do
	SCHEDULER(0)
	SCHEDULER(1)
	:: d_step { tick() }
	:: d_step {
		r_epoch ->
		take_response(r_epoch, r_list, r_version, r_runs, r_grace);
		r_epoch = 0; r_list = 0; r_version = 0; r_runs = 0; r_grace = 0
	}
	:: d_step { d_from -> take_denial() }
	od
}
