# SPDX-License-Identifier: MIT
"""A proxy in front of the test engine, which injects a fault into a chosen request."""
import contextlib
import json
import re
import socket
import socketserver
import threading


def copy(source, sink):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            if sink:
                sink.sendall(data)


class Proxy(socketserver.ThreadingUnixStreamServer):
    """Each fault applies once, to the next request whose first line contains the given text."""

    daemon_threads = True
    request_queue_size = 64

    def __init__(self, path, engine):
        path.unlink(missing_ok=True)
        super().__init__(str(path), None)
        self.url, self.engine, self.faults = f"unix://{path}", engine, []
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()

    def before(self, text, function):
        """Calls the function, and then forwards the request."""
        self.faults.append((text, lambda client, head: (function(), self.forward(client, head, client))))

    def hold(self, text):
        """Returns two events: the proxy sets the first when the request arrives, and then waits for the second."""
        arrived, release = threading.Event(), threading.Event()
        self.before(text, lambda: (arrived.set(), release.wait()))
        return arrived, release

    def rewrite(self, text, function):
        """Lets the function change the JSON body of the request."""
        def change(client, head):
            head, body = head.split(b"\r\n\r\n", 1)
            length = re.search(rb"Content-Length: (\d+)", head)
            while len(body) < int(length[1]):
                body += client.recv(65536)
            function(value := json.loads(body))
            body = json.dumps(value).encode()
            self.forward(client, head.replace(length[0], b"Content-Length: %d" % len(body)) + b"\r\n\r\n" + body,
                         client)

        self.faults.append((text, change))

    def lose_response(self, text):
        self.faults.append((text, lambda client, head: self.forward(client, head, None)))

    def refuse(self, text, message):
        self.respond(text, 500, {"message": message})

    def respond(self, text, status, value):
        body = json.dumps(value)
        response = f"HTTP/1.1 {status} Status\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
        self.faults.append((text, lambda client, head: (client.sendall(response), copy(client, None))))

    def forward(self, client, head, sink):
        with socket.socket(socket.AF_UNIX) as engine:
            engine.connect(str(self.engine.socket))
            engine.sendall(head.replace(b"\r\n", b"\r\nConnection: close\r\n", 1))
            threading.Thread(target=copy, args=[client, engine], daemon=True).start()
            copy(engine, sink)

    def finish_request(self, client, address):
        head = client.recv(65536)
        fault = next((f for f in self.faults if f[0].encode() in head.split(b"\r\n")[0]), None)
        if fault:
            self.faults.remove(fault)
            fault[1](client, head)
        else:
            self.forward(client, head, client)

    def close(self):
        self.shutdown()
        self.server_close()
