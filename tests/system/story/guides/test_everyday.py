# SPDX-License-Identifier: MIT
"""Test the everyday command line on a terminal, beyond the path that the guide takes."""
from __future__ import annotations

import re
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

import mock_systemd
from chapters import available
from harness import has, same, scenario
from reader import Terminal

pytestmark = pytest.mark.time_limit(1800)

UP = "dtss up --listen 127.0.0.1:0 --container-engine none"
BOTH = "dtss-up-agent.service dtss-up-scheduler.service"
ACTIVE = f"systemctl --user is-active {BOTH}"
UNITS = Path(".config/systemd/user")


@pytest.fixture
def t() -> Iterator[Terminal]:
    with Terminal() as terminal:
        terminal.expect(mock_systemd.install())
        yield terminal


def use_awkward_paths(t: Terminal) -> None:
    t.expect("""bin=$HOME/'my 100%h bin' && mkdir "$bin" && cp "$DTSS_BUILD/dtss" "$bin" && PATH=$bin:$PATH &&
        ln -s "$DTSS_BUILD/dtssd" "$DTSS_BUILD/dtss-agent" "$bin" && export XDG_STATE_HOME=$HOME/'a %u $state'""")


@scenario
def reboot(t: Terminal) -> None:
    use_awkward_paths(t)
    has(t.expect(f"{UP} --slots 3 --install").out, "3 slots", "loginctl enable-linger")
    if available(shutil.which("systemd-analyze"), "systemd-analyze"):
        t.expect(f"XDG_RUNTIME_DIR=$HOME/mock systemd-analyze --user --man=no verify {UNITS}/*.service 2>&1", "")
    t.expect("""dtss submit --hold --no-env -- sh -c 'echo "$DTSS_UP_UNIT$PATH"'""")
    t.expect(f"systemctl --user stop {BOTH} && systemctl --user start default.target && {ACTIVE}")
    t.expect("dtss release 1 && dtss wait 1 && dtss logs 1 | cut -d : -f 1", f"{Path.cwd()}/my 100%h bin\n")
    pids = t.expect("cat mock/*.pid").out
    has(t.expect("loginctl enable-linger && dtss up --install").out, "3 slots", "lingering is on")
    t.expect("cat mock/*.pid", pids)
    has(t.expect("dtss down").err, "--uninstall")
    t.expect(ACTIVE, status=3)
    has(t.expect("dtss up --slots many", status=1).err, "dtss-agent failed to start")
    has(t.expect(f"dtss up --tags new && {ACTIVE}").out, "3 slots")
    t.expect("dtss workers | cut -f 5", "new\n")
    t.expect("dtss up --uninstall --slots 1", status=2)
    t.expect("dtss up --uninstall")
    same(list(UNITS.rglob("dtss*")), [])
    has(t.expect("dtss up --uninstall && dtss down").out, "no units", "no scheduler")
    t.expect("dtss up >&2 && dtss ls --columns state", "succeeded\n")


@scenario
def already_up(t: Terminal) -> None:
    address = t.expect(UP).out
    t.expect("mkfifo go && dtss submit -- cat go && exec 7>go")
    has(t.expect("dtss up --install --slots 77", status=1).err, "dtss down first")
    same(list(UNITS.rglob("dtss*")), [])
    has(t.expect("dtss up --install").err, "tasks are running")
    t.expect("exec 7>&- && dtss wait 1 && dtss ls --columns tries", "1\n")
    has(t.expect(f"dtss up --install && {ACTIVE} && dtss run -- true && dtss up").out[-len(address):], address)


@scenario
def foreign_units(t: Terminal) -> None:
    t.expect(f"{UP} --install --slots many", status=1)
    same(list(UNITS.rglob("dtss*")), [])
    has(t.expect(f"""XDG_STATE_HOME="$HOME/it's" {UP} --install""", status=1).err, "contains a quote")
    t.expect(f"{UP} --install && XDG_STATE_HOME=$HOME/other dtss down")
    unit = UNITS / "dtss-up-agent.service"
    ours = unit.read_text()
    for text, prefix, message in ((ours + "# mine\n", "", "was edited"), ("[Service]\n", "", "was not installed"),
                                  (ours, "XDG_STATE_HOME=$HOME/other", "was not installed")):
        unit.write_text(text)
        for option in ("--install", "--uninstall"):
            has(t.expect(f"{prefix} dtss up {option}", status=1).err, message)
            same(unit.read_text(), text)
    t.expect(f"{ACTIVE} && dtss down && touch mock/absent")
    has(t.expect("dtss up").err, "outside their units")


