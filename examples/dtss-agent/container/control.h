/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_CONTROL_H
#define AGENT_CONTAINER_CONTROL_H

#include "dtss-agent/container/init/protocol.h"
#include "dtss-agent/container/volume.h"
#include "dtss-agent/exec/spawn.h"

/* The agent's end of the connection to dtss-init; see init/protocol.h. */
struct control {
	int fd;       /* the listening socket, then the connection; -1: closed */
	int epoll_fd; /* watches fd, with a pointer to ready */
	int ready;
	char *path; /* of the socket, while it listens */
};

/* Defaults for the task's environment; see INIT_USER and INIT_HOME. */
struct control_login {
	const char *user;
	const char *home; /* NULL: HOME stays as it is */
};

/* Listens in the directory place, for the account alone. Returns 0 or a positive errno. */
int control_listen(struct control *control, const char *place, const struct account *account, int epoll_fd);
/*
 * Returns 0 and the process, which is 0 if it is outside the agent's PID namespace. EAGAIN: nobody has connected. EPERM: the
 * process does not have exactly the account's IDs. In a rootless container, the groups are not compared.
 */
int control_accept(struct control *control, const struct account *account, int rootless, pid_t *ret_pid);
/* Watches a connection that the agent's previous program has passed on. Returns 0 or a positive errno. */
int control_resume(struct control *control, int epoll_fd);
/* Drops a connection that comes at the wrong time, from a container whose start has been given up. */
void control_turn_away(struct control *control);
/* Sends the task. It uses argv, envp, cwd, awaits_session, in and out of spawn. Returns 0 or a positive errno. */
int control_run(struct control *control, const struct spawn *spawn, const struct volumes *volumes,
		const struct control_login *login);
void control_terminate(const struct control *control);
/* Makes dtss-init exit. The connection stays readable until it has. */
void control_hang_up(const struct control *control);
/* Returns 1 and the next report, or 0. At the end of the connection, it closes the control. */
int control_receive(struct control *control, struct init_report *ret_report);
void control_close(struct control *control);

#endif
