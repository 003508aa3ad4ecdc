/* SPDX-License-Identifier: MIT */
#ifndef AGENT_DAEMON_H
#define AGENT_DAEMON_H

#include <signal.h>
#include <stdint.h>
#include <dtss.h>
#include "common/agent_headers.h"
#include "common/files.h"
#include "dtss-agent/attempt/attempt.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/container/containers.h"
#include "dtss-agent/daemon/boot.h"
#include "dtss-agent/daemon/reexec/reexec.h"
#include "dtss-agent/exec/orphan_guard.h"
#include "dtss-agent/filewatch/watches.h"
#include "dtss-agent/machine/machine.h"
#include "dtss-agent/net/finder.h"

/* What the command line said. */
struct settings {
	struct command_line command;
	const char *server;
	const char *name;
	int has_default_name; /* 1: name is the host's */
	const char *address;
	const char *tags[DTSS_WORKER_TAGS_MAX];
	size_t tag_count;
	struct dtss_queue_tags queues; /* none: all queues */
	char *queue_lists;             /* the values of all --queues options */
	struct machine machine;
	uint32_t slots; /* 0: one for each usable CPU */
	uint32_t prefetch;
	uint64_t grace_ms, file_quiet_ms;
	int64_t cache_bytes, kept_bytes;
	const char *path;
	const char *state_home;
	const char *secrets_dir; /* NULL: none */
	const char *user;
	char *users;            /* more, whom tasks may name */
	const char *users_file; /* and more, or NULL */
	int allow_root;
	int allow_shared_secrets;
	int enforce;
	struct container_options containers;
	int poll_only;
	int retries_tls;
	int installs;
	int uses_defaults;            /* 1: --install discards the options of the last installation */
	struct service_option *given; /* the options as typed, for --install */
	const char *token_file;
	const char *join;           /* the line of --join, or NULL */
	struct join *joined;        /* the saved join whose credentials are in use, or NULL */
	struct dtss_tls_config tls; /* ca is an absolute path, or NULL for the system's CAs */
	char *server_urls;          /* a dtss:// or dtsss:// list, converted to HTTP URLs */
	int log_json;
	const char *log_file; /* NULL: stderr */
	char *tag_lists;      /* the values of all --tags options, one per line */
	char *tag_text;
	char work_dir[PATH_LEN_MAX];
	struct token token;
};

struct agent_daemon {
	const struct settings *settings;
	struct dtss_agent *engine;
	struct dtss_transport *transport;
	struct post_client client;
	struct finder finder;
	struct post probe; /* after a TLS failure, finds out whether handshakes succeed */
	struct journal journal;
	char prefetch_tag[DTSS_TAG_LEN_MAX + 1];
	char boot_header[sizeof AGENT_BOOT_HEADER ": " + AGENT_BOOT_ID_CAP];
	char replaces[JOURNAL_ENDED_MAX][DTSS_TAG_LEN_MAX + 1]; /* tags that declare earlier agents dead, or empty */
	struct guard guard;
	struct capacity capacity;
	struct machine machine; /* as in the settings, but with the GPUs that were detected last */
	struct tool gpu_tool;
	struct cgroup_home cgroups;
	struct enforcer enforcer;
	struct reexec reexec;
	struct accounts accounts;
	struct boot boots[2]; /* for the host, and for the worker if that has another name */
	struct watches watches;
	uint64_t
		watched; /* another number when the schedules change that wait for files, by the last answer; 0: none does */
	struct containers containers;
	struct attempts attempts;
	int transfers_files;
	int signal_fd;
	int signals;            /* how often it was told to end */
	int is_urgent;          /* 1: after SIGURG, a shutdown does not wait for tasks to finish */
	uint64_t end_ns;        /* then it ends, whatever is not yet done */
	uint64_t notice_ns;     /* until when it waits for the scheduler to learn of its shutdown; 0: it does not */
	uint64_t notice_number; /* the first heartbeat that has announced the shutdown; 0: none */
	int stale;
	int over;
	int status;                         /* what to exit with */
	int link;                           /* enum agent_link, as it was told last */
	uint64_t token_stamp;               /* of the token's file, when it was last read after a rejection */
	int link_tls;                       /* 1: it was told with the cause of a TLS failure */
	uint64_t reasons[LINK_REASONS_MAX]; /* hashes of the reasons that were logged since link changed */
	size_t reason_count;
	int was_up;
	uint64_t outage_ns;    /* when the lost link deserves a warning; 0: none is due */
	uint64_t warned_epoch; /* of the scheduler whose old release was logged on this connection; 0: none */
	int disk_full;         /* 1: the scheduler has reported that, and it was logged */
	int32_t result;        /* of the last answer */
	uint64_t stood_ns;     /* how long it had stood still, as it was told last */
	uint64_t alone_ns;     /* until when work goes on without a scheduler, likewise; 0: there is one */
	uint64_t fenced;       /* attempts whose expired lease has been logged */
	struct curl_waitfd *fds;
	size_t fds_cap;
	char *worker;    /* the name in a URL */
	char *next_name; /* if not NULL, the caller restarts the agent under this name, and frees it */
	char dir[PATH_LEN_MAX];
	char ca_copy[PATH_LEN_MAX + 8]; /* the CA certificates, for tasks of other users; "": not needed */
	char *store_file;               /* the absolute path, if --server is a file */
	char last[PATH_LEN_MAX + 8];    /* the file with what the agent before this one could not report */
	uint32_t untold;                /* so much of it is not acknowledged */
};

/* 0, or the exit status after a sentence on stderr. saved is the state of the agent's previous program, or NULL. */
int agent_daemon_open(struct agent_daemon *d, const struct settings *settings, const struct state *saved);
/* Checks, without starting anything, that an agent of this name could start. A NULL name skips the journal. Returns the
 * same. */
int agent_daemon_check(const struct settings *settings, const char *name);
/*
 * Looks up the users that the settings name, and checks that the secrets are safe from them. Returns 0, or 2 after logging an error.
 * Close the accounts in either case.
 */
int agent_daemon_accounts(const struct settings *settings, struct accounts *accounts);
int agent_daemon_run(struct agent_daemon *d); /* the exit status */
/* For anything that can be waited for, but not after that time; daemon_wait.c. */
void agent_daemon_wait(struct agent_daemon *d, uint64_t until_ns);
/* Its own tags, and as whom it runs tasks. 0: there is no room for those that --users names. */
size_t agent_daemon_tags(const struct agent_daemon *d, const char *tags[DTSS_WORKER_TAGS_MAX]);
void agent_daemon_close(struct agent_daemon *d);

#endif
