# SPDX-License-Identifier: MIT
"""A running task survives a silence for as long as dtss_failure_model(7) says."""
import re
import threading
import time

import pytest

from harness import SOURCE, Client, Proxy, Scheduler, Site, until

MARGIN_S = 3


class Cable(Proxy):
    """Once armed, it falls silent instead of delivering the next response. That is the worst moment for an agent."""

    def __init__(self, target, site):
        self.armed, self.cut_at, self.ended = False, None, threading.Event()
        super().__init__(target, site)
        site.callback(self.ended.set)

    def allows(self, data, client, is_request):
        if self.armed and not is_request and not self.cut_at:
            self.cut_at = time.monotonic()
        return not (self.cut_at and self.ended.wait())


@pytest.mark.parametrize("row, options", [("with an ordinary lease", []), ("with a polling agent", ["--poll"])])
def test_the_manual_has_the_time_until_a_task_is_stopped(tmp_path, row, options):
    page = (SOURCE / "man/dtss_failure_model.7").read_text()
    documented = int(re.search(rf'"Silence, {row}" Ta "about (\d+) seconds"', page)[1])
    with Site(tmp_path) as site:
        server = Scheduler(site=site)
        cable = Cable(server, site)
        Client(cable.url, site).agent("one", *options)
        script = f"cd {tmp_path}; trap 'touch stopped; exit' TERM; touch started; sleep 600 & wait"
        server.submit(argv=["sh", "-c", script])
        until((tmp_path / "started").exists, "the task starts")
        time.sleep(7)  # The extra heartbeats around the start are over after two intervals.
        cable.armed = True
        until((tmp_path / "stopped").exists, "the task is stopped")
        assert abs(time.monotonic() - cable.cut_at - documented) < MARGIN_S
