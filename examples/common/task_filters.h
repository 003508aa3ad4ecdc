/* SPDX-License-Identifier: MIT */
#ifndef COMMON_TASK_FILTERS_H
#define COMMON_TASK_FILTERS_H

/*
 * The filters of task lists and bulk operations, as the programs offer them. See dtss_hacking(7).
 *
 *      parameter   its name in an HTTP query and in the gRPC message ListRequest
 *      reader      TEXT(member), NUMBER(member, min, max), WORD(member, words) or SET(member, words): where dtssd stores
 *                  it in struct listing
 *      about       its description in OpenAPI, or NULL
 *      option      OPTION(name, value, help) of every dtss command that selects tasks, or NO_OPTION. The option has the name
 *                  of the parameter, with "-" for "_".
 */
/* clang-format off */
#define TASK_FILTERS(X) \
	X(state, SET(state, listing_states), "Only tasks in one of these states", \
	  OPTION("state", "STATE,STATE", "select tasks in one of these states, such as running,failed")) \
	X(cause, SET(cause, listing_causes), "Only tasks with one of these causes", \
	  OPTION("cause", "CAUSE,CAUSE", "select tasks by the reason for their state, such as timeout or out_of_memory")) \
	X(queue, TEXT(query.queue), NULL, OPTION("queue", "QUEUE", "select tasks in this queue")) \
	X(name, TEXT(query.name), NULL, OPTION("name", "NAME", "select tasks with this name")) \
	X(label, TEXT(label), "Label, as NAME or NAME=VALUE; repeat to require several", \
	  OPTION("label", "NAME[=VALUE]", "select tasks with this label (repeatable)")) \
	X(worker, TEXT(query.worker), "Only tasks that have or had an attempt on this worker", \
	  OPTION("worker", "WORKER", "select tasks that are or were assigned to this worker")) \
	X(owner, TEXT(query.owner), "Only tasks with this owner", \
	  OPTION("owner", "NAME", "select tasks that were submitted with the token NAME")) \
	X(search, TEXT(query.search), "Only tasks whose name contains this text, in any ASCII case", \
	  OPTION("search", "TEXT", "select tasks whose name, or else command, contains TEXT, ignoring case")) \
	X(key, TEXT(query.key), "Only tasks with this key", \
	  OPTION("key", "KEY", "select tasks that were submitted with this idempotency key")) \
	X(error, TEXT(query.error), "Only tasks whose error message contains this text, in any ASCII case", \
	  OPTION("error", "TEXT", "select tasks whose error contains TEXT, ignoring case")) \
	X(fingerprint, TEXT(fingerprint), "Only tasks whose error has this fingerprint", \
	  OPTION("fingerprint", "HEX", "select the tasks of one group that dtss errors has listed")) \
	X(arg, TEXT(query.arg), "Only tasks that have this argument, as NAME=VALUE or VALUE", \
	  OPTION("arg", "[NAME=]VALUE", "select tasks whose argument NAME, or any argument, has this value")) \
	X(ids, TEXT(id_list), "Comma-separated list of at most 500 task IDs", NO_OPTION) \
	X(depends_on, NUMBER(query.depends_on.v, 1, DTSS_TASK_ID_MAX), \
	  "Only tasks that have this task as a dependency", NO_OPTION) \
	X(parent, NUMBER(query.parent.v, 1, DTSS_TASK_ID_MAX), "Only the attached children of this job", \
	  OPTION("parent", "ID", "select the attached children of this job")) \
	X(ancestor, NUMBER(query.ancestor.v, 1, DTSS_TASK_ID_MAX), "Only the attached descendants of this job", \
	  OPTION("ancestor", "ID", "select the attached descendants of this job, at any depth")) \
	X(warnings, WORD(warnings, listing_warnings), \
	  "yes: only tasks that have a warning, or whose indices have one", NO_OPTION) \
	X(array, NUMBER(array, 0, DTSS_TASK_ID_MAX), "Only the indices of this task array", \
	  OPTION("array", "ID", "select the indices of this array")) \
	X(group, TEXT(query.group), "Only tasks in this group", OPTION("group", "GROUP", "select tasks in this group"))

/* The bulk operations on unfinished tasks do not take these. */
#define TASK_FILTERS_FINISHED(X) \
	X(since, TEXT(since), "Only tasks finished at or after this time or age, e.g. 12h", OPTION("since", "TIME", \
	  "select tasks that finished at or after TIME, which is an RFC 3339 time or an age such as 12h")) \
	X(until, TEXT(until), "Only tasks finished before this time or age", \
	  OPTION("until", "TIME", "select tasks that finished before TIME")) \
	X(retried, WORD(retried, listing_retried), \
	  "yes: only tasks replaced by a retry; no: exclude those tasks", NO_OPTION) \
	X(indices, WORD(indices, listing_indices), \
	  "no: list each task array as one task, without its indices", NO_OPTION)
/* clang-format on */

#endif
