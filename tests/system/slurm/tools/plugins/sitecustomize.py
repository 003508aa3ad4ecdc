# SPDX-License-Identifier: MIT
"""Some tools ask public services for their own address. Refuse such a call before it reaches the kernel."""
import errno
import sys

LOCAL = ("10.0.0.", "127.", "0.0.0.0", "::", "localhost", "ws")


def refuse_other_hosts(event, arguments):
    if event in ("socket.connect", "socket.sendto") and isinstance(arguments[1], tuple):
        host = arguments[1][0]
    elif event in ("socket.getaddrinfo", "socket.gethostbyname"):
        host = arguments[0]
    else:
        return
    host = host.decode() if isinstance(host, bytes) else host
    if host and not host.startswith(LOCAL):
        raise OSError(errno.ENETUNREACH, f"{host} is outside the test's network")


sys.addaudithook(refuse_other_hosts)
