/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_PRINCIPAL_H
#define DTSS_NODE_PRINCIPAL_H

#include "codec/actor.h"
#include "node/kernel/request.h"

/* Questions about a principal, and the wording of denials. Operations use them to filter their results. */

/* --- principal.c --- */
int access_is_valid(const struct dtss_principal *p);
const struct dtss_principal *access_keep(struct keep *k, const struct dtss_principal *p); /* a copy; NULL stays NULL */
int access_manages(const struct dtss_principal *p);   /* 1 for NULL, an admin and an operator */
int access_reads_all(const struct dtss_principal *p); /* the same, and for a reader of all queues */
int access_owns(const struct dtss_principal *p, const struct dtss_task_spec *spec);
int access_reads_owner(const struct dtss_principal *p); /* 1 for a reader that acts for an owner */
/* Returns 1 if p acts for an owner other than this one, which may be NULL. */
int access_excludes(const struct dtss_principal *p, const char *owner);
int access_same_owner(const struct dtss_task_spec *a, const struct dtss_task_spec *b);
int access_has_name(const struct dtss_principal *p, const char *worker, size_t len);
int access_has_user(const struct dtss_principal *p, const char *user); /* 1 also for no user */
int access_has_queue_hash(const struct dtss_principal *p, uint64_t hash);
const char *access_queue(const struct dtss_task_spec *spec);
int node_access_lists(const struct node_request *r, const struct dtss_task_view *task); /* 1: the list includes it */

/* --- deny.c. The functions that take a request answer it, and return 1. --- */
/* The text of a denial is a sentence, which clients print after "permission denied: ". */
enum access_list { ACCESS_QUEUES, ACCESS_USERS, ACCESS_NAMES };
/* Writes that the value is not in this list of the principal, and what the list contains. */
void access_not_listed(char *ret, size_t cap, const struct dtss_principal *p, enum access_list list, const char *value);
int node_deny(struct dtss_node *n, struct node_request *r, const char *field, const char *reason, size_t index);
int node_deny_unlisted(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p, const char *field,
		       enum access_list list, const char *value, size_t index);
/* roles names those that may, such as "admin or operator to drain a worker". */
void access_wrong_role(char *ret, size_t cap, const struct dtss_principal *p, const char *roles);
int node_deny_role(struct dtss_node *n, struct node_request *r, const char *roles);

#endif
