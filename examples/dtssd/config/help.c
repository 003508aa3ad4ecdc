/* SPDX-License-Identifier: MIT */
#include "dtssd/config/help.h"

const struct option_group help_groups[] = {
	{ "Network and access", "listen token-file open-loopback" },
	{ "TLS, see dtss_security(7)", "tls-cert tls-key tls-client-ca tls-ca" },
	{ "Storage", "store store-schema state-dir trace for" },
	{ "High availability, see dtss_cluster(7) and dtss_raft(7)", "advertise join join-token-file" },
	{ "Scaling out, see dtss_cells(7)", "cell" },
	{ "Configuration and logging", "config log-format log-file" },
	{ NULL, NULL },
};

const struct option_example help_examples[] = {
	{ "Try a scheduler on a free port, with nothing saved to disk", "dtssd --listen 127.0.0.1:0 --store memory" },
	{ "Create a token and accept clients and agents from other machines",
	  "(umask 077; head -c 32 /dev/urandom | base64 >token)\n"
	  "dtssd --listen 0.0.0.0:8080 --token-file token --store sqlite:dtssd.db" },
	{ NULL, NULL },
};
