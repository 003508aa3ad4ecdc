# SPDX-License-Identifier: MIT
"""HTTP requests that use no proxy and follow no redirect."""
import http.client
import json
import socket
import ssl
from collections import namedtuple

from .checks import wait_limit

NO_RESPONSE = OSError, http.client.HTTPException


class Response(namedtuple("Response", "status headers data")):
    @property
    def text(self):
        return self.data.decode()

    @property
    def value(self):
        """The parsed body if it is JSON, and otherwise its bytes."""
        return json.loads(self.data) if self.headers.get_content_type() == "application/json" else self.data


def send(method, url, body=None, headers=None, token=None, ca=None, seconds=None, buffer=None, unix=None):
    """Send a request, and return its connection. A dict or a list is sent as JSON. buffer sets SO_RCVBUF.

    unix is a connected Unix socket to use in place of TCP.
    """
    scheme, _, address, *path = url.split("/", 3)
    headers, seconds = dict(headers or {}), seconds or wait_limit()
    if unix:
        connection = http.client.HTTPConnection("localhost", timeout=seconds)
        connection.sock = unix
        unix.settimeout(seconds)
    elif scheme == "https:":
        context = ssl.create_default_context(cafile=ca)
        connection = http.client.HTTPSConnection(address, timeout=seconds, context=context)
    else:
        connection = http.client.HTTPConnection(address, timeout=seconds)
    if buffer and not unix:
        connection.sock = socket.socket()
        connection.sock.settimeout(seconds)
        connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer)
        connection.sock.connect((connection.host, connection.port))
    if isinstance(body, (dict, list)):
        body, headers = json.dumps(body), {"Content-Type": "application/json", **headers}
    if token:
        headers["Authorization"] = f"Bearer {token}"
    connection.request(method, "/" + "".join(path), body, headers)
    return connection


def receive(connection):
    """Read the whole response, and close the connection."""
    try:
        response = connection.getresponse()
        return Response(response.status, response.headers, response.read())
    finally:
        connection.close()


def request(*arguments, **options):
    """Return the response, whatever its status. The parameters are those of send()."""
    return receive(send(*arguments, **options))
