/* SPDX-License-Identifier: MIT */
#include "dtss-agent/daemon/daemon.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/clock.h"
#include "common/log.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/daemon/credentials.h"
#include "dtss-agent/daemon/last.h"
#include "dtss-agent/daemon/online.h"
#include "dtss-agent/files/kept.h"
#include "dtss-agent/files/unsent.h"
#include "dtss-agent/net/join.h"
#include "dtss-agent/net/transport.h"
#include "dtss-agent/secret/ca_copy.h"

#define ALONE_LATER_MS 60000 /* so much later than it was told, it is told again */
#define RESTART_S 30         /* A shorter outage is probably a restart of the scheduler, and causes no warning. */
#define NOTICE_MS 500        /* A poll needs time to connect, and its response may be held back for seconds. */

/*
 *	wait ──► deadlines ──► signals, children ──► messages ──► attempts ──► actions
 *	  ▲       first: after a SIGSTOP we may be in              what is due    │
 *	  │       somebody else's lease                            by now, too    ▼
 *	  └── what the forgotten left ◄── requests ◄── processes ◄── journal ◄────┘
 */

/* ---- children ---- */

/* Signals coalesce, so until there is none; whoever is nobody's first process was left to us by one. */
static void daemon_reap(struct agent_daemon *d, struct dtss_time now)
{
	siginfo_t info;

	for (;;) {
		info.si_pid = 0;
		if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) < 0 || info.si_pid == 0)
			return;
		if (attempts_exited(&d->attempts, now, &info))
			continue;
		(void)waitpid(info.si_pid, NULL, 0);
		if (info.si_pid == d->guard.pid && guard_start(&d->guard, &d->journal) < 0)
			log_line(
				LOG_WARNING,
				"the guard process, which kills the tasks if the agent crashes, died and cannot be restarted");
	}
}

/* ---- ending ---- */

static const char *daemon_tasks(uint32_t count, char text[24])
{
	snprintf(text, 24, count == 1 ? "%u task" : "%u tasks", count);
	return text;
}

static void daemon_told_to_end(struct agent_daemon *d, struct dtss_time now)
{
	uint64_t grace_ms = d->signals == 0 ? d->settings->grace_ms : 0;
	struct dtss_agent_stats stats;
	char tasks[24];

	if (++d->signals > 2) {
		d->end_ns = now.mono_ns;
		return;
	}
	dtss_agent_stats(d->engine, &stats);
	if (d->signals == 1 &&
	    (last_write_stop(d->last, d->attempts.first, d->watches.identity) < 0 || journal_stopping(&d->journal) < 0))
		log_line(LOG_WARNING,
			 "cannot record the shutdown; if the agent is killed, its tasks may count as lost");
	if (d->signals == 1)
		log_line(LOG_INFO,
			 "shutting down: waiting for %s for up to %llu s; unfinished tasks then return to the "
			 "scheduler",
			 daemon_tasks(stats.running, tasks), (unsigned long long)grace_ms / 1000);
	else
		log_line(LOG_INFO, "shutting down immediately and returning %s to the scheduler",
			 daemon_tasks(stats.running, tasks));
	d->notice_ns = d->signals == 1 && d->link == AGENT_LINK_UP ? now.mono_ns + NOTICE_MS * NS_PER_MS : 0;
	attempts_shut_down(&d->attempts, now.mono_ns);
	(void)dtss_agent_drain(d->engine, now, grace_ms); /* it cannot fail */
	for (struct attempt *a = d->attempts.first; a && d->signals > 1; a = a->next)
		if (a->stop == 1) /* one that had SIGTERM already; the others get their STOP now */
			attempt_stop(&d->attempts, a->kin.fence, 1);
	/* SIGTERM after the grace, SIGKILL after it once more, and then it must be reported */
	d->end_ns = now.mono_ns + (d->signals == 1 ? 2 * grace_ms + STOP_REPORT_MS : STOP_NOW_MS) * NS_PER_MS;
	attempts_limit_transfers(&d->attempts, d->end_ns);
}

/* The users determine the tags, the file watches and the modes of directories. A re-execution sets all of these up again. */
static void daemon_reload_users(struct agent_daemon *d, struct dtss_time now)
{
	struct accounts fresh = { 0 };

	if (agent_daemon_accounts(d->settings, &fresh) != 0)
		log_line(LOG_ERROR, "SIGHUP: keeping the current users");
	else if (!accounts_equal(&fresh, &d->accounts))
		reexec_request(d, now, REEXEC_RELOAD);
	accounts_close(&fresh);
}

