/* SPDX-License-Identifier: MIT */
/* program STORE: checks a library that was built with the same DTSS_OMIT_ macros. STORE has tokens and a cell map. */
#include <dtss.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#if !defined(DTSS_OMIT_CELLS) && (defined(DTSS_OMIT_ACCESS) || defined(DTSS_OMIT_LINK))
#define DTSS_OMIT_CELLS
#endif

#define EXPECT(condition) expect(condition, #condition, __LINE__)

static char message[256];

static void expect(int holds, const char *condition, int line)
{
	if (holds)
		return;
	(void)fprintf(stderr, "program.c:%d: expected %s; the last message was \"%s\"\n", line, condition, message);
	exit(1);
}

static int ask(struct dtss_node *node, struct dtss_request request)
{
	struct dtss_answer answer;

	request.size = sizeof request;
	EXPECT(dtss_node_request(node, dtss_now(), &request) == 0);
	while (dtss_node_answer(node, &answer) != 1)
		EXPECT(dtss_node_run(node, 100) >= 0);
	(void)snprintf(message, sizeof message, "%s", answer.result < 0 ? answer.problem.expected : "");
	return answer.result;
}

static int try_open(struct dtss_node_config config)
{
	struct dtss_node *node = NULL;
	int rc;

	config.size = sizeof config;
	config.message = message;
	config.message_cap = sizeof message;
	message[0] = '\0';
	rc = dtss_node_open(&node, &config, dtss_now());
	dtss_node_close(node);
	return rc;
}

static int refused(int result, const char *macro)
{
	return result == DTSS_E_UNSUPPORTED && strstr(message, macro) != NULL;
}

static dtss_task_id run_a_task(struct dtss_node *node)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "greet" };
	struct dtss_work work;
	dtss_task_id id;

	EXPECT(dtss_node_submit(node, dtss_now(), &spec, &id) == 0);
	while (dtss_node_take(node, dtss_now(), &work) != 1)
		EXPECT(dtss_node_run(node, 100) >= 0);
	EXPECT(work.task.v == id.v && dtss_node_finish(node, dtss_now(), work.fence, NULL) == 0);
	EXPECT(ask(node, (struct dtss_request){ .type = DTSS_REQUEST_GET, .u.task = id }) == 0);
	return id;
}

static void check_requests(struct dtss_node *node, dtss_task_id id)
{
	const struct dtss_principal admin = { .size = sizeof admin, .name = "root", .role = DTSS_ROLE_ADMIN };
	const struct dtss_token_request tokens = { .size = sizeof tokens, .op = DTSS_TOKEN_LIST };
	const struct dtss_cell_request cells = { .size = sizeof cells, .op = DTSS_CELL_LIST };
	const struct dtss_request as_admin = { .type = DTSS_REQUEST_STATS, .principal = &admin };
	const struct dtss_request list_tokens = { .type = DTSS_REQUEST_TOKEN, .u.tokens = &tokens };
	const struct dtss_request list_cells = { .type = DTSS_REQUEST_CELLS, .u.cells = &cells };
	const struct dtss_request eta = { .type = DTSS_REQUEST_ETA, .u.task = id };

#ifdef DTSS_OMIT_ACCESS
	EXPECT(refused(ask(node, as_admin), "DTSS_OMIT_ACCESS"));
	EXPECT(refused(ask(node, list_tokens), "DTSS_OMIT_ACCESS"));
#else
	EXPECT(ask(node, as_admin) == 0 && ask(node, list_tokens) == 0);
#endif
#ifdef DTSS_OMIT_CELLS
	EXPECT(refused(ask(node, list_cells), "DTSS_OMIT_CELLS"));
#else
	EXPECT(ask(node, list_cells) == 0);
#endif
#ifdef DTSS_OMIT_FORECAST
	EXPECT(refused(ask(node, eta), "DTSS_OMIT_FORECAST"));
#else
	EXPECT(ask(node, eta) != DTSS_E_UNSUPPORTED);
#endif
}

#ifdef DTSS_OMIT_TRACE
static int traces_closed;

static void close_trace(struct dtss_trace *trace)
{
	(void)trace;
	traces_closed++;
}
#endif

static void check_configurations(const char *path)
{
	struct dtss_node_config config = { 0 };

	EXPECT(dtss_sqlite_open(&config.store, path, message, sizeof message) == 0);
#if defined(DTSS_OMIT_ACCESS)
	EXPECT(refused(try_open(config), "access tokens, but this library was built with DTSS_OMIT_ACCESS"));
#elif defined(DTSS_OMIT_CELLS)
	EXPECT(refused(try_open(config), "DTSS_OMIT_CELLS"));
#else
	EXPECT(try_open(config) == 0);
#endif
#ifdef DTSS_OMIT_LINK
	EXPECT(refused(try_open((struct dtss_node_config){ .path = "shared.db" }), "DTSS_OMIT_LINK"));
#endif
#ifdef DTSS_OMIT_TRACE
	static const struct dtss_trace_ops ops = { .size = sizeof ops, .close = close_trace };
	struct dtss_trace trace = { .ops = &ops };

	EXPECT(refused(try_open((struct dtss_node_config){ .trace = &trace }), "DTSS_OMIT_TRACE") &&
	       traces_closed == 1);
#endif
}

int main(int argc, char **argv)
{
	struct dtss_node *node;

	EXPECT(argc == 2 && dtss_node_open(&node, NULL, dtss_now()) == 0);
	check_requests(node, run_a_task(node));
	dtss_node_close(node);
	check_configurations(argv[1]);
	return 0;
}
