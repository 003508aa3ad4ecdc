/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/cell_map.h"
#include "codec/problem.h"
#include "codec/query.h"
#include "codec/request.h"
#include "codec/spec.h"
#include "codec/heartbeat.h"
#include "base/size.h"
#include "codec/schedule_record.h"

/*
 * What a program may say to a node, and bytes cannot: the node would refuse it, in the same words.
 */
static int request_check_specs(const struct dtss_task_spec *specs, size_t count, struct dtss_problem *ret)
{
	struct dtss_task_spec spec;
	size_t i;
	int error;

	if (specs == NULL || count == 0 || count > DTSS_SUBMIT_MANY_MAX)
		return problem_say(ret, DTSS_E_INVALID, "tasks", "1 to 10000 task specifications", 0);
	for (i = 0; i < count; i++) {
		if (spec_resolve(&spec, (const void *)((const char *)specs + i * specs->size)) < 0)
			error = problem_say(ret, DTSS_E_INVALID, "size", "sizeof(struct dtss_task_spec)", 0);
		else
			error = spec_check_fields(&spec, ret);
		if (error < 0) {
			ret->index = count > 1 ? i : ret->index;
			return error;
		}
	}
	return DTSS_OK;
}

static int request_check_query(const struct dtss_task_query *query, int forwarded, struct dtss_problem *ret)
{
	struct dtss_task_query known;

	if (query == NULL || size_import(&known, sizeof known, query) < 0)
		return problem_say(ret, DTSS_E_INVALID, "size",
				   "a query whose struct size this library version supports", 0);
	if (known.id_count > DTSS_QUERY_IDS_MAX || (known.id_count > 0 && known.ids == NULL))
		return problem_say(ret, DTSS_E_INVALID, "ids", "at most 500 task IDs", 0);
	if (!query_labels_valid(&known))
		return problem_say(ret, DTSS_E_INVALID, "labels", QUERY_LABELS_EXPECTED, 0);
	if (!forwarded && (known.search != NULL || known.key != NULL || known.depends_on.v != 0 || known.id_count != 0))
		return problem_say(ret, DTSS_E_INVALID, "query",
				   "no search, key, depends_on or ids over a link; use the HTTP API", 0);
	return DTSS_OK;
}

static int request_check_many(const struct dtss_many *many, int forwarded, struct dtss_problem *ret)
{
	struct dtss_many known;

	if (many == NULL || size_import(&known, sizeof known, many) < 0)
		return problem_say(ret, DTSS_E_INVALID, "size", "a struct size that this library version supports", 0);
	return request_check_query(known.query, forwarded, ret);
}

static int request_check_heartbeat(const struct dtss_heartbeat *heartbeat, struct dtss_problem *ret)
{
	struct dtss_heartbeat known;

	if (heartbeat == NULL || size_import(&known, sizeof known, heartbeat) < 0)
		return problem_say(ret, DTSS_E_INVALID, "heartbeat", "a heartbeat", 0);
	if (known.flags > DTSS_HEARTBEAT_STOPPING)
		return problem_say(ret, DTSS_E_INVALID, "flags", "only known flags", 0);
	return heartbeat_check(&known, ret);
}

static int request_check_schedule(const struct dtss_schedule_request *request, struct dtss_problem *ret)
{
	struct dtss_schedule_request known;
	struct dtss_schedule def;

	if (request == NULL || size_import(&known, sizeof known, request) < 0)
		return problem_say(ret, DTSS_E_INVALID, "schedule", "a request that this library version supports", 0);
	return known.schedule != NULL ? plan_import(&def, known.schedule, ret) : DTSS_OK;
}

static int request_check_all(const struct dtss_request *request, int forwarded, struct dtss_problem *ret_problem)
{
	struct dtss_request r;
	struct dtss_once once;
	const int known = size_import(&r, sizeof r, request) >= 0;

	if (known && r.type == DTSS_REQUEST_WHAT_IF && !forwarded)
		return problem_say(ret_problem, DTSS_E_INVALID, "type",
				   "no what-if request over a link; use dtss what-if, HTTP or gRPC", 0);
	if (!known || !(request_has_encoding(r.type) || (forwarded && forward_is_request(r.type))))
		return problem_say(ret_problem, DTSS_E_INVALID, "type", "a request that this library version supports",
				   0);
	if (r.once != NULL && size_import(&once, sizeof once, r.once) < 0)
		return problem_say(ret_problem, DTSS_E_INVALID, "once",
				   "a struct size that this library version supports", 0);
	if (share_is_request(r.type))
		return share_check_request(&r, ret_problem);
	switch (r.type) {
	case DTSS_REQUEST_CELLS:
		return cell_check_request(r.u.cells, ret_problem);
	case DTSS_REQUEST_SUBMIT:
		return request_check_specs(r.u.submit.specs, r.u.submit.count, ret_problem);
	case DTSS_REQUEST_FIND:
		return request_check_query(r.u.find, forwarded, ret_problem);
	case DTSS_REQUEST_MANY:
		return request_check_many(r.u.many, forwarded, ret_problem);
	case DTSS_REQUEST_HEARTBEAT:
		return request_check_heartbeat(r.u.heartbeat, ret_problem);
	case DTSS_REQUEST_SCHEDULE:
		return request_check_schedule(r.u.schedule, ret_problem);
	case DTSS_REQUEST_LOG_APPEND:
		if (r.u.log_append.chunk.data == NULL && r.u.log_append.chunk.len > 0)
			return problem_say(ret_problem, DTSS_E_INVALID, "data",
					   "a non-NULL pointer to the data to append", 0);
		return DTSS_OK;
	default:
		return forward_check_request(&r, ret_problem);
	}
}

int request_check(const struct dtss_request *request, struct dtss_problem *ret_problem)
{
	return request_check_all(request, 0, ret_problem);
}

int request_check_forwarded(const struct dtss_request *request, struct dtss_problem *ret_problem)
{
	return request_check_all(request, 1, ret_problem);
}
