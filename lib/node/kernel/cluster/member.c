/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/driver.h"
#include "node/kernel/node.h"

/* Registration of this node in a shared store, and the view of the cluster that each registration returns. */

/* The last event in this node's engine that is also in the store; 0 while it loads. */
static uint64_t member_applied(const struct dtss_node *n)
{
	const struct node_standby *s = &n->cluster->standby;

	return s->loaded ? snapshot_seq(s->sched) : 0;
}

/* The lag counts from the oldest reading of the head that the engine has not reached. */
static uint64_t member_lag_ms(struct dtss_node *n)
{
	struct node_cluster *c = n->cluster;
	uint64_t applied = member_applied(n);

	if (n->sched == NULL && c->read_serial != 0 && c->behind_seq == 0 &&
	    n->awake_ns > c->read_ns + CLUSTER_STALE_NS)
		return (n->awake_ns - c->read_ns) / NS_PER_MS; /* It is cut off, and cannot know the head. */
	if (n->sched != NULL || (c->standby.loaded && applied >= c->view.seq)) {
		c->behind_seq = 0;
		return 0;
	}
	if (c->behind_seq == 0 || applied >= c->behind_seq) {
		c->behind_seq = c->view.seq > 0 ? c->view.seq : 1;
		c->behind_ns = c->read_serial != 0 ? c->read_ns : n->awake_ns;
	}
	return n->awake_ns > c->behind_ns ? (n->awake_ns - c->behind_ns) / NS_PER_MS + 1 : 1;
}

/* The wall clock in reserved stays that of the registration, so that it can be compared with those of the other members. */
static void member_describe(struct dtss_node *n, struct dtss_member *ret_member)
{
	ret_member->age_ms = 0;
	ret_member->holder = n->cfg.holder;
	ret_member->url = n->cfg.advertise;
	ret_member->epoch = n->cluster->seen_epoch;
	ret_member->seq = n->cluster->seen_seq;
	ret_member->lag_ms = member_lag_ms(n);
	ret_member->release = DTSS_RELEASE;
	ret_member->state = n->state;
	ret_member->leader = n->epoch != 0;
}

static int member_submit(struct dtss_node *n, const struct dtss_member *member, uint64_t *ret_serial)
{
	struct dtss_setting settings[DTSS_SETTINGS_MAX];
	struct dtss_registration registration = { .size = sizeof registration };
	struct dtss_store_op op = { .type = DTSS_STORE_MEMBER };

	registration.member = member;
	registration.settings = settings;
	registration.setting_count = node_settings_send(n->cluster, settings);
	op.u.registration = &registration;
	return node_store_submit(n, &op, ret_serial);
}

static void member_failed(struct dtss_node *n, struct dtss_time now, int error)
{
	n->cluster->answered = 1;
	n->cluster->skew.vacant = 0;
	n->cluster->due_ns = node_ns_after(now, CLUSTER_POLL_MS);
	if (node_error_final(error) || error == DTSS_E_TOO_BIG)
		node_fail(n, error);
}

int node_member_round(struct dtss_node *n, struct dtss_time now)
{
	struct node_cluster *c = n->cluster;
	struct dtss_member self = { 0 };
	int rc;

	if (c->serial != 0 || now.mono_ns < c->due_ns)
		return 0;
	member_describe(n, &self);
	self.release = node_storage_release(n);
	self.reserved = (uint32_t)(now.wall_ns / 1000 / (int64_t)NS_PER_MS); /* See skew.c. */
	if (c->loss) {
		/* The lost event that granted the fencing token came after fork_seq, in an epoch before the fork. */
		self.epoch = c->view.fork_epoch - 1;
		self.seq = c->view.fork_seq + 1;
	}
	c->loss = 0; /* If this registration is lost, the next heartbeat proves it again. */
	c->due_ns = node_ns_after(now, CLUSTER_MEMBER_MS);
	rc = member_submit(n, &self, &c->serial);
	if (rc < 0)
		member_failed(n, now, rc == DTSS_E_FULL ? DTSS_E_AGAIN : rc);
	return 1;
}

uint64_t node_member_remove(struct dtss_node *n)
{
	struct dtss_member self = { 0 };
	uint64_t serial = 0;

	if (n->cluster == NULL)
		return 0;
	member_describe(n, &self);
	self.state = 0;
	/* The entry of a crashed or restored predecessor at this URL would otherwise reappear as a missing member. */
	for (size_t i = 0; i < n->cluster->view.member_count; i++) {
		const struct dtss_member *m = &n->cluster->members[i];
		const struct dtss_member old = { .holder = m->holder, .url = m->url };

		if (m->age_ms >= CLUSTER_STALE_NS / NS_PER_MS && m->url[0] != '\0' && strcmp(m->url, self.url) == 0)
			(void)member_submit(n, &old, &serial);
	}
	(void)member_submit(n, &self, &serial); /* Otherwise the store removes the member in time. */
	return serial;
}

static int member_view_valid(const struct dtss_cluster *view)
{
	size_t i;

	if (view == NULL || view->member_count > DTSS_MEMBERS_MAX || view->setting_count > DTSS_SETTINGS_MAX)
		return 0;
	for (i = 0; i < view->member_count; i++)
		if (view->members[i].holder == NULL || view->members[i].url == NULL)
			return 0;
	return 1;
}

