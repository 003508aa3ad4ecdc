# SPDX-License-Identifier: MIT
"""After the default installation, a submitter's task can read neither the worker's token nor other queues' secrets."""
from harness import has, require, same
from runbook import INVITATION, Runbook

TOKEN = "/var/lib/dtss-agent/join.json"
OTHER_SECRET = "/etc/dtss/secrets/billing/KEY"


def run(book: Runbook) -> None:
    book.install_package("sched", "node1")
    book.follow("cluster", "Connect the machines")
    sched, node = book.machine("sched"), book.machine("node1")
    submitter = sched.run("dtss token create ann --role submitter --queue lab")

    def task(script: str, options: str = "") -> str:
        return sched.run(f"DTSS_TOKEN={submitter} dtss run --no-env --queue lab {options} -- sh -c '{script}'")

    def expect_unreadable(path: str) -> None:
        node.run(f"test -s {path}")
        has(task(f"cat {path} 2>&1 || true"), "Permission denied")

    node.run(f"dtss-agent --join '{INVITATION.search(sched.run('dtss cluster invite'))[1]}' --install")
    same(task("id -un; id -Gn; touch ~/file && echo wrote").split(), ["dtss-task", "dtss-task", "wrote"])
    expect_unreadable(TOKEN)

    book.log("secrets that every user could read are refused")
    node.run(f"mkdir -p /etc/dtss/secrets/lab /etc/dtss/secrets/billing; echo theirs >{OTHER_SECRET}; "
             "echo for-the-lab >/etc/dtss/secrets/lab/KEY")
    has(node.attempt("dtss-agent --install --secrets-dir /etc/dtss/secrets").stderr, "chmod 700")
    node.run("chmod 700 /etc/dtss/secrets; dtss-agent --install --secrets-dir /etc/dtss/secrets")
    node.run("dtss-agent --install --slots 4")
    same(task("echo ${#KEY}", "--secret KEY"), str(len("for-the-lab")))
    expect_unreadable(TOKEN)
    expect_unreadable(OTHER_SECRET)
    status = sched.attempt("dtss cluster status")
    require(status.returncode == 0 and "node1" not in status.stderr, status)
