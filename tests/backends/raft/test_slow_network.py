# SPDX-License-Identifier: MIT
"""Heartbeats and renewals do not wait behind data."""
import threading
import time

from harness import Proxy, until

BYTES_PER_S = 450000  # Each follower needs over 4 s for one large request, which is longer than the lease.


class Link(Proxy):
    """Forwards to a member. All connections to that member share its bandwidth."""

    chunk = 8192

    def __init__(self, member):
        self.member, self.lock, self.free_at, self.bytes = member, threading.Lock(), 0, 0
        super().__init__(member, member.site, member.host)

    def choose_target(self):
        return until(lambda: self.member.port and self.member, "the member listens")

    def allows(self, data, client, is_request):
        if is_request:
            time.sleep(self.reserve(len(data)))
        return True

    def reserve(self, size):
        with self.lock:
            now = time.monotonic()
            self.free_at, self.bytes = max(self.free_at, now) + size / BYTES_PER_S, self.bytes + size
            return self.free_at - now


def test_a_large_request_causes_no_failover(site):
    links = [Link(site.member("lead_ms = 3000\n")) for _ in range(3)]
    for link in links:
        link.member.start("--advertise", link.url, *(("--join", links[0].url) if link is not links[0] else ()))
    members = [link.member for link in links]
    until(lambda: [m["role"] != "joining" for m in members[0].members().values()] == [True] * 3, "all members vote")
    leader = site.leader(members)
    epoch = leader.view()["epoch"]
    assert leader.churn()
    assert leader.view()["epoch"] == epoch
    assert max(link.bytes for link in links) < 3000000, "the entry was sent twice"
