/* SPDX-License-Identifier: MIT */
#include "codec/cut.h"
#include "codec/spec.h"
#include "core/engine.h"
#include "base/sentence.h"

/*
 * Tasks wait for older tasks only, but whoever waits for a group also waits for its future members. So a new member can close
 * a cycle. A depth-first search from the new tasks follows "must come before", once over each edge:
 *
 *      parent ──► member ──► MEMBERS of its group ──► the group's last tasks ──► END of the group ──► waiters outside
 *                                      └──────────────────────────────────────────▲
 *
 * The search runs only for a submit or a retry that adds a waiting task to a group, when somebody waits for a group.
 */
#define CYCLE_TEXT_MAX 192 /* what a node hands on of it */
#define CYCLE_NAME_MAX 22

enum vertex_kind { VERTEX_TASK, VERTEX_MEMBERS, VERTEX_END };
enum vertex_state { VERTEX_NEW = 0, VERTEX_OPEN, VERTEX_DONE };

struct edge {
	struct edge *next;
	struct vertex *to;
};

struct vertex {
	const void *object;                /* a task or a group */
	const struct dtss_task_spec *spec; /* of a task of this submit */
	struct edge *edges;                /* that the search has not followed yet */
	struct vertex *from, *to;          /* its neighbours on the path of the search */
	struct vertex *older;              /* the list of all */
	struct vertex *namesake;           /* the previous task of this submit with the same name and queue */
	uint8_t kind, state;
};

struct cycles {
	struct dtss_sched *s;
	const struct submit *in;
	struct map vertices;
	struct map names; /* the newest task of this submit for each name and queue */
	struct vertex *newest;
	int error; /* the first one stays */
};

/* ---- the graph ---- */

static int vertex_equal(const void *item, const void *key)
{
	const struct vertex *a = item, *b = key;

	return a->object == b->object && a->kind == b->kind;
}

/* Returns NULL after an error. */
static struct vertex *vertex_get(struct cycles *c, const void *object, uint8_t kind)
{
	const struct vertex wanted = { .object = object, .older = c->newest, .kind = kind };
	uint64_t hash = hash_word((uintptr_t)object + kind);
	struct vertex *v = map_find(&c->vertices, hash, vertex_equal, &wanted);

	DTSS_ASSERT(object != NULL);
	DTSS_ASSERT(kind <= VERTEX_END);
	if (v || c->error)
		return v;
	v = map_reserve(&c->vertices, &c->s->mem, 1) == 0 ? sched_alloc(c->s, sizeof *v) : NULL;
	if (!v) {
		c->error = DTSS_E_NOMEM;
		return NULL;
	}
	*v = wanted;
	c->newest = v;
	map_insert(&c->vertices, hash, v);
	return v;
}

static void edge_add(struct cycles *c, struct vertex *from, struct vertex *to)
{
	struct edge *e = c->error ? NULL : sched_alloc(c->s, sizeof *e);

	if (!e) {
		c->error = DTSS_E_NOMEM;
		return;
	}
	DTSS_ASSERT(from != NULL && to != NULL);
	DTSS_ASSERT(from->state == VERTEX_NEW);
	*e = (struct edge){ from->edges, to };
	from->edges = e;
}

static struct vertex *edge_take(struct cycles *c, struct vertex *from)
{
	struct edge *e = from->edges;
	struct vertex *to = e->to;

	DTSS_ASSERT(to != NULL);
	DTSS_ASSERT(from->state != VERTEX_DONE);
	from->edges = e->next;
	sched_free(c->s, e, sizeof *e);
	return to;
}

static int namesake_equal(const void *item, const void *key)
{
	const struct vertex *a = item, *b = key;
	const struct task *ta = a->object, *tb = b->object;

	return ta->queue == tb->queue && strcmp(a->spec->name, b->spec->name) == 0;
}

static void namesake_link(struct cycles *c, struct vertex *v)
{
	const struct task *t = v->object;
	uint64_t hash = hash_bytes((uintptr_t)t->queue, 0, v->spec->name, strlen(v->spec->name));

	DTSS_ASSERT(v->kind == VERTEX_TASK);
	DTSS_ASSERT(v->namesake == NULL);
	v->namesake = map_find(&c->names, hash, namesake_equal, v);
	if (v->namesake)
		map_remove(&c->names, hash, v->namesake);
	if (map_reserve(&c->names, &c->s->mem, 1) == 0)
		map_insert(&c->names, hash, v);
	else
		c->error = DTSS_E_NOMEM;
}

