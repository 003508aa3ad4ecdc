/* SPDX-License-Identifier: MIT */
#include "node/cells/place/plan.h"

#include <stdio.h>
#include <string.h>
#include "codec/scope.h"
#include "node/ops/rerun/rerun.h"

/*
 * Routes a rerun of a schedule's runs. They must be in one cell, which executes the request. But if the schedule has left that
 * cell, its definition and the results of the run are apart, so a rerun with the latest definition replaces each run:
 *
 *      all cells: the schedule and its runs ──► each run: its parameters ──► FIRE for its time ──► the new run
 */
struct place_rerun {
	const struct dtss_request *request;
	const struct dtss_schedule *def; /* NULL: no cell has reported the schedule. */
	struct dtss_run declared;        /* only the parameters of def, with the overrides of the request */
	uint32_t home;                   /* the cell of def */
	struct cell_set cells;           /* of the selected runs */
	const struct dtss_run **runs;    /* the selected ones, the earliest first; before at, their replacements */
	size_t count, at;
};

static cell_done replace_step;

static int replace_is_list(const struct node_request *part)
{
	return part->answer.token == DTSS_RUNS_LIST && part->answer.result == 0;
}

/* Returns the run of the same scheduled time that supersedes the others, in any cell. */
static const struct dtss_run *replace_newest(const struct node_request *r, const struct dtss_run *run)
{
	CELL_PARTS_EACH (part, r)
		for (size_t i = 0; replace_is_list(part) && i < part->answer.u.runs->count; i++) {
			const struct dtss_run *other = part->answer.u.runs->runs[i];

			if (other->scheduled_ns == run->scheduled_ns && run_supersedes(other, run))
				run = other;
		}
	return run;
}

/* The token of the part is the operation. Returns 0 if there is no memory. */
static int replace_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint32_t cell,
		       struct dtss_run_request query, cell_done *done)
{
	const struct dtss_request request = { .token = query.op, .type = DTSS_REQUEST_RUNS, .u.runs = &query };

	query.size = sizeof query;
	return cell_ask(n, now, r, cell, &request, CELL_ASK_LOCAL, done) != NULL;
}

/* The values that were set for the old run still apply. Only the last run completes the request, so it gets the key. */
static int replace_fire(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_run *old)
{
	const struct place_rerun *p = r->cell.route;
	const uint32_t flags = replace_newest(r, p->runs[p->at]) == p->runs[p->at] ? CELL_ASK_LOOKUP : 0;
	struct dtss_parameter *set = keep_array(&r->keep, p->declared.parameter_count, sizeof *set);
	struct dtss_workflow overrides = { .size = sizeof overrides, .parameters = set };
	const struct dtss_schedule_request fire = { sizeof fire, DTSS_SCHEDULE_FIRE, .name = old->schedule,
						    .slot_ns = old->scheduled_ns };
	const struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE,
					      .u.schedule = &fire,
					      .workflow = &overrides,
					      .once = p->at + 1 == p->count ? p->request->once : NULL };

	for (size_t i = 0; set != NULL && i < p->declared.parameter_count; i++) {
		const struct dtss_parameter *own = &p->declared.parameters[i];

		if (!(own->flags & DTSS_PARAMETER_SET))
			own = run_parameter(old, own->name);
		if (own != NULL && own->flags & DTSS_PARAMETER_SET)
			set[overrides.parameter_count++] = (struct dtss_parameter){ own->name, own->value, 0 };
	}
	return !r->keep.failed && cell_ask(n, now, r, p->home, &request, CELL_ASK_LOCAL | flags, replace_step) != NULL;
}

static void replace_respond(struct dtss_node *n, struct node_request *r, const struct place_rerun *p)
{
	const size_t tasks = p->def->task_count;
	const char **names = keep_array(&r->keep, tasks, sizeof *names);
	struct dtss_repair *plan = keep_array(&r->keep, p->count * tasks, sizeof *plan);
	struct dtss_run_page page = { .size = sizeof page, .runs = p->runs, .count = p->count, .plan = plan };

	for (size_t i = 0; i < p->count && !r->keep.failed; i++) {
		struct dtss_run *run = (struct dtss_run *)p->runs[i]; /* It belongs to a part of the request. */

		run->selected = names;
		run->selected_count = tasks;
		for (size_t k = 0; k < tasks; k++) {
			names[k] = plan_task(p->def, k)->name;
			plan[page.plan_count++] =
				(struct dtss_repair){ run->name, names[k], .reason = DTSS_REPAIR_REQUESTED };
		}
	}
	r->answer.u.runs = keep_bytes(&r->keep, &page, sizeof page);
	node_answer(n, r, r->keep.failed && p->at > 0 ? DTSS_E_UNKNOWN : 0, 0);
}

