# SPDX-License-Identifier: MIT
"""Write the store of a recording: three days of work, done by simulated workers so that every figure is chosen here.

Each column of dtss ls must have its own values, and each sort key its own order. run.py checks both.
"""
import hashlib
from typing import Any, Dict, List, Optional

from harness import until
from stage import Stage

BEGIN, NOW = "2025-03-03T08:00:00", "2025-03-05T15:30:00"
FILES = {
    "dtssd.conf": """
        lease_ms = 864000000
        suspicious_ms = 864000000
        offline_ms = 1728000000
        worker_forget_ms = 3456000000
        key_ttl_ms = 864000000
        keep = forever
        files = files
    """,
    "etl.yaml": """
        name: etl
        schedule: {cron: "0 6 * * *", tz: Europe/Berlin}
        set: {region: eu}
        queue: batch
        tags: [flow]
        cwd: /
        tasks:
          list: {run: ./list.sh}
          load: {run: ./load.sh, for_each: list}
          optional: {run: ./optional.sh, after: list, allow_failure: true}
          publish: {run: ./publish.sh, after: [load, optional]}
    """,
    "steps.yaml": """
        name: steps
        set: {word: hello}
        tags: [real]
        cwd: /
        tasks:
          first: {run: echo "$word" >"$DTSS_RESULT"}
          second: {run: cat "$DTSS_RESULTS/first", after: first}
    """,
    "crontab": "15 4 * * Mon /usr/bin/backup --full\n",
}
SNOOZE = 0x40000000  # See dtss_link(7).
GIB = 1 << 30


class Worker:
    def __init__(self, stage: Stage, name: str, slots: int, tags: List[str], **members: Any) -> None:
        self.stage, self.name = stage, name
        self.attempts: Dict[int, Dict[str, int]] = {}
        self.specs: Dict[int, Dict[str, Any]] = {}
        self.beat = {"name": name, "incarnation": 1, "number": 0, "max_tasks": slots, **members,
                     "tags": [*tags, *(f"dtss:{release}" for release in range(2, 10)), "dtss:7:timeouts", "dtss:files"]}
        self.poll()

    def heartbeat(self) -> Dict[str, Any]:
        self.beat["number"] += 1
        body = {**self.beat, "used": len(self.attempts),
                "held": [{**attempt, "state": "running"} for attempt in self.attempts.values()]}
        return {"post": f"/workers/{self.name}/poll?wait_ms=0", "body": body}

    def poll(self, *reports: Dict[str, Any]) -> None:
        step = self.heartbeat()
        response = self.stage.dtssd.call(step["post"], {**step["body"], "reports": reports})
        self.beat.update({key: response["answer"][key] for key in ("epoch", "identity") if "answer" in response})
        for one in response.get("assign", []):
            self.attempts[one["task"]] = {key: one[key] for key in ("task", "fence", "attempt")}
            self.specs[one["task"]] = one["spec"]
            self.beat["fence_seen"] = max(self.beat.get("fence_seen", 0), one["fence"])
        self.stage.settle()

    def append(self, task: int, stream: str, text: str) -> Dict[str, Any]:
        query = f"task={task}&fence={self.attempts[task]['fence']}&stream={stream}&offset=0"
        return {"post": f"/workers/{self.name}/log?{query}", "body": text}

    def start(self, task: int, **streams: str) -> None:
        until(lambda: task in self.attempts or self.poll(), f"{self.name} gets task {task}", 10)
        self.stage.advance(0.02 + task * 7 % 11 / 10)
        self.poll({**self.attempts[task], "kind": "started"})
        for stream, text in streams.items():
            self.stage.play(self.append(task, stream, text))

    def store_file(self, task: int, name: str, data: bytes) -> None:
        digest = hashlib.sha256(data).hexdigest()
        self.stage.play({"post": f"/files/blocks/{digest}", "body": data})
        self.stage.play({"post": f"/workers/{self.name}/files?task={task}&fence={self.attempts[task]['fence']}",
                         "body": f"dtss-files 1\0f {len(data)} {name}\0b {len(data)} {digest}\0".encode()})

    def end(self, task: int, seconds: float, detail: str = "", **outcome: Any) -> None:
        self.stage.advance(seconds)
        usage = f"usage={1000 + task * 7919 % 5003}KiB,{50 + task * 104729 % 9973}ms"
        report = {**self.attempts[task], "kind": "ended", "cause": "exit", **outcome,
                  "detail": f"{usage}; {detail}" if detail else usage}
        self.poll(report)
        if self.attempts[task]["fence"] == report["fence"]:  # Otherwise the next attempt has arrived already.
            del self.attempts[task]

    def run(self, task: int, seconds: float, streams: Optional[Dict[str, str]] = None, **outcome: Any) -> None:
        self.start(task, **(streams or {}))
        self.end(task, seconds, **outcome)


