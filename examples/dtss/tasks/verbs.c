/* SPDX-License-Identifier: MIT */
#include "dtss/base/cli.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <dtss.h>
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/prefetch.h"
#include "dtss/tasks/children.h"
#include "dtss/tasks/dependents.h"
#include "dtss/tasks/many.h"
#include "dtss/tasks/order.h"
#include "dtss/tasks/rerun_hint.h"
#include "dtss/tasks/retry_change.h"
#include "dtss/tasks/why.h"
#include "dtss/view/view.h"

/* dtss why prints details of the task after its explanation. */
static void prefetch_details(const struct cli *cli, json_int_t id, const char *path, const struct call *response)
{
	(void)path;
	(void)response;
	if (cli->command->run == command_why && !cli->json)
		prefetch_get(NULL, id, "/tasks/%lld", (long long)id);
}

int each_task(struct cli *cli, const char *method, const char *verb,
	      int (*answered)(struct cli *cli, json_int_t id, const struct call *call))
{
	struct call call = { .once = strcmp(method, "GET") != 0 };
	/* The scheduler refuses more than DTSS_ETA_REQUESTS_MAX estimates at a time, from all clients together. */
	const int is_parallel = !call.once && !(cli->command->flags & COMMAND_SERIAL);
	int status = CLI_OK;
	char path[96];

	for (int i = 0; i < cli->operand_count; i++) {
		json_int_t id = operand_id(cli, cli->operands[i]);

		if (is_parallel)
			prefetch_operands(cli, i, verb, prefetch_details);
		snprintf(path, sizeof path, "/tasks/%lld%s", (long long)id, verb);
		if (id == 0 || call_ask(cli, &call, method, path, NULL) != 0)
			status = CLI_FAILED;
		else if (cli->json)
			print_json(call.json);
		else if (answered && answered(cli, id, &call) != CLI_OK)
			status = CLI_FAILED;
	}
	call_fini(&call);
	return status;
}

/* It was retried before: nothing was done, which is what whoever repeats a command wants; else he learns what to do. */
static void tell_known(json_int_t id, const json_t *newest)
{
	long long next = (long long)task_number(newest, "id");
	const char *state = task_text(newest, "state");

	if (task_is_final(newest) && strcmp(state, "succeeded") != 0)
		say("task %lld was already retried as task %lld (state: %s); to retry again, run dtss retry %lld",
		    (long long)id, next, state, next);
	else
		say("task %lld was already retried as task %lld (state: %s)", (long long)id, next, state);
}

/* The retry of an earlier operand may have reopened this array, but only for the indices that it had skipped. */
static json_int_t reopened_array(const struct call *call)
{
	return call->status == 200 ? atoll(task_text(json_object_get(call->json, "labels"), DTSS_LABEL_CONTINUES)) : 0;
}

/* A user who retries an unfinished task probably wants to skip its backoff. */
static void advise_unfinished(const struct cli *cli, json_int_t id)
{
	struct call call = { .quiet = 1 };

	if (retry_has_change(cli))
		say("to change it, run dtss cancel %lld first", (long long)id);
	else if (call_ask_task(cli, &call, id) == 0)
		why_suggest_promote(cli, call.json);
	call_fini(&call);
}

/* Returns 0, or -1 after printing an error. */
static int apply_to(const struct cli *cli, const struct task_operation *op, struct call *call, json_int_t id)
{
	char path[96];

	if (retry_has_change(cli))
		return retry_with_change(cli, call, id);
	snprintf(path, sizeof path, "/tasks/%lld/%s", (long long)id, op->route);
	return call_ask(cli, call, "POST", path, NULL);
}

/* Retries or removes the operands in the order of their dependencies, and prints the results in the order given. */
static int each_in_order(struct cli *cli, const struct task_operation *op)
{
	const int retry = op->retries;
	struct ordered_task *tasks = order_operands(cli, retry ? ORDER_DEPENDENCIES_FIRST : ORDER_DEPENDENTS_FIRST);
	struct call call = { .once = 1 };
	json_t *results = json_array(), *parents = json_object(), *result;
	int status = CLI_OK, created = 0;
	size_t at;

	for (int i = 0; i < cli->operand_count; i++)
		json_array_append_new(results, json_null());
	for (int i = 0; i < cli->operand_count; i++) {
		if (tasks[i].id == 0 || apply_to(cli, op, &call, tasks[i].id) != 0) {
			if (retry && tasks[i].id != 0 && call_reason(&call) == DTSS_REASON_TASK_UNFINISHED)
				advise_unfinished(cli, tasks[i].id);
			status = CLI_FAILED;
			continue;
		}
		if (retry && strcmp(task_substitute(call.json), "dropped") == 0) {
			say("task %lld was not retried, because a rerun has dropped it from its workflow",
			    (long long)tasks[i].id);
			status = CLI_FAILED;
			continue;
		}
		json_array_set(results, (size_t)tasks[i].operand, call.json);
		created |= retry && call.status != 200;
		if (retry && call.status != 200)
			(void)dependents_add_parent(parents, tasks[i].id, call.json);
		if (created && reopened_array(&call) > 0)
			status = many_indices(cli, reopened_array(&call)) == 0 ? status : CLI_FAILED;
		else if (retry && call.status == 200 && !cli->json)
			tell_known(tasks[i].id, call.json);
	}
	json_array_foreach (results, at, result) {
		if (json_is_object(result) && cli->json)
			print_json(result);
		else if (json_is_object(result) && retry)
			printf("%lld\n", (long long)task_number(result, "id"));
	}
	if (created)
		rerun_hint_tasks(cli, results);
	dependents_report(cli, parents);
	json_decref(parents);
	json_decref(results);
	call_fini(&call);
	free(tasks);
	return status;
}

