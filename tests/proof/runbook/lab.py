# SPDX-License-Identifier: MIT
"""Boot Debian machines with systemd on a private network, and operate them. Call it through runbook.sh, as root:

  start DIR NAME...                  boot new machines; each has the packages in /debs, and the user "you" with sudo
  run DIR [USER@]NAME [COMMAND]      run a shell command, or a shell, as root or USER
  copy DIR FROM TO                   copy a file; each is a local path, or [USER@]NAME:PATH
  reboot DIR NAME                    shut the machine down in order, and boot it again
  cut DIR NAME                       cut its power
  boot DIR NAME                      boot it after a power cut
  stop DIR                           remove all machines, and DIR

DIR is a new directory that identifies the network. The machines reach each other as NAME and NAME.example.org, and
reach nothing else. Their disks are in memory. A power cut loses no write, because the kernel keeps running.
"""
from __future__ import annotations

import contextlib
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from harness import SOURCE, require, until

START = SOURCE / "tests/proof/packages/start.sh"
DOMAIN = "example.org"
MACHINES_MAX = 250
WAIT_S = 180  # the limit of every command and every wait
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def child_of(pid: int) -> int:
    """Return the first child of a process. Raise OSError or IndexError if there is none."""
    return int(Path(f"/proc/{pid}/task/{pid}/children").read_text().split()[0])


def is_alive(pid: int) -> bool:
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
    except OSError:
        return False


class Machine:
    """A machine of a lab. Its state is in the lab's directory, so another process can operate it too."""

    def __init__(self, lab: Lab, name: str):
        self.lab, self.name, self.host = lab, name, f"{name}.{DOMAIN}"
        self.path, self.group = lab.path / "machines" / name, lab.group / name
        require(self.path.exists(), f"there is no machine {name} in {lab.path}")
        self.number = int((self.path / "number").read_text())
        self.address = f"10.115.0.{self.number}"

    @property
    def init(self) -> int:
        """The process ID of the machine's systemd, or 0 while it is off."""
        try:
            return child_of(child_of(int((self.path / "pid").read_text())))
        except (OSError, IndexError):
            return 0

    def boot(self) -> None:
        require(not self.init, f"{self.name} is already running")
        self.lab.remove_groups(self.group)
        self.group.mkdir()
        # Process 1 in /proc is still the lab's. The fixed hardware address keeps the neighbours' ARP caches valid.
        prepare = f"""
            cp {shlex.quote(str(self.lab.path / "hosts"))} etc/hosts
            ip link add name eth0 address 02:00:00:00:00:{self.number:02x} type veth \
                peer name port{self.number} netns /proc/1/ns/net
            nsenter --net=/proc/1/ns/net ip link set dev port{self.number} master switch up
            ip address add {self.address}/24 dev eth0
            ip link set dev eth0 up"""
        command = self.lab.enter("sh", START, self.lab.root, self.group, self.path / "disk", self.lab.debs, self.name,
                                 prepare)
        with open(self.path / "log", "w") as log:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                       start_new_session=True)
        (self.path / "pid").write_text(str(process.pid))

        def has_booted() -> bool:
            require(process.poll() is None, f"{self.name} does not boot: {(self.path / 'log').read_text()}")
            # Until systemd runs, the machine's root directory may still be ours.
            return (Path(f"/proc/{self.init}/comm").read_text() == "systemd\n"
                    and self.attempt("systemctl is-system-running").stdout.strip() in ("running", "degraded"))

        until(has_booted, f"{self.name} has booted", WAIT_S, ignore=OSError)

    def cut_power(self) -> None:
        """End the machine at once. Its cable goes first, so that its peers see silence, and no closed connections."""
        self.unplug()
        if init := self.init:
            os.kill(init, signal.SIGKILL)
        self.wait_until_off()

    def shut_down(self) -> None:
        self.attempt("systemctl poweroff")  # The shutdown may kill the command.
        self.wait_until_off()
        self.unplug()

    def reboot(self) -> None:
        self.shut_down()
        self.boot()

    def unplug(self) -> None:
        subprocess.run(self.lab.enter("ip", "link", "delete", f"port{self.number}"), capture_output=True)

    def wait_until_off(self) -> None:
        pid = int((self.path / "pid").read_text())
        until(lambda: not is_alive(pid), f"{self.name} is off", WAIT_S)
        (self.path / "pid").unlink()

    def enter(self, user: str, *command: str) -> list[str]:
        """Return the command line that runs a command in the machine, in the user's home directory."""
        init = self.init
        require(init, f"{self.name} is off")
        home, path = ("/root", PATH) if user == "root" else (f"/home/{user}", "/usr/local/bin:/usr/bin:/bin")
        # A shell forks instead of nsenter, which would stop for good when a shutdown sends SIGSTOP to its child.
        return ["nsenter", "-t", str(init), "-m", "-u", "-i", "-n", "-p", "-C", "--no-fork",
                "/bin/sh", "-c", '"$@"; exit', "sh",
                "/usr/bin/setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups",
                "/usr/bin/env", "-i", "-C", home, f"HOME={home}", f"USER={user}", f"LOGNAME={user}", f"PATH={path}",
                "LANG=C.UTF-8", "TERM=dumb", "PAGER=cat", *command]

    def attempt(self, script: str, user: str = "root", input: str = "") -> subprocess.CompletedProcess[str]:
        """Run a script in a new shell, which stops at the first error. The caller checks the exit status."""
        return subprocess.run(self.enter(user, "bash", "-lec", script), input=input, capture_output=True, text=True,
                              timeout=WAIT_S, start_new_session=True)

    def run(self, script: str, user: str = "root", input: str = "") -> str:
        """Run a script that must succeed, and return its stdout without the surrounding white space."""
        result = self.attempt(script, user, input)
        require(result.returncode == 0,
                f"[{user}@{self.name}] {script}\nexited with {result.returncode}:\n{result.stdout}{result.stderr}")
        return result.stdout.strip()

    def wait_for(self, script: str, user: str = "root") -> None:
        until(lambda: self.attempt(script, user).returncode == 0, f"[{user}@{self.name}] {script}", WAIT_S)

    def read(self, path: str) -> bytes:
        return subprocess.check_output(self.enter("root", "cat", path), timeout=WAIT_S)

    def write(self, path: str, data: bytes, user: str = "root", mode: str = "644") -> None:
        """Create a file and its directory, as the user. A relative path starts in the user's home directory."""
        subprocess.run(self.enter(user, "sh", "-ec", 'mkdir -p "$(dirname "$1")"; cat >"$1"; chmod "$2" "$1"', "sh",
                                  path, mode), input=data, check=True, timeout=WAIT_S)

    def copy(self, path: str, to: Machine, target: str = "", user: str = "root") -> None:
        """Copy a file as scp would: it keeps its mode, and belongs to the receiving user."""
        to.write(target or path, self.read(path), user, self.run(f"stat -c %a {shlex.quote(path)}"))

    def add_user(self, name: str) -> None:
        self.run(f"id {name} || useradd --create-home --shell /bin/bash {name}")

    def install(self, version: str = "") -> str:
        """Install or upgrade the package dtss, by default to this checkout's version. Return the output of apt."""
        return self.run("DEBIAN_FRONTEND=noninteractive apt-get install -y -o Dpkg::Options::=--force-confold "
                        f"/debs/dtss_{version or os.environ['VERSION']}_*.deb")


