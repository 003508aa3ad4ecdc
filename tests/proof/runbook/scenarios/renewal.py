# SPDX-License-Identifier: MIT
"""The timer renews a certificate that is about to expire, and the running scheduler then presents the new one."""
from clusters import build_on_sqlite
from harness import require, same
from runbook import Runbook

LASTS_A_YEAR = f"openssl x509 -noout -checkend {365 * 86400}"
PRESENTS_A_LASTING_ONE = f"openssl s_client -connect sched.example.org:8443 2>/dev/null | {LASTS_A_YEAR}"


def run(book: Runbook) -> None:
    ledger = build_on_sqlite(book, "node1")
    sched = book.machine("sched")
    fresh = sched.read("/etc/dtss/server.pem")
    book.follow("production", "Check the renewal timer")
    same(sched.read("/etc/dtss/server.pem"), fresh)
    ledger.check()

    book.log("leave the certificate ten days")
    sched.run("""cd /etc/dtss
        openssl x509 -x509toreq -in server.pem -key server.key -copy_extensions copy -out /tmp/request.pem
        openssl x509 -req -in /tmp/request.pem -copy_extensions copy -CA ca.pem -CAkey ca.key -days 10 >server.pem
        systemctl restart dtssd""")
    ledger.check()
    require(sched.attempt(PRESENTS_A_LASTING_ONE).returncode, "the scheduler does not present the short certificate")

    book.log("let the timer catch up on a missed day")
    scheduler = sched.run("systemctl show --property MainPID dtssd")
    sched.run("""systemctl stop dtss-renew.timer
        touch -d '2 days ago' /var/lib/systemd/timers/stamp-dtss-renew.timer
        systemctl start dtss-renew.timer""")
    sched.wait_for(f"{LASTS_A_YEAR} -in /etc/dtss/server.pem")
    sched.wait_for(PRESENTS_A_LASTING_ONE)
    same(sched.run("systemctl show --property MainPID dtssd"), scheduler)
    book.machine("node1").run("systemctl restart dtss-agent")  # A new connection has to verify the new certificate.
    ledger.check()
