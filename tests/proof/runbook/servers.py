# SPDX-License-Identifier: MIT
"""The servers that production.md expects: the packages of the databases, and an S3 bucket."""
import os
import shutil
import subprocess
from pathlib import Path

from harness import require
from lab import Machine
from runbook import Runbook

S3_PORT = 8333
S3_IDENTITIES = b"""{"identities": [{"name": "dtss", "actions": ["Read", "Write", "List"],
    "credentials": [{"accessKey": "my-key-id", "secretKey": "my-secret-key"}]}]}"""


def offer_postgresql(machine: Machine) -> None:
    offer_package(machine, "postgresql")


def offer_package(machine: Machine, name: str) -> None:
    """Fill apt's cache on a machine, so that it can install the package without a mirror."""
    root = machine.lab.root.resolve()
    cache = Path(os.environ["BUILD"], "proof/runbook/apt", name).resolve()
    (cache / "archives/partial").mkdir(parents=True, exist_ok=True)
    options = f"Dir={root}", f"Dir::State::status={root}/var/lib/dpkg/status", f"Dir::Cache={cache}", \
        "Debug::NoLocking=1", "APT::Sandbox::User=root", "APT::Install-Recommends=false"
    subprocess.run(["apt-get", "install", "-qq", "--download-only", name, *(f"-o{text}" for text in options)],
                   check=True)
    for package in cache.glob("archives/*.deb"):
        machine.write(f"/var/cache/apt/archives/{package.name}", package.read_bytes())
    machine.write("/etc/apt/apt.conf.d/no-recommends", b'APT::Install-Recommends "false";\n')


def start_s3(book: Runbook) -> Machine:
    """Run SeaweedFS as a service of the machine s3, with the page's bucket and keys."""
    program = shutil.which("weed")
    require(program, "this scenario needs SeaweedFS; run make deps-files")
    machine = book.machine("s3")
    machine.write("/usr/local/bin/weed", Path(program).read_bytes(), mode="755")
    machine.write("/etc/s3.json", S3_IDENTITIES)
    machine.write("/etc/systemd/system/s3.service", f"""
[Service]
StateDirectory=s3
ExecStart=weed -logtostderr server -dir=/var/lib/s3 -ip={machine.address} -s3 -s3.port={S3_PORT} \\
    -s3.config=/etc/s3.json -s3.iam=false -master.telemetry=false -master.peers=none -volume.max=100 \\
    -volume.minFreeSpace=0
[Install]
WantedBy=multi-user.target
""".encode())
    machine.run("systemctl enable --now s3")
    machine.wait_for(f": >/dev/tcp/{machine.address}/{S3_PORT}")
    machine.run(f"weed shell -master={machine.address}:9333", input="s3.bucket.create -name my-bucket\n")
    book.supplied["https://s3.example.org"] = f"http://{machine.host}:{S3_PORT}"
    return machine