/* A scheduler may get a new token while tasks run here; all else is said on the command line. */
static void daemon_reload(struct agent_daemon *d, struct dtss_time now)
{
	struct problem problem = { 0 };
	struct token token = { 0 };
	int rc;

	daemon_reload_users(d, now);
	tool_fini(&d->gpu_tool);
	d->attempts.detects_gpus = d->machine.detects_gpus;
	if (d->attempts.detects_gpus)
		gpus_detect_start(&d->gpu_tool, GPUS_DETECT_MS);
	if (d->ca_copy[0] && ca_copy(d->settings->tls.ca, d->ca_copy, &problem) != 0)
		log_line(LOG_ERROR, "SIGHUP: tasks keep the current CA certificates: %s", problem.sentence);
	rc = credentials_reread(d->settings, &token, &problem);
	if (rc == 0)
		log_line(LOG_INFO, "SIGHUP: no token file to reload; changing options requires a restart");
	else if (rc < 0)
		log_line(LOG_ERROR, "SIGHUP: reload failed, keeping the current token: %s", problem.sentence);
	else if (post_client_token(&d->client, token.text) < 0)
		log_line(LOG_ERROR, "SIGHUP: reload failed, keeping the current token: out of memory");
	else
		log_line(LOG_INFO, "SIGHUP: reloaded the token; changing options requires a restart");
}

/* nvidia-smi can hang for longer than a lease, so the main loop does not wait for it. */
static void daemon_detect_gpus(struct agent_daemon *d, struct dtss_time now, uint64_t *ret_until_ns)
{
	const uint64_t again_ns = now.mono_ns + TOOL_POLL_MS * NS_PER_MS;
	const uint32_t before = d->machine.gpus.count;
	uint32_t present;

	if (!gpus_detect_poll(&d->gpu_tool, 0, &present)) {
		*ret_until_ns = again_ns < *ret_until_ns ? again_ns : *ret_until_ns;
		return;
	}
	d->attempts.detects_gpus = 0;
	machine_set_gpus(&d->machine, present);
	if (dtss_agent_resources(d->engine, now, d->machine.resources, d->machine.count) != 0)
		log_line(LOG_ERROR, "SIGHUP: cannot offer the detected GPUs: out of memory");
	else if (before > 0 || d->machine.gpus.count > 0)
		log_line(LOG_INFO, "SIGHUP: offering gpu=%u (previously %u)", d->machine.gpus.count, before);
}

static void daemon_signals(struct agent_daemon *d, struct dtss_time now)
{
	struct signalfd_siginfo info;

	while (read(d->signal_fd, &info, sizeof info) == sizeof info)
		if (info.ssi_signo == SIGHUP)
			daemon_reload(d, now);
		else if (info.ssi_signo == SIGUSR2)
			reexec_request(d, now, REEXEC_UPGRADE);
		else if (info.ssi_signo == SIGURG)
			d->is_urgent = 1;
		else if (info.ssi_signo != SIGCHLD)
			daemon_told_to_end(d, now);
	if (d->is_urgent && d->signals == 1) /* The two signals can arrive in either order. */
		(void)dtss_agent_drain(d->engine, now, 0);
	daemon_reap(d, now);
}

/* Nothing runs any more, and it is known that nobody is there who could be told. A standby may take over soon. */
static int daemon_waits_in_vain(struct agent_daemon *d, struct dtss_time now)
{
	const struct attempt *a = d->attempts.first;

	while (a && a->state > ATTEMPT_CLEARING)
		a = a->next;
	return !a && !dtss_agent_member(d->engine, 1) && dtss_agent_alone(d->engine, now, 0) > now.mono_ns;
}

static void daemon_check_end(struct agent_daemon *d, struct dtss_time now)
{
	if (now.mono_ns >= d->notice_ns)
		d->notice_ns = 0;
	if ((!d->signals && !d->stale) || d->notice_ns)
		return;
	if ((dtss_agent_idle(d->engine) && !d->attempts.first) || now.mono_ns >= d->end_ns ||
	    daemon_waits_in_vain(d, now))
		d->over = 1;
}

