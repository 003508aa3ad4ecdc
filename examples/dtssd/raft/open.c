/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "common/log.h"
#include "common/store_address.h"
#include "dtssd/config/settings.h"
#include "dtssd/member/membership.h"
#include "dtssd/raft/raft.h"
#include "dtssd/config/store_setup.h"
#include "dtssd/tls/layer.h"

#define ELECTIONS_PER_LEASE 3 /* An election takes up to two timeouts, so it ends before the old leader's lease does. */

static struct dtss_layer *new_layer(void *port)
{
	return tls_layer_client(((const struct raft_port *)port)->ca);
}

static void log_warning(void *port, const char *message)
{
	(void)port;
	log_line(LOG_WARNING, "%s", message);
}

static int choose_ca(struct raft_port *port, const struct settings *settings, struct problem *p)
{
	const char *ca = settings->tls.ca ? settings->tls.ca : getenv("DTSS_CA");

	if (!ca || !ca[0])
		return 0;
	if (snprintf(port->ca, sizeof port->ca, "%s", ca) >= (int)sizeof port->ca)
		return problem_set(p, DTSS_E_INVALID, "the path of the CA file is longer than %d bytes",
				   PATH_LEN_MAX - 1);
	return tls_layer_check_ca(settings->tls.ca ? "--tls-ca" : "DTSS_CA", ca, p);
}

/* The file is read only for a first start, because it need not outlive the join. */
static int choose_token(struct token *ret, const struct settings *settings, const struct server *s, struct problem *p)
{
	const char *variable = getenv("DTSS_TOKEN");
	char log[PATH_LEN_MAX + 8];

	snprintf(log, sizeof log, "%s/log", store_raft_dir(settings->store));
	if (!settings->join || access(log, F_OK) == 0)
		return 0;
	log_line(LOG_INFO, "asking %s to add this member", settings->join);
	if (settings->join_token_file)
		return token_read(ret, settings->join_token_file, p);
	if (s->token->text[0])
		*ret = *s->token;
	return !ret->text[0] && variable && variable[0] ? token_set(ret, variable, p) : 0;
}

int raft_store_open(struct dtss_store **ret_store, const struct settings *settings, struct server *s)
{
	struct raft_port *port = s->membership->raft = calloc(1, sizeof *port);
	uint64_t election_ms = settings->lead_ms / ELECTIONS_PER_LEASE;
	struct store_watch *watch = &s->membership->watch;
	struct token token = { 0 };
	const struct dtss_raft_config config = {
		.size = sizeof config,
		.dir = store_raft_dir(settings->store),
		.state_dir = settings->state_dir,
		.url = s->membership->advertise.url,
		.join = settings->join,
		.token = token.text,
		.election_ms = election_ms < DTSS_RAFT_ELECTION_MS_MAX ? election_ms : DTSS_RAFT_ELECTION_MS_MAX,
		.new_layer = new_layer,
		.ctx = port,
		.warn = log_warning,
	};
	struct problem p = { 0 };
	int rc;

	if (!port) {
		log_line(LOG_ERROR, "cannot open the store: out of memory");
		return DTSS_E_NOMEM;
	}
	rc = choose_ca(port, settings, &p);
	if (rc == 0)
		rc = setup_admit_raft(settings, &p);
	if (rc == 0)
		rc = choose_token(&token, settings, s, &p);
	if (rc == 0)
		rc = dtss_raft_open(ret_store, &config, p.sentence, sizeof p.sentence);
	if (rc != 0) {
		log_line(LOG_ERROR, "cannot open the store: %s%s", p.sentence,
			 rc == DTSS_E_DENIED ? "; joining needs an admin's token, see --join-token-file" : "");
		return rc;
	}
	log_line(LOG_INFO, "using the store raft:%s", config.dir);
	snprintf(watch->ahead_path, sizeof watch->ahead_path, "%s%s/" STORE_REPLICA_FILE ".ahead",
		 config.state_dir ? config.state_dir : config.dir, config.state_dir ? "" : "/" STORE_RAFT_REPLICA_DIR);
	port->store = *ret_store;
	return 0;
}

struct dtss_store *raft_store_of(const struct server *s)
{
	return s->membership && s->membership->raft ? s->membership->raft->store : NULL;
}
