/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/cut.h"
#include "codec/scan.h"
#include "core/driver.h"
#include "node/features.h"
#include "node/worker/tune.h"

/* Commands in a shared store are for agents, unless a program says that it takes them. One more tag is for its release. */
static void node_open_tags(struct dtss_node *n)
{
	struct dtss_node_config *c = &n->cfg;
	size_t i, more = n->cfg.wire != NULL && packed_takes(c->tags, c->tag_count) == 0 &&
			 c->tag_count < DTSS_WORKER_TAGS_MAX - 1;
	const char **copy = keep_array(&n->keep, c->tag_count + more, sizeof *copy);

	for (i = 0; copy != NULL && i < c->tag_count + more; i++)
		copy[i] = i < c->tag_count ? keep_string(&n->keep, c->tags[i]) : DTSS_TAG_TAKES_PAYLOADS;
	c->tags = copy;
	c->tag_count += more;
}

/* The configuration is the program's; what is needed later is copied. */
static int node_open_config(struct dtss_node *n)
{
	struct dtss_node_config *c = &n->cfg;

	n->sched_cfg.size = sizeof n->sched_cfg;
	if (c->sched != NULL && size_import(&n->sched_cfg, sizeof n->sched_cfg, c->sched) != 0)
		return DTSS_E_INVALID;
	if ((c->tag_count > 0 && c->tags == NULL) || c->tag_count > DTSS_WORKER_TAGS_MAX ||
	    c->slots > DTSS_WORKER_TASKS_MAX)
		return DTSS_E_INVALID;
	if (c->lead_ms != 0 && c->lead_ms < DTSS_LEAD_MS_MIN)
		return DTSS_E_INVALID;
	if (c->release < 3 || c->release > DTSS_RELEASE || c->paused > 1)
		return DTSS_E_INVALID;
	if (c->lead_ms > DTSS_DURATION_MS_MAX || (c->advertise != NULL && strlen(c->advertise) > DTSS_MEMBER_URL_MAX))
		return DTSS_E_TOO_BIG;
	c->advertise = c->advertise != NULL ? keep_string(&n->keep, c->advertise) : "";
	c->own_agent = c->own_agent != NULL ? keep_string(&n->keep, c->own_agent) : "";
	c->sched = &n->sched_cfg;
	if (n->cfg.wire != NULL &&
	    (c->store != NULL || c->transport != NULL || c->trace != NULL || c->accounting || c->paused))
		return DTSS_E_INVALID; /* who leads has those */
	if (c->wire != NULL && c->release < DTSS_CLIENT_RELEASE_MIN) {
		n->problem = "release: expected 0, or at least 8, in a program that connects to a scheduler; "
			     "compile the program with the current headers";
		return DTSS_E_INVALID;
	}
	c->holder = keep_string(&n->keep, c->holder != NULL ? c->holder : "node");
	if (c->worker == NULL)
		c->worker = n->cfg.wire != NULL ? "" : "local"; /* over a link it is told who it is */
	c->worker = keep_string(&n->keep, c->worker);
	node_open_tags(n);
	c->slots = c->slots != 0 ? c->slots : NODE_SLOTS_DEFAULT;
	return n->keep.failed ? DTSS_E_NOMEM : 0;
}

static int node_open_new(struct dtss_node **ret_node, const struct dtss_node_config *cfg)
{
	const struct dtss_mem *mem = cfg->mem != NULL ? cfg->mem : dtss_mem_libc();
	struct node_whole *whole = mem->alloc(mem->ctx, sizeof *whole);

	if (whole == NULL)
		return DTSS_E_NOMEM;
	memset(whole, 0, sizeof *whole);
	node_init(&whole->kernel, cfg, mem);
	node_features_open(whole);
	*ret_node = &whole->kernel;
	return 0;
}

/* The engine of a shared store is created later, but its configuration is checked now. */
static int node_open_shared(struct dtss_node *n, struct dtss_time now)
{
	struct dtss_config sched = n->sched_cfg;
	int rc;

	config_defaults(&sched);
	rc = config_valid(&sched) ? node_cluster_open(n, now) : DTSS_E_INVALID;
	if (rc == 0)
		(void)node_member_round(n, now); /* The state says what came of it. */
	return rc;
}

/* Waits for the store's first response: to MEMBER if it is shared, and otherwise to LEAD, which also loads it. */
static void node_open_wait(struct dtss_node *n, struct dtss_time now)
{
	struct node_patience p = node_patience(n, now);

	p.until_ns = node_ns_after(now, DTSS_NODE_OPEN_WAIT_MS);
	do
		(void)node_store_poll(n, now); /* The state says what came of it. */
	while (n->state == DTSS_NODE_LOADING && (n->cluster == NULL || !n->cluster->answered) &&
	       node_store_wait(n, &p));
}

/* Here every error that the node reports is final. */
static int node_open_load(struct dtss_node *n, struct dtss_time now)
{
	struct dtss_store_op probe = scan_probe();
	uint64_t serial;
	int rc;

	if (n->store == NULL) {
		rc = dtss_memory_open(&n->store, &n->mem);
		if (rc < 0)
			return rc;
	}
	n->store_info.size = sizeof n->store_info;
	rc = n->store->ops->info(n->store, &n->store_info);
	if (rc < 0)
		return rc;
	if (n->store_info.reserved & DTSS_STORE_HAS_ARCHIVE && node_store_submit(n, &probe, &serial) != DTSS_E_TOO_BIG)
		n->store_info.reserved &= ~(uint32_t)DTSS_STORE_HAS_ARCHIVE;
	rc = n->store_info.shared ? node_open_shared(n, now) : node_lead(n, now);
	if (rc == 0)
		node_open_wait(n, now);
	if (rc == 0 && (n->state == DTSS_NODE_RECOVERING || n->state == DTSS_NODE_FAILED))
		rc = n->error;
	n->dirty = 1; /* to store what leading began with */
	return rc;
}

