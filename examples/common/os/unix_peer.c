/* SPDX-License-Identifier: MIT */
#include "common/os/unix_peer.h"

#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

int unix_peer_of(int fd, struct unix_peer *ret_peer)
{
#ifdef __APPLE__
	socklen_t len = sizeof ret_peer->pid;
	gid_t group;

	if (getsockopt(fd, SOL_LOCAL, LOCAL_PEERPID, &ret_peer->pid, &len) != 0)
		ret_peer->pid = 0;
	return getpeereid(fd, &ret_peer->uid, &group);
#else
	struct ucred peer;
	socklen_t len = sizeof peer;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) != 0)
		return -1;
	*ret_peer = (struct unix_peer){ .uid = peer.uid, .pid = peer.pid };
	return 0;
#endif
}

/* The length of the address does not tell, because macOS pads it. An automatic name on Linux starts with a zero byte. */
int unix_peer_is_unnamed(int fd)
{
	static const struct sockaddr_un unnamed;
	struct sockaddr_un peer = { 0 };
	socklen_t len = sizeof peer;

	return getpeername(fd, (struct sockaddr *)&peer, &len) == 0 &&
	       memcmp(peer.sun_path, unnamed.sun_path, sizeof peer.sun_path) == 0;
}
