# SPDX-License-Identifier: MIT
"""Runs a shell script against a proxy of $DTSS_URL that refuses workflow runs.

usage: without_runs.py SCRIPT
"""
import http.client
import http.server
import json
import os
import re
import subprocess
import sys
import threading

ROUTES = re.compile(r"/api/v2/runs|.*/(workflow|rerun|mark|backfill/cancel)$")
SCHEDULER = os.environ["DTSS_URL"].split("//")[1]


class Proxy(http.server.BaseHTTPRequestHandler):
    def refusal(self, body):
        if ROUTES.match(self.path) or b'"source":' in body:
            return 400, {"code": "UNSUPPORTED", "reason": "UNSUPPORTED", "error": "runs are not available yet"}
        return None

    def serve(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        refusal = self.refusal(body)
        if refusal:
            status, data = refusal[0], json.dumps(refusal[1]).encode()
        else:
            connection = http.client.HTTPConnection(SCHEDULER)
            connection.request(self.command, self.path, body or None, dict(self.headers))
            response = connection.getresponse()
            status, data = response.status, response.read()
            connection.close()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = serve

    def log_message(self, *args):
        pass


server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy)
threading.Thread(target=server.serve_forever, daemon=True).start()
os.environ["DTSS_URL"] = "http://127.0.0.1:%d" % server.server_port
sys.exit(subprocess.call(sys.argv[1], shell=True))
