/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLIENT_LOCAL_ADMIN_H
#define DTSS_CLIENT_LOCAL_ADMIN_H

#include "dtss/base/cli.h"

/* A command without a credential uses the admin socket of the current scheduler if it can; see common/address/admin_socket.h. */

/* Returns the Unix socket for the next request, which may also be that of --path, or NULL for TCP. The result is static. */
const struct near *local_admin_socket(const struct cli *cli);
/* Returns 1, once, if a request has used TCP and the socket exists now. A scheduler opens it only when it needs it. */
int local_admin_has_appeared(const struct cli *cli);

#endif
