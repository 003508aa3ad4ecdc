# SPDX-License-Identifier: MIT
"""The harness of the Python tests. It needs only the standard library. See "Adding a test" in dtss_hacking(7)."""
# flake8: noqa: F401
from .checks import WAIT_S, has, require, same, scenario, set_wait_limit, until
from .client import Client, start_agent
from .clock import MovingClock, fake_clock
from .distance import DelayingProxy, PostgresProxy
from .events import Stream
from .http import NO_RESPONSE, receive, request, send
from .manual import blocks, session, source, unescape
from .process import BUILD, SOURCE, Process, Site, cleanup, is_alive, main, process_state
from .proxy import Proxy
from .scheduler import Scheduler
from .servers import Postgres, nginx, postgres, redis
from .worker import scripted, start_scripted
