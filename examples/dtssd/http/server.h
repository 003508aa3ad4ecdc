/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_SERVER_H
#define DTSSD_SERVER_H

#include <jansson.h>
#include <stdint.h>
#include <microhttpd.h>
#include <dtss.h>
#include "common/clock.h"
#include "common/files.h"
#include "common/json/json.h"
#include "common/limits.h"
#include "dtssd/base/wait_list.h"
#include "dtssd/http/connection.h"
#include "dtssd/http/incidents.h"

struct auth;
struct caller;
struct exchange;
struct feed;
struct file_service;
struct grpc;
struct host;
struct leases;
struct links;
struct outboxes;
struct follower;
struct mailroom;
struct membership;
struct merged;
struct pass;
struct metrics;
struct past;
struct relay;
struct route_table;
struct series;
struct sql_outbox;

/*
 * The tasks whose submitters have announced that they will follow the first attempt. The task can start before the submitter
 * even knows its ID, so output that is not stored has to wait for that client.
 */
struct expected {
	struct expected_task {
		uint64_t task;
		uint64_t until_ns; /* 0 until output has begun to wait */
		uint32_t streams;  /* 1 << stream for each that has had no follower yet */
	} all[FOLLOW_EXPECT_MAX];
	size_t next;
};

/*
 *	socket ── libmicrohttpd ──► exchange_handle() ──► a route's handler ──► reply_*()      at once, or
 *	                                                      │                                   ▲
 *	                                                      └─► exchange_ask() ──► node ──► answered()
 *
 * One thread. An exchange that waits is suspended; whoever replies to it resumes it. But what waits for a commit alone is
 * left to libmicrohttpd, which calls again in the next round: that is cheaper than taking the connection out and in.
 */
struct server {
	struct MHD_Daemon *daemon;
	struct MHD_Daemon *plain;              /* serves the file socket if the port uses TLS; otherwise NULL */
	char expiry_warning[128];              /* not empty if the certificate or its CA expires soon */
	struct tls *tls;                       /* NULL: the port is plain */
	struct grpc *grpc;                     /* NULL: no client has used HTTP/2 yet */
	const struct route_table *route_table; /* set by server_open() */
	const struct dtss_mem *mem;
	struct dtss_node *node;
	struct outboxes *outboxes;     /* of applications; NULL: the store is in memory */
	struct sql_outbox *sql_outbox; /* NULL: the store is not PostgreSQL */
	struct links *links;           /* programs that speak no HTTP */
	struct token link_token;       /* which the upgraded links have shown */
	struct mailroom *mail;         /* the transport's other side: what waits for agents */
	struct leases *leases;         /* the workers of the lease API; see lease/proxy.h */
	const struct token *token;
	struct auth *auth;               /* the stored tokens */
	struct users *users;             /* who is served without one; NULL: whoever comes */
	const struct dtss_config *sched; /* the settings of its engine; 0: the default */
	uint64_t tasks_bytes_max;        /* as set, or as derived from the memory */
	const char *hosts;               /* names that a Host may have; NULL: none but localhost and addresses */
	const char *origins;             /* whose pages may call the API with a token; NULL: none */
	const char *listening;           /* the URL of its port; NULL: it has none */
	const char *trace;               /* where the node records; NULL: it does not */
	const char *own_agent;           /* the worker of dtss up, or NULL */
	struct feed *feed;               /* the event streams; NULL: none is open */
	struct merged *merged;           /* see events/merged.h; NULL: no client has needed it */
	struct host *host;               /* the routes that run for other cells; or NULL */
	struct past *past;               /* a look into it that is under way; or NULL */
	struct metrics *metrics;
	struct file_service *files;    /* uploads and artifacts */
	struct series *series;         /* see summary/series.c */
	struct membership *membership; /* NULL: the store is not shared */
	int standby;                   /* the store is shared, and this scheduler is not its leader */
	struct connections connections;
	struct incidents incidents;
	uint64_t warning_totals[64];                 /* in responses, by reason - DTSS_WARNING_FIRST */
	struct dtss_time now;                        /* of this round of the loop */
	uint64_t round;                              /* its number, above 0 */
	size_t requests;                             /* that have come in it */
	int crowded;                                 /* in the last one there were many */
	struct exchange *waiting[1 + TOUCH_BUCKETS]; /* those with a deadline; see waiting_list() */
	uint64_t due_ns;                             /* no deadline among them is earlier */
	size_t open;                                 /* exchanges that have begun and have not completed */
	size_t bodies;                               /* bytes that their bodies take */
	size_t journals_bytes;                       /* see lease/journal.h; a journal can outlive server.leases */
	uint64_t away_ms;                            /* so long it leaves them their work */
	uint64_t leave_ns;                           /* so long agents may still be told that it goes */
	uint64_t listen_ns;                          /* until then, it waits for the stop deadlines of workers */
	int leaving;                                 /* a signal has asked it to shut down */
	int stopping;
	int resumed;                /* libmicrohttpd has work of its own, whatever its descriptors say */
	uint64_t trouble_ns;        /* until then /readyz says that the store refused a write; 0: no trouble */
	int trouble;                /* DTSS_E_* */
	struct follower *followers; /* see pass.h */
	struct pass *passes;
	struct expected expected;
	struct recent *recents;          /* see recent.h */
	json_t *v1_tags;                 /* of placement workers, in the order in which they told them */
	uint64_t touches;                /* calls of server_touch() */
	uint64_t touched[TOUCH_BUCKETS]; /* the value of touches at the latest call, by task ID modulo the size */
};

