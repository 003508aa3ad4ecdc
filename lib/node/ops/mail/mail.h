/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_MAIL_H
#define DTSS_NODE_MAIL_H

#include "core/driver.h"
#include "node/kernel/node.h"

/* The requests WAIT, SEND and MAILBOX. The engine decides them; see core/mail/mail.h. */

struct node_found;

/* --- mail_engine.c: the functions of core/mail/mail.h that change the engine, recorded for a replay --- */
int node_engine_wait(struct dtss_node *n, struct dtss_time now, const struct dtss_wait *wait,
		     const struct mail_jobs_state *jobs, struct dtss_wait_result *ret_result);
int node_engine_send(struct dtss_node *n, struct dtss_time now, const struct dtss_send *send);
int node_engine_recorded(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint64_t fence,
			 const struct dtss_step_record *record);
int node_engine_steps_begin(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint64_t *ret_steps_from);
int node_engine_submission(struct dtss_node *n, struct dtss_time now, const struct mail_submission *submission);
int node_engine_mail_remove(struct dtss_node *n, struct dtss_time now, uint64_t first);

/* --- wait.c --- */
/* Decides a wait that has passed mail_wait_check(), and answers r. finished_ns: the latest known end of its jobs, or 0. */
void node_wait_decide(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_wait *wait,
		      const struct mail_jobs_state *jobs, int64_t finished_ns);
/* These step records of a live attempt have become durable. A failure leaves the cleanup to a later WAIT. */
void node_mail_recorded(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint64_t fence, const void *records,
			size_t len);

/* --- recipient.c --- */
/* Returns the ID after which the mailbox of a stored task is named. */
uint64_t node_mail_first(const struct dtss_task_view *task, const struct record_links *links);
/*
 * Replaces r->task by its newest retry, sets OP_MAIL(r).first, and calls then, perhaps after reading the store. If the task does
 * not exist, or the principal lacks that right on it, it answers r with DTSS_E_NOT_FOUND instead.
 */
void node_mail_find(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint32_t right,
		    node_resume *then);
/* Finds the task that a SEND names by its key, among the principal's tasks in this cell. Errors of mail_find_recipient(). */
int node_mail_find_key(const struct dtss_node *n, const struct node_request *r, const struct dtss_send *send,
		       dtss_task_id *ret_id);
/* The task with this first try has been removed in the open batch, and had no retry. Deletes its mailbox in the same batch. */
void node_mail_removed(struct dtss_node *n, struct dtss_time now, uint64_t first);

#endif
