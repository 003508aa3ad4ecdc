/* SPDX-License-Identifier: MIT */
#include "support/cells/cell_net.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NS_PER_MS UINT64_C(1000000)
#define NET_DEPLOYMENT_LEN (sizeof DTSS_CELL_SECRET_PREFIX - 1 + 16)
#define NET_CLIENT NET_CELLS_MAX

struct net_wire {
	struct dtss_wire wire; /* first */
	struct net_wire *next;
	struct cell_net *net;
	uint32_t from, to;
	struct dtss_guest *guest;
	const struct dtss_principal *principal;
	char token[128];
	int is_replaced; /* 1: The last dial had an older secret than the other cell. */
};

struct dtss_time net_now(const struct cell_net *net)
{
	return (struct dtss_time){ net->ns, (int64_t)net->ns + INT64_C(1790000000000000000) };
}

/* ---- wires ---- */

static int wire_carries(const struct net_wire *w, uint32_t from, uint32_t to)
{
	return !w->net->cells[w->to].frozen && (w->from == NET_CLIENT || !w->net->cells[from].cut_to[to]);
}

static void wire_hang_up(struct dtss_wire *wire)
{
	struct net_wire *w = (struct net_wire *)wire;

	dtss_guest_close(w->guest, net_now(w->net), DTSS_GUEST_AWAY);
	w->guest = NULL;
}

static int wire_dial(struct dtss_wire *wire, struct dtss_time now)
{
	struct net_wire *w = (struct net_wire *)wire;
	struct dtss_node *node = w->net->cells[w->to].node;
	struct dtss_guest_config config = {
		.size = sizeof config, .ctx = w, .actor = "net", .principal = w->principal
	};
	const char *secret = node != NULL ? dtss_node_cell_secret(node) : NULL;

	(void)now;
	if (!wire_carries(w, w->from, w->to))
		return DTSS_E_AGAIN;
	if (node == NULL)
		return DTSS_E_CLOSED;
	config.peer = secret != NULL && w->token[0] != '\0' && strstr(secret, w->token) != NULL;
	w->is_replaced = !config.peer && secret != NULL && strncmp(w->token, secret, NET_DEPLOYMENT_LEN) == 0 &&
			 strcmp(w->token, secret) < 0;
	if (!config.peer && strncmp(w->token, DTSS_CELL_SECRET_PREFIX, strlen(DTSS_CELL_SECRET_PREFIX)) == 0)
		return DTSS_E_DENIED;
	return dtss_guest_open(&w->guest, node, &config);
}

static int wire_read(struct dtss_wire *wire, void *buf, size_t cap, size_t *ret_len)
{
	struct net_wire *w = (struct net_wire *)wire;
	const void *data;
	size_t len;

	*ret_len = 0;
	if (!wire_carries(w, w->to, w->from))
		return 0;
	data = w->guest != NULL ? dtss_guest_data(w->guest, &len) : NULL;
	if (data == NULL)
		return DTSS_E_CLOSED;
	*ret_len = len < cap ? len : cap;
	memcpy(buf, data, *ret_len);
	dtss_guest_written(w->guest, *ret_len);
	return 0;
}

static int wire_write(struct dtss_wire *wire, const void *data, size_t len, size_t *ret_len)
{
	struct net_wire *w = (struct net_wire *)wire;

	*ret_len = 0;
	if (!wire_carries(w, w->from, w->to))
		return 0;
	if (w->guest == NULL || dtss_guest_read(w->guest, net_now(w->net), data, len) < 0)
		return DTSS_E_CLOSED;
	*ret_len = len;
	if (w->from != NET_CLIENT)
		w->net->cells[w->from].bytes_sent += len;
	return 0;
}

static int wire_fd(struct dtss_wire *wire)
{
	(void)wire;
	return -1;
}

static void wire_wait(struct dtss_wire *wire, int to_write, uint64_t until_ns, struct dtss_time *ret_now)
{
	struct net_wire *w = (struct net_wire *)wire;

	(void)to_write;
	(void)until_ns;
	ck_assert_uint_eq(w->from, NET_CLIENT); /* A cell must never wait for a wire. */
	net_pass(w->net, 1);
	*ret_now = net_now(w->net);
}

static void wire_close(struct dtss_wire *wire)
{
	struct net_wire *w = (struct net_wire *)wire, **at = &w->net->wires;

	wire_hang_up(wire);
	while (*at != w)
		at = &(*at)->next;
	*at = w->next;
	free(w);
}

static int wire_can_fail_over(struct dtss_wire *wire)
{
	(void)wire;
	return 1;
}

static uint32_t wire_reason(struct dtss_wire *wire)
{
	return ((struct net_wire *)wire)->is_replaced ? DTSS_REASON_CELL_SECRET_REPLACED : DTSS_REASON_NONE;
}