/* What could not be told is for the next agent of this name. */
static void daemon_last(struct agent_daemon *d)
{
	const struct dtss_message *last = dtss_agent_last(d->engine);
	char tasks[24];
	int rc = last ? last_write(d->last, last) : 0;

	if (rc == 0)
		last_settle_stop(d->last, 0);
	if (rc < 0) {
		log_line(LOG_ERROR, "cannot save the unreported task outcomes, so they are lost: %s: %s", d->last,
			 strerror(-rc));
		d->status = 1;
	} else if (last) {
		log_line(LOG_INFO,
			 "could not report the outcome of %s to a scheduler; the agent will retry on its next start",
			 daemon_tasks((uint32_t)last->u.heartbeat.report_count, tasks));
	}
}

/* ---- the scheduler ---- */

static const char *daemon_server(const struct agent_daemon *d)
{
	return d->finder.current ? d->finder.current->url : d->settings->server;
}

/* An agent that has been registered keeps retrying, because it may get a new token. */
static void daemon_token_rejected(struct agent_daemon *d, const char *server)
{
	const struct settings *s = d->settings;
	const char *what = s->token.text[0] ? "rejected the token" : "requires a token";
	const char *fix = "pass the scheduler's token with --token-file or DTSS_TOKEN";

	if (s->joined && !s->token_file)
		fix = "it may have been revoked, so run dtss cluster invite and restart the agent with the new invitation; "
		      "if it was rotated, see \"Rotating the token\" in dtss-agent(8)";
	else if (d->was_up && s->token_file)
		fix = "put a valid token into the token file";
	else if (!s->token.text[0])
		fix = "pass the scheduler's token, or one from dtss token create NAME --role worker, with --token-file or "
		      "DTSS_TOKEN";
	if (d->was_up) {
		log_line(LOG_WARNING, "the scheduler at %s rejected this agent: %s; %s; retrying", server,
			 s->token.text[0] ? "its token is not valid" : "it has no token", fix);
		return;
	}
	log_line(LOG_ERROR, "the scheduler at %s %s; %s", server, what, fix);
	d->over = d->status = 1;
}

/* Reads each version of a rejected token's file once. A pipe is left alone, because reading it could block. */
static void daemon_renew_token(struct agent_daemon *d)
{
	const struct settings *s = d->settings;
	const uint64_t before = d->token_stamp;
	struct problem problem = { 0 };
	struct token token = { 0 };
	char path[sizeof s->joined->base + sizeof ".json"] = "";
	struct stat st;

	if (s->joined)
		(void)snprintf(path, sizeof path, "%s.json", s->joined->base);
	if (stat(s->token_file ? s->token_file : path, &st) != 0 || !S_ISREG(st.st_mode))
		return;
	d->token_stamp = text_hash(st.st_ino + (uint64_t)st.st_size, (const char *)&st.st_ctim, sizeof st.st_ctim);
	if (d->token_stamp == before)
		return;
	if (credentials_reread(s, &token, &problem) < 0)
		log_line(LOG_ERROR, "cannot reread the token: %s", problem.sentence);
	else if (post_client_token(&d->client, token.text) == 0)
		log_line(LOG_INFO, "reread the token from its file");
}

/*
 * Records a reason for the current failure of the connection. Returns 1 if it differs from all earlier ones, of which there must
 * be one. Digits do not count, because libcurl's messages contain durations.
 */
static int daemon_reason_changed(struct agent_daemon *d, long status, const char *why)
{
	uint64_t hash = text_hash(TEXT_HASH, &status, sizeof status);

	for (; *why; why++)
		if (!isdigit((unsigned char)*why))
			hash = text_hash(hash, why, 1);
	for (size_t i = 0; i < d->reason_count; i++)
		if (d->reasons[i] == hash)
			return 0;
	if (d->reason_count == LINK_REASONS_MAX)
		return 0;
	d->reasons[d->reason_count++] = hash;
	return d->reason_count > 1;
}