typedef void answered_fn(struct exchange *x, const struct dtss_answer *answer);

/* A question to the node; its address is the token. */
struct ask {
	struct exchange *exchange;
	size_t index; /* which of the exchange's questions */
};

/* Why a request is refused that others may read in another way; status 0: it is not. */
struct flaw {
	unsigned status;
	const char *why;
};

/* A request and its response. */
struct exchange {
	struct server *server;
	struct MHD_Connection *connection;
	struct connection *peer; /* the same, as its deadlines see it */
	struct relay *relay;     /* NULL unless it belongs to a gRPC call */
	struct flaw flaw;
	const struct route *route;
	const struct dtss_principal
		*principal;    /* whose rights apply; NULL: the store has no tokens, or the route is open */
	struct caller *caller; /* holds the principal and its credential */
	void (*release_caller)(struct exchange *x); /* set with caller; it frees that when the exchange ends */
	const char *target;  /* the path and the query as they were sent; NULL unless the store is shared */
	const char *segment; /* the {} of the route: into path */
	char *body;
	size_t body_len;
	size_t body_cap;
	int admitted;  /* its head has been looked at */
	int delegated; /* Its requests have no principal: a dependency of an attempt, or the events of all streams. */
	int from_cell; /* It has shown the cell secret. */
	int begun;     /* the handler was called */
	int suspended;
	uint64_t left_round; /* in which it was left to be called again, or suspended; 0: it was not */

	struct ask ask;
	size_t asked; /* questions that the node has not answered */
	answered_fn *answered;
	answered_fn *succeeded;        /* of exchange_fetch() */
	size_t answer_index;           /* during answered(): the index of the question */
	struct dtss_warning *warnings; /* see http/warnings.h */
	size_t warning_count;
	/* the deadline, or somebody who knows that there is something new */
	void (*due)(struct exchange *x);
	uint64_t deadline_ns;
	struct exchange *prev, *next;
	uint32_t cell_flags, cell;           /* from the headers; see http/cell_headers.h */
	uint8_t missing[DTSS_CELLS_MAX / 8]; /* a bit for each cell that a response of the node has lacked */
	uint64_t task;                       /* what the log route follows: events of it make the exchange due */
	const char *once_key;                /* of its Idempotency-Key, in the head; NULL: it has none */
	size_t once_len;
	uint64_t once_hash; /* of what it asks for; 0: not yet known */
	void *state;        /* the handler's own */
	void (*release)(void *state);

