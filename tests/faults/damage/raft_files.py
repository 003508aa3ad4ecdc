# SPDX-License-Identifier: MIT
"""A Raft cluster whose last member is out of date, and whose first member then suffers damage."""
from damage import (Image, add_finished_tasks, add_snapshot, add_tasks, ask, assert_reported, kill_all, read,
                    read_cluster)
from harness import until

KINDS = {
    "open_segment": r"log/open-\d+", "closed_segment": r"log/\d+-\d+", "metadata": r"log/metadata[12]",
    "snapshot_mark": r"log/snapshot-[\d-]+", "snapshot_meta": r"log/snapshot-[\d-]+\.meta",
    "snapshot_data": r"log/data-\d+", "identity": "log/member", "witness": "log/witness",
    "replica": r"replica/replica\.db", "replica_wal": r"replica/replica\.db-wal",
    "replica_shm": r"replica/replica\.db-shm", "lock": r"lock|replica/replica\.db\.lock",
}
REPAIRED = "snapshot_data", "witness", "replica", "replica_wal", "replica_shm", "lock"
# Each case waits for an election, so its lease is short. The large requests before that need a longer one.
CONFIG = "lead_ms = {}\nstore_bytes_max = 4194304\n"
SETUP_LEAD_MS, LEAD_MS = 5000, 1000


class Cluster:
    def __init__(self, site, count):
        self.site, self.members = site, site.cluster(count, CONFIG.format(SETUP_LEAD_MS))
        self.ids = add_finished_tasks(site, self.members, 6)
        add_snapshot(site, self.members)
        self.ids += add_tasks(site, self.members, 8)
        for member in self.members:  # This closes the segments, and moves the replica's WAL into its file.
            member.stop()
            member.config.write_text(CONFIG.format(LEAD_MS))
        current = [member.start() for member in self.members[:2]]
        self.ids += add_tasks(site, current, 16)
        self.expected = read_cluster(site, current, self.ids)
        kill_all(current)
        self.images = [Image(member.dir, KINDS) for member in self.members]

    def check(self, kind, harm, number):
        try:
            self.run(kind, harm, number)
        finally:
            kill_all(self.members)

    def run(self, kind, harm, number):
        """The intact member stays down at first, so that the damaged one could win the election."""
        victim, running = self.members[0], [self.members[0], *self.members[2:]]
        for image in self.images[1:]:
            image.restore()
        self.images[0].damage(kind, harm, number)
        for member in running:
            member.launch()

        def outcome():
            if victim.process.poll() is not None:
                return "exit"
            return next((read(m, self.ids) for m in running if m.leads()), None)

        found = until(outcome, "the damaged member exits, or the tasks can be read")
        if found == "exit":
            assert kind not in REPAIRED, victim.log()
            assert_reported(victim)
            running = self.members[1:]
            if not running:
                return
            running[0].launch()
            found = read_cluster(self.site, running, self.ids)
        assert ("witness is damaged" in victim.log()) == (kind == "witness" and harm != "delete")
        assert found[0] == self.expected[0]
        assert found[1] == self.expected[1] or (kind == "replica" and harm in ("flip", "zero"))
        assert found[2] == self.expected[2]
        assert add_tasks(self.site, running, 1)[0] > max(self.ids)
        stored = ask(self.site, running, "cluster", method="GET")["seq"]
        for member in running:
            until(lambda: member.view().get("seq", 0) >= stored, "every replica catches up")
