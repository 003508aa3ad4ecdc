# SPDX-License-Identifier: MIT
"""Usage: cli_relay.py URL exit|stall. Relays to a scheduler, until the first request after one block of data."""
import http.client
import http.server
import os
import sys
import threading
from pathlib import Path


class Relay(http.server.BaseHTTPRequestHandler):
    blocks = 0

    def do_GET(self):
        Relay.blocks += self.command == "POST" and "/blocks/" in self.path
        if Relay.blocks > 1 or "block=2" in self.path:
            Path("struck").touch()
            if sys.argv[2] == "exit":
                os._exit(0)
            threading.Event().wait()
        upstream = http.client.HTTPConnection(sys.argv[1].split("//")[1])
        upstream.request(self.command, self.path, self.rfile.read(int(self.headers.get("Content-Length", 0))))
        response = upstream.getresponse()
        body = response.read()
        self.send_response(response.status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Relay)
print(f"http://127.0.0.1:{server.server_port}", flush=True)
server.serve_forever()
