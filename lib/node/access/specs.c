/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/token.h>
#include "base/hash.h"
#include "codec/request.h"
#include "codec/scope.h"
#include "codec/spec_files.h"
#include "codec/task/rejection.h"
#include "core/driver.h"
#include "node/access/access.h"

/* Checks the task specifications of a submission or a schedule, and stamps them with their owner. */

/* Links and outboxes send a missing queue as "default". There, that name counts as missing if it would be denied. */
static int specs_lacks_queue(const struct node_request *r, const struct dtss_principal *p,
			     const struct dtss_task_spec *spec)
{
	const int is_ambiguous = r->sender.guest != NULL || strcmp(r->principal->name, DTSS_TOKEN_OUTBOX) == 0;

	return spec->queue == NULL || (is_ambiguous && strcmp(spec->queue, "default") == 0 &&
				       !dtss_principal_may_queue(p, DTSS_RIGHT_CONTROL, spec->queue));
}

int node_access_default_queue(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p,
			      struct dtss_task_spec *spec)
{
	struct dtss_task_view parent;
	int rc;

	if (!specs_lacks_queue(r, p, spec))
		return 0;
	rc = p->task.v != 0 ? dtss_sched_task_get(n->sched, p->task, &parent) : DTSS_E_NOT_FOUND;
	if (rc == 0 && dtss_principal_may_queue(p, DTSS_RIGHT_CONTROL, parent.spec->queue))
		spec->queue = keep_string(&r->keep, parent.spec->queue);
	else if (p->queue_count == 1 && !access_manages(p))
		spec->queue = p->queues[0];
	if (rc != DTSS_E_NOMEM && !r->keep.failed)
		return 0;
	node_answer(n, r, DTSS_E_NOMEM, 0);
	return 1;
}

/* A handler runs inside its worker's process, so only commands get the user. */
int node_access_default_user(struct dtss_node *n, struct node_request *r, const struct dtss_principal *p,
			     struct dtss_task_spec *specs, size_t count)
{
	const struct dtss_token *token = NULL;
	const int rc = p->user_count > 0 ? token_get(n->sched, p->name, &r->keep, &token) : DTSS_E_NOT_FOUND;

	if (rc < 0 && rc != DTSS_E_NOT_FOUND) {
		node_answer(n, r, rc, 0);
		return 1;
	}
	for (size_t i = 0; rc == 0 && (token->flags & DTSS_TOKEN_DEFAULT_USER) && i < count; i++)
		if (spec_is_command(&specs[i]) && (specs[i].user == NULL || specs[i].user[0] == '\0'))
			specs[i].user = p->users[0];
	return 0;
}

/* The scheduler finds the runs of a schedule and the parts of an array by these labels. */
static int specs_label_is_reserved(const char *name)
{
	return strcmp(name, SLOT_LABEL_SCHEDULE) == 0 || strcmp(name, SLOT_LABEL) == 0 ||
	       strcmp(name, "notice_of") == 0 ||
	       (strncmp(name, "dtss:", strlen("dtss:")) == 0 && strcmp(name, DTSS_LABEL_RENAMED_FROM) != 0);
}

/* An outbox sets one of them, on the stand-in for a rejected row. */
static int specs_may_set_label(const struct dtss_principal *p, const struct dtss_task_spec *spec, const char *name)
{
	if (!specs_label_is_reserved(name))
		return 1;
	return strcmp(name, SPEC_LABEL_REFUSED) == 0 && strcmp(p->name, DTSS_TOKEN_OUTBOX) == 0 &&
	       spec_rejection(spec) != NULL;
}

static int specs_check_reserved(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec,
				size_t index)
{
	const char *sender = spec->uploads != NULL ? spec_upload_sender(spec->uploads) : NULL;

	/* The server checks that this sender has sent the content, so a hash alone gives no access. */
	if (sender != NULL && strcmp(sender, r->principal->name) != 0)
		return node_deny(n, r, "uploads", "a submitter may use only its own uploads; upload the files again",
				 index);
	for (size_t i = 0; i < spec->label_count; i++)
		if (!specs_may_set_label(r->principal, spec, spec->labels[i].name))
			return node_deny(n, r, "labels",
					 "a submitter may not set the labels schedule, slot, notice_of or dtss:*",
					 index);
	return 0;
}

/* The store finds an input by its number alone. Mixing in the owner keeps a copied number from naming another's input. */
static uint64_t specs_input(uint64_t input, const char *owner)
{
	return hash_bytes(scope_hash(owner), input, "input", strlen("input")) % DTSS_INPUT_MAX + 1;
}

int node_access_stamp(struct dtss_node *n, struct node_request *r, struct dtss_task_spec *spec, const char *owner,
		      size_t index)
{
	if (spec->owner != NULL && spec->owner[0] != '\0' && (owner == NULL || strcmp(spec->owner, owner) != 0))
		return node_deny(n, r, "owner",
				 "you cannot specify another token as the owner; only an admin can hand an existing "
				 "schedule to another token",
				 index);
	spec->owner = owner;
	if (node_admit_refuse(n, r, r->principal, spec, ADMISSION_RIGHTS_ONLY, index) ||
	    (!access_manages(r->principal) && specs_check_reserved(n, r, spec, index)))
		return 1;
	if (spec->input != 0)
		spec->input = specs_input(spec->input, owner);
	return 0;
}

/* The server's own admins had no principal before the first token, and repeat their keys across that change. */
const char *node_access_key_owner(const struct dtss_node *n, const struct dtss_task_spec *spec, const char *owner)
{
	struct dtss_task_spec keyed = { .queue = spec->queue, .key = spec->key, .owner = owner };

	if (spec->key == NULL || owner == NULL ||
	    strncmp(owner, DTSS_TOKEN_RESERVED, strlen(DTSS_TOKEN_RESERVED)) != 0 ||
	    strcmp(owner, DTSS_TOKEN_OUTBOX) == 0 || submit_has_key(n->sched, &keyed))
		return owner;
	keyed.owner = NULL;
	return submit_has_key(n->sched, &keyed) ? NULL : owner;
}

int node_access_submit(struct dtss_node *n, struct node_request *r, struct dtss_request *request)
{
	const size_t count = request->u.submit.count;
	const struct dtss_task_spec *theirs = request->u.submit.specs;
	struct dtss_task_spec *specs;
	struct dtss_problem problem;
	int rc = request_check(request, &problem);

	if (rc < 0) {
		node_answer_problem(n, r, rc, &problem);
		return 1;
	}
	specs = keep_array(&r->keep, count, sizeof *specs);
	if (specs == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 1;
	}
	for (size_t i = 0; i < count; i++) {
		(void)size_import(&specs[i], sizeof specs[i], (const char *)theirs + i * theirs->size);
		if (node_access_default_queue(n, r, r->principal, &specs[i]) ||
		    node_access_stamp(n, r, &specs[i], r->principal->name, i))
			return 1;
		if (access_manages(r->principal))
			specs[i].owner = node_access_key_owner(n, &specs[i], specs[i].owner);
	}
	request->u.submit.specs = specs;
	return node_access_default_user(n, r, r->principal, specs, count);
}
