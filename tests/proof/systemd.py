# SPDX-License-Identifier: MIT
"""Boot systemd with logind and a user manager in private namespaces, and use dtss up --install there.

The machine's root is a temporary directory. Of the host it sees only /usr and the kernel's settings, both read-only,
and the control groups below its own. It has its own users, and only the units in UNITS.
"""
from __future__ import annotations

import os
import re
import shutil
import subprocess
import tempfile
import uuid
from pathlib import Path

from harness import BUILD, has, require, same, until

UID = 61001
UNITS = """dbus.service dbus.socket systemd-logind.service systemd-journald.service systemd-journald.socket
    user@.service user-runtime-dir@.service user.slice shutdown.target umount.target final.target reboot.target
    systemd-reboot.service"""
FILES = {
    "etc/passwd": f"root:x:0:0::/:/bin/sh\nmessagebus:x:100:100::/:/bin/false\nann:x:{UID}:{UID}::/home/ann:/bin/sh\n",
    "etc/group": f"root:x:0:\nmessagebus:x:100:\nann:x:{UID}:\n",
    "etc/hosts": "127.0.0.1 localhost box\n",
    "etc/machine-id": uuid.uuid4().hex + "\n",
    "etc/pam.d/systemd-user": "account required pam_permit.so\nsession required pam_permit.so\n"
                              "session optional pam_systemd.so\n",
    "units/sysinit.target": "[Unit]\nWants=systemd-journald.service\nAfter=systemd-journald.service\n",
    "units/basic.target": "[Unit]\n",
    "units/default.target": "[Unit]\nWants=dbus.service systemd-logind.service\nAllowIsolate=yes\n",
    "units/user@.service.d/ubuntu.conf": "[Service]\nTimeoutStopSec=5\n",
    "home/ann/stubborn": "trap 'echo >>signals' TERM; echo >>starts; until [ -e end ]; do sleep 0.05; done\n",
}
# Every step must succeed before systemd starts, and "sh -e" ignores a failure before "&&".
BOOT = """
mount --bind . .; cd "$PWD"; hostname box; ip link set lo up
mount --bind -o ro /usr usr; mount --bind units usr/lib/systemd/system
mount -t tmpfs tmpfs usr/lib/systemd/system-generators
mount -t proc proc proc; mount --bind -o ro proc/sys proc/sys
cat proc/sys/kernel/random/uuid >boot_id; mount --bind boot_id proc/sys/kernel/random/boot_id
mount -t sysfs -o ro sysfs sys; mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs run; mount -t tmpfs -o mode=755 tmpfs dev
for name in null zero random urandom; do touch dev/$name; mount --bind /dev/$name dev/$name; done
pivot_root . old; umount -l old
exec env -i container=proof setpriv --bounding-set -sys_boot,-sys_module,-sys_time,-sys_rawio,-mknod,-syslog \\
    /lib/systemd/systemd --log-target=journal
"""
IN_GROUP = ["sh", "-c", 'echo 0 >"$0/cgroup.procs" && exec "$@"']
ACTIVE = "systemctl --user is-active dtss-up-scheduler && systemctl --user is-active dtss-up-agent"
NO_UNITS = "! find . -name 'dtss-up-*.service*' ! -type d | grep ."


