/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CALL_H
#define DTSS_CALL_H

#include "common/limits.h"
#include "common/text.h"
#include "dtss/base/cli.h"

/* One question to the scheduler, and its answer. A zeroed one may be asked; it may be asked again. */
struct call {
	CURL *easy;
	long status; /* of HTTP; 0: there was no answer, and error says why */
	CURLcode result;
	const struct dtss_tls_config *tls;
	int tls_failed; /* 1: the request was not delivered, and error is from dtss_tls_explain() */
	int reached;    /* by any of its questions: so what was asked may have been done */
	int sent;       /* 1: the last request was sent, at least in part */
	int once; /* set by the caller: a second execution would be wrong, so only its Idempotency-Key allows a repetition */
	unsigned number;       /* likewise, of what changes something: the same when the same is asked again */
	struct curl_slist key; /* its Idempotency-Key, before the other headers */
	char key_line[sizeof ONCE_HEADER + DTSS_NAME_LEN_MAX + 16];
	int is_submit;              /* of JSON, whose task may have a key that only one cell knows */
	struct curl_slist repeated; /* the header that says so; curl leaves it out while it has no value */
	char repeated_line[sizeof REPEATED_HEADER ": 1"];
	int may_warn;              /* 1: the response cannot be the output of a task, so its warnings are printed */
	int is_unrepeatable;       /* 1: see call_is_unrepeatable() */
	int is_open;               /* 1: begun and not ended; the caller may abandon it */
	int in_doubt;              /* 1: the submit may have been executed */
	int will_follow;           /* set by the caller of a submit: the task's output must wait for this client */
	struct curl_slist follow;  /* the header that says so */
	const char *own_key;       /* set by who asks: the user's, in place of client and number; NULL: none */
	char client[TASK_KEY_LEN]; /* in front of all its numbers; "": not yet */
	int quiet;                 /* likewise: a refusal is an answer too, and is not told */
	int advisory;              /* likewise: a missing cell does not make the command fail */
	int skips_cells;           /* likewise: fail silently and at once if another cell is unreachable */
	unsigned cell;             /* likewise: CALL_CELL() of the only cell to ask, unless --cell names one; 0: all */
	struct curl_slist cell_header;
	char cell_line[sizeof CELL_HEADER + 16];
	int unread;                  /* likewise: nobody needs what was created, so json is null after a 201 */
	long timeout_ms;             /* likewise: the limit for the whole request; 0: see CALL_TIMEOUT_MS */
	uint64_t retry_after_ms;     /* as the server says; 0: it does not */
	uint64_t left_out;           /* bytes of a log that are not in the answer */
	uint64_t attempt;            /* that wrote the log; 0: the response is no log */
	char error[CURL_ERROR_SIZE]; /* why it did not succeed, in a few words */
	char *text;                  /* what came, with a NUL behind it */
	size_t len;
	size_t cap;
	json_t *json; /* the same, or NULL */
};

#define CALL_CELL(number) ((unsigned)(number) + 1)

enum call_type { CALL_JSON = 0, CALL_LINES = 1, CALL_BYTES = 2 };

/* Makes *easy ready for a path below /api/v2; NULL: it becomes a new handle. 0, or -1: no memory, which was told. */
int call_prepare(const struct cli *cli, CURL **easy, const char *method, const char *path);
/* The same for a path below another prefix. */
int call_prepare_at(const struct cli *cli, CURL **easy, const char *method, const char *prefix, const char *path);
/* The same for a whole URL, which may be that of another scheduler than the current one. */
int call_prepare_url(const struct cli *cli, CURL **easy, const char *method, const char *url);
/* Makes it ready for curl. body NULL: none; else it must live until the answer is there. 0, or -1: told. */
int call_begin(const struct cli *cli, struct call *call, const char *method, const char *path, enum call_type type,
	       const char *body);
/* Sends the request to the current scheduler and waits for its response, unless a probe shows that none will come. */
void call_perform(const struct cli *cli, struct call *call);
/* Returns 1 if the scheduler ignores the request's idempotency key, and a second copy would change the response or the effect. */
int call_is_unrepeatable(const char *method, const char *path);
/* Notes that a submit may have been executed, so that its repetition is looked up in other cells. */
void call_doubt(struct call *call);
void call_end(struct call *call, CURLcode result);
/* Ends a begun call with the response of another one, which has received these headers. from is left empty. */
void call_adopt(struct call *call, struct call *from, const struct text *head);
/* If the connection broke during a whole log, requests the rest, for as long as each request adds to it. */
void call_resume_log(const struct cli *cli, struct call *call, const char *path);
void call_fini(struct call *call);
/* Makes it take note of a header that says how much of a log is not there; *ret must live as long. */
void call_left_out(CURL *easy, uint64_t *ret);
/* Returns the value if the response header has that name, or NULL. The value ends with the line break. */
const char *call_header_value(const char *line, size_t len, const char *name);
/* When the server wants to be asked again, in ms from now; 0: it does not say. */
uint64_t call_retry_after(CURL *easy);

int call_succeeded(const struct call *call);
/* Returns the enum dtss_reason of an error response, or DTSS_REASON_NONE. */
uint32_t call_reason(const struct call *call);
/* Returns the error message without the name of its field in front, or NULL if it does not start with that name. */
const char *call_field_message(const struct call *call);
/* Returns the position of the task that the error's field names, as in "[3].after", and the member; or SIZE_MAX. */
size_t call_rejected_task(const struct call *call, const char **ret_member);
/* Returns 1 if the request timed out on an accepted connection, without any response. CALL_SILENCE describes that. */
int call_met_silence(const struct call *call);
#define CALL_SILENCE "accepts connections but does not respond"
/* On stderr: what went wrong and what to do, in a sentence. */
void call_tell(const struct cli *cli, const struct call *call);
/* Prints the error of a failed quiet call, unless it had no response and so has been printed already. Returns -1. */
int call_tell_quiet(const struct cli *cli, const struct call *call);

#endif