static const struct dtss_wire_ops wire_ops = { .size = sizeof wire_ops,
					       .name = "net",
					       .dial = wire_dial,
					       .read = wire_read,
					       .write = wire_write,
					       .hang_up = wire_hang_up,
					       .fd = wire_fd,
					       .wait = wire_wait,
					       .close = wire_close,
					       .reason = wire_reason,
					       .can_fail_over = wire_can_fail_over };

static struct net_wire *wire_new(struct cell_net *net, uint32_t from, uint32_t to)
{
	struct net_wire *w = malloc(sizeof *w);

	if (w == NULL || to >= NET_CELLS_MAX)
		abort();
	*w = (struct net_wire){ .wire = { &wire_ops }, .next = net->wires, .net = net, .from = from, .to = to };
	net->wires = w;
	return w;
}

static int wire_open(void *ctx, const char *urls, const char *token, struct dtss_wire **ret_wire)
{
	struct net_cell *cell = ctx;
	struct net_wire *w = wire_new(cell->net, (uint32_t)(cell - cell->net->cells),
				      (uint32_t)strtoul(strrchr(urls, ':') + 1, NULL, 10));

	(void)snprintf(w->token, sizeof w->token, "%s", token);
	*ret_wire = &w->wire;
	return 0;
}

struct dtss_node *net_client(struct cell_net *net, uint32_t cell, const struct dtss_principal *principal)
{
	struct net_wire *w = wire_new(net, NET_CLIENT, cell);
	const struct dtss_node_config config = { .size = sizeof config, .wire = &w->wire };
	struct dtss_node *node;

	w->principal = principal;
	ck_assert_int_eq(dtss_node_open(&node, &config, net_now(net)), 0);
	return node;
}

/* ---- cells ---- */

void net_start(struct cell_net *net, uint32_t cell)
{
	struct net_cell *c = &net->cells[cell];
	struct dtss_config sched = net->sched;
	struct dtss_node_config config = { .size = sizeof config, .sched = &sched, .mem = net->mem, .accounting = 1 };
	const struct dtss_cells_config cells = { .size = sizeof cells, .open = wire_open, .ctx = c };

	sched.size = sizeof sched;
	sched.cell = cell;
	c->net = net;
	ck_assert_ptr_null(c->node);
	ck_assert_int_eq(forgetful_open(&c->store, c->store.store == NULL, &config.store), 0);
	ck_assert_int_eq(dtss_node_open(&c->node, &config, net_now(net)), 0);
	ck_assert_int_eq(dtss_node_cells(c->node, &cells), 0);
}

void net_kill(struct cell_net *net, uint32_t cell)
{
	dtss_node_close(net->cells[cell].node);
	net->cells[cell].node = NULL;
	for (struct net_wire *w = net->wires; w != NULL; w = w->next)
		if (w->to == cell)
			w->guest = NULL;
}

void net_cut(struct cell_net *net, uint32_t a, uint32_t b, int cut)
{
	net->cells[a].cut_to[b] = net->cells[b].cut_to[a] = cut != 0;
}

void net_break(struct cell_net *net, uint32_t from, uint32_t to)
{
	for (struct net_wire *w = net->wires; w != NULL; w = w->next)
		if (w->from == from && w->to == to)
			wire_hang_up(&w->wire);
}

void net_open_unmapped(struct cell_net *net, uint32_t count)
{
	struct dtss_node_info info = { .size = sizeof info };

	net->ns = 1000 * NS_PER_MS;
	net->count = count;
	net->map = (struct cell_map){ .secrets = { { 42 } }, .cells = net->entries, .cell_count = count };
	net->map.placements = net->placements;
	for (uint32_t cell = 0; cell < count; cell++) {
		net_start(net, cell);
		dtss_node_info(net->cells[cell].node, &info);
		(void)snprintf(net->urls[cell], sizeof net->urls[cell], "http://cell:%u", (unsigned)(uint8_t)cell);
		net->entries[cell] = (struct cell_entry){ .number = cell, .url = net->urls[cell] };
		memcpy(net->entries[cell].identity, info.identity, sizeof info.identity);
	}
	net_settle(net);
}

void net_open(struct cell_net *net, uint32_t count)
{
	net_open_unmapped(net, count);
	net_publish(net);
	net_pass(net, 20);
}

void net_close(struct cell_net *net)
{
	for (uint32_t cell = 0; cell < net->count; cell++) {
		net_kill(net, cell);
		forgetful_fini(&net->cells[cell].store);
	}
	memset(net, 0, sizeof *net);
}

/* ---- the map ---- */