class Machine:
    def __init__(self, root: Path, group: Path) -> None:
        self.root, self.group, self.boots = root, group, 0
        self.process: subprocess.Popen[bytes] | None = None
        root.chmod(0o755)
        for name in "usr proc sys run dev old tmp var/lib opt".split():
            (root / name).mkdir(parents=True)
        for name in "bin", "sbin", "lib", "lib64":
            (root / name).symlink_to(f"usr/{name}")
        (root / "var/run").symlink_to("/run")
        (root / "tmp").chmod(0o1777)
        for name, text in FILES.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        os.chown(root / "home/ann", UID, UID)
        for name in UNITS.split():
            shutil.copy(f"/usr/lib/systemd/system/{name}", root / "units")
        for name in "dtss", "dtssd", "dtss-agent":
            shutil.copy(BUILD / name, root / "opt")
            libraries = subprocess.run(["ldd", BUILD / name], capture_output=True, text=True, check=True).stdout
            require(not re.search(r"=> (?!/lib|/usr/)", libraries), f"a library is outside /usr:\n{libraries}")

    def boot(self) -> None:
        self.boots += 1
        self.process = subprocess.Popen(
            [*IN_GROUP, self.group, "unshare", "--mount", "--pid", "--net", "--uts", "--ipc", "--cgroup", "--fork",
             "--kill-child", "sh", "-ec", BOOT],
            cwd=self.root, stdin=subprocess.DEVNULL, start_new_session=True)
        until(self.has_booted, "systemd has started")
        self.wait("systemctl is-active systemd-logind", 0)

    def has_booted(self) -> bool:
        """No command may enter the namespaces earlier, because it would still see the host's files."""
        assert self.process and self.process.poll() is None, "the machine has stopped"
        self.init = Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().strip()
        return bool(self.init) and Path(f"/proc/{self.init}/comm").read_text() == "systemd\n"

    def attempt(self, script: str, uid: int = UID) -> subprocess.CompletedProcess[str]:
        enter = ["nsenter", "-t", self.init, "-m", "-u", "-i", "-n", "-p", "-C", "-S", str(uid), "-G", str(uid),
                 "env", "-i", "PATH=/opt:/usr/bin", "HOME=/home/ann", f"XDG_RUNTIME_DIR=/run/user/{uid}",
                 "sh", "-c", f"cd && {script}"]
        (self.group / "shell").mkdir(exist_ok=True)
        return subprocess.run([*IN_GROUP, self.group / "shell", *enter],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60)

    def run(self, script: str, uid: int = UID, status: int = 0) -> str:
        result = self.attempt(script, uid)
        require(result.returncode == status, f"{script}\nstatus {result.returncode}: {result.stdout}{result.stderr}")
        return result.stdout

    def wait(self, script: str, uid: int = UID) -> None:
        until(lambda: self.attempt(script, uid).returncode == 0, script)

    def reboot(self) -> None:
        assert self.process
        self.attempt("systemctl start --no-block --job-mode=replace-irreversibly reboot.target", 0)
        self.process.wait(60)
        until(self.remove_groups, "the control groups are empty")
        self.group.mkdir()
        self.boot()
        self.wait(ACTIVE)

    def remove_groups(self) -> bool:
        subprocess.run(["find", self.group, "-depth", "-type", "d", "-delete"], capture_output=True)
        return not self.group.exists()

    def switch_off(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
        until(self.remove_groups, "the control groups are empty")


def failed_installations(m: Machine) -> None:
    address = m.run("dtss up --container-engine none")
    m.run("XDG_CONFIG_HOME=$HOME/unknown-to-systemd dtss up --install", status=1)
    same(m.run(f"{NO_UNITS} && dtss run -- true && dtss up"), address)
    for unit in "scheduler", "agent":
        drop_in = f".config/systemd/user/dtss-up-{unit}.service.d"
        m.run(f"mkdir -p {drop_in} && printf '[Service]\\nExecStartPre=/bin/false\\n' >{drop_in}/fail.conf")
        m.run("dtss up --install", status=1)
        same(m.run(f"rm -r {drop_in} && {NO_UNITS} && dtss run -- true && dtss up"), address)


def a_stopped_unit_lets_tasks_finish(m: Machine) -> None:
    task = m.run("dtss submit -- sh -c 'touch began; until [ -e go ]; do sleep 0.05; done'").strip()
    m.wait("test -e began")
    m.run(": >.local/state/dtss/dtss-agent.log && systemctl --user stop --no-block dtss-up-agent")
    m.wait("grep 'shutting down' .local/state/dtss/dtss-agent.log")
    m.run(f"touch go && dtss wait {task} && systemctl --user restart dtss-up-agent")


def reboots(m: Machine) -> None:
    task = m.run("touch signals && dtss submit -- sh stubborn").strip()
    for count in 1, 2, 3:
        m.wait(f"[ $(wc -l <starts) = {count} ]")
        m.reboot()
        same(int(m.run("wc -l <signals")), count)
    m.run(f"touch end && dtss wait {task}")
    m.reboot()
    m.run("dtss run -- true && ! grep 'name conflict' .local/state/dtss/dtss-agent.log")


def growth(m: Machine) -> None:
    m.run(f"dtss down && dtss cluster init --host localhost --start && {ACTIVE}")
    m.reboot()
    has(m.run("dtss run -- true && dtss up"), "https://localhost:8443")


def main() -> None:
    groups = re.search(r"(?m)^\S+ (\S+) cgroup2 ", Path("/proc/mounts").read_text())
    tools = ["/usr/lib/systemd/systemd-logind", "/usr/bin/dbus-daemon",
             *Path("/usr/lib").glob("*/security/pam_systemd.so")]
    require(groups and os.geteuid() == 0 and sum(map(os.path.exists, tools)) >= 3,
            "this needs root, control groups of version 2, and the packages systemd, libpam-systemd and dbus")
    assert groups
    os.umask(0o022)
    with tempfile.TemporaryDirectory() as root:
        m = Machine(Path(root), Path(groups[1], f"dtss-proof-{os.getpid()}"))
        m.group.mkdir()
        try:
            m.boot()
            m.run(f"loginctl enable-linger ann && systemctl start user@{UID}", 0)
            failed_installations(m)
            has(m.run(f"dtss up --install && {ACTIVE}"), "lingering is on")
            a_stopped_unit_lets_tasks_finish(m)
            reboots(m)
            growth(m)
            m.run(f"dtss up --uninstall && {NO_UNITS}")
        finally:
            m.switch_off()
    print(f"systemd boots={m.boots} violations=0")


if __name__ == "__main__":
    main()