/* Each change once, and what to do about it. */
static void daemon_link(struct agent_daemon *d, struct dtss_time now)
{
	const char *server = daemon_server(d), *why = "";
	long status = 0;
	enum agent_link link = agent_transport_link(d->transport, &status, &why);
	int tls = link == AGENT_LINK_DOWN && status == AGENT_STATUS_TLS;
	int has_new_reason;

	if (tls && !d->was_up && !d->settings->retries_tls && finder_tls_failed(&d->finder)) {
		log_line(LOG_ERROR, "cannot connect to the scheduler at %s: %s", server, why);
		d->over = d->status = 1;
		return;
	}
	if (link == AGENT_LINK_REFUSED && status == 401 && d->was_up)
		daemon_renew_token(d);
	if (link == AGENT_LINK_DOWN && d->outage_ns && now.mono_ns >= d->outage_ns) {
		log_line(LOG_WARNING, "the scheduler at %s has been unreachable for %d s: %s", server, RESTART_S, why);
		d->outage_ns = 0;
	}
	if ((int)link != d->link)
		d->reason_count = 0;
	has_new_reason = (link == AGENT_LINK_DOWN || link == AGENT_LINK_REFUSED) &&
			 daemon_reason_changed(d, status, why);
	if ((int)link == d->link && tls <= d->link_tls) {
		const int may_be_restart = link == AGENT_LINK_DOWN && d->was_up && !tls && d->outage_ns;

		if (has_new_reason)
			log_line(may_be_restart ? LOG_INFO : LOG_WARNING,
				 "requests to the scheduler at %s now fail for another reason: %s; retrying", server,
				 why);
		return;
	}
	d->link_tls = tls;
	d->link = (int)link;
	if (link == AGENT_LINK_UP) {
		log_line(LOG_INFO,
			 d->was_up ? "reconnected to the scheduler at %s" : "registered with the scheduler at %s",
			 server);
		d->was_up = 1;
		d->outage_ns = 0;
	} else if (link == AGENT_LINK_DOWN) {
		log_line(d->was_up && !tls ? LOG_INFO : LOG_WARNING,
			 "cannot reach the scheduler at %s: %s; retrying until it responds", server, why);
		d->outage_ns = d->outage_ns ? d->outage_ns : now.mono_ns + RESTART_S * NS_PER_S;
	} else if (link == AGENT_LINK_REFUSED && status == 401) {
		daemon_token_rejected(d, server);
	} else if (link == AGENT_LINK_REFUSED && d->was_up) {
		log_line(LOG_WARNING, "the scheduler at %s rejected this agent: %s; retrying", server, why);
	} else if (link == AGENT_LINK_REFUSED && status == 403 && d->settings->has_default_name && !d->signals &&
		   (d->next_name = credentials_required_name(&d->client, d->settings->name))) {
		log_line(LOG_INFO, "restarting as %s, because the token does not permit the host name", d->next_name);
		d->over = d->status = 1;
	} else if (link == AGENT_LINK_REFUSED) {
		log_line(LOG_ERROR, "the scheduler at %s rejected this agent: %s", server, why);
		d->over = d->status = 1;
	}
}

/* A scheduler that answers may still not take what we say. Of another store it is told by the engine: DTSS_AGENT_RESET. */
static void daemon_result(struct agent_daemon *d, int32_t result)
{
	if (result != d->result && result != DTSS_OK && result != DTSS_E_STALE && result != DTSS_E_STATE)
		log_line(LOG_WARNING, "the scheduler rejects this agent's heartbeats: %s",
			 result == DTSS_E_FULL ? "it has workers_max workers and can drop none" :
						 dtss_strerror(result));
	d->result = result;
}

static int daemon_scheduler_is_too_old(const struct agent_daemon *d)
{
	const uint32_t release = dtss_agent_scheduler_release(d->engine);

	return release > 0 && release < DTSS_RELEASE;
}

/* The engine takes no task from a scheduler that is too old. Once for each connection, this replaces it or logs why not. */
static void daemon_check_release(struct agent_daemon *d, const struct dtss_message_answer *answer)
{
	struct near *near = &d->client.near;
	char advice[sizeof near->advice + sizeof " ()"] = "";

	if (answer->result != DTSS_OK || !daemon_scheduler_is_too_old(d) || answer->epoch == d->warned_epoch)
		return;
	d->warned_epoch = answer->epoch;
	if (near_replace_older(near))
		return;
	if (near->advice[0])
		(void)snprintf(advice, sizeof advice, " (%s)", near->advice);
	log_line(LOG_WARNING,
		 "the scheduler runs release 0.%u, which is too old for this worker%s; upgrade the scheduler first",
		 dtss_agent_scheduler_release(d->engine), advice);
}

