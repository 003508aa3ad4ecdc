# SPDX-License-Identifier: MIT
"""The terminal's counterparts of the live views: dtss top and dtss events."""
import fcntl
import os
import pty
import signal
import termios

import pytest

from harness import until


@pytest.mark.parametrize("key, status", [(b"q", 0), (b"\x03", -signal.SIGINT)])
def test_a_key_quits_dtss_top_and_leaves_the_terminal_as_it_was(new_cluster, key, status):
    cluster = new_cluster(agents=())
    keyboard, terminal = pty.openpty()
    usual = termios.tcgetattr(terminal)

    def take_terminal():
        signal.signal(signal.SIGINT, signal.SIG_DFL)  # A background job inherits SIG_IGN.
        fcntl.ioctl(0, termios.TIOCSCTTY, 0)

    for end in keyboard, terminal:
        cluster.callback(os.close, end)
    top = cluster.spawn("dtss", "top", "--interval", "1h", stdin=terminal, stdout=terminal, start_new_session=True,
                        preexec_fn=take_terminal)
    until(lambda: termios.tcgetattr(terminal) != usual, "dtss top waits for a key")
    os.write(keyboard, key)
    assert top.wait() == status
    assert termios.tcgetattr(terminal) == usual


def test_dtss_events_explains_a_replaced_store(new_cluster):
    cluster = new_cluster(agents=())
    cluster.submit()
    events = cluster.spawn("dtss", "events", "-f")
    until(events.out.read_text, "the first event")
    cluster.scheduler.kill()
    cluster.scheduler.store = f"sqlite:{cluster.dir}/other.db"
    cluster.scheduler.start()
    assert "event numbers are no longer valid" in events.finish(1)[1]
