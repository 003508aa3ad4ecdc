# SPDX-License-Identifier: MIT
"""A TCP proxy on loopback, whose subclasses delay, drop or redirect traffic."""
import contextlib
import socket
import threading

from .process import cleanup


def shut_down(end, how=socket.SHUT_RDWR):
    with contextlib.suppress(OSError):
        end.shutdown(how)


class Proxy:
    """The target is an object with a host and a port. Each direction of each connection has its own thread."""

    chunk = 65536

    def __init__(self, target, site=cleanup, host="127.0.0.1"):
        self.target, self.sockets, self.connections = target, [], 0
        self.is_closed = False
        self.listener = socket.create_server((host, 0))
        self.host, self.port = self.listener.getsockname()
        self.url = f"http://{self.host}:{self.port}"
        site.callback(self.close)
        threading.Thread(target=self.accept, daemon=True).start()

    def choose_target(self):
        return self.target

    def allows(self, data, client, is_request):
        """Decide whether to forward this data; False ends this direction of the connection. It may block."""
        return True

    def accept(self):
        with self.listener, contextlib.suppress(OSError):
            while True:
                client, target = self.listener.accept()[0], self.choose_target()
                try:
                    server = socket.create_connection((target.host, target.port))
                except OSError:
                    client.close()
                    continue
                self.sockets += [client, server]
                self.connections += 1
                threading.Thread(target=self.serve, args=(client, server), daemon=True).start()

    def serve(self, client, server):
        with client, server:
            responses = threading.Thread(target=self.copy, args=(server, client, client), daemon=True)
            responses.start()
            self.copy(client, server, client)
            responses.join()

    def copy(self, source, sink, client):
        try:
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while (data := source.recv(self.chunk)) and self.allows(data, client, source is client):
                if self.is_closed:  # A client whose connection has broken must not get through on another one.
                    break
                sink.sendall(data)
            shut_down(sink, socket.SHUT_WR)
        except OSError:
            shut_down(sink)

    def cut(self):
        """Break all connections."""
        broken, self.sockets = self.sockets, []
        for end in broken:
            shut_down(end)

    def close(self):
        self.is_closed = True
        shut_down(self.listener)
        self.cut()