static int operation_applies(const struct task_operation *op, const json_t *task)
{
	int state = dtss_task_state_parse(task_text(task, "state"));

	if (op->from)
		return state == op->from;
	if (op->to)
		return dtss_task_edge((uint32_t)state, (uint32_t)op->to) ||
		       strcmp(task_text(task, "reason"), dtss_reason_code(DTSS_REASON_WAITING_FOR_SLOT)) == 0;
	return task_is_final(task) == !op->live;
}

static int verb_would(struct cli *cli, json_int_t id, const struct call *call)
{
	if (operation_applies(cli->command->task_operation, call->json))
		return CLI_OK;
	say("cannot %s task %lld in state %s", cli->command->task_operation->route, (long long)id,
	    task_text(call->json, "state"));
	return CLI_FAILED;
}

/* An array goes with all that stands for it; first these, so that who is interrupted can say the same again. */
static int remove_indices(struct cli *cli)
{
	struct call call = { .quiet = 1 };
	int status = CLI_OK;

	for (int i = 0; i < cli->operand_count && status == CLI_OK; i++) {
		json_int_t id = operand_id(cli, cli->operands[i]);

		prefetch_operands(cli, i, "", NULL);
		if (id == 0)
			status = CLI_FAILED;
		else if (call_ask_task(cli, &call, id) == 0 && json_object_get(call.json, "indices") &&
			 task_is_final(call.json))
			status = many_indices(cli, id) == 0 ? CLI_OK : CLI_FAILED;
	}
	call_fini(&call);
	return status;
}

/* The user may have seen the task waiting a moment ago. */
static int report_start(struct cli *cli, json_int_t id, const struct call *call)
{
	const char *state = task_text(call->json, "state");

	if (cli->command->task_operation == &operation_cancel && task_is_final(call->json) &&
	    children_are_possible(call->json) && strcmp(state, "cancelled") != 0)
		say("task %lld had already finished (state: %s); its unfinished descendants are cancelled",
		    (long long)id, state);
	if (json_is_true(json_object_get(call->json, "stopping")))
		say("task %lld %s started, and is being stopped", (long long)id,
		    task_text(call->json, "started_at")[0] ? "had already" : "may have");
	return CLI_OK;
}

int command_task_verb(struct cli *cli)
{
	const struct task_operation *op = cli->command->task_operation;
	int status = filter_check(cli);
	char verb[32];

	if (status != CLI_OK)
		return status;
	if (cli->retry.args && json_object_size(cli->set) > 0)
		return options_refuse(cli->program, "--set cannot be combined with --set-args");
	if (cli->operand_count == 0)
		return many_run(cli);
	if (cli->dry_run && op == &operation_cancel)
		return children_cancel_dry_run(cli);
	if (cli->dry_run)
		return each_task(cli, "GET", "", verb_would);
	if (op->removes && remove_indices(cli) != CLI_OK)
		return CLI_FAILED;
	if (op->removes || op->retries)
		return each_in_order(cli, op);
	snprintf(verb, sizeof verb, "/%s", op->route);
	return each_task(cli, "POST", verb, report_start);
}

int command_worker_verb(struct cli *cli)
{
	const char *reason = filter_value(cli, "reason");
	json_t *object = reason ? json_pack("{s:s}", "reason", reason) : NULL;
	char *body = json_dumps(object, JSON_COMPACT);
	struct call call = { .once = 1 };
	int status = CLI_OK;
	char path[1024];

	json_decref(object);
	if (reason && !body)
		return options_refuse(cli->program, "--reason: invalid UTF-8");
	for (int i = 0; i < cli->operand_count; i++) {
		char *name = curl_easy_escape(NULL, cli->operands[i], 0);
		int len = snprintf(path, sizeof path, "/workers/%s/%s", name ? name : "", cli->command->operation);

		curl_free(name);
		if (len >= (int)sizeof path) {
			say("worker name \"%.64s...\" is too long", cli->operands[i]);
			status = CLI_FAILED;
		} else if (call_ask(cli, &call, "POST", path, body) != 0) {
			status = CLI_FAILED;
		} else if (cli->json) {
			print_json(call.json);
		}
	}
	free(body);
	call_fini(&call);
	return status;
}
