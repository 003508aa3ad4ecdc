# SPDX-License-Identifier: MIT
"""Take a cluster from dtss cluster init through ten years. No program is restarted before the end."""

import os
import re
import shlex
import ssl
import tempfile
from pathlib import Path

from harness import BUILD, SOURCE, MovingClock, Scheduler, Site, blocks, require, same, session, source, until

STEP_DAYS = 30  # The timer runs daily, which only gives it more chances within the last 60 days.
JOB_STEPS = 3
REPLACEMENT_DAY = 3060  # in the ninth year
LAST_DAY = 3690  # The first CA has expired.


def timer_command() -> str:
    return re.search(r"^ExecStart=/usr/bin/(.*)$", (SOURCE / "pkgconfig/deb/dtss-renew.service").read_text(), re.M)[1]


def replace_ca(site: Site, agent_pid: int, check) -> None:
    """Run the commands of the guide, with this test's paths. check() runs after each block."""
    section = source("guide/production.md").split("### Replace the CA\n")[1].split("\n## ")[0]
    local = {"sched.example.org": "127.0.0.1", "/etc/dtss": "config/dtss", "/var/lib/dtss-agent": "agent",
             "systemctl reload dtss-agent": f"kill -HUP {agent_pid}", "sudo ": "", "scp ": "cp ",
             "node1.example.org:": ""}
    same(len(blocks(section)), 4)
    for block in blocks(section):
        for text, here in local.items():
            block = block.replace(text, here)
        commands = session(re.sub(r"(?m)^\[\w+\]", "", block))
        require(commands, f"this block is not a shell session:\n{block}")
        for command, _ in commands:
            site.shell(command)
        check()


def measure(site: Site, processes) -> dict[str, int]:
    """Tasks are not counted, because retention distrusts the clock for an hour after each jump."""
    files = [path for name in ("config", "state", "agent") for path in Path(name).rglob("*") if path.is_file()]
    figures = {"files": len(files), "workers": len(site.shell("dtss workers").stdout.splitlines())}
    for name, process in processes.items():
        figures[f"{name} KiB"] = int(re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{process.pid}/status").read_text())[1])
        figures[f"{name} descriptors"] = len(os.listdir(f"/proc/{process.pid}/fd"))
    return figures


def age(site: Site, clock: MovingClock) -> None:
    def run_job() -> None:
        site.shell("dtss run -- echo hello", "hello\n")

    def wait_for_certificate() -> None:
        until(lambda: ssl.get_server_certificate(("127.0.0.1", port)) == site.read("config/dtss/server.pem"),
              "the scheduler loads its certificate")

    port = site.reserve_port()
    site.shell(f"dtss cluster init --host 127.0.0.1 --port {port}")
    # The only change is to listen on loopback.
    scheduler = Scheduler(None, Path("config/dtss/dtssd.conf"), site=site, name="dtssd", port=port)
    command = [*shlex.split(site.shell("dtss cluster invite").stdout), "--work-dir", "agent", "--allow-root"]
    agent = site.spawn(*command, log="agent").prints("registered with the scheduler")
    processes, renewals = {"dtssd": scheduler.process, "agent": agent}, 0
    for step, day in enumerate(range(0, LAST_DAY + 1, STEP_DAYS)):
        clock.set(day)
        renewals += site.shell(timer_command()).stdout.startswith("renewed")
        if day == REPLACEMENT_DAY:
            replace_ca(site, agent.pid, run_job)
        clock.set(day + 1 / 24)
        wait_for_certificate()
        if step % JOB_STEPS == 0:
            run_job()
        if day == 2 * 360:
            early = measure(site, processes)
    late = measure(site, processes)
    print(f"cluster: {renewals} renewals; in year 2: {early}; in year 11: {late}")
    for name, value in late.items():
        slack = 2048 if name.endswith("KiB") else 0 if name == "workers" else 4
        require(value <= early[name] + slack, f"{name} grew from {early[name]} to {value}")
    require("the scheduler's" not in scheduler.log(), "the certificate came close to its expiry")
    require("certificate" not in agent.log(), agent.log())
    same(site.shell(timer_command()).stderr, "")
    scheduler.stop()  # The agent must then verify the certificate again.
    scheduler.start()
    run_job()
    agent.stop()
    site.spawn(*command, log="agent")  # Its invitation has only the first CA.
    run_job()


def main() -> None:
    with tempfile.TemporaryDirectory(prefix="dtss-ageing-") as directory:
        os.chdir(directory)
        clock = MovingClock()
        env = {name: value for name, value in os.environ.items() if not name.startswith("DTSS_")}
        env.update(clock.env, PATH=f"{BUILD}:{env['PATH']}", HOME=directory, XDG_CONFIG_HOME=f"{directory}/config",
                   XDG_STATE_HOME=f"{directory}/state")
        with Site(env=env) as site:
            age(site, clock)


if __name__ == "__main__":
    main()