class Lab:
    """A network and its machines. They are all descendants of one process, and end with it."""

    def __init__(self, path: Path):
        self.path = path
        self.root, self.debs = path / "root", path / "debs"
        self.pid = int((path / "pid").read_text())
        self.group = Path(os.readlink(path / "group"))

    @classmethod
    def create(cls, path: Path, root: Path, debs: Path, outlives_caller: bool = False) -> Lab:
        groups = re.search(r"(?m)^\S+ (\S+) cgroup2 ", Path("/proc/mounts").read_text())
        require(groups, "this machine has no control groups of version 2")
        path.mkdir(mode=0o700)
        (path / "root").symlink_to(root)
        shutil.copytree(debs, path / "debs")
        (path / "machines").mkdir()
        (path / "hosts").write_text("127.0.0.1 localhost\n")
        # The caller never closes the pipe to cat, so the lab ends when the caller does, even after SIGKILL.
        script = ("ip link add name switch type bridge; ip link set dev switch up; echo ready; exec >/dev/null 2>&1 "
                  + ("sleep infinity" if outlives_caller else "cat"))
        reader, _ = os.pipe()
        command = ["unshare", "--mount", "--net", "--pid", "--fork", "--mount-proc", "sh", "-ec", script]
        holder = subprocess.Popen(command, stdin=reader, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                  start_new_session=True)
        os.close(reader)
        line = holder.stdout.readline()
        require(line == b"ready\n", f"cannot create the network: {line.decode()}")
        group = Path(groups[1], f"dtss-lab-{holder.pid}")
        group.mkdir()
        (path / "group").symlink_to(group)
        for file in group / "cgroup.procs", path / "pid":
            file.write_text(str(child_of(holder.pid)))
        return cls(path)

    def enter(self, *command: object) -> list[str]:
        return ["nsenter", "-t", str(self.pid), "-m", "-n", "-p", *map(str, command)]

    def machines(self) -> list[Machine]:
        return [Machine(self, path.name) for path in sorted((self.path / "machines").iterdir())]

    def add(self, name: str, user: str = "you") -> Machine:
        """Boot a new machine, without the package dtss. The user may use sudo."""
        others = self.machines()
        require(re.fullmatch(r"[a-z][a-z0-9-]{0,30}", name), f"{name}: expected a host name without dots")
        require(len(others) < MACHINES_MAX, f"a lab has at most {MACHINES_MAX} machines")
        path = self.path / "machines" / name
        (path / "disk").mkdir(parents=True)
        (path / "number").write_text(str(len(others) + 1))
        subprocess.run(self.enter("mount", "-t", "tmpfs", "tmpfs", path / "disk"), check=True)
        machine = Machine(self, name)
        with open(self.path / "hosts", "a") as hosts:
            print(machine.address, machine.host, name, file=hosts)
        for other in others:
            if other.init:
                other.write("/etc/hosts", (self.path / "hosts").read_bytes())
        machine.boot()
        machine.add_user(user)
        machine.write(f"/etc/sudoers.d/{user}", f"{user} ALL=(ALL:ALL) NOPASSWD: ALL\n".encode(), mode="440")
        return machine

    def lose(self, machine: Machine) -> None:
        """Cut a machine's power for good. A new machine can then take its name, and gets another address."""
        machine.cut_power()
        machine.path.rename(machine.path.with_name(f"lost-{machine.number}"))  # It still counts for add().
        hosts = self.path / "hosts"
        hosts.write_text(hosts.read_text().replace(f"{machine.address} {machine.host} {machine.name}\n", ""))

    @staticmethod
    def remove_groups(group: Path) -> None:
        def remove() -> bool:
            for path, _, _ in os.walk(group, topdown=False):
                os.rmdir(path)
            return True

        until(remove, f"{group} is empty", WAIT_S, ignore=OSError)

    def close(self) -> None:
        # If the lab has ended, as with a reboot of this machine, its process ID may belong to another process.
        with contextlib.suppress(OSError):
            if str(self.pid) in (self.group / "cgroup.procs").read_text().split():
                os.kill(self.pid, signal.SIGKILL)
        self.remove_groups(self.group)
        shutil.rmtree(self.path)