	unsigned status; /* 0: no reply yet */
	struct MHD_Response *response;
	size_t size; /* with the path */
	char path[]; /* as it was sent; but the segment is decoded */
};

enum route_flag {
	ROUTE_OPEN = 1,       /* no token needed */
	ROUTE_V1 = 2,         /* as lenient as the Go scheduler */
	ROUTE_COMMIT = 4,     /* it asks the node, and needs its connection for nothing but the reply */
	ROUTE_ONCE = 8,       /* an Idempotency-Key has a meaning */
	ROUTE_STANDBY = 16,   /* a scheduler that is not the leader serves it too */
	ROUTE_JOIN = 32,      /* It accepts an invitation, and no other credential. */
	ROUTE_FILES = 64,     /* It receives files; see api_files_admit(). */
	ROUTE_BULK = 128,     /* It changes many objects, and reads no body; see exchange_refuses_body(). */
	ROUTE_LINK = 256,     /* It upgrades the connection to the link protocol. */
	ROUTE_SIGNAL = 512,   /* It sends the signal that the path names. */
	ROUTE_ANY_CELL = 1024 /* Its handler can run in another cell, although its rule is not ROUTE_RULE_NODE. */
};

/* Who may call a route when the store has tokens. */
enum route_rule {
	ROUTE_RULE_NODE = 1,   /* The handler only makes requests of the node, which authorises each of them. */
	ROUTE_RULE_ANY,        /* every client that was admitted */
	ROUTE_RULE_WORKER,     /* the worker that the path names */
	ROUTE_RULE_WORKERS,    /* admins and workers; the handler checks the worker's name */
	ROUTE_RULE_ALL_QUEUES, /* those who may read every queue */
	ROUTE_RULE_WRITER,     /* everyone but a reader */
	ROUTE_RULE_ADMIN
};

struct route {
	const char *method;
	const char *path; /* "/api/v2/tasks/{id}" */
	void (*handle)(struct exchange *x);
	unsigned flags;
	const struct json_shape *query; /* its parameters; NULL: none */
	const char *summary;
	const struct json_shape *takes; /* the body; NULL: none, or no JSON */
	const struct json_shape *gives; /* the answer; NULL: no JSON */
	enum route_rule rule;
	uint32_t verb; /* the operation, if the handler serves several routes; gRPC cannot select such a route */
};

extern const struct route routes[];
extern const size_t route_count;

/* The route of path and method, whose path is cut behind its segment. Else NULL with the methods that the path knows in
 * allow ("" for none). */
const struct route *route_find(const char *method, char *path, const char **ret_segment, char *allow, size_t cap);

/* The table names the handlers of all folders, so the folders below dispatch/ reach it only through server.route_table. */
struct route_table {
	const struct route *routes; /* Every route that an exchange is counted for points into this array. */
	size_t count;
	/* As route_find(). */
	const struct route *(*find)(const char *method, char *path, const char **ret_segment, char *allow, size_t cap);
};

extern const struct route_table route_table;

/* serve.c: serves at a socket that listens, with the memory that is set. 0, or -1; limits must stay. */
int server_open(struct server *s, int listen_fd, const struct http_limits *limits);
void server_adopt(void *ctx, int fd); /* a connection that did not come through the port; ctx: the server */
/* A round's part of it; now is set, and what it asks the node is answered behind it. */
void server_look(struct server *s);
void server_enlist(const struct server *s, struct wait_list *list); /* The wait ends when server_look() has work. */
uint64_t server_idle_ms(const struct server *s);                    /* until server_look() has work in any case */
void server_close(struct server *s);

/* What libmicrohttpd calls: for the target as it was sent, for the head and each part of the body, and at the end. */
void *server_target(void *cls, const char *target, struct MHD_Connection *connection);
enum MHD_Result server_access(void *cls, struct MHD_Connection *connection, const char *url, const char *method,
			      const char *version, const char *data, size_t *len, void **con_cls);
void server_completed(void *cls, struct MHD_Connection *connection, void **con_cls,
		      enum MHD_RequestTerminationCode code);

