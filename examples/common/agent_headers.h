/* SPDX-License-Identifier: MIT */
#ifndef COMMON_AGENT_HEADERS_H
#define COMMON_AGENT_HEADERS_H

/* dtss-agent sends these HTTP headers with its polls. It polls every new leader before it opens a link. */
#define AGENT_BOOT_HEADER "Dtss-Boot"       /* the boot ID of its machine */
#define AGENT_EXPOSED_HEADER "Dtss-Exposed" /* present if its tasks can read its token or its client key */
#define AGENT_BOOT_ID_CAP 40

#endif