/* A singleton waits for all older tasks of its name. An earlier singleton of this submit stands for those before it, which
 * keeps the number of edges linear. */
static void edges_to_singleton(struct cycles *c, struct vertex *v)
{
	const struct task *t = v->object, *before = t;
	struct vertex *other;

	DTSS_ASSERT(v->spec->singleton);
	DTSS_ASSERT(t->state == DTSS_TASK_NEW);
	for (other = v->namesake; other; other = other->namesake) {
		edge_add(c, other, v);
		if (other->spec->singleton)
			return;
	}
	while (!c->error && (before = single_namesake(c->s, t, before->ready.id, 0)) != NULL)
		edge_add(c, vertex_get(c, before, VERTEX_TASK), v);
}

/* A prepared task is linked to nothing yet, so its specification gives the edges that lead to it. */
static void edges_to_prepared(struct cycles *c, const struct task *t, const struct dtss_task_spec *spec)
{
	const struct group *awaited = group_find(c->s, spec->after_group);
	struct vertex *v = vertex_get(c, t, VERTEX_TASK);
	size_t i;

	DTSS_ASSERT(t->state == DTSS_TASK_NEW);
	if (!v)
		return;
	v->spec = spec;
	for (i = 0; i < spec->after_count; i++) {
		const struct task *parent = after_parent(c->s, &spec->after[i]);

		if (parent && (spec_when(spec, i) != DTSS_AFTER_STARTED || !parent->started_ns))
			edge_add(c, vertex_get(c, parent, VERTEX_TASK), v);
	}
	namesake_link(c, v);
	if (spec->singleton)
		edges_to_singleton(c, v);
	if (awaited)
		edge_add(c, vertex_get(c, awaited, awaited == t->group ? VERTEX_MEMBERS : VERTEX_END), v);
}

static void edges_from_task(struct cycles *c, struct vertex *v)
{
	const struct task *t = v->object;
	const struct group *awaited = v->spec ? group_find(c->s, v->spec->after_group) : task_kin(t)->group;
	const struct array_lead *l;
	const struct dep *d;

	DTSS_ASSERT(v->kind == VERTEX_TASK);
	if (dtss_task_state_terminal(t->state))
		return;
	for (d = t->children; d; d = d->next)
		edge_add(c, v, vertex_get(c, d->child, VERTEX_TASK));
	for (d = task_kin(t)->at_start; d; d = d->next)
		edge_add(c, v, vertex_get(c, d->child, VERTEX_TASK));
	for (l = array_own(t) ? array_own(t)->followers : NULL; l; l = l->next)
		edge_add(c, v, vertex_get(c, l->follower->task, VERTEX_TASK));
	if (t->group)
		edge_add(c, v, vertex_get(c, t->group, t->group == awaited ? VERTEX_END : VERTEX_MEMBERS));
}

static void edges_from_group(struct cycles *c, struct vertex *v)
{
	const struct group *g = v->object;
	const struct kin *k;

	DTSS_ASSERT(v->kind != VERTEX_TASK);
	for (k = g->first; k; k = k->wait_next) {
		const struct task *t = task_any(c->s, k->id);

		if ((t->group == g) == (v->kind == VERTEX_MEMBERS))
			edge_add(c, v, vertex_get(c, t, VERTEX_TASK));
	}
	if (v->kind == VERTEX_MEMBERS)
		edge_add(c, v, vertex_get(c, g, VERTEX_END));
}

/* ---- the search ---- */

static void vertex_say(struct sentence *out, const struct vertex *v)
{
	char name[CYCLE_NAME_MAX];

	DTSS_ASSERT(v->state == VERTEX_OPEN);
	if (v->kind != VERTEX_TASK) {
		cut_text(name, sizeof name, group_name(v->object));
		sentence_quoted(out, "group ", name, "");
	} else if (v->spec) {
		cut_text(name, sizeof name, v->spec->name[0] ? v->spec->name : "the new task");
		sentence_add(out, name);
	} else {
		sentence_add(out, "task ");
		sentence_number(out, ((const struct task *)v->object)->ready.id);
	}
}

