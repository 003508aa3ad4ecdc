/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_CLIENT_CHAIN_H
#define DTSS_SIM_CLIENT_CHAIN_H

#include "sim/sim.h"

/* Tasks that belong to no job, in the queue that retention covers. The first letter of a name says what the task is. */
#define SIM_CHAIN_LETTER 'c'    /* a link of a chain whose last task ends long after the others */
#define SIM_REJECTED_LETTER 'r' /* the stand-in for a rejected outbox row */

/* Returns 1 if the operator submits such tasks in place of this call of ASK_RUN. Nothing is drawn. */
int client_chain_replaces(const struct sim *s, const struct sim_call *call);
/* Sends that submission, and returns the result of link_request(). */
int client_chain_deliver(struct sim *s, uint32_t scheduler, struct dtss_request *r);

#endif