static void daemon_check_name(const struct agent_daemon *d, const struct dtss_message_answer *answer)
{
	for (size_t i = 0; i < answer->ack_count; i++)
		if (answer->acks[i].task.v == 0 && answer->acks[i].result == DTSS_E_STALE)
			log_line(
				LOG_WARNING,
				"name conflict: this agent replaces another agent named %s, which may still be running; "
				"that agent's tasks are reassigned when their leases expire; to run both, use a different --name; "
				"after a power failure, this needs no action",
				d->settings->name);
}

static void daemon_check_disk(struct agent_daemon *d, const struct dtss_message_answer *answer)
{
	const int is_full = answer->ack_count > 0 && answer->acks[0].result == DTSS_E_NOSPC;

	if (answer->result != DTSS_OK || answer->number == 0 || is_full == d->disk_full)
		return;
	if (is_full)
		log_line(LOG_WARNING,
			 "the scheduler's disk is full; running tasks continue, but no outcome is stored and "
			 "no task starts until it has space");
	else
		log_line(LOG_INFO, "the scheduler's disk has space again");
	d->disk_full = is_full;
}

static void daemon_messages(struct agent_daemon *d, struct dtss_time now)
{
	const struct dtss_message *message;
	const char *peer;

	while (d->transport->ops->poll(d->transport, &message, &peer) == 1) {
		int rc = dtss_agent_message(d->engine, now, message);

		if (message->type == DTSS_MESSAGE_ANSWER) {
			if (d->notice_number && message->u.answer.number >= d->notice_number)
				d->notice_ns = 0;
			daemon_result(d, message->u.answer.result);
			if (d->result == DTSS_OK && journal_answered(&d->journal) == 0 &&
			    !daemon_scheduler_is_too_old(d))
				capacity_confirm(&d->capacity, d->engine, now);
			daemon_check_release(d, &message->u.answer);
			daemon_check_name(d, &message->u.answer);
			daemon_check_disk(d, &message->u.answer);
			finder_learn(&d->finder, &message->u.answer);
			if (message->u.answer.members)
				credentials_remember_members(d->settings, &d->finder.addresses);
			d->watched = message->u.answer.watched;
			containers_set_store(&d->containers, message->u.answer.identity);
			if (d->result == DTSS_OK)
				text_hex(d->attempts.store, message->u.answer.identity, DTSS_IDENTITY_LEN);
			watches_identity(&d->watches, message->u.answer.identity);
			attempts_note_terms(&d->attempts, &message->u.answer, now.mono_ns);
		}
		if (message->type == DTSS_MESSAGE_STOP && message->u.stop.cause == DTSS_CAUSE_LOST)
			attempts_refuse_transfers(&d->attempts, message->u.stop.fence);
		if (rc < 0)
			log_line(LOG_WARNING, "dropped a message from the scheduler: %s", dtss_strerror(rc));
	}
	finder_step(&d->finder, now);
	daemon_link(d, now);
	if (d->link != AGENT_LINK_UP)
		d->warned_epoch = 0;
	online_report(d->link == AGENT_LINK_UP && d->result == DTSS_OK && !daemon_scheduler_is_too_old(d) && !d->over &&
		      !d->signals);
	if (agent_transport_wants_heartbeat(d->transport))
		dtss_agent_again(d->engine, now);
	/* A farewell would make lost what the next agent can still report of the one before. */
	guard_want_farewell(&d->guard, d->was_up && !d->stale && d->untold == 0);
}

static void daemon_stale(struct agent_daemon *d, struct dtss_time now)
{
	log_line(LOG_ERROR,
		 "name conflict: a newer agent named %s has registered at %s, so this agent is stopping; to run "
		 "both, use a different --name",
		 d->settings->name, daemon_server(d));
	d->stale = d->status = 1;
	d->end_ns = now.mono_ns + (d->settings->grace_ms + STOP_REPORT_MS) * NS_PER_MS;
}