/* The path leads from that vertex back to it. A cycle without a new task in it is no fault of this submit. */
static int cycle_refuse(struct cycles *c, const struct vertex *on)
{
	const struct vertex *first = on, *v;
	char text[CYCLE_TEXT_MAX], *kept;
	struct sentence out = { text, CYCLE_TEXT_MAX - 1 };

	DTSS_ASSERT(on->to != NULL);
	while (!first->spec && first->to != on)
		first = first->to;
	if (!first->spec)
		return 0;
	sentence_add(&out, "no cycle, found ");
	vertex_say(&out, first);
	for (v = first->to; v != first; v = v->to) {
		if (v->object == v->to->object)
			continue;
		sentence_add(&out, " -> ");
		vertex_say(&out, v);
	}
	sentence_add(&out, " -> ");
	vertex_say(&out, first);
	kept = sched_view_room(c->s, sizeof text); /* Until here, a name may have pointed into a view. */
	if (!kept)
		return DTSS_E_NOMEM;
	memcpy(kept, text, strlen(text) + 1);
	return sched_problem(c->s, DTSS_E_INVALID,
			     first->spec->after_count ? "after" :
			     first->spec->after_group ? "after_group" :
							"singleton",
			     kept, (size_t)(first->spec - c->in->specs));
}

static void cycle_search(struct cycles *c, struct vertex *v)
{
	DTSS_ASSERT(v->state == VERTEX_NEW);
	DTSS_ASSERT(v->spec != NULL && v->from == NULL);
	while (v && !c->error) {
		if (v->state == VERTEX_NEW) {
			(v->kind == VERTEX_TASK ? edges_from_task : edges_from_group)(c, v);
			v->state = VERTEX_OPEN;
		} else if (!v->edges) {
			v->state = VERTEX_DONE;
			v = v->from;
		} else if ((v->to = edge_take(c, v))->state == VERTEX_OPEN) {
			c->error = cycle_refuse(c, v->to);
		} else if (v->to->state == VERTEX_NEW) {
			v->to->from = v;
			v = v->to;
		}
	}
}

static int cycles_possible(const struct dtss_sched *s, const struct submit *in, size_t made)
{
	int member = 0, awaited = 0, waits = 0;
	size_t i;

	DTSS_ASSERT(made <= in->count);
	for (i = 0; i < made; i++) {
		member |= s->prepared[i]->group != NULL;
		awaited |= s->prepared[i]->group && s->prepared[i]->group->first;
	}
	for (i = 0; member && i < in->count; i++) {
		awaited |= in->specs[i].after_group != NULL;
		waits |= in->specs[i].after_count || in->specs[i].after_group || in->specs[i].singleton;
	}
	return awaited && waits;
}

static void cycles_fini(struct cycles *c)
{
	struct vertex *v;

	DTSS_ASSERT((c->newest == NULL) == (c->vertices.count == 0));
	while ((v = c->newest) != NULL) {
		DTSS_ASSERT(v->state != VERTEX_OPEN || c->error);
		c->newest = v->older;
		while (v->edges)
			(void)edge_take(c, v);
		sched_free(c->s, v, sizeof *v);
	}
	map_fini(&c->vertices, &c->s->mem);
	map_fini(&c->names, &c->s->mem);
}

int group_cycles(struct dtss_sched *s, const struct submit *in, const uint8_t *known, size_t made)
{
	struct cycles c = { .s = s, .in = in };
	size_t n, at = 0;

	if (!cycles_possible(s, in, made))
		return 0;
	map_init(&c.vertices);
	map_init(&c.names);
	for (n = 0; n < in->count; n++) {
		size_t i = in->order ? in->order[n] : n;

		if (!known[i])
			edges_to_prepared(&c, s->prepared[at++], &in->specs[i]);
	}
	DTSS_ASSERT(at == made);
	for (n = 0; n < made && !c.error; n++) {
		struct vertex *v = vertex_get(&c, s->prepared[n], VERTEX_TASK);

		DTSS_ASSERT(v != NULL);
		if (v->state == VERTEX_NEW)
			cycle_search(&c, v);
	}
	cycles_fini(&c);
	return c.error;
}

int group_cycles_retry(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t)
{
	struct dtss_task_spec copy = *spec;
	const struct submit in = { .specs = &copy, .count = 1 };
	const uint8_t known = 0;
	int error;

	DTSS_ASSERT(s->prepared == NULL);
	DTSS_ASSERT(t->group != NULL);
	s->prepared = &t;
	s->prepared_count = 0;
	error = group_cycles(s, &in, &known, 1);
	s->prepared = NULL;
	return error;
}