static void replace_fail(struct dtss_node *n, struct node_request *r, struct node_request *part)
{
	const struct place_rerun *p = r->cell.route;
	char text[2 * sizeof r->expected];

	(void)snprintf(text, sizeof text, "only %lu of %lu runs were started; the next failed with %s (%.200s)",
		       (unsigned long)p->at, (unsigned long)p->count, dtss_strerror(part->answer.result),
		       part->answer.problem.expected != NULL ? part->answer.problem.expected : "no details");
	if (part->answer.token == DTSS_RUNS_LIST) /* The new run exists. */
		node_answer_like(n, r, DTSS_E_UNKNOWN, part);
	else if (p->at > 0)
		node_answer_error(n, r, DTSS_E_STATE, "run", text);
	else
		cell_respond(n, r, part);
}

/* part is the step that has finished, or NULL at first. */
static void replace_step(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct node_request *part)
{
	struct place_rerun *p = r->cell.route;
	const int64_t ns = p->runs[p->at]->scheduled_ns;
	int has_asked = 1;

	if (part != NULL && replace_is_list(part)) {
		p->runs[p->at] = part->answer.u.runs->count > 0 ? part->answer.u.runs->runs[0] : p->runs[p->at];
		p->at++;
		part = NULL;
	}
	if (p->at == p->count || p->request->u.runs->flags & DTSS_RERUN_DRY)
		replace_respond(n, r, p);
	else if (part == NULL)
		has_asked = replace_ask(n, now, r, cell_set_next(&p->cells, 0),
					(struct dtss_run_request){ .op = DTSS_RUNS_GET, .name = p->runs[p->at]->name },
					replace_step);
	else if (part->answer.result != 0)
		replace_fail(n, r, part);
	else if (part->answer.type == DTSS_REQUEST_RUNS)
		has_asked = replace_fire(n, now, r, part->answer.u.runs->runs[0]);
	else
		has_asked = replace_ask(n, now, r, p->home,
					(struct dtss_run_request){ .op = DTSS_RUNS_LIST,
								   .schedule = p->def->name,
								   .from_ns = ns,
								   .to_ns = ns + 1,
								   .limit = 1 },
					replace_step);
	if (!has_asked)
		node_answer(n, r, r->cell.call->writes ? DTSS_E_UNKNOWN : DTSS_E_NOMEM, 0);
}

/* Returns 1 if it has refused the request. With a key, the schedule's cell tells a repetition from a second replacement. */
static int replace_is_refused(struct dtss_node *n, struct node_request *r, const struct dtss_run *run)
{
	const struct place_rerun *p = r->cell.route;
	const struct dtss_run_request *q = p->request->u.runs;
	const struct dtss_run *newest = replace_newest(r, run);
	const char *why = NULL;

	if (newest != run &&
	    (p->request->once == NULL || q->flags & DTSS_RERUN_DRY || DTSS_TASK_CELL(newest->id) != p->home))
		why = "has been replaced; rerun TASK instead";
	else if (run_is_active(run))
		why = "is still active; wait for it or cancel it";
	else if (scope_hash(run->owner) != scope_hash(p->def->task->owner))
		why = "belongs to an earlier owner of its schedule";
	else if (run->trigger != DTSS_TRIGGER_SCHEDULE && run->trigger != DTSS_TRIGGER_BACKFILL)
		why = "is in a cell that its schedule has left, and has no regular time; start a new run";
	else if (q->task != NULL || q->allow != 0 || q->flags & ~(uint32_t)(DTSS_RERUN_LATEST | DTSS_RERUN_DRY))
		why = "is in a cell that its schedule has left; rerun it as a whole, with --latest and no --failed, --stale, --task, --strict or --allow";
	return why != NULL && rerun_refuse(n, r, DTSS_E_STATE, run, why, newest != run ? newest->name : NULL);
}

static void replace_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct place_rerun *p)
{
	if (p->count >= DTSS_LIST_MAX || p->count * p->def->task_count > DTSS_RERUN_TASKS_MAX) {
		node_answer_error(n, r, DTSS_E_TOO_BIG, "run",
				  "the period has too many runs or tasks; choose a shorter one");
		return;
	}
	for (size_t i = 0; i < p->count; i++)
		if (replace_is_refused(n, r, p->runs[i]))
			return;
	if (run_override(n, r, &p->declared, r->workflow))
		return;
	for (size_t i = 0; r->workflow != NULL && i < r->workflow->parameter_count; i++) /* A fixed one counts too. */
		run_parameter(&p->declared, r->workflow->parameters[i].name)->flags |= DTSS_PARAMETER_SET;
	replace_step(n, now, r, NULL);
}

/* ---- choosing the cell ---- */