/* framing.c: what libmicrohttpd forgives, as far as it shows in what it has read. */
struct flaw framing_of_target(const char *target);
struct flaw framing_of_head(struct MHD_Connection *connection, const char *method, const char *version);

/* dispatch/admit.c: everything that the head alone decides. Leaves a status when it refuses. */
void admit(struct exchange *x, const char *method, const char *version);

/* The two parts of it that also apply to gRPC. The first returns 1 after it has replied; the second needs x->route. */
int admit_refuses_caller(struct exchange *x, const char *method);
void admit_route(struct exchange *x);

/* request.c: a header, or a parameter of the query. NULL: there is none, or the client has left. */
const char *exchange_header(const struct exchange *x, const char *name);
const char *exchange_parameter(const struct exchange *x, const char *name);
void exchange_each(const struct exchange *x, enum MHD_ValueKind kind, MHD_KeyValueIterator visit, void *cls);
/* Returns 1 if another cell has relayed the request. */
int exchange_is_from_cell(const struct exchange *x);
/* The name of the client's token, for messages. NULL stays NULL. */
const char *auth_client_name(const struct dtss_principal *principal);

/* Returns NULL if there is no memory. */
struct exchange *exchange_create(struct server *s, struct connection *peer, const char *target);
/* The response has been sent, or the client has left. The exchange is freed after the node's last response to it. */
void exchange_end(struct exchange *x);

/* rule.c: returns 1 if the principal does not satisfy the rule; the exchange then has its reply. */
int rule_refuses(struct exchange *x, enum route_rule rule);

/* once.c: at the head. 0, or -1: it has a wrong one, which has been replied. */
int once_admit(struct exchange *x);
/* For the question about that part of the request; NULL: it has no key. Points into ret. */
struct once {
	struct dtss_once once;
	char key[DTSS_NAME_LEN_MAX + 1];
	char client[DTSS_NAME_LEN_MAX + 1];
};
const struct dtss_once *once_of(struct exchange *x, size_t part, const char *actor, struct once *ret);

/* Allocates x->state, zeroed; release() frees it when the exchange ends. Returns it, or NULL after an error response. */
void *exchange_state(struct exchange *x, size_t size, void (*release)(void *state));
/* Puts the question to the node: 0, and x->answered() is called later; or what the node says to it. */
int exchange_put(struct exchange *x, struct ask *ask, struct dtss_request *request);
/* Who asks, for the log of events: there are no users yet, so it is the address. NULL: he has none. */
const char *exchange_actor(const struct exchange *x, char *text, size_t cap);
/* Asks the node; answered() is called later. A question that it does not take is replied to at once. */
void exchange_ask(struct exchange *x, struct dtss_request *request, answered_fn *answered);
/* The same, but a refusal becomes the error response, so succeeded() gets only an answer whose result is 0. */
void exchange_fetch(struct exchange *x, struct dtss_request *request, answered_fn *succeeded);
/* Passes the node's response to the question with this index to x->answered(). It may free the exchange. */
void exchange_take_answer(struct exchange *x, size_t index, const struct dtss_answer *answer);
/* Ends work for which the caller has incremented x->asked. It frees an exchange whose client has left. */
void exchange_release(struct exchange *x);
/* due() is called in ms, on the grid; again replaces. */
void exchange_wait(struct exchange *x, uint64_t ms, void (*due)(struct exchange *x));
void exchange_wait_end(struct exchange *x);
/* Nobody looks at the body any more: who waits, waits without it. */
void exchange_drop_body(struct exchange *x);
/* For the reader of a stream that has no data. It is not called again before exchange_resume(). */
void exchange_suspend(struct exchange *x);
/* Goes on with an exchange that has a reply, or data for its reader. */
void exchange_resume(struct exchange *x);
/* 1 when the client has closed its end. */
int exchange_left(const struct exchange *x);
/* Returns the client's socket, or -1 if the client has left or the request came through gRPC or another cell. */
int exchange_socket(const struct exchange *x);
/* query.c: the parameters into the structure that the route's query has; what is not there, or empty, stays as it is. 0,
 * or an error that has been replied. */
