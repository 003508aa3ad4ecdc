# SPDX-License-Identifier: MIT
"""A reverse proxy that answers some requests with its own HTML pages, before or after forwarding them."""
import collections
import contextlib
import http.client
import http.server
import itertools
import random
import threading

GATEWAY_STATUSES = 502, 503, 504
STATUSES = *GATEWAY_STATUSES, 500, 500, 520, 404, 403, 200
PAGE_SHARE = 0.3


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        proxy, (_, client, path) = self.server, self.path.split("/", 2)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        # A client that has never reached the scheduler takes any other status for a wrong address.
        status = proxy.random.choice(STATUSES if client in proxy.served else GATEWAY_STATUSES)
        moment = proxy.random.choice(["before", "after"]) if proxy.random.random() < PAGE_SHARE else None
        response = None if moment == "before" else self.forward("/" + path, body)
        if response and b'"leases":[{' in response[2]:
            moment = "after" if proxy.loses_lease() else None
        if response and not moment:
            proxy.served.add(client)
        else:
            proxy.pages[moment or "down"] += 1
            response = status, "text/html", b"<html><h1>Error %d</h1></html>" % status
        with contextlib.suppress(OSError):
            self.send_response(response[0])
            self.send_header("Content-Type", response[1])
            self.send_header("Content-Length", str(len(response[2])))
            self.end_headers()
            self.wfile.write(response[2])

    do_GET = do_POST

    def forward(self, path, body):
        """Return the status, the content type and the body, or None if the scheduler is down."""
        target = self.server.target
        with contextlib.closing(http.client.HTTPConnection(target.host, target.port)) as connection:
            with contextlib.suppress(OSError, http.client.HTTPException):
                connection.request(self.command, path, body or None, dict(self.headers))
                response = connection.getresponse()
                return response.status, response.getheader("Content-Type"), response.read()
        return None

    def log_message(self, *arguments):
        pass


class ErrorPages(http.server.ThreadingHTTPServer):
    """The target has a host and a port. self.pages counts the pages: "before", "after" and "down"."""

    def __init__(self, target, site, seed):
        super().__init__(("127.0.0.1", 0), Handler)
        self.target, self.random, self.pages = target, random.Random(seed), collections.Counter()
        self.clients, self.served = itertools.count(), set()
        # The job of a lost response waits for its lease to expire, so the test chooses how often that happens.
        self.leases_to_lose, self.lock = 0, threading.Lock()
        threading.Thread(target=self.serve_forever, daemon=True).start()
        site.callback(self.server_close)
        site.callback(self.shutdown)

    def new_url(self):
        """Each client process gets its own path."""
        return f"http://127.0.0.1:{self.server_port}/client-{next(self.clients)}"

    def loses_lease(self):
        with self.lock:
            loses = self.leases_to_lose > 0
            self.leases_to_lose -= loses
            return loses
