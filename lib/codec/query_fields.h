/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_QUERY_FIELDS_H
#define DTSS_CODEC_QUERY_FIELDS_H

/*
 * The table of list filters: one row for each member of struct dtss_task_query. See dtss_hacking(7).
 *
 *      kind        U32, U64, I64, TEXT: as in fields.h. IDS, LABELS: that array, and the member is its length.
 *      member      The filter is set unless the member is 0 or NULL.
 *      limit       the greatest length of a TEXT or an array in an encoded request
 *      part        the part of a request that carries it: QUERY_BODY, a bit of enum request_news, or QUERY_NEWS(n). The rows of
 *                  a part are encoded in this order. REQUEST_NEWS_FORWARD exists only between cells, not on a client's link.
 *                  The key has two parts: a client sends REQUEST_NEWS_KEY, and a cell the part that older cells know.
 *      applier     enum query_applier
 *      condition   true if the task (view, spec) passes the query q. task_filter.c evaluates it if the filter is set.
 *
 * A released part never gains or loses a row.
 */
/* clang-format off */
#define QUERY_FIELDS(X) \
	X(U32, states, 0, QUERY_BODY, STORE, query_in_sets(q, view->state, view->cause)) \
	X(U32, limit, 0, QUERY_BODY, STORE, 1) \
	X(U32, order, 0, QUERY_BODY, STORE, 1) \
	X(U32, flags, 0, QUERY_BODY, STORE, 1) /* They need the task's links; see node_list_shows(). */ \
	X(U64, causes, 0, QUERY_BODY, STORE, query_in_sets(q, view->state, view->cause)) \
	X(U64, after, 0, QUERY_BODY, STORE, 1) \
	X(I64, after_ns, 0, QUERY_BODY, STORE, 1) \
	X(I64, since_ns, 0, QUERY_BODY, STORE, query_in_time(q, view->finished_ns)) \
	X(I64, until_ns, 0, QUERY_BODY, STORE, query_in_time(q, view->finished_ns)) \
	X(TEXT, queue, DTSS_NAME_LEN_MAX, QUERY_BODY, STORE, filter_is(q->queue, spec->queue ? spec->queue : "default")) \
	X(TEXT, name, DTSS_NAME_LEN_MAX, QUERY_BODY, STORE, filter_is(q->name, spec->name)) \
	X(TEXT, label_name, DTSS_NAME_LEN_MAX, QUERY_BODY, STORE, filter_label(q->label_name, q->label_value, spec)) \
	X(TEXT, label_value, DTSS_LABEL_VALUE_LEN_MAX, QUERY_BODY, STORE, 1) \
	X(TEXT, worker, DTSS_NAME_LEN_MAX, QUERY_BODY, STORE, filter_worker(q->worker, view)) \
	X(TEXT, group, DTSS_LABEL_VALUE_LEN_MAX, QUERY_BODY, STORE, filter_label(DTSS_LABEL_GROUP, q->group, spec)) \
	X(TEXT, owner, DTSS_OWNER_LEN_MAX, REQUEST_NEWS_OWNER, HINT, filter_owner(q->owner, spec)) \
	X(TEXT, search, WIRE_TEXT_MAX, REQUEST_NEWS_FORWARD, BOTH, filter_search(q, spec)) \
	X(TEXT, key, WIRE_TEXT_MAX, REQUEST_NEWS_FORWARD | REQUEST_NEWS_KEY, BOTH, filter_is(q->key, spec->key)) \
	X(U64, depends_on.v, 0, REQUEST_NEWS_FORWARD, BOTH, filter_dependency(q->depends_on.v, spec)) \
	X(IDS, id_count, DTSS_QUERY_IDS_MAX, REQUEST_NEWS_FORWARD, NODE, query_has_id(q, view->id.v)) \
	X(LABELS, label_count, DTSS_LABELS_MAX, REQUEST_NEWS_LABELS, HINT, filter_labels(q, spec)) \
	X(TEXT, error, WIRE_TEXT_MAX, QUERY_NEWS(0), NODE, filter_error(q->error, view)) \
	X(TEXT, arg, WIRE_TEXT_MAX, QUERY_NEWS(0), HINT, arguments_include(spec, q->arg)) \
	X(U64, fingerprint, 0, QUERY_NEWS(0), NODE, filter_fingerprint(q->fingerprint, view)) \
	X(U64, parent.v, 0, QUERY_NEWS(1), HINT, filter_parent(q->parent.v, spec)) \
	X(U64, ancestor.v, 0, QUERY_NEWS(1), HINT, filter_ancestor(q->ancestor.v, spec)) \
	X(U64, attached, 0, QUERY_NEWS(1), HINT, !filter_parent(0, spec))
/* clang-format on */

#define QUERY_BODY (UINT64_C(1) << 32) /* It is in every request, so it is none of the 32 extension bits. */
/* The extension bits 22 to 29 of a request are for new filters. A release that does not know one rejects the request. */
#define QUERY_NEWS(n) (UINT32_C(1) << (22 + (n)))
#define QUERY_NEWS_ALL (QUERY_NEWS(8) - QUERY_NEWS(0))

/* Who applies a filter to the tasks of the history. */
enum query_applier {
	QUERY_BY_STORE = 1, /* the store alone */
	QUERY_BY_BOTH = 2,  /* The store may ignore or reject it, so the node applies it too. */
	QUERY_BY_HINT = 4,  /* the node. A store with STORE_TAKES_HINTS also gets it; see hints.h. */
	QUERY_BY_NODE = 8   /* the node alone. No store gets it. */
};

/* QUERY_IF_TEXT_##kind(code) keeps the code only in the rows of strings. */
#define QUERY_IF_TEXT_TEXT(code) code
#define QUERY_IF_TEXT_U32(code)
#define QUERY_IF_TEXT_U64(code)
#define QUERY_IF_TEXT_I64(code)
#define QUERY_IF_TEXT_IDS(code)
#define QUERY_IF_TEXT_LABELS(code)

#endif