@scenario
def unmounted_store(t: Terminal) -> None:
    t.expect(f"export XDG_STATE_HOME=$HOME/volume && {UP} --install && dtss submit --hold -- true && dtss down")
    t.expect("mv volume elsewhere")
    has(t.expect("systemctl --user start default.target", status=1).err, "dtssd.db is missing", "mount its volume")
    t.expect("dtss up", status=1)
    t.expect("test ! -e volume/dtss/dtssd.db && rm -r volume && mv elsewhere volume")
    t.expect("systemctl --user start default.target && dtss ls --columns state", "held\n")


@scenario
def failed_install(t: Terminal) -> None:
    address = t.expect(UP).out
    for broken in "enable|disable", "restart dtss-up-scheduler", "restart dtss-up-agent":
        Path("mock/broken").write_text(broken)
        t.expect("dtss up --install", status=1)
        same(list(UNITS.rglob("dtss*")), [])
        t.expect("dtss run -- true && dtss up", address)
    t.expect("rm mock/broken && dtss up --install")
    before = {path: path.read_text() for path in UNITS.rglob("dtss*")}
    Path("mock/broken").write_text("enable")
    t.expect("DOCKER_HOST=unix://$HOME/engine dtss up --install", status=1)
    same({path: path.read_text() for path in UNITS.rglob("dtss*")}, before)
    t.expect(f"{ACTIVE} && dtss up", address)


BOOT = """await() { until eval "$1"; do sleep 0.02; done; }
ip link set lo up && cat /proc/sys/kernel/random/uuid >boot && mount --bind boot /proc/sys/kernel/random/boot_id
dtssd 2>>dtssd.log >/dev/null &
await 'dtss ls >/dev/null 2>&1'
dtss-agent --allow-root --slots 2 --grace 600 2>agent.log &
await 'grep -qs "registered with" agent.log' && dtss run -- true
eval "$1"
"""
STUBBORN = "trap 'echo >>signals' TERM; echo >>starts; while :; do sleep 0.02; done"


@scenario
def short_shutdown(t: Terminal) -> None:
    """Each boot has its own ID and process namespace, whose end kills the agent while it still waits for its task."""
    unshare = "unshare --net --pid --fork --kill-child --mount-proc"
    if not available(subprocess.run(f"{unshare} true", shell=True, capture_output=True).returncode == 0, "root"):
        return

    def boot(script: str) -> str:
        Path("script").write_text(script)
        t.expect(f"rm -f agent.log && {unshare} sh boot.sh '. ./script'")
        return Path("agent.log").read_text()

    Path("boot.sh").write_text(BOOT)
    Path("stubborn").write_text(STUBBORN)
    t.expect("touch starts signals")
    boot("dtss submit --hold -- sh stubborn && kill $! && wait $!")
    for count, signals in enumerate(["URG TERM", "TERM URG", "URG TERM"], 1):
        log = boot(f"""dtss release 2; await '[ $(wc -l <starts) = {count} ]'
            for name in {signals}; do kill -s $name $!; done; await '[ $(wc -l <signals) = {count} ]'""")
        assert "name conflict" not in log, log
    assert "name conflict" not in boot("await '[ $(wc -l <starts) = 4 ]'; dtss show --json 2 >task.json")
    same(Path("task.json").read_text().count("killed while shutting down"), 3)
    assert "name conflict" in boot(":")  # Without an announced stop, the disk may be a clone of a running machine.