class History:
    def __init__(self, stage: Stage) -> None:
        self.stage = stage
        self.ids: Dict[str, int] = {}
        for name, text in FILES.items():
            stage.site.write(name, text)
        stage.start()
        self.do("""
            dtss token create alice --role submitter --expires 90d >alice.token
            dtss token create bob --role operator >bob.token
            dtss token create viewer --role reader --queue mail --queue web --expires 7d >viewer.token
            dtss token create former --role submitter --queue batch --user nobody >/dev/null && dtss token revoke former
            dtss token create carol --role submitter --owner alice --queue web >carol.token
            dtss queue set mail --concurrency 5 --rate 100/m --max-waiting 50 --weight 3
            dtss queue set batch --fair-by owner --default-timeout 12h --max-priority 40 --max-mem 8G
            dtss queue set frozen --weight 2 && dtss queue pause frozen
            dtss limit set db --concurrency 4 --shared
            dtss limit set crm --rate 30/m --shared
        """)
        self.west = Worker(stage, "west", 6, ["ssd", "gpu"], address="192.0.2.1:9000",
                           resources={"cpu": 8000, "memory": 32 * GIB, "gpu": 2})
        self.east = Worker(stage, "east", 4, ["arm", "dtss:containers"], address="192.0.2.2:9001",
                           resources={"cpu": 3000, "memory": 12 * GIB})
        self.north = Worker(stage, "north", 9, ["flow", "cron"], resources={"cpu": 16000, "memory": 64 * GIB})
        self.spare = Worker(stage, "spare", 1, ["old"], address="192.0.2.4:9003")
        self.do("dtss cordon --reason 'broken fan' spare")

    def do(self, script: str) -> str:
        self.stage.advance(1.5)
        done = self.stage.shell("set -e\n" + script)
        assert done.returncode == 0, done
        self.stage.settle()
        return done.stdout

    def submit(self, name: str, owner: str, *argv: str, **task: Any) -> int:
        self.stage.advance(13.25 + len(name))
        token = self.stage.site.read(f"{owner}.token").strip()
        self.ids[name] = self.stage.dtssd.submit(token, name=name, argv=argv, **task)
        self.stage.settle()
        return self.ids[name]

    def retry(self, name: str) -> int:
        return int(self.do(f"dtss retry {self.ids[name]}"))

    def finished_tasks(self) -> None:
        west, east, submit = self.west, self.east, self.submit
        report = submit("report", "bob", "make", "report", queue="batch", tags=["ssd"], key="q1", priority=7,
                        labels={"team": "sales"}, artifacts=["out.csv"], resources={"cpu": 2000, "memory": GIB})
        invoice = submit("invoice", "alice", "sh", "-c", "echo 'caf\u00e9'; exit 3", queue="mail", tags=["arm"],
                         key="z9", priority=-2, labels={"team": "billing", "urgent": "yes"}, env={"MODE": "dry"},
                         retry={"attempts_max": 3, "backoff_ms_min": 1000, "backoff_ms_max": 1000, "jitter": False})
        submit("archive", "bob", "tar", "cf", "a b.tar", after=[invoice], tags=["nobody"])
        for attempt in (1, 2, 3):
            self.stage.advance(2)
            east.run(invoice, 4.5 * attempt, {"stdout": f"try {attempt}\n", "stderr": "no such customer\n"},
                     exit_code=3, detail="last words: no such customer")
        west.start(report, stdout="one\ntwo\nthree\n", stderr="a remark\n", result='{"rows": 42}\n')
        west.store_file(report, "out.csv", b"a,b\n1,2\n")
        west.end(report, 754, "warn=left_files(scratch.tmp)")
        crash = submit("crash", "alice", "./render", queue="web", tags=["gpu"], resources={"gpu": 1}, key="m5")
        slow = submit("slow", "bob", "sleep", "999", tags=["arm"], timeout_ms=600000, priority=3)
        east.run(slow, 95, cause="timeout", signal=15)
        west.run(crash, 0.25, cause="signal", signal=11)
        west.run(submit("poison", "alice", "decode", tags=["ssd"], labels={"area": "video"},
                        retry={"rules": [{"on": ["exit"], "action": "quarantine"}]}), 31, exit_code=65,
                 detail="last words: bad frame")
        east.run(submit("boxed", "alice", "uname", image="debian:12", tags=["arm"]), 4000,
                 detail="warn=killed_processes(sleep)")
        east.run(self.retry("slow"), 58)
        west.run(self.retry("crash"), 7.5, cause="out_of_memory", signal=9)
        self.do(f"dtss cancel {submit('unwanted', 'bob', 'false', hold=True, image='alpine:3')}")
        submit("late", "alice", "date", tags=["nobody"], start_deadline_ms=5000)
        self.do(f"dtss mark --reason 'done by hand' {submit('manual', 'bob', 'vi', hold=True)} succeeded")
        for name, count in (("sensor", 3), ("poller", 1)):
            task = submit(name, "alice", "poll", name, tags=["ssd"], queue="web")
            for _ in range(count):
                west.run(task, 1.25, cause="released", err=SNOOZE | 1000)
                self.stage.advance(2)
            west.run(task, 11 * count)
        for seconds in (100, 140, 90, 120, 110, 130):  # The basis of the estimates.
            west.run(submit("encode", "bob", "ffmpeg", tags=["gpu"], labels={"group": "videos"}), seconds)
        self.do("dtss group close videos")

    def work_off(self, failing: str = "") -> None:
        """Let north run all the tasks of the schedules."""
        self.stage.settle()
        while self.north.poll() or self.north.attempts:
            task = max(self.north.attempts)
            name = self.north.specs[task].get("name")
            streams = {"stdout": f"{name} {task}\n", **({"result": "pear\napple\n"} if name == "list" else {})}
            self.north.run(task, 3 + task * 37 % 101, streams, exit_code=2 * (name in ("optional", failing)))

    def schedules(self) -> None:
        self.do("""
            dtss apply --project shop etl.yaml
            export DTSS_TOKEN=$(cat alice.token)
            dtss schedule add backup --cron '30 5 * * *' --tz UTC --tag cron --cwd / --retries 2 -- backup --all
            dtss schedule add deploy --on-signal released --tag cron --cwd / --queue web \\
                --allow misplaced_argument -- ./deploy
            dtss schedule add digest --cron '0 12 * * *' --tz America/New_York --tag cron --cwd / -- digest
            dtss schedule pause digest
        """)
        self.stage.dtssd.call("/schedules", {"name": "tenant", "cron": "@yearly", "tz": "UTC", "dynamic": True,
                                             "project": "shop", "tasks": [{"name": "bill", "argv": ["bill"]}]})
        for day, failing in (("04", ""), ("05", "publish")):
            for hour in ("05:00:00", "05:30:00"):
                self.stage.set_time(f"2025-03-{day}T{hour}")
                self.work_off(failing)
        self.do("dtss signal released v2")
        self.work_off()
        self.do("dtss rerun --task optional $(dtss runs --state succeeded etl | cut -f1)")
        self.work_off()
        self.do("dtss mark $(dtss ls --name optional --columns id | tail -n 1) succeeded")  # publish becomes stale.

    def unfinished_tasks(self) -> None:
        west, east, submit = self.west, self.east, self.submit
        self.stage.set_time("2025-03-05T14:00:00")
        array = submit("shards", "alice", "shard", array="8-11", max_active=1, tags=["arm"], queue="batch",
                       labels={"group": "import"})
        encode = submit("encode", "bob", "ffmpeg", "-i", "new.mov", hold=True, tags=["gpu"], concurrency={"db": 4},
                        no_requeue=True)
        submit("merge", "bob", "merge", after=[array, encode], tags=["nobody"])
        submit("parked", "bob", "true", hold=True, priority=30, key="a1", rate={"crm": "30/m"})
        submit("tomorrow", "alice", "remind", not_before="2025-03-06T09:15:00Z", queue="mail", tags=["nobody"])
        submit("homeless", "bob", "train", tags=["tpu"], priority=12, concurrency={"licence": 1})
        submit("cold", "alice", "thaw", queue="frozen", tags=["nobody"])
        submit("listener", "bob", "react", awaits="go", tags=["nobody"])
        submit("summary", "alice", "sum", after_group="import", tags=["nobody"])
        for seconds, code in ((17, 0), (230, 4)):
            until(lambda: east.attempts or east.poll(), "east gets an index")
            east.run(min(east.attempts), seconds, {"stdout": f"{seconds} rows\n", "result": f"{seconds}\n"},
                     exit_code=code)
        until(lambda: east.attempts or east.poll(), "east gets an index")
        east.start(min(east.attempts), stdout="so far\n")
        west.run(submit("flaky", "bob", "curl", tags=["ssd"], retry={
            "attempts_max": 5, "backoff_ms_min": 36000000, "backoff_ms_max": 36000000, "jitter": False}), 2.75,
            exit_code=7, detail="last words: connection refused")
        self.stage.set_time("2025-03-05T15:29:00")
        self.do(f"dtss release {encode}")
        west.start(encode, stdout="frame 1\n")
        west.poll()  # The attempt gets an extended lease.
        self.do(f"dtss timeout {encode} 3d && dtss timeout {self.ids['tomorrow']} 90s")
        self.failed_jobs()
        self.leases()
        self.stage.set_time(NOW)

    def failed_jobs(self) -> None:
        """Let function jobs fail with two kinds of error."""
        dtssd = self.stage.dtssd
        take = {"worker": "shop", "handlers": ["parse"], "queues": ["web"], "tags": ["http"], "wait_ms": 1000}
        for name, doc, error in (("untitled", "memo", "KeyError: 'title'"), ("torn", "atlas", "ValueError: page 7"),
                                 ("undated", "zine", "KeyError: 'date'"), ("unsigned", "bill", "KeyError: 'name'")):
            self.stage.advance(2)
            self.ids[name] = dtssd.call("/tasks", {"handler": "parse", "args": {"doc": doc, "pages": [1, len(doc)]},
                                                   "queue": "web", "tags": ["http"]})["id"]
            (lease,) = dtssd.call("/leases", take)["leases"]
            self.stage.advance(0.5)
            dtssd.call(f"/leases/{lease['lease']}/fail", {"error": error})
            self.stage.settle()

    def leases(self) -> None:
        """Let a worker of the HTTP API complete one job, and hold another."""
        dtssd, token = self.stage.dtssd, self.stage.site.read("carol.token").strip()
        take = {"worker": "shop", "handlers": ["welcome"], "queues": ["web"], "tags": ["http"]}
        for is_completed in True, False:
            self.stage.advance(3)
            self.ids["welcome"] = dtssd.call("/tasks", {"handler": "welcome", "args": {"to": "ann"}, "queue": "web",
                                                        "tags": ["http"]}, token=token)["id"]
            (lease,) = dtssd.call("/leases", {**take, "wait_ms": 1000})["leases"]
            dtssd.call(f"/leases/{lease['lease']}/extend", {})
            self.stage.settle()
            self.stage.advance(1.25)
            if is_completed:
                dtssd.call(f"/leases/{lease['lease']}/complete", {"result": "sent"})
            self.stage.settle()

    def prefetched_job(self) -> None:
        """Let a worker of the HTTP API finish short jobs until it gets one beyond its slot, which it never starts."""
        dtssd, leases = self.stage.dtssd, []
        take = {"worker": "quick", "handlers": ["ping"], "queues": ["short"], "tags": ["http"], "slots": 1,
                "prefetch": 1, "max": 2, "wait_ms": 1000}
        while len(leases) < 2:
            dtssd.call("/tasks", [{"handler": "ping", "queue": "short", "tags": ["http"]}] * (2 - len(leases)))
            self.stage.advance(0.002)
            done = [{"lease": one["lease"], "duration_ms": 1} for one in leases]
            leases = dtssd.call("/leases", {**take, "complete": done})["leases"]
            self.stage.settle()
        dtssd.call("/leases", {**take, "max": 0, "started": [leases[0]["lease"]]})
        self.stage.settle()
        self.ids["ping"] = leases[1]["id"]

    def write(self) -> List[Dict[str, Any]]:
        """Return the steps that restore what a scheduler keeps only in memory: heartbeats and progress."""
        self.prefetched_job()  # Nothing is prefetched once several queues compete.
        self.finished_tasks()
        self.schedules()
        self.unfinished_tasks()
        workers = self.west, self.east, self.north, self.spare
        return [*(step for worker in workers for step in (worker.heartbeat(), {"advance": 0.75})),
                self.west.append(self.ids["encode"], "progress", "3 10 frames"),
                self.east.append(min(self.east.attempts), "progress", "70 0 rows")]