int exchange_query(struct exchange *x, void *base);
/* Reads the body, which may be empty, into the structure that the route takes, and calls send() or replies with the error.
 * What was read lives only during that call. */
void exchange_body(struct exchange *x, void *base, void (*send)(struct exchange *x, void *base));
/* Returns 1, after it has replied, if the body names a filter or an option although the route does not read it. A route with
 * ROUTE_BULK refuses every body that has more than a reason, "dry_run":false and values that the URL repeats. */
int exchange_refuses_body(struct exchange *x);
/* The id in the path: 0, or 404 has been replied. */
int exchange_task(struct exchange *x, dtss_task_id *ret_id);

/* Each ends the exchange's waiting. Texts are taken over. */
void reply_object(struct exchange *x, unsigned status, const struct json_shape *shape, const void *base);
/* A task of the answer that has just come, with its links: for json_task_view. */
struct json_shown shown_task(const struct exchange *x, const struct dtss_task_view *task, size_t of_answer);
void reply_written(struct exchange *x, unsigned status, struct text *t); /* JSON */
void reply_text(struct exchange *x, unsigned status, const char *type, char *text, size_t len);
void reply_bytes(struct exchange *x, unsigned status, const void *data, size_t len); /* copies them */
void reply_response(struct exchange *x, unsigned status, struct MHD_Response *response);
/* The body is a stream. Headers can be added to x->response afterwards. Returns 0, or -1 if there is no memory. */
int reply_stream(struct exchange *x, size_t block_bytes, MHD_ContentReaderCallback read, void *cls);
void reply_problem(struct exchange *x, const struct problem *p);
/* These reply as problem_set() and problem_field() describe an error, and return code. */
#define reply_error(x, code, ...) reply_because(x, code, DTSS_REASON_NONE, __VA_ARGS__)
int reply_because(struct exchange *x, int code, uint32_t reason, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));
int reply_field(struct exchange *x, int code, const char *field, const char *expected);
void reply_nomem(struct exchange *x);
void reply_status(struct exchange *x, unsigned status, const struct problem *p);
/* As problem_of(); which setting it is that leaves no room is said too. */
void problem_of_answer(struct problem *p, const struct server *s, const struct dtss_answer *answer, long element);
/* Returns 1 if the node has explained in a whole sentence why it refuses to run a workflow or to run it again. */
int problem_is_about_run(const struct dtss_answer *answer);
/* An answer with result < 0: what, for example "task 17", goes into the sentence of NOT_FOUND. */
void reply_refusal(struct exchange *x, const struct dtss_answer *answer, const char *what);
/* With the answer to an agent goes where its connection came in. When that is where it connected to, there is no proxy between
 * them that could refuse in place of a scheduler which leads. */
void leave_tell_address(struct exchange *x);
/* Returns 1 if the request path is under /api/v1/. */
int reply_is_v1(const struct exchange *x);
/* The HTTP status of an error. */
unsigned reply_status_of(int code);

/* Once a round: deadlines that have passed; and the answers and events of the node. */
void server_sweep(struct server *s);
void server_answers(struct server *s);
/* Makes those who follow the task's log look again. */
void server_touch(struct server *s, uint64_t task);

/* openapi.c: the description of the API, made from the routes and what they take and give. */
json_t *openapi_document(void);
int route_takes_bytes(const struct route *route); /* 1: its body is data, not JSON fields */
extern const struct json_shape api_v1_beat, api_v1_status, api_v1_place, api_v1_placement, api_v1_worker;
extern const struct json_shape api_task_page, api_task_removed, api_worker_page, api_worker_name, api_worker_reason,
	api_log_length, api_log_gap;
extern const struct json_shape api_schedule_page, api_signal_sent, api_schedule_name, api_schedule_put_query,
	api_schedule_page_query, api_schedule_fire_query, api_schedule_file_query, api_schedule_definition,
	api_schedule_firing;
