# SPDX-License-Identifier: MIT
"""Two clusters of the same size: Debian's Slurm with accounting, and dtss with its Slurm commands.

Slurm runs from the directory that make deps-slurm-real has filled.
Its daemons listen on all addresses, so the whole test first moves into namespaces of its own. This needs root.
"""
import os
import subprocess
import sys
import tempfile
from contextlib import contextmanager
from pathlib import Path

from harness import Scheduler, Site, until

NODES = ("n1", "n2")
MEMORY_MB = 4000
PARTITION = "primary"  # Slurm reserves the name of our partition, "default". Both fill a column alike.
CONNECTED = "link to the scheduler established"
INSIDE = "DTSS_TEST_ISOLATED"

# Slurm resolves with AI_ADDRCONFIG, which finds nothing if 127.0.0.1 is the only address. The shell stays as process 1
# to reap orphans, and the kernel ends every other process of the namespace when the shell exits.
ISOLATE = """
ip link set lo up
ip address add 127.0.0.2/8 dev lo
hostname head
mount -t tmpfs tmpfs /run
mkdir /run/munge
echo '127.0.0.1 localhost head n1 n2' >/run/hosts
mount --bind /run/hosts /etc/hosts
"$@"
exit
"""

SLURM_CONF = """
ClusterName=dtss
SlurmctldHost=head
NodeName=n[1-2] Port=[6821-6822] CPUs={cpus} RealMemory={memory} Gres=gpu:a100:{gpus} Features=a100,fast
PartitionName={partition} Nodes=ALL Default=YES
GresTypes=gpu
SlurmdParameters=config_overrides
SlurmUser=root
PluginDir={plugins}
MailProg=/bin/true
StateSaveLocation={dir}/state
SlurmdSpoolDir={dir}/spool-%n
SlurmctldPidFile={dir}/slurmctld.pid
SlurmdPidFile={dir}/slurmd-%n.pid
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU_Memory
DefMemPerCPU=100
AccountingStorageType=accounting_storage/slurmdbd
AccountingStoreFlags=job_comment
JobAcctGatherType=jobacct_gather/linux
JobRequeue=0
"""

# By default, Slurm collects its scheduling decisions for up to three seconds.
NO_DELAYS = "SchedulerParameters=batch_sched_delay=0,sched_min_interval=0\n"

SLURMDBD_CONF = """
DbdHost=head
SlurmUser=root
PluginDir={plugins}
PidFile={dir}/slurmdbd.pid
StorageType=accounting_storage/mysql
StorageHost=127.0.0.1
"""


def isolate():
    """Run this program again in new namespaces, unless it is already in them."""
    if INSIDE in os.environ:
        return
    if os.geteuid():
        sys.exit("Slurm runs in private namespaces, which need root")
    os.execvpe("unshare", ["unshare", "--net", "--uts", "--pid", "--mount-proc", "--kill-child", "sh", "-ec", ISOLATE,
                           "sh", sys.executable, "-B", *sys.argv], {**os.environ, INSIDE: "1"})


@contextmanager
def new_site():
    with tempfile.TemporaryDirectory(prefix="dtss-slurm-") as path:
        with Site(path, {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": path, "USER": "root"}) as site:
            yield site


def on_host(name):
    return ["unshare", "--uts", "sh", "-c", f'hostname {name} && exec "$@"', "sh"]


def start_dtss(site, cpus, nodes=NODES, gpus=1):
    """Start a scheduler and agents with that many CPUs each, and put the Slurm commands on the site's PATH."""
    scheduler = Scheduler(site=site)
    site.env.update(PATH=f"{site.build}/slurm:{site.env['PATH']}", DTSS_URL=scheduler.url)
    for node in nodes:
        scheduler.agent(node, "--slots", cpus, "--resource", f"cpu={cpus}000", "--resource", f"memory={MEMORY_MB}M",
                        "--resource", f"gpu={gpus}", "--tags", "a100,fast", log=node,
                        prefix=on_host(node)).prints(CONNECTED)
    return scheduler


def start_slurm(site, tools, cpus, settings=NO_DELAYS, gpus=1):
    """Start it with that many CPUs on each node, and put its commands on the site's PATH. Call isolate() first."""
    assert INSIDE in os.environ
    usr, home = Path(tools).resolve() / "slurm-real/usr", site.path.resolve() / "slurm"
    if not usr.exists():
        sys.exit("Slurm is missing; run make deps-slurm-real")
    plugins = next(usr.glob("lib/*/slurm-wlm"))
    (home / "db").mkdir(parents=True)
    values = {"cpus": cpus, "memory": MEMORY_MB, "partition": PARTITION, "plugins": plugins, "dir": home,
              "gpus": gpus}
    (home / "slurm.conf").write_text(SLURM_CONF.format(**values) + settings)
    for index in range(gpus):
        (home / f"gpu{index}").symlink_to("/dev/null")
    (home / "gres.conf").write_text("".join(f"Name=gpu Type=a100 File={home}/gpu{index}\n" for index in range(gpus)))
    site.secret_file("slurm/slurmdbd.conf", SLURMDBD_CONF.format(**values))
    site.secret_file("slurm/munge.key", os.urandom(64).hex())
    site.env.update(PATH=f"{usr}/bin:{site.env['PATH']}", SLURM_CONF=str(home / "slurm.conf"),
                    LD_LIBRARY_PATH=str(plugins))

    # The daemons need their usual names, which Debian provides as alternatives.
    for program in (usr / "sbin").iterdir():
        (home / program.name.removesuffix("-wlm")).symlink_to(program)

    def start(program, *arguments, prefix=()):
        return site.spawn(home / program, *arguments, log=f"slurm/{program}", merge=True, prefix=prefix)

    def output(*command):
        return subprocess.run(command, env=site.env, capture_output=True, text=True).stdout

    start("munged", "--foreground", "--force", f"--key-file={home}/munge.key", f"--seed-file={home}/munge.seed")
    start("mariadbd", "--no-defaults", "--user=root", f"--basedir={usr}", f"--datadir={home}/db",
          "--socket=/run/mariadb.sock", "--bind-address=127.0.0.1", "--skip-grant-tables",
          "--innodb-buffer-pool-size=1G", "--innodb-lock-wait-timeout=900").prints("ready for connections")
    until(lambda: output("munge", "--no-input"), "munged listens")
    start("slurmdbd", "-D").prints("started")
    start("slurmctld", "-D").prints("Running as primary")
    for node in NODES:
        start("slurmd", "-D", "-N", node, "-d", home / "slurmstepd", prefix=on_host(node))
    until(lambda: output("sinfo", "-h", "-o", "%T %D") == f"idle {len(NODES)}\n", "Slurm's nodes are idle")
