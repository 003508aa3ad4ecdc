/* SPDX-License-Identifier: MIT */
/* The client's side of the admin socket. It is a file of its own because it needs libcurl, and dtssd does not. */
#include "common/address/admin_socket.h"

#include <string.h>
#include "common/address/url.h"
#include "common/files.h"

/* The further addresses on which a scheduler may listen if a client reaches it under a loopback name. */
static const struct {
	const char *host, *listener;
} aliases[] = {
	{ "localhost", "127.0.0.1" },
	{ "localhost", "::1" },
	{ "localhost", "0.0.0.0" },
	{ "localhost", "::" },
	{ "127.0.0.1", "0.0.0.0" },
	{ "127.0.0.1", "::" },
	{ "::1", "::" },
};

static int find_listener(const char *host, const char *port, char ret_path[PATH_LEN_MAX])
{
	char own[PATH_LEN_MAX];

	if (statedir_name(own) == 0 && admin_socket_path(own, host, port, ret_path) == 0 &&
	    admin_socket_is_live(ret_path))
		return 1;
	return admin_socket_path(ADMIN_SOCKET_SERVICE_DIR, host, port, ret_path) == 0 && admin_socket_is_live(ret_path);
}

int admin_socket_find(const char *url, char ret_path[PATH_LEN_MAX])
{
	struct url parsed;
	char *host;

	if (url_parse(&parsed, url, strlen(url)) != 0 || !parsed.port[0])
		return 0;
	host = parsed.host + (parsed.host[0] == '['); /* The socket's name has no brackets. */
	host[strcspn(host, "]")] = '\0';
	if (find_listener(host, parsed.port, ret_path))
		return 1;
	for (size_t i = 0; i < sizeof aliases / sizeof aliases[0]; i++)
		if (strcmp(host, aliases[i].host) == 0 && find_listener(aliases[i].listener, parsed.port, ret_path))
			return 1;
	return 0;
}