extern const struct json_shape api_group, api_group_page, api_group_page_query;
extern const struct json_shape api_outbox_made;
extern const struct json_shape api_event, api_event_query, api_health, api_readiness, api_cluster;
extern const struct json_shape api_many_live_query, api_many_ended_query, api_many_priority_query, api_many_done;
extern const struct json_shape api_list_query, api_log_query, api_explain_query, api_poll_query, api_append_query;
extern const struct json_shape api_input_query, api_take_query;
extern const struct json_shape api_result_query, api_parent_query, api_attempt_query;
extern const struct json_words api_streams;

/* The answer to bytes that were appended. */
void log_appended(struct exchange *x, const struct dtss_answer *answer);
/* 1: the attempt is not of the worker in the path, which was replied. */
int log_of_another(struct exchange *x, dtss_task_id task, uint64_t fence);
/* The query parameters with which an agent names one of its attempts. */
struct attempt_name { /* of api_attempt_query */
	dtss_task_id task;
	uint64_t fence;
};
/* clang-format off */
#define ATTEMPT_FIELDS(structure, task, fence) \
	{ .name = "task", .kind = &kind_number, JSON_AT(structure, task), .min = 1, .max = DTSS_TASK_ID_MAX, \
	  .flags = JSON_REQUIRED }, \
	{ .name = "fence", .kind = &kind_number, JSON_AT(structure, fence), .min = 1, .max = INT64_MAX, \
	  .flags = JSON_REQUIRED, .about = "Fencing token of the attempt" }
/* clang-format on */

/* api_task.c: asks the node about the task in the path, replies with that task or the refusal, or with the refusal alone. */
void ask_task(struct exchange *x, uint32_t type, answered_fn *answered);
void reply_task(struct exchange *x, unsigned status, const struct dtss_answer *answer);
void refuse_task(struct exchange *x, const struct dtss_answer *answer);

/* The handlers. */
void api_v1_heartbeat(struct exchange *x);
void api_v1_schedule(struct exchange *x);
void api_v1_workers(struct exchange *x);
void api_tasks_submit(struct exchange *x);
void api_tasks_list(struct exchange *x);
void api_tasks_verb(struct exchange *x);
void api_task_get(struct exchange *x);
void api_task_log(struct exchange *x);
void api_task_input(struct exchange *x);
void api_task_result(struct exchange *x);
void api_task_explain(struct exchange *x);
void api_task_cancel(struct exchange *x);
void api_task_remove(struct exchange *x);
void api_task_hold(struct exchange *x);
void api_task_release(struct exchange *x);
void api_task_promote(struct exchange *x);
void api_task_priority(struct exchange *x);
void api_task_timeout(struct exchange *x);
extern const struct json_shape api_cancel_query, api_priority, api_timeout;
void api_workers_list(struct exchange *x);
void api_worker_verb(struct exchange *x);
void api_worker_poll(struct exchange *x);
void api_worker_log(struct exchange *x);
void api_worker_input(struct exchange *x);
void api_worker_result(struct exchange *x);
void api_worker_steps(struct exchange *x);
void api_schedules_put(struct exchange *x);
void api_schedules_list(struct exchange *x);
void api_schedule_verb(struct exchange *x);
void api_schedule_get_zone(struct exchange *x);
extern const struct json_shape api_schedule_zone;
void api_schedule_fire(struct exchange *x);
void api_schedule_file(struct exchange *x);
void api_signal(struct exchange *x);
void api_groups_list(struct exchange *x);
void api_group_get(struct exchange *x);
void api_group_close(struct exchange *x);
void api_outbox(struct exchange *x);
void api_link(struct exchange *x);
/* Ends the upgraded links when the token has changed, or the server stops. */
void api_link_sweep(struct server *s);
void api_events(struct exchange *x);
void api_cluster_get(struct exchange *x);
void api_stats_get(struct exchange *x);
void api_openapi_get(struct exchange *x);
void api_metrics(struct exchange *x); /* metrics.c */
void api_healthz(struct exchange *x);
void api_readyz(struct exchange *x);

#endif
