/* SPDX-License-Identifier: MIT */
#ifndef AGENT_ONLINE_H
#define AGENT_ONLINE_H

/*
 * The installed service tells dtss-agent --install that it is online by creating the file that this variable names. The file is
 * in the service's runtime directory, which systemd removes at each stop, so it never describes an earlier process.
 */
#define ONLINE_VARIABLE "DTSS_AGENT_ONLINE_FILE"

/* Creates or removes the file when the state has changed. Does nothing without the variable, and logs a failure. */
void online_report(int is_online);

#endif