void net_put_map(struct cell_net *net, uint32_t cell)
{
	ck_assert_int_eq(cell_map_put(net->cells[cell].node, net_now(net), &net->map), 0);
}

void net_publish(struct cell_net *net)
{
	net->map.version++;
	for (uint32_t cell = 0; cell < net->count; cell++)
		if (net->cells[cell].node != NULL)
			net_put_map(net, cell);
	net_settle(net);
}

void net_place(struct cell_net *net, const char *queue, const char *digits)
{
	struct cell_placement *all = net->placements;
	size_t at = 0, count = net->map.placement_count;
	uint8_t *numbers = net->numbers[count];

	while (at < count && strcmp(all[at].queue, queue) < 0)
		at++;
	if (at < count && strcmp(all[at].queue, queue) == 0) {
		numbers = net->numbers[(all[at].cells.numbers - net->numbers[0]) / NET_CELLS_MAX];
	} else {
		ck_assert_uint_lt(count, NET_QUEUES_MAX);
		memmove(&all[at + 1], &all[at], (net->map.placement_count++ - at) * sizeof *all);
	}
	for (size_t i = 0; digits[i] != '\0'; i++)
		numbers[i] = (uint8_t)(digits[i] - '0');
	all[at] = (struct cell_placement){ .queue = queue, .version = net->map.version + 1 };
	all[at].cells = (struct cell_list){ numbers, strlen(digits) };
	net_publish(net);
}

/* ---- time ---- */

/* Like a server, it steps a node only when the node has asked for that, or when a connection has something for it. */
static int net_is_due(struct cell_net *net, uint32_t cell)
{
	size_t len = 0;

	if (net->cells[cell].node == NULL || net->cells[cell].frozen)
		return 0;
	for (const struct net_wire *w = net->wires; w != NULL; w = w->next)
		if (w->from == cell && w->guest != NULL && wire_carries(w, w->to, cell) &&
		    (dtss_guest_data(w->guest, &len) == NULL || len > 0))
			return 1;
	return dtss_node_next_ns(net->cells[cell].node) <= net->ns;
}

static void net_step(struct cell_net *net, int all)
{
	for (int rounds = 0, stepped = 1; stepped; rounds++, all = 0) {
		if (rounds == 10000)
			ck_abort_msg("the cells do not come to rest");
		stepped = 0;
		for (uint32_t cell = 0; cell < net->count; cell++) {
			struct net_cell *c = &net->cells[cell];

			if (!net_is_due(net, cell) && (!all || c->node == NULL || c->frozen))
				continue;
			(void)dtss_node_step(c->node, net_now(net));
			stepped = 1;
		}
	}
}

/* The first step lets each cell notice connections that were closed. */
void net_settle(struct cell_net *net)
{
	net_step(net, 1);
}

void net_pass(struct cell_net *net, uint64_t ms)
{
	net_settle(net);
	for (; ms > 0; ms--) {
		net->ns += NS_PER_MS;
		net_step(net, 0);
	}
}

/* ---- requests ---- */

uint64_t net_begin(struct cell_net *net, uint32_t cell, struct dtss_request *request)
{
	request->size = sizeof *request;
	request->token = ++net->token;
	ck_assert_int_eq(dtss_node_request(net->cells[cell].node, net_now(net), request), 0);
	return request->token;
}

int net_await(struct cell_net *net, uint32_t cell, struct dtss_answer *ret_answer)
{
	net_settle(net);
	for (int ms = 0; dtss_node_answer(net->cells[cell].node, ret_answer) != 1; ms++) {
		if (ms == 2 * DTSS_LINK_PATIENCE_MS)
			ck_abort_msg("cell %u does not respond", (unsigned)cell);
		net->ns += NS_PER_MS;
		net_step(net, 0);
	}
	return ret_answer->result;
}

int net_ask(struct cell_net *net, uint32_t cell, struct dtss_request *request, struct dtss_answer *ret_answer)
{
	const uint64_t token = net_begin(net, cell, request);
	const int result = net_await(net, cell, ret_answer);

	ck_assert_uint_eq(ret_answer->token, token);
	return result;
}

int net_ask_task(struct cell_net *net, uint32_t cell, uint32_t type, dtss_task_id id, struct dtss_answer *ret_answer)
{
	struct dtss_request request = { .type = type, .u.task = id };

	return net_ask(net, cell, &request, ret_answer);
}

dtss_task_id net_submit(struct cell_net *net, uint32_t cell, const struct dtss_task_spec *spec)
{
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { spec, 1 } };
	struct dtss_answer answer;

	ck_assert_msg(net_ask(net, cell, &request, &answer) == 0, "%s: %s", dtss_strerror(answer.result),
		      answer.problem.expected != NULL ? answer.problem.expected : "");
	return answer.u.submit.ids[0];
}
