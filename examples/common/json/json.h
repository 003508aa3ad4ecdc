/* SPDX-License-Identifier: MIT */
#ifndef COMMON_JSON_H
#define COMMON_JSON_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>
#include <dtss.h>
#include "common/memory.h"
#include "common/options.h"
#include "common/problem.h"
#include "common/text.h"

/*
 * JSON <-> the library's structures. What an object may have stands in one table of fields, and everything follows from it:
 *
 *	                        ┌──► json_read()       a structure, checked strictly
 *	struct json_shape ──────┼──► json_write()      the text that says the same
 *	  struct json_field …   ├──► json_describe()   its schema in openapi.json
 *	    struct json_kind    └──► dtss run, submit  an option for each field of a task
 *
 * What was read points into the JSON value (strings) and into the reader (arrays): both must outlive its use. What is wrong
 * is said in the reader's problem, with its place.
 *
 *	struct json_reader r = {0};
 *	json_t *body = json_read_text(&r, text, len);
 *	if (!body || json_read_task(&r, body, &spec) != 0)
 *		... r.problem.sentence ...
 *	json_reader_fini(&r);
 *	json_decref(body);
 */
struct json_reader {
	struct problem problem;
	char path[PROBLEM_FIELD_MAX]; /* where we are: retry.rules[2].action */
	size_t path_len;
	struct arena arena;       /* what the arrays were made from */
	int shown;                /* the problem has the value that was wrong */
	int lenient;              /* members may be unknown or missing: old clients, newer schedulers */
	int among;                /* a task of an array is read, and may name others of it: json_after.c */
	long element;             /* then: which one */
	struct json_named *named; /* those whom it named */
};

struct json_field;

/* A kind of value, such as a number or an array of strings. */
struct json_kind {
	/* Into the structure at base: 0, or what json_expected() gave. A value of NULL is a required one that is missing, and
	 * is refused as a wrong one is. */
	int (*read)(struct json_reader *r, const json_t *value, const struct json_field *field, void *base);
	/* The whole member. Zeros are not written, and come here only with JSON_ALWAYS or when this is the field's own. */
	void (*write)(struct text *t, const struct json_field *field, const void *base);
	json_t *(*describe)(const struct json_field *field); /* its schema */
	/* From the command line into a task that is to be sent; text NULL: the option has no value. 0, or p says what was
	 * expected. NULL: no such field has an option. */
	int (*take)(struct problem *p, json_t *task, const struct json_field *field, const char *text);
};

enum json_field_flag {
	JSON_ALWAYS = 1,    /* written when it is zero or empty, too */
	JSON_REQUIRED = 2,  /* refused when it is missing; in what we write: a promise */
	JSON_POINTERS = 4,  /* an array of pointers to structures */
	JSON_WITHIN = 8,    /* a text whose bytes are in the structure itself */
	JSON_NULLABLE = 16, /* its own writer may write null */
	JSON_CALLED = 32,   /* a client says by itself how it was called: there is no option */
	JSON_BESIDE = 64    /* nor here: that of another field says it too */
};

#define JSON_THERE (JSON_ALWAYS | JSON_REQUIRED)

struct json_words {
	const char *const *names; /* by number; NULL: there is no such number */
	uint32_t first;
	uint32_t end;
};

/* The option that sets a field; see struct option_def. The field's take() stores the value. */
struct json_option {
	const char *name, *value, *help;
};

/* One member of an object. */
struct json_field {
	const char *name; /* NULL: the members of another object, which stand among ours */
	const struct json_kind *kind;
	/* Where it is special: in place of the kind's own. */
	int (*read)(struct json_reader *r, const json_t *value, const struct json_field *field, void *base);
	void (*write)(struct text *t, const struct json_field *field, const void *base);
	int (*take)(struct problem *p, json_t *task, const struct json_field *field, const char *text);
	size_t offset;                  /* where it is in the structure */
	size_t size;                    /* of what is there */
	size_t count;                   /* where an array's length is, a size_t */
	int64_t min;                    /* of a number; of a text's or an array's length 0 or 1 */
	int64_t max;                    /* of a number */
	uint32_t bit;                   /* of a truth: its bit in the number there; 0: all of it */
	uint32_t flags;                 /* enum json_field_flag */
	const struct json_words *words; /* for numbers that are shown as words */
	const struct json_shape *of;    /* for objects, and arrays of them */
	const char *about;              /* for people who read openapi.json */
	struct json_option option;      /* of the commands that describe such an object; no name: none */
};