@scenario
def no_systemd(t: Terminal) -> None:
    use_awkward_paths(t)
    line = t.expect(f"touch mock/absent && {UP} --slots 3 --install", status=1).out.split("\n@reboot ")[1]
    assert not UNITS.exists() and not re.search(r"(?<!\\)%", line)
    Path("boot").write_text(line.replace("\\%", "%"))
    has(t.expect("dtss down && env -i sh boot").out, "3 slots")
    Path("tab").write_text("@reboot " + line)
    t.run("dtss schedule import tab")
    t.expect("dtss schedule ls", "")


@scenario
def habits(t: Terminal) -> None:
    t.expect(f"{UP} && for i in 1 2 3 4 5; do dtss submit --in 5min --timeout 1min30sec -- true; done")
    t.expect("dtss priority 2-3 -7 >&2 && dtss ls --columns priority | grep -c 7", "2\n")
    t.expect("dtss submit --hold --group 1-5 -- true && dtss cancel 1-5 2-4")
    t.expect("dtss ls --state cancelled --columns id", "2\n3\n4\n6\n")
    for bad in ("5-1", "1-10001", "1-6000 1-6000"):
        has(t.expect(f"dtss cancel 1 {bad}", status=2).err, "invalid range")
    t.expect('. "$DTSS_SOURCE/examples/dtss/completion.bash" && _dtss_operands cancel', "1\n5\n")
    has(t.expect("dtss show 1").out, "here_boot", " 90000\n")
    assert "here_" not in t.type("dtss show 1")[1]
    name = "nightly-backup-of-the-photo-library-to-the-second-disk"
    t.expect(f"dtss schedule add {name} --every 1d -- echo {name}")
    has(t.type("dtss schedule ls")[1], name + "  ")
    version = t.expect("dtss --version").out.split()[-1].rpartition(".")[0]
    for command in ("dtss workers ls", "dtss cluster status"):
        has(t.type(command)[1], "  VERSION\n", f"  {version}\n")


@scenario
def missing_programs(t: Terminal) -> None:
    t.expect(f"{UP} && mkdir sub && cd sub && touch alert")
    add, edit = "dtss schedule add s --every 1d", "dtss schedule edit s"
    has(t.expect(f"{add} -- ./bakup", status=1).err, '"./bakup" will run in')
    t.expect(f"{add} -- true")
    for command in (f"{edit} -- ./typo", f"{edit} -- sh -c './typo x'", f"{edit} --notify-run ./typo -- true",
                    "dtss submit --hold --notify-run './typo x' true",
                    "echo true | dtss submit --hold --notify-run ./typo --lines -"):
        has(t.expect(command, status=1).err, '"./typo', f"will run in {Path.cwd()}/sub,")
    for options in ("--notify-run ./alert -- ./alert", "-- sh -c 'make && ./built'",
                    "--allow no_worker --on other --cwd / -- ./remote"):
        same(t.expect(f"{edit} {options}").err, "")
    Path("sub/tab").write_text(f"HOME={Path.cwd()}\n0 0 29 2 * ./job\n")
    has(t.expect("dtss schedule import tab", status=1).err, f'"./job" will run in {Path.cwd()},')
    t.expect("touch ../job && dtss schedule import tab")
    edit = "dtss schedule edit $(dtss schedule ls | cut -f 1 | grep ^job) --notify-run"
    has(t.expect(f"{edit} ./alert", status=1).err, f'"./alert" will run in {Path.cwd()},')
    same(t.expect(f"""{edit} "'$PWD/alert'" """).err, "")


@scenario
def advice(t: Terminal) -> None:
    t.expect(f"{UP} && dtss queue pause default && dtss submit --array 1-9 --max-active 1 true")
    has(t.expect("dtss priority '1[7]' 5", status=1).err, "--max-active", "dtss priority 1 N")
    has(t.expect("dtss cancel 1; dtss wait 1; dtss priority '1[7]' 5", status=1).err, "does not exist; see")
    has(t.expect("dtss submit echo ::: a b", status=1).err, "dtss submit --each")
    same(t.expect("dtss submit nice parallel echo ::: a b").err, "")
    same(t.expect("dtss queue set new --concurrency 2").err, "")
    same(t.expect("dtss schedule add s --every 1d -- true && dtss schedule pause s").err, "")
    has(t.expect("dtss schedule edit s --expect 26h && dtss schedule pause s").err, "reports nothing")
