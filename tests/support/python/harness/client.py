# SPDX-License-Identifier: MIT
"""The clients of a scheduler: HTTP calls, the dtss command and agents."""
import json

from .admin import admin_path, connect_admin
from .checks import until
from .http import NO_RESPONSE, receive, send
from .process import cleanup


def start_agent(*options, site=cleanup, program="dtss-agent", allow_root=True, **how):
    """Start an agent, without waiting for it to connect. how has the options of Process."""
    return site.spawn(program, *["--allow-root"] * allow_root, *options, **how)


class Client:
    """A token of None stands for the client's own. An empty token stands for none.

    A client that has no token of its own uses the scheduler's admin socket if there is one, as dtss does.
    """

    def __init__(self, url, site=cleanup, token=None):
        self.url, self.site, self.token = url, site, token

    @property
    def link(self):
        """The address for the wrappers."""
        return self.url.replace("https", "dtsss").replace("http", "dtss")

    def choose_token(self, token):
        return self.token if token is None else token

    def send(self, path, body=None, headers=None, token=None, method=None, **options):
        """A path with a leading slash is under /api/v2. The default method is POST with a body, and GET without."""
        url = self.url + ("/api/v2" if path[0] == "/" else "/") + path
        if self.choose_token(token) is None and not {"Authorization", "Cookie"} & set(dict(headers or {})):
            options["unix"] = connect_admin(admin_path(self.url, self.site.env))
        return send(method or ("GET" if body is None else "POST"), url, body,
                    {"Connection": "close", **dict(headers or {})}, self.choose_token(token), self.site.ca, **options)

    def request(self, *arguments, **options):
        return receive(self.send(*arguments, **options))

    def call(self, path, body=None, **options):
        """Return the JSON of a response that must be successful."""
        response = self.request(path, body, **options)
        assert response.status < 300, f"{path}: {response.status} {response.text}"
        return json.loads(response.data)

    def probe(self, path, body=None, decode=json.loads, **options):
        """Return the status and the JSON. The status is 0 if there is no response."""
        try:
            response = self.request(path, body, **options)
        except NO_RESPONSE:
            return 0, {}
        return response.status, decode(response.data or b"{}")

    def leads(self):
        return self.probe("readyz", decode=bytes)[0] == 200

    def submit(self, token=None, **task):
        return self.call("/tasks", {"argv": ["true"], **task}, token=token)["id"]

    def submit_many(self, count, token=None, **task):
        """Return the ID of the first task."""
        return self.call("/tasks", [{"argv": ["true"], **task}] * count, token=token)["tasks"][0]["id"]

    def wait_state(self, task, state):
        """Return the task once it has this state."""
        return until(lambda: (view := self.call(f"/tasks/{task}"))["state"] == state and view,
                     f"task {task} is {state}")

    def events(self, query="names=1", after=0, token=None):
        """Return all stored events after a number."""
        events = []
        while lines := self.request(f"/events?after={after}&{query}", token=token).data.splitlines():
            events += map(json.loads, lines)
            after = events[-1]["seq"]
        return events

    def spawn(self, *arguments, token=None, **how):
        """Start the dtss command."""
        token = self.choose_token(token)
        return self.site.spawn("dtss", "--url", self.url, *arguments, env={"DTSS_TOKEN": token} if token else {}, **how)

    def dtss(self, *arguments, status=0, token=None):
        """Return stdout, or stderr if the status is not 0. Use spawn().finish() for both."""
        return self.spawn(*arguments, token=token).finish(status)[status != 0]

    def agent(self, name, *options, token=None, **how):
        """Start an agent. By default, its work directory has the same name."""
        if token := self.choose_token(token):
            options += ("--token-file", self.site.secret_file(f"{name}.token", token))
        if self.site.ca:
            options += ("--ca", self.site.ca)
        return start_agent("--server", self.url, "--name", name, "--work-dir", self.site.path / name, *options,
                           site=self.site, **how)
