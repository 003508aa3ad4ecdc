# SPDX-License-Identifier: MIT
"""Three schedulers of a deployment, each of which can be restarted with either release."""
import contextlib

from deployment import ADMIN
from harness import Client, has, until

SETTLE_S = 10  # GATE_SETTLE_MS: the marker of a release is written this long after the last older member has left.
FINAL = "is final"  # The leader logs this when it has written the marker.


class Cluster:
    def __init__(self, site):
        self.site, self.members, self.builds = site, {}, {}
        self.urls = ["http://" + site.address(number) for number in range(3)]
        site.env["DTSS_URL"] = ",".join(self.urls)

    def options(self, number):
        if self.site.kind == "redis":
            return ["--state-dir", f"replica{number}"]
        join = self.site.kind == "raft" and self.members
        return ["--join", self.urls[next(other for other in self.members if other != number)]] if join else []

    def restart(self, number, build):
        if number in self.members:
            self.members.pop(number).close()
        member = contextlib.ExitStack()
        member.enter_context(self.site.scheduler(build, number, None, *self.options(number)))
        self.members[number], self.builds[number] = member, build
        until(self.settled, "one member leads, and the others follow it")

    def settled(self):
        views = [self.site.get(self.urls[number], "cluster") or {} for number in self.members]
        return all(sorted(m["state"] for m in view.get("members", ())) == ["leading"] + ["standby"] * (len(views) - 1)
                   and all(m["role"] != "joining" for m in view.get("raft_members", ())) for view in views)

    def leader(self) -> str:
        clients = [Client(self.urls[number], self.site, ADMIN) for number in self.members]
        return until(lambda: [client.url for client in clients if client.leads()], "a member leads")[0]

    def logged(self) -> str:
        return "".join(self.site.read(f"dtssd{number}.log") for number in range(3))

    def check_lock_out(self, old):
        """Wait for the marker of today's release. Then stop member 2, which must not start with the old release."""
        until(lambda: FINAL in self.logged(), "the upgrade is final")
        self.members.pop(2).close()
        log = self.site.member(old, 2, None, *self.options(2)).fails()
        # A replica that had applied the marker before its member stopped is refused when it is opened.
        is_replica_refused = self.site.kind != "postgres" and "the store has format 6" in log
        if not is_replica_refused:
            has(log, "the data was written by a newer version")

    def close(self):
        for member in self.members.values():
            member.close()