static void daemon_action(struct agent_daemon *d, struct dtss_time now, const struct dtss_agent_action *action)
{
	switch (action->type) {
	case DTSS_AGENT_START:
		attempt_start(&d->attempts, now, &action->u.start);
		break;
	case DTSS_AGENT_STOP:
		attempt_files_stop(&d->attempts, action->u.stop.fence, action->u.stop.cause);
		/* told twice to end: there is no time for what a task does about SIGTERM */
		attempt_stop(&d->attempts, action->u.stop.fence, action->u.stop.force != 0 || d->signals > 1);
		break;
	case DTSS_AGENT_SEND:
		if (!d->notice_number && action->u.message->u.heartbeat.heartbeat.flags & DTSS_HEARTBEAT_STOPPING)
			d->notice_number = action->u.message->u.heartbeat.heartbeat.number;
		(void)d->transport->ops->send(d->transport, NULL,
					      action->u.message); /* the next heartbeat repairs a loss */
		break;
	case DTSS_AGENT_FORGET:
		/* Safe to delete: the scheduler has acknowledged, or no longer wants, every outcome in the file. */
		if (!attempt_forget(&d->attempts, action->u.forget.fence) && d->untold > 0 && --d->untold == 0)
			(void)unlink(d->last);
		break;
	case DTSS_AGENT_STALE:
		daemon_stale(d, now);
		attempts_refuse_transfers(&d->attempts, 0);
		break;
	case DTSS_AGENT_RESET:
		log_line(LOG_WARNING,
			 "the scheduler is using a different store; stopping all tasks and registering again");
		attempts_refuse_transfers(&d->attempts, 0);
		break;
	default:
		break;
	}
}

/* ---- the loop ---- */

/* Stopped, or on a machine that was suspended. */
static void daemon_tell_standstill(struct agent_daemon *d)
{
	uint64_t stood_ns = dtss_agent_stood_ns(d->engine);
	struct dtss_agent_stats stats;

	if (stood_ns == d->stood_ns)
		return;
	dtss_agent_stats(d->engine, &stats);
	log_line(LOG_WARNING, "the agent stalled or was suspended for %llu s%s",
		 (unsigned long long)((stood_ns - d->stood_ns + 500000000) / 1000000000),
		 stats.running > 0 ? "; asking the scheduler whether the running tasks may continue" : "");
	d->stood_ns = stood_ns;
}

static void daemon_tell_fenced(struct agent_daemon *d, struct dtss_time now)
{
	struct dtss_agent_stats stats;
	char tasks[24];

	dtss_agent_stats(d->engine, &stats);
	if (stats.fenced == d->fenced)
		return;
	log_line(LOG_WARNING, "stopping %s, because the scheduler at %s has not renewed %s in time",
		 daemon_tasks((uint32_t)(stats.fenced - d->fenced), tasks), daemon_server(d),
		 stats.fenced - d->fenced == 1 ? "its lease" : "their leases");
	finder_log_silent(&d->finder, now.mono_ns);
	d->fenced = stats.fenced;
}

/* Again when it turns out that they may go on for much longer: first a scheduler grants leave, then its port refuses. */
static void daemon_tell_alone(struct agent_daemon *d, struct dtss_time now, uint64_t until_ns)
{
	struct dtss_agent_stats stats;
	char tasks[24], until[CLOCK_LEN];

	dtss_agent_stats(d->engine, &stats);
	if (stats.running == 0 || (d->alone_ns && until_ns < d->alone_ns + ALONE_LATER_MS * NS_PER_MS))
		return;
	log_line(LOG_INFO, "%s can keep running without a scheduler until about %s%s",
		 daemon_tasks(stats.running, tasks), clock_text(now, until_ns, until),
		 attempts_have_extended_lease(&d->attempts) ? "; an extended lease may last longer" : "");
	d->alone_ns = until_ns;
}

/* Nobody is there, and nobody else can have our tasks: they go on, and their output waits. */
static void daemon_alone(struct agent_daemon *d, struct dtss_time now)
{
	uint64_t until_ns = dtss_agent_alone(d->engine, now, agent_transport_refused(d->transport));

	if (d->link != AGENT_LINK_UP)
		attempts_keep_output(&d->attempts, now.mono_ns);
	if (until_ns <= now.mono_ns) {
		d->alone_ns = 0;
		return;
	}
	for (struct attempt *a = d->attempts.first; a; a = a->next)
		a->streams[0].moved_ns = a->streams[1].moved_ns = a->result.moved_ns = now.mono_ns;
	daemon_tell_alone(d, now, until_ns);
}