/* Selects among the runs of one cell. Returns 1 if that cell would select one which another cell has replaced. */
static int place_select(const struct node_request *r, struct place_rerun *p, const struct node_request *part)
{
	const struct dtss_run_request *q = p->request->u.runs;
	const struct dtss_run_page *page = part->answer.u.runs;
	int is_misled = 0;

	for (size_t i = page->count; i-- > 0;) {
		const struct dtss_run *run = page->runs[i], *newest = q->name != NULL ? run : replace_newest(r, run);

		if (q->name != NULL ? strcmp(q->name, run->name) != 0 :
				      (q->states != 0 && !(q->states >> run->state & 1)) ||
					      (q->flags & DTSS_RERUN_STALE && run->stale_count == 0))
			continue;
		is_misled |= DTSS_TASK_CELL(newest->id) != part->cell.part->cell;
		if (newest == run)
			cell_set_add(&p->cells, part->cell.part->cell);
		if (newest == run && p->count < DTSS_LIST_MAX)
			p->runs[p->count++] = run;
	}
	if (page->next != 0) {
		cell_set_add(&p->cells, part->cell.part->cell);
		p->count = DTSS_LIST_MAX;
	}
	return is_misled;
}

/* A cell that is down blocks a rerun unless the selected runs are in the cell of their schedule. */
static void place_rerun_located(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct place_rerun *p = r->cell.route;
	struct cell_set misled = { { 0 } };
	struct node_request *failed = NULL;
	char where[24], text[sizeof r->expected];
	uint32_t cell;

	CELL_PARTS_EACH (part, r) {
		const struct dtss_answer *answer = &part->answer;

		if (answer->result != 0) {
			failed = answer->result != DTSS_E_NOT_FOUND ? part : failed;
		} else if (answer->type == DTSS_REQUEST_SCHEDULE) {
			p->def = answer->u.schedules.views->schedule;
			p->home = part->cell.part->cell;
		} else if (answer->u.runs->workflow != NULL) {
			p->declared.parameters = answer->u.runs->workflow->parameters;
			p->declared.parameter_count = answer->u.runs->workflow->parameter_count;
		} else if (replace_is_list(part) && place_select(r, p, part)) {
			cell_set_add(&misled, part->cell.part->cell);
		}
	}
	cell = p->count > 0 ? cell_set_next(&p->cells, 0) : p->home;
	if (cell_set_next(&p->cells, cell + 1) < DTSS_CELLS_MAX) {
		place_cells_text(where, sizeof where, &p->cells);
		(void)snprintf(text, sizeof text,
			       "the runs of this range are in %s; rerun those of each cell separately", where);
		node_answer_error(n, r, DTSS_E_STATE, "run", text);
	} else if (failed != NULL && (p->def == NULL || cell != p->home)) {
		cell_respond(n, r, failed);
	} else if (p->def != NULL && cell != p->home && p->request->u.runs->flags & DTSS_RERUN_LATEST &&
		   p->def->task_count > 0 && dtss_principal_may_schedule(r->principal, DTSS_RIGHT_CONTROL, p->def)) {
		replace_begin(n, now, r, p);
	} else if (cell_set_has(&misled, cell)) {
		node_answer_error(
			n, r, DTSS_E_STATE, "run",
			"some runs of this range have been replaced in another cell; add --latest, or rerun the others by name");
	} else {
		cell_forward(n, now, r, cell, p->request, CELL_ASK_LOCAL);
	}
}

void place_rerun(struct dtss_node *n, struct dtss_time now, struct node_request *r, const char *schedule,
		 int64_t from_ns, int64_t to_ns)
{
	const struct dtss_run_request definition = { .op = DTSS_RUNS_DEFINITION, .schedule = schedule }, list = {
		.op = DTSS_RUNS_LIST, .schedule = schedule, .from_ns = from_ns, .to_ns = to_ns, .limit = DTSS_LIST_MAX
	};
	const struct dtss_schedule_request get = { sizeof get, DTSS_SCHEDULE_GET, .name = schedule };
	const struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &get };
	const struct place_rerun p = { .request = r->cell.route,
				       .home = cell_self(n),
				       .runs = keep_array(&r->keep, DTSS_LIST_MAX, sizeof(const struct dtss_run *)) };

	r->cell.route = keep_bytes(&r->keep, &p, sizeof p);
	CELL_SET_EACH (cell, &n->cells->members) {
		if (r->keep.failed || cell_ask(n, now, r, cell, &request, CELL_ASK_LOCAL, NULL) == NULL ||
		    !replace_ask(n, now, r, cell, definition, NULL) || !replace_ask(n, now, r, cell, list, NULL)) {
			node_answer(n, r, DTSS_E_NOMEM, 0);
			return;
		}
	}
	cell_when_all(r, place_rerun_located);
}