/* What it was given is its own in any case. */
static void node_open_drop(const struct dtss_node_config *c)
{
	if (c->store != NULL)
		c->store->ops->close(c->store);
	if (c->transport != NULL)
		c->transport->ops->close(c->transport);
	if (c->trace != NULL)
		c->trace->ops->close(c->trace);
	if (c->wire != NULL)
		c->wire->ops->close(c->wire);
}

/* Where the library has no sockets, a program brings its own wire. */
/* Returns 1 for HOST:PORT without a scheme, and for ":memory:". Neither must create a file of that name. */
static int node_open_is_mistaken(const char *path)
{
	const char *colon = strrchr(path, ':');

	if (colon == NULL || strchr(path, '/') != NULL)
		return 0;
	return strcmp(path, ":memory:") == 0 ||
	       (colon[1] != '\0' && colon[1 + strspn(colon + 1, "0123456789")] == '\0');
}

static int node_open_wire(struct dtss_node_config *c)
{
	if (c->wire != NULL || node_open_is_mistaken(c->path))
		return DTSS_E_INVALID;
#if defined(DTSS_OMIT_LINK)
	return 0; /* node_features_start() gives the reason. */
#elif defined(DTSS_WITHOUT_OS)
	return DTSS_E_UNSUPPORTED;
#else
	return dtss_wire_open(&c->wire, c->path, c->token, c->mem);
#endif
}

static void node_open_tell_cell(const struct dtss_node *n, const struct dtss_node_config *c)
{
	struct sentence out = { c->message, c->message_cap - 1 };

	sentence_add(&out, "the store belongs to cell ");
	sentence_number(&out, n->store_cell);
	sentence_add(&out, ", not to cell ");
	sentence_number(&out, n->sched_cfg.cell);
	sentence_add(&out, "; start dtssd with --cell ");
	sentence_number(&out, n->store_cell);
	*out.at = '\0';
}

static void node_open_tell(const struct dtss_node *n, const struct dtss_node_config *c)
{
	if (c->reason != NULL && n->problem == NULL && c->wire != NULL)
		*c->reason = node_linked_reason(n->linked);
	if (c->message == NULL || c->message_cap == 0)
		return;
	if (n->problem != NULL)
		cut_text(c->message, c->message_cap, n->problem);
	else if (c->wire != NULL)
		cut_text(c->message, c->message_cap, node_linked_why(n->linked));
	else if (n->error == DTSS_E_CELL)
		node_open_tell_cell(n, c);
	else if (n->store_info.shared)
		cut_text(c->message, c->message_cap, n->store_info.problem);
}

int dtss_private_open(struct dtss_node **ret_node, const struct dtss_node_config *cfg, struct dtss_time now,
		      int (*is_cancelled)(void *ctx), void *ctx)
{
	struct dtss_node_config c = { .size = sizeof c };
	struct dtss_node *n = NULL;
	int rc;

	DTSS_ASSERT(ret_node != NULL);
	rc = cfg != NULL ? size_import(&c, sizeof c, cfg) : 0;
	if (rc < 0)
		return rc;
	if (cfg != NULL && cfg->size <= offsetof(struct dtss_node_config, release))
		c.release = 3; /* Its buffers may be sized by the limits of an older header. */
	if (c.path != NULL)
		rc = node_open_wire(&c);
	if (rc < 0) {
		node_open_drop(&c);
		return rc;
	}
	rc = node_open_new(&n, &c);
	if (rc < 0) {
		node_open_drop(&c);
		return rc;
	}
	n->asleep_ns = DTSS_NEVER; /* it begins now, and was not away */
	rc = node_own(n);
	if (rc == 0)
		rc = node_open_config(n);
	n->linked->is_cancelled = is_cancelled;
	n->linked->cancel_ctx = ctx;
	if (rc == 0)
		rc = node_features_start(n, now);
	n->linked->is_cancelled = NULL;
	if (rc == 0 && c.wire == NULL)
		rc = node_open_load(n, now);
	if (rc < 0) {
		node_open_tell(n, &c);
		dtss_node_close(n);
		return rc;
	}
	*ret_node = n;
	return 0;
}

int dtss_node_open(struct dtss_node **ret_node, const struct dtss_node_config *cfg, struct dtss_time now)
{
	return dtss_private_open(ret_node, cfg, now, NULL, NULL);
}

void dtss_node_close(struct dtss_node *node)
{
	struct dtss_mem mem;

	if (node == NULL || !node_is_own(node))
		return;
	mem = node->mem;
	node_enter(node);
	node_disown(node);
	node_last_commit(node);
	node_farewell(node);
	node_features_stop(node);
	node_engine_destroy(node);
	node_cluster_close(node);
	node_features_close(node);
	node_actors_fini(node);
	if (node->cfg.trace != NULL)
		node->cfg.trace->ops->close(node->cfg.trace);
	if (node->events != NULL)
		mem.release(mem.ctx, node->events, node->event_cap * sizeof *node->events);
	if (node->transport != NULL)
		node->transport->ops->close(node->transport);
	if (node->store != NULL)
		node->store->ops->close(node->store);
	keep_fini(&node->keep);
	mem.release(mem.ctx, node, sizeof(struct node_whole));
}