def copy_by_hand(lab: Lab, source: str, target: str) -> None:
    (source_name, _, source), (target_name, _, target) = source.rpartition(":"), target.rpartition(":")
    if source_name:
        machine = Machine(lab, source_name.rpartition("@")[2])
        data, mode = machine.read(source), machine.run(f"stat -c %a {shlex.quote(source)}")
    else:
        data, mode = Path(source).read_bytes(), f"{os.stat(source).st_mode & 0o777:o}"
    if target_name:
        user, _, name = target_name.rpartition("@")
        Machine(lab, name).write(target, data, user or "root", mode)
    else:
        Path(target).write_bytes(data)
        os.chmod(target, int(mode, 8))


def by_hand(command: str, path: Path, arguments: list[str]) -> None:
    actions = {"reboot": Machine.reboot, "cut": Machine.cut_power, "boot": Machine.boot}
    if command == "start" and not path.exists():
        Lab.create(path, Path(os.environ["ROOT"]), Path(os.environ["DEBS"]), outlives_caller=True)
    lab = Lab(path)
    if command == "start":
        for name in arguments:
            machine = lab.add(name)
            print(machine.address, machine.host)
    elif command == "run" and arguments:
        user, _, name = arguments[0].rpartition("@")
        script = ["-c", " ".join(arguments[1:])] if arguments[1:] else []
        os.execvp("nsenter", Machine(lab, name).enter(user or "root", "bash", "-l", *script))
    elif command == "copy" and len(arguments) == 2:
        copy_by_hand(lab, *arguments)
    elif command in actions and len(arguments) == 1:
        actions[command](Machine(lab, arguments[0]))
    elif command == "stop" and not arguments:
        lab.close()
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    try:
        by_hand(sys.argv[1], Path(sys.argv[2]).resolve(), sys.argv[3:])
    except (AssertionError, OSError, subprocess.SubprocessError) as error:
        sys.exit(f"lab: {error}")