int64_t json_number_at(const struct json_field *field, const void *base); /* the value of an integer member */

/* An object. */
struct json_shape {
	const char *name; /* in openapi.json */
	const struct json_field *fields;
	size_t count;
	size_t size;  /* of the structure */
	int tolerant; /* whoever reads it steps over members that it does not know */
	/* Checks the rules that involve several members, after all were read. It returns as json_read() does. May be NULL. */
	int (*check)(struct json_reader *r, const json_t *value, const void *base);
};

#define JSON_SHAPE(title, table, structure)                                                                            \
	.name = title, .fields = table, .count = sizeof(table) / sizeof((table)[0]), .size = sizeof(structure)
/* Where a member of a structure is: JSON_AT(struct dtss_report, fence). */
/* NOLINTNEXTLINE(bugprone-sizeof-expression): the member may be a pointer. */
#define JSON_AT(structure, member) .offset = offsetof(structure, member), .size = sizeof(((structure *)0)->member)
/* A field that has the name of its member. */
#define JSON_MEMBER(structure, member) .name = #member, JSON_AT(structure, member)
#define JSON_MANY(structure, member, length) JSON_AT(structure, member), .count = offsetof(structure, length)

extern const struct json_kind kind_number;    /* of 32 or 64 bits; it may be negative if min is */
extern const struct json_kind kind_ms;        /* likewise; on the command line a time */
extern const struct json_kind kind_bytes;     /* likewise; there a size */
extern const struct json_kind kind_truth;     /* a number, or one bit of it */
extern const struct json_kind kind_time;      /* wall clock in ns; RFC 3339 */
extern const struct json_kind kind_time_ms;   /* likewise, shown to the millisecond */
extern const struct json_kind kind_text;      /* empty is as good as none */
extern const struct json_kind kind_texts;     /* an array */
extern const struct json_kind kind_pairs;     /* an object of strings */
extern const struct json_kind kind_resources; /* an object of numbers */
extern const struct json_kind kind_word;      /* a number of 32 or 64 bits */
extern const struct json_kind kind_word_set;  /* an array of words; bits */
extern const struct json_kind kind_result;    /* an error of the library, by its name */
extern const struct json_kind kind_counts;    /* an array of 64 bits each; an object with a number for each word */
extern const struct json_kind kind_object;    /* a structure within; not written when it would be empty */
extern const struct json_kind kind_objects;   /* an array */
extern const struct json_kind kind_after, kind_after_when; /* json_after.c */
extern const struct json_kind kind_members; /* a pointer to a structure, whose members stand among ours */

/* json_read.c. Zeroed memory that lives as long as the reader; NULL: out of memory, in the problem. */
void *json_reader_alloc(struct json_reader *r, size_t count, size_t size);
void json_reader_fini(struct json_reader *r);
/* Any JSON text of ours: no duplicate keys, no NUL in keys. NULL: r->problem. */
json_t *json_read_text(struct json_reader *r, const char *text, size_t len);
/* 0, DTSS_E_INVALID, DTSS_E_TOO_BIG or DTSS_E_NOMEM. */
int json_read(struct json_reader *r, const json_t *value, const struct json_shape *shape, void *base);
int json_expected(struct json_reader *r, int code, const char *expected);   /* refuses the value at r->path */
void json_show(struct json_reader *r, const json_t *value);                 /* what there was instead, if it is short */
size_t json_path_push(struct json_reader *r, const char *name, long index); /* index -1: a member called name */
void json_path_pop(struct json_reader *r, size_t mark);
/* The text of a string that is to be one of several words; NULL: it is no string, or has a NUL within. */
const char *json_text_of(const json_t *value);
/* Returns 1 if a member of the object, such as "tags", is an array that contains text. */
int json_lists(const json_t *object, const char *member, const char *text);
/* json_number.c: sets a member to a time that a person has typed, in the zone tz (NULL: local). Returns 0 or DTSS_E_*. */
int json_time_take(struct problem *p, json_t *object, const char *member, const char *text, const char *tz);

/* json_worker.c: the release that a tag of an agent's own accord names; 0: people gave it. */
uint32_t json_release_of(const char *tag);
/* 1: an agent gives itself that tag. */
int json_tag_is_own(const char *tag);

