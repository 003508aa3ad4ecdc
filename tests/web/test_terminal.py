# SPDX-License-Identifier: MIT
"""The terminal's counterparts of the live views: dtss top and dtss events."""
import fcntl
import os
import pty
import signal
import subprocess
import termios

import pytest

from cluster import BUILD, DEADLINE_S, stop, wait_for


@pytest.mark.parametrize("key, status", [(b"q", 0), (b"\x03", -signal.SIGINT)])
def test_a_key_quits_dtss_top_and_leaves_the_terminal_as_it_was(new_cluster, key, status):
    cluster = new_cluster(agents=())
    keyboard, terminal = pty.openpty()
    usual = termios.tcgetattr(terminal)

    def take_terminal():
        signal.signal(signal.SIGINT, signal.SIG_DFL)  # A background job inherits SIG_IGN.
        fcntl.ioctl(0, termios.TIOCSCTTY, 0)

    top = subprocess.Popen([BUILD / "dtss", "top", "--interval", "1h"], env=cluster.env, stdin=terminal,
                           stdout=terminal, start_new_session=True, preexec_fn=take_terminal)
    try:
        wait_for(lambda: termios.tcgetattr(terminal) != usual, "dtss top to wait for a key")
        os.write(keyboard, key)
        assert top.wait(DEADLINE_S) == status
        assert termios.tcgetattr(terminal) == usual
    finally:
        stop(top)
        os.close(keyboard)
        os.close(terminal)


def test_dtss_events_explains_a_replaced_store(new_cluster):
    cluster = new_cluster(agents=())
    cluster.submit()
    events = cluster.spawn("events", [BUILD / "dtss", "events", "-f"], stdout=subprocess.PIPE)
    try:
        assert events.stdout.readline()
        cluster.stop_scheduler()
        cluster.command[-1] = f"sqlite:{cluster.dir}/other.db"
        cluster.start_scheduler()
        assert events.wait(DEADLINE_S) == 1
    finally:
        stop(events)
    assert "event numbers are no longer valid" in (cluster.dir / "events.log").read_text()
