/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_CALLERS_H
#define TESTS_SUPPORT_CALLERS_H

#include "link/hello.h"
#include "support/rig.h"

/* A rig whose requests have principals. They reach the node either in process or over a link. */
enum callers_way { CALLERS_IN_PROCESS, CALLERS_OVER_LINK, CALLERS_WAYS };

struct callers {
	struct rig rig;
	enum callers_way way;
	uint32_t release; /* in the HELLO of the next links */
	/* If not 0, the next links get only the task fields of this release, as the last release does once a field is added. */
	uint32_t fields_release;
	struct dtss_answer answer; /* the last response; valid until the next request */
	struct answer_held *held;
	uint8_t *frame; /* the last frame that was taken from a link */
	size_t frame_len;
};
extern struct callers callers;

/* alice and bob submit to "a" and "shared", and to "b" and "shared". Each may run tasks as the user of the same name. */
extern const struct dtss_principal as_admin, as_operator, as_alice, as_bob;
extern const struct dtss_principal as_reader, as_wa, as_wb; /* a reader of "a", and workers of "a" and of "b" */

void callers_open(int way);
void callers_close(void);
void callers_restart(void); /* The node loads its store again. */

int ask_as(const struct dtss_principal *p, struct dtss_request request); /* returns the result */
int ask_task_as(const struct dtss_principal *p, uint32_t type, dtss_task_id id);
int ask_submit_as(const struct dtss_principal *p, const struct dtss_task_spec *spec);
int ask_schedule_as(const struct dtss_principal *p, struct dtss_schedule_request request);
dtss_task_id submit_as(const struct dtss_principal *p, const struct dtss_task_spec *spec); /* must succeed */
dtss_task_id finished_as(const struct dtss_principal *p,
			 const struct dtss_task_spec *spec); /* cancelled, and only stored */
struct dtss_task_spec spec_in(const char *queue);
const struct dtss_task_view *task_unredacted(dtss_task_id id); /* valid until the next request */
dtss_task_id task_newest(void);
void assert_problem(int result, int expected, const char *field, const char *part);

struct dtss_guest *link_as(const struct dtss_principal *p);
void link_hang_up(struct dtss_guest *guest);
/* The strings of the result are valid until the next frame is taken. */
struct link_welcome link_hello(struct dtss_guest *guest, const char *worker, uint32_t again);
int link_take(struct dtss_guest *guest); /* 1: the next frame is in callers.frame */
int link_response(
	struct dtss_guest *guest); /* takes the next frame, which must be a response, and returns its result */
void link_watch(struct dtss_guest *guest, uint64_t after);
/* Sends a heartbeat, in which it fills in size, kind, incarnation and number. Returns the result of dtss_guest_read(). */
int link_beat(struct dtss_guest *guest, struct dtss_heartbeat hb, const struct dtss_report *report);
/* The principal's agent offers one slot, and must be given this task. Returns the attempt's fencing token. */
uint64_t start_on(const struct dtss_principal *worker, dtss_task_id id);

#endif