/* json_object.c */
void json_write(struct text *t, const struct json_shape *shape, const void *base);
void json_write_members(struct text *t, const struct json_shape *shape, const void *base);
json_t *json_describe(const struct json_shape *shape);

/* Words that several tables have. */
extern const struct json_words json_causes, json_attempt_states, json_worker_statuses;
extern const struct json_words json_attempt_causes; /* how an attempt may end by itself */

/* json_task.c: what is to be run. An opaque payload has no place in JSON: it is for programs in C. */
extern const struct json_shape json_task;
/* json_ask.c: options that say a part of a field in fewer words, such as --cpus for the resource cpu. */
extern const struct json_shape json_task_asked;
int json_read_task(struct json_reader *r, const json_t *value, struct dtss_task_spec *ret_spec);
/* json_after.c: an array of tasks, which may wait for each other by name; specs has room for all. */
int json_read_tasks(struct json_reader *r, const json_t *array, struct dtss_task_spec *specs);
int json_after_check(struct json_reader *r, const json_t *task, const struct dtss_task_spec *spec);
/* Refuses a text such as "failed:12", whose word before the colon is no kind of dependency. */
int json_after_kind(struct problem *p, const char *text);
const char *json_after_split(const char *text, uint8_t *ret_when); /* "notok:load" gives "load" and DTSS_AFTER_NOTOK */

/* json_schedule.c */
extern const struct json_shape json_schedule;       /* struct dtss_schedule */
extern const struct json_shape json_schedule_asked; /* options for it, as json_task_asked */
extern const struct json_shape json_schedule_view;  /* struct dtss_schedule_view */

/* json_error.c: struct problem; the brief one has no field, and that of v1 is the sentence alone. */
extern const struct json_shape json_error, json_error_brief, json_error_v1;

/* json_identity.c: the identity of a store, as a field. */
extern const struct json_kind kind_identity;

/* json_indices.c: struct dtss_indices, as a field. */
extern const struct json_kind kind_indices;
extern const struct json_shape json_indices;

/* json_view.c and json_worker.c: response bodies. */
extern const struct json_shape json_task_view; /* struct json_shown */
/* The unfinished descendants that a cancellation would reach. */
struct json_descendants {
	uint64_t count;
	int is_counted; /* 0: the request is no dry run of a cancellation, and nothing is written */
	int is_partial;
};
extern const struct json_shape json_descendants; /* Its members belong to the object that has it. */
struct json_shown {
	const struct dtss_task_view *task;
	struct dtss_task_links links;
	int with_payload;                    /* only in a response about a single task */
	const struct dtss_warning *warnings; /* about the request that submitted it; at most DTSS_WARNINGS_MAX */
	size_t warning_count;
	struct json_descendants descendants;
};
extern const struct json_shape json_worker; /* struct json_shown_worker */
struct json_shown_worker {
	struct dtss_worker_view view; /* first */
	const uint8_t *cell;
	struct dtss_worker_health health;
	struct dtss_worker_process process;
};
/* Writes a member of the type const uint8_t *, unless it is NULL. */
void json_cell_write(struct text *t, const struct json_field *field, const void *base);
extern const struct json_shape json_stats;     /* struct dtss_stats */
extern const struct json_shape json_explained; /* struct json_explained */
struct json_explained {
	dtss_task_id task;
	const struct dtss_explanation *why;
	uint64_t at; /* the event after which it was so; 0: now */
	int64_t at_ns;
	struct dtss_task_links links;
};

/*
 * json_poll.c: between agents and scheduler. A poll's body is a heartbeat; its answer is {"answer":{…},"assign":[…],
 * "stop":[…]}, in which each may be missing.
 */
extern const struct json_shape json_heartbeat; /* struct dtss_message */
extern const struct json_shape json_answer;    /* struct dtss_message_answer */
extern const struct json_shape json_stop;      /* struct dtss_message_stop */
extern const struct json_shape json_poll;
/* What is left of its lease may be less by now. A specification that is none spoils the text. */
void json_write_assign(struct text *t, const struct dtss_message_assign *assign, uint64_t lease_ms);
int json_read_heartbeat(struct json_reader *r, const json_t *value, struct dtss_message *ret_message);
/* In an agent: the messages in the order in which the engine must see them: answer, stops, assignments. */
int json_read_poll(struct json_reader *r, const json_t *value, struct dtss_message **ret_messages, size_t *ret_count);

#endif