/* After the store's clock was set back, the store reports a dead member as fresh. An unchanged wall clock shows its real age. */
static uint64_t member_age_ms(const struct node_cluster *c, struct dtss_time now, const struct dtss_member *m)
{
	size_t i;

	for (i = 0; m->reserved != 0 && i < c->view.member_count; i++) {
		const struct dtss_member *before = &c->view.members[i];
		const uint64_t age_ms = before->age_ms + (now.mono_ns - c->read_ns) / NS_PER_MS;

		if (before != c->self && before->reserved == m->reserved && age_ms > m->age_ms &&
		    strcmp(before->holder, m->holder) == 0)
			return age_ms;
	}
	return m->age_ms;
}

/* The previous view stays if there is no memory for this one. */
static int member_view_copy(struct dtss_node *n, struct dtss_time now, const struct dtss_cluster *view)
{
	struct node_cluster *c = n->cluster;
	struct keep *k = &c->keeps[!c->keep_at];
	struct dtss_member *members, *self;
	struct dtss_setting *settings;
	size_t i;

	keep_fini(k);
	keep_init(k, &n->mem);
	members = keep_array(k, view->member_count + 1, sizeof *members);
	settings = keep_array(k, view->setting_count, sizeof *settings);
	if (k->failed)
		return DTSS_E_NOMEM;
	self = &members[view->member_count]; /* This spare entry serves if the store does not list the node. */
	memset(self, 0, sizeof *self);
	for (i = 0; i < view->member_count; i++) {
		members[i] = view->members[i];
		members[i].age_ms = member_age_ms(c, now, &view->members[i]);
		members[i].holder = keep_string(k, view->members[i].holder);
		members[i].url = keep_string(k, view->members[i].url);
		if (strcmp(view->members[i].holder, n->cfg.holder) == 0)
			self = &members[i];
	}
	for (i = 0; i < view->setting_count; i++) {
		settings[i].name = keep_string(k, view->settings[i].name);
		settings[i].value = keep_string(k, view->settings[i].value);
	}
	if (k->failed)
		return DTSS_E_NOMEM;
	if (c->read_serial != 0 && view->fork_epoch == c->view.fork_epoch && view->seq > c->view.seq)
		c->live_epoch = view->epoch;
	c->keep_at = !c->keep_at;
	c->view = *view;
	c->view.size = sizeof c->view;
	c->view.members = c->members = members;
	c->view.settings = settings;
	c->self = self;
	node_storage_view(c);
	return 0;
}

void node_member_done(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done)
{
	struct node_cluster *c = n->cluster;
	int rc = done->result;

	c->serial = 0;
	if (n->state == DTSS_NODE_FAILED)
		return;
	if (rc == 0)
		rc = member_view_valid(done->u.cluster) ? member_view_copy(n, now, done->u.cluster) : DTSS_E_CORRUPT;
	node_store_refresh(n); /* This call on the store ends the life of the completion's data. */
	if (rc < 0) {
		member_failed(n, now, rc);
		return;
	}
	c->answered = 1;
	node_gate_view(n, now);
	c->read_serial = done->token;
	c->read_ns = now.mono_ns;
	node_settings_drop(n, 1);
	node_standby_check(n);
	/* A snapshot names no epoch. Its events are at most as new as the last epoch that was granted. */
	if (c->standby.loaded && member_applied(n) <= c->view.seq && member_applied(n) > c->seen_seq)
		node_member_reached(n, c->view.epoch, member_applied(n));
	member_describe(n, c->self);
	node_skew_check(n, now);
}

/* The position never goes back: after a failover of the storage server, it is the evidence of a loss. */
void node_member_reached(struct dtss_node *n, uint64_t epoch, uint64_t seq)
{
	struct node_cluster *c = n->cluster;

	if (c == NULL || epoch < c->seen_epoch || (epoch == c->seen_epoch && seq <= c->seen_seq))
		return;
	c->seen_epoch = epoch;
	c->seen_seq = seq;
}

/* After a fork, new fencing tokens are at least fork_epoch. One in the gap below was granted by a lost batch. */
void node_member_heard(struct dtss_node *n, uint64_t fence)
{
	struct node_cluster *c = n->cluster;

	if (c != NULL && c->view.lost == 0 && fence > c->view.fork_fence && fence < c->view.fork_epoch)
		c->loss = 1;
}

int dtss_node_cluster(struct dtss_node *node, struct dtss_cluster *ret_cluster, const struct dtss_member **ret_self)
{
	struct node_cluster *c;
	size_t i;

	DTSS_ASSERT(node != NULL && ret_cluster != NULL);
	if (!node_is_own(node))
		return DTSS_E_FORKED;
	c = node->cluster;
	if (c == NULL)
		return DTSS_E_UNSUPPORTED;
	if (c->read_serial == 0)
		return DTSS_E_AGAIN;
	member_describe(node, c->self);
	*ret_cluster = c->view;
	if (node->epoch != 0) { /* The view may be older than this node's lease. */
		for (i = 0; i < c->view.member_count; i++)
			c->members[i].leader = &c->members[i] == c->self;
		ret_cluster->epoch = node->epoch > c->view.epoch ? node->epoch : c->view.epoch;
	}
	if (node->sched != NULL && c->seen_epoch == node->epoch && c->seen_seq > c->view.seq)
		ret_cluster->seq = c->seen_seq;
	if (ret_self != NULL)
		*ret_self = c->self;
	return 0;
}
