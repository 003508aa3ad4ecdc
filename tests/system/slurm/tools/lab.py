# SPDX-License-Identifier: MIT
"""A login machine and its workers, each with its own host name, address, processes and local disk.

They share the current directory. The network has no route to the outside, and every process ends with the test.
"""
import os
import shutil
import subprocess
import sys
import tempfile
import time
import uuid
from pathlib import Path

from harness import BUILD, Site, until

HERE = Path(__file__).resolve().parent
TOOLS = Path(os.environ.get("DTSS_TOOLS", BUILD / "tools"))
MACHINES = {"ws1": "10.0.0.1", "ws2": "10.0.0.2", "ws3": "10.0.0.3"}
WORKERS = ("ws2", "ws3")
UNSHARE = ["unshare", "--uts", "--mount-proc", "--pid", "--fork", "--kill-child"]
# As process 1, this shell reaps orphans. The time limit needs SIGINT, which a background job ignores.
INIT = ["env", "--default-signal=INT", "sh", "-c", '"$@"; exit', "init"]
LOCAL_DISK = "mount -t tmpfs tmpfs ../local && mkdir ../local/tmp"


def isolated(*arguments, seconds):
    """Run a Python script as the login machine, in an empty directory. Return its status, output and duration."""
    start = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="slurm-") as root:
        for name in "shared", "local":
            os.mkdir(f"{root}/{name}")
        result = subprocess.run([*UNSHARE, "--net", *INIT, "timeout", "-v", "-s", "INT", "-k", "10", str(seconds),
                                 sys.executable, "-B", *arguments], cwd=f"{root}/shared", stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
    return result.returncode, result.stdout, time.monotonic() - start


def connect_machines():
    """Build the network, and set the environment of the user."""
    assert Path.cwd().name == "shared" and b"\0init\0" in Path("/proc/1/cmdline").read_bytes(), "use isolated()"
    local = Path("../local").resolve()
    plugins = shutil.copytree(HERE / "plugins", local.parent / "plugins")  # Python writes its cache beside them.
    for name in [name for name in os.environ if name.startswith(("SLURM", "SBATCH")) or name.lower().endswith("proxy")]:
        del os.environ[name]
    # Without its cache of bytecode, a tool takes five times as long to start.
    for name in "DTSS_URL", "DTSS_TOKEN", "DTSS_PATH", "DTSS_CA", "PYTHONDONTWRITEBYTECODE":
        os.environ.pop(name, None)
    os.environ.update(HOME=os.getcwd(), USER="root", TOIL_HISTORY="False", PYTHONPATH=str(plugins),
                      XDG_STATE_HOME=f"{local}/state", XDG_CONFIG_HOME=f"{local}/config",
                      TMPDIR=f"{local}/tmp", TMP=f"{local}/tmp",
                      PATH=f"{BUILD}:{os.environ['PATH']}:/usr/sbin:/sbin")
    Path("../hosts").write_text("127.0.0.1 localhost\n" + "".join(f"{ip} {name}\n" for name, ip in MACHINES.items()))
    script = f"""hostname ws1; mount --bind ../hosts /etc/hosts; mount -t tmpfs tmpfs /run; {LOCAL_DISK}
        ip link set lo up; ip link add eth0 type bridge; ip address add 10.0.0.1/24 dev eth0; ip link set eth0 up"""
    for name in WORKERS:
        Path(f"../{name}.id").write_text(uuid.uuid4().hex + "\n")
        script += f"""
            ip netns add {name}; ip link add {name} master eth0 up type veth peer name eth0 netns {name}
            ip -n {name} address add {MACHINES[name]}/24 dev eth0
            ip -n {name} link set eth0 up; ip -n {name} link set lo up"""
    subprocess.run(["sh", "-ec", script], check=True)


def on_machine(name):
    """Return a prefix that boots a worker for one command. Killing that process kills everything on the worker."""
    boot = f"""hostname {name} && {LOCAL_DISK} &&
        if [ -e /etc/machine-id ]; then mount --bind ../{name}.id /etc/machine-id; fi && exec "$@" """
    return ["ip", "netns", "exec", name, *UNSHARE, "sh", "-c", boot, "boot", *INIT]


def snakemake_environment():
    root = TOOLS / "snakemake/usr"
    return {"PATH": f"{root}/bin:{os.environ['PATH']}",
            "PYTHONPATH": f"{os.environ['PYTHONPATH']}:{root}/lib/python3/dist-packages"}


class Lab(Site):
    """A cluster with TLS, whose user is a submitter and has turned on Slurm's commands. The agents have not."""

    def __init__(self, slots):
        connect_machines()
        super().__init__()
        self.slots, self.agents = slots, {}
        self.agent_env = {"PATH": os.environ["PATH"], "DTSS_URL": None, "DTSS_CA": None, "DTSS_TOKEN": None}
        os.environ["PATH"] = f"{BUILD}/slurm:{os.environ['PATH']}"

    def start(self):
        self.shell("dtss cluster init --host ws1 --start")
        for name in WORKERS:
            self.boot(name, "--join", self.shell("dtss cluster invite").stdout.split("'")[1])
        until(lambda: self.shell("dtss workers").stdout.count("online") == len(WORKERS), "the agents are online")
        token = self.shell("dtss token create ann --role submitter --queue default").stdout.strip()
        os.environ.update(DTSS_URL="https://ws1:8443", DTSS_CA=f"{os.environ['XDG_CONFIG_HOME']}/dtss/ca.pem",
                          DTSS_TOKEN=token)

    def boot(self, name, *options):
        self.agents[name] = self.spawn(
            "dtss-agent", "--allow-root", "--work-dir", Path(f"../{name}").resolve(), "--slots", self.slots,
            "--resource", "cpu=4000", "--resource", "memory=16G", *options,
            prefix=on_machine(name), env=self.agent_env, log=f"../{name}")