/* A link outlives the scheduler's certificate, but output needs new connections. Heartbeats wake the loop for the probes. */
static void daemon_check_tls(struct agent_daemon *d, struct dtss_time now)
{
	const int was_blocked = d->capacity.blocked;
	const int may_probe = d->probe.state != POST_BUSY &&
			      now.mono_ns >= d->probe.begun_ns + RETRY_MS_MAX * NS_PER_MS;

	if (d->probe.state == POST_CONNECTED || d->link != AGENT_LINK_UP) {
		post_fini(&d->client, &d->probe);
		d->client.tls_failed = d->capacity.blocked = 0;
	} else if (d->probe.tls_cause && !was_blocked) {
		log_line(LOG_ERROR, "taking no new tasks until their output can be delivered: %s", d->probe.tls_cause);
		d->capacity.blocked = 1;
	} else if (d->client.tls_failed && may_probe) {
		post_fini(&d->client, &d->probe);
		(void)post_connect(&d->client, &d->probe);
	}
	if (d->capacity.blocked != was_blocked)
		capacity_hold(&d->capacity, d->engine, now, d->capacity.held);
}

static void daemon_round(struct agent_daemon *d, uint64_t *ret_until_ns)
{
	struct dtss_agent_action action;
	struct dtss_time now = dtss_now();
	uint64_t next_ns;

	(void)dtss_agent_tick(d->engine, now); /* it cannot fail */
	daemon_tell_standstill(d);
	daemon_signals(d, now);
	daemon_messages(d, now);
	daemon_alone(d, now);
	daemon_check_tls(d, now);
	containers_receive(&d->containers, now);
	d->attempts.checks_program = d->reexec.phase == REEXEC_CHECKING;
	*ret_until_ns = attempts_step(&d->attempts, now);
	containers_send(&d->containers, now, ret_until_ns);
	if (d->attempts.detects_gpus)
		daemon_detect_gpus(d, now, ret_until_ns);
	capacity_step(&d->capacity, d->engine, now, ret_until_ns);
	(void)dtss_agent_tick(d->engine, now);
	daemon_tell_fenced(d, now);
	d->attempts.at_once = 0;
	while (dtss_agent_next_action(d->engine, &action)) {
		if (action.type == DTSS_AGENT_SEND) /* the last: people wait for a start, nobody for a heartbeat */
			attempts_spawn(&d->attempts, now);
		daemon_action(d, now, &action);
	}
	attempts_spawn(&d->attempts, now);
	if (post_step(&d->client) > 0 || d->attempts.at_once)
		*ret_until_ns = now.mono_ns;
	attempts_bury(&d->attempts);
	daemon_check_end(d, now);
	next_ns = dtss_agent_next_ns(d->engine);
	if (next_ns < *ret_until_ns)
		*ret_until_ns = next_ns;
	next_ns = agent_transport_step(d->transport, now.mono_ns);
	if (next_ns < *ret_until_ns)
		*ret_until_ns = next_ns;
	next_ns = finder_next_ns(&d->finder);
	if (next_ns < *ret_until_ns)
		*ret_until_ns = next_ns;
	for (size_t i = 0; i < sizeof d->boots / sizeof d->boots[0]; i++)
		boot_step(&d->boots[i], d->transport, &d->client, now.mono_ns, ret_until_ns);
	watches_step(&d->watches, d->watched, d->transport, &d->client, now.mono_ns, ret_until_ns);
	if ((d->signals || d->stale) && d->end_ns < *ret_until_ns)
		*ret_until_ns = d->end_ns;
	if (d->notice_ns && d->notice_ns < *ret_until_ns)
		*ret_until_ns = d->notice_ns;
}

int agent_daemon_run(struct agent_daemon *d)
{
	uint64_t expire_ns = 0;

	while (!d->over) {
		const uint64_t now_ns = dtss_now().mono_ns;
		uint64_t until_ns;

		if (now_ns >= expire_ns) { /* Heartbeats wake the loop often enough. */
			unsent_expire(d->settings->work_dir);
			expire_ns = now_ns + UNSENT_LOOK_MS * NS_PER_MS;
		}
		daemon_round(d, &until_ns);
		kept_step(now_ns);
		if (d->reexec.phase != REEXEC_IDLE)
			reexec_step(d, dtss_now(), &until_ns);
		if (!d->over)
			agent_daemon_wait(d, until_ns);
	}
	if (attempts_kill(&d->attempts, JOURNAL_KILL_MS) > 0)
		log_line(LOG_WARNING, "cannot kill some task processes; the agent will retry on its next start");
	else
		attempts_settle(&d->attempts, dtss_now());
	daemon_last(d);
	return d->status;
}
