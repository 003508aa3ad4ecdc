# SPDX-License-Identifier: MIT
"""
The model: every field of a task and of a schedule, with its default and a generator of random values.

A task is a flat dict with the names of the HTTP API, such as "retry.rules". Times are nanoseconds, a rate is a tuple
(count, period_ms, burst), and a field that has its default is absent.
"""
import string
import time
from collections import namedtuple

DAY_MS = 86400000
YEAR_MS = 365 * DAY_MS
FUTURE_MS = 4 * 10 ** 12  # in 2096, so that nothing starts or expires during the test
WORD = string.ascii_letters + string.digits
NAME = WORD + " _-.:/+%&?#;'\"\\é中😀"
TEXT = NAME + "=,{}[]$\t\n\x01\x7f"
CAUSES = ["exit", "signal", "timeout", "start_failed", "out_of_memory", "rejected", "released", "lost"]
WARNINGS = ["left_files", "killed_processes"]  # the first ones, in the order of their bits
FINISHED = ["succeeded", "failed", "cancelled", "skipped", "expired", "quarantined"]
WORDS = {  # in the order of their numbers in C
    "pull": ["missing", "always", "never"], "network": [None, "none", "bridge", "host"],
    "after_when": ["ok", "any", "notok", "except", "started", "each", "join", "else", "items"],
    "action": [None, "retry", "fail", "ignore", "quarantine"],
    "dst_gap": ["run_at_transition", "skip"], "dst_fold": ["first", "second", "both"],
    "missed": ["run_once", "skip", "run_all"], "overlap": ["skip", "allow", "queue_one", "cancel_old"]}
SINGLE_WHENS = [when for when in WORDS["after_when"] if when not in ("each", "items")]  # These two need an array.
AWAITED = ["awaited", "awaited é"]  # the schedules that after_run names

# make(random) returns a value. It is None if the scheduler sets the field, or if the value must refer to another task.
Field = namedtuple("Field", "make default is_set", defaults=(None, False))


def length(r, least, most):
    """Short lengths are common, and the longest is not rare."""
    spread = r.choice([1, 2, 2, 3, 4, 4, 6, 8, 12, 20, 40, most, None])
    return most if spread is None else r.randint(least, min(most, least + spread))


def text(most, alphabet=NAME, least=1, prefix=""):
    def make(r):
        size = length(r, least, most - len(prefix))
        made = "".join(r.choices(alphabet, k=size)).encode()[:size].decode(errors="ignore")
        return prefix + made + "x" * (size - len(made.encode()))
    return make


def unique(most):
    """Tasks with equal keys would replace or reject each other."""
    return lambda r: "".join(r.choices(WORD, k=10)) + text(most - 10)(r)


def number(least, most):
    return lambda r: r.choice([least, most, r.randint(least, most), r.randint(least, min(most, least + 999))])


def one_of(values):
    return lambda r: r.choice([value for value in values if value is not None])


def some_of(values):
    return lambda r: r.sample(values, r.randint(1, len(values)))


def many(make, most):
    return lambda r: [make(r) for _ in range(length(r, 1, most))]


def distinct(make, most):
    return lambda r: list(dict.fromkeys(many(make, most)(r)))


def mapping(key, value, most):
    return lambda r: {name: value(r) for name in many(key, most)(r)}


def yes(r):
    return True


def future(r):
    return (FUTURE_MS + r.randrange(YEAR_MS)) * 10 ** 6


def payload(r):
    return r.choice([text(6000, TEXT)(r).encode(), r.randbytes(length(r, 1, 6000))])


def labels(r):
    """Some labels recur, so that filters find several tasks."""
    common = {name: r.choice(["a", "b é", "c=&"]) for name in r.sample(["customer", "site %"], r.randint(0, 2))}
    return {**mapping(text(255, prefix="l"), text(255, TEXT, 0), 23)(r), **common}


def rule(r):
    low, high = sorted(r.randint(-255, 255) for _ in range(2))
    return {"on": sorted(r.sample(CAUSES, r.randint(0, len(CAUSES))), key=CAUSES.index), "exit_min": low,
            "exit_max": high, "action": one_of(WORDS["action"])(r)}


def rate(r):
    count, period_ms = number(1, 10 ** 6)(r), number(1, DAY_MS)(r)
    return count, period_ms, r.randint(1, min(10 ** 6, YEAR_MS * count // period_ms))


def volumes(r):
    return [f"{text(300, WORD + ' é_-', prefix='/')(r)}:/v{at:02}{text(50, WORD)(r)}{r.choice(['', ':ro', ':rw'])}"
            for at in range(length(r, 1, 32))]


def image(r):
    name = "/".join(many(text(20, string.ascii_lowercase), 4)(r))
    return r.choice(["", "example.org:5000/"]) + name + r.choice(["", ":" + text(128, WORD)(r)])


def indices(r):
    a, b, c = sorted(r.sample(range(0, 12, 2), 3))
    return r.choice([f"{a}", f"{a}-{b}", f"{a},{b}-{c}", f"{a}-{c}:2"])


def cron(r):
    """The month is half a year away, so the schedule does not fire during the test."""
    minutes = ",".join(map(str, sorted(r.sample(range(60), length(r, 2, 40)))))
    return f"{minutes} {r.randrange(24)} {r.randint(1, 28)} {(time.gmtime().tm_mon + 5) % 12 + 1} *"


def parameters(r):
    return [{"name": name, "value": text(200, TEXT, 0)(r), **r.choice([{}, {"fixed": True}])}
            for name in distinct(text(255, WORD + "_", prefix="P"), 40)(r)]


def days(r):
    return " ".join(r.choice(["{0}-01-0{1}", "{0}-02-0{1}..{0}-02-10"]).format(2200 + at, r.randint(1, 9))
                    for at in range(length(r, 1, 20)))


TASK = {
    "name": Field(lambda r: r.choice(["report", "Report é%_", "sync", text(255)(r), text(255)(r)])),
    "queue": Field(None, "default"),
    "key": Field(unique(255)),
    "payload": Field(payload),
    "argv": Field(lambda r: [text(100)(r), *many(text(300, TEXT, 0), 40)(r)][:r.randint(1, 50)]),
    "env": Field(mapping(text(80, prefix="e"), text(300, TEXT, 0), 40)),
    "secrets": Field(distinct(text(128, WORD + "_", prefix="S"), 32), is_set=True),
    "cwd": Field(text(1000, prefix="/")),
    "user": Field(text(54, WORD, prefix="u")),
    "tags": Field(distinct(text(64, prefix="t"), 60), is_set=True),
    "prefer_tags": Field(distinct(text(64, prefix="p"), 8), is_set=True),
    "avoid_tags": Field(distinct(text(64, prefix="a"), 8), is_set=True),
    "resources": Field(mapping(text(255, prefix="r"), number(1, 2 ** 52), 16)),
    "labels": Field(labels),
    "headers": Field(mapping(text(255), text(1000, TEXT, 0), 32)),
    "priority": Field(number(1 - 2 ** 31, 2 ** 31 - 1)),
    "hold": Field(yes),
    "unique": Field(yes),
    "not_before": Field(future),
    "delay_ms": Field(number(DAY_MS, YEAR_MS)),
    "timeout_ms": Field(number(1, YEAR_MS)),
    "start_deadline_ms": Field(number(30 * DAY_MS, YEAR_MS)),
    "output_max": Field(number(1, 2 ** 24)),
    "retry.attempts_max": Field(number(1, 1000), 1),
    "retry.lost_max": Field(number(1, 1000), 3),
    "retry.backoff_ms_min": Field(number(1, 300000), 1000),
    "retry.backoff_ms_max": Field(number(300000, YEAR_MS), 300000),
    "retry.multiplier": Field(lambda r: number(1000, 10 ** 6)(r) / 1000, 2),
    "retry.jitter": Field(lambda r: False, True),
    "retry.rules": Field(many(rule, 16)),
    "after": Field(None),
    "after_when": Field(None),
    "after_group": Field(None),
    "on_failure": Field(None),
    "awaits": Field(unique(255)),
    "singleton": Field(yes),
    "notify_run": Field(text(1000, TEXT)),
    "notify_on": Field(some_of(FINISHED), is_set=True),
    "array": Field(indices),
    "items": Field(lambda r: "\n".join(text(40)(r) for _ in range(12))),
    "max_active": Field(number(1, 9999999)),
    "max_failed": Field(number(1, 9999999)),
    "image": Field(image),
    "entrypoint": Field(text(4095, least=0)),
    "pull": Field(one_of(WORDS["pull"]), "missing"),
    "network": Field(one_of(WORDS["network"])),
    "volumes": Field(volumes, is_set=True),
    "concurrency": Field(mapping(text(255), number(1, 10 ** 6), 8)),
    "rate": Field(mapping(text(255), rate, 8)),
    "debounce": Field(unique(255)),
    "debounce_ms": Field(number(3600000, 20 * DAY_MS)),
    "debounce_max_ms": Field(number(20 * DAY_MS, YEAR_MS)),
    "fair_key": Field(text(255)),
    "run_if": Field(text(1000, TEXT)),
    "run_unless": Field(text(1000, TEXT)),
    "allow_failure": Field(yes),
    "check_every_ms": Field(number(1, YEAR_MS)),
    "give_up_ms": Field(number(DAY_MS, YEAR_MS)),
    "after_run": Field(one_of(AWAITED)),
    "after_run_same_time": Field(yes),
    "after_run_offset_ms": Field(number(-YEAR_MS, YEAR_MS)),
    "uploads": Field(lambda r: r.randbytes(32).hex() + r.choice(["", ":alice"])),
    "artifacts": Field(distinct(text(1024, WORD + " é/*?[]\\,", prefix="a"), 64), is_set=True),
    "strict": Field(yes),
    "allow": Field(some_of(WARNINGS), is_set=True),
    "no_requeue": Field(yes),
    "owner_rights": Field(yes),
    "shared_env": Field(mapping(text(80, prefix="e"), text(300, TEXT, 0), 40)),
    "checked_shell": Field(yes),
    "one_output": Field(yes),
    "here": Field(text(1000, prefix="/")),
    "here_boot": Field(number(1, 2 ** 53)),
    "here_host": Field(number(1, 2 ** 53)),
    "here_env": Field(number(1, 2 ** 53)),
    "input": Field(lambda r: r.randint(1, 2 ** 53 - 1)),
    "input_min": Field(number(1, 2 ** 24)),
    "owner": Field(None),
    "array_of": Field(None),
}
SCHEDULE = {
    "name": Field(unique(239)),
    "cron": Field(cron),
    "signal": Field(lambda r: r.choice(["go", "stop"]) + text(250)(r)),
    "tz": Field(one_of(["Europe/Berlin", "Asia/Tokyo", "America/Argentina/Buenos_Aires"])),
    "except": Field(days),
    **{name: Field(one_of(WORDS[name]), WORDS[name][0]) for name in ("dst_gap", "dst_fold", "missed", "overlap")},
    "missed_max": Field(number(1, 1000)),
    "missed_ms": Field(number(1, YEAR_MS)),
    "expect_ms": Field(number(DAY_MS, YEAR_MS)),
    "max_active_runs": Field(number(1, 1000)),
    "renamed_from": Field(unique(255)),
    "dynamic": Field(yes),
    "splay_ms": Field(number(1, DAY_MS)),
    "begin": Field(future),
    "end": Field(lambda r: future(r) + 3 * YEAR_MS * 10 ** 6),
    "each": Field(text(64)),
    "task": Field(None),
    "tasks": Field(None),
}
WORKFLOW = {  # The scheduler keeps these beside a schedule's tasks, and only HTTP has them.
    "source": Field(text(50000, TEXT)),
    "parameters": Field(parameters),
    "description": Field(text(4096, TEXT)),
    "project": Field(text(255)),
    "commit": Field(text(255)),
}
# Only dtss(1) is meant to set these.
CALLED = {"here", "here_boot", "here_host", "here_env", "input", "input_min", "shared_env", "checked_shell"}
SET_BY_SCHEDULER = {"owner", "array_of"}

NEEDS = {"entrypoint": "image", "pull": "image", "network": "image", "volumes": "image", "notify_on": "notify_run",
         "max_active": "array", "max_failed": "array", "input_min": "input", "debounce": "debounce_ms",
         "debounce_ms": "debounce", "debounce_max_ms": "debounce", "after_when": "after", "on_failure": "after_group",
         "singleton": "name", "unique": "key", "run_if": "argv", "run_unless": "argv", "check_every_ms": "argv",
         "give_up_ms": "check_every_ms", "after_run_same_time": "after_run", "after_run_offset_ms": "after_run",
         "uploads": "argv", "artifacts": "argv", "items": "array", "checked_shell": "argv"}
EXCLUDES = {"delay_ms": {"not_before"}, "debounce": {"array", "on_failure", "after", "after_group", "awaits"},
            "unique": {"debounce"}, "after_run": {"debounce", "on_failure"}, "cwd": {"uploads", "artifacts"},
            # Another task may have a lower limit for the key, and a long wait makes a schedule skip its runs.
            # Random conditions on dependencies cause warnings too.
            "strict": {"concurrency", "rate", "after_run", "check_every_ms", "after_when"},
            "run_if": {"run_unless", "array", "debounce", "on_failure"},
            "run_unless": {"array", "debounce", "on_failure"},
            "on_failure": {"after", "awaits", "singleton", "array", "start_deadline_ms"}}


def canonical(values, table=TASK):
    """Drop the defaults and sort the sets. A name that the table lacks is kept, so that it fails the comparison."""
    made = {}
    for name, value in values.items():
        field = table.get(name, Field(None))
        if name == "after_when" and set(value or ()) <= {"ok"}:
            continue
        if value != field.default and (value or (name, value) in [("entrypoint", ""), ("retry.jitter", False)]):
            made[name] = sorted(value) if field.is_set else value
    return made


def is_valid(task):
    return (all(needed in task for name, needed in NEEDS.items() if name in task)
            and not any(others & task.keys() for name, others in EXCLUDES.items() if name in task)
            and bool(task.keys() & {"argv", "image"} or "payload" in task and "secrets" not in task)
            and ("after_run" not in task or task.get("queue", "default") in ("default", "q" * 255))  # the same cell
            and ("after_run_same_time" not in task or "DTSS_SLOT_LOCAL" in task.get("env", {}))
            and ("checked_shell" not in task or task["argv"][:-1] == ["/bin/sh", "-c"])
            and ("argv" in task or task.get("entrypoint") != ""))


def is_valid_schedule(schedule):
    return (bool(schedule.keys() & {"cron", "signal"}) and not {"each", "signal"} <= schedule.keys()
            and ("expect_ms" not in schedule or "signal" in schedule)  # cron() leaves a gap of a year.
            and ("max_active_runs" not in schedule or "tasks" in schedule and schedule.get("overlap") != "cancel_old")
            and ("renamed_from" not in schedule or "tasks" in schedule)
            and not ({"each", "tasks"} <= schedule.keys())
            and not (schedule.get("overlap") == "queue_one" and schedule.keys() & {"each", "signal"}))


def draw(r, table, names):
    """Return values for a random part of the named fields."""
    share = r.choice([0.3, 0.6, 0.9])
    return {name: field.make(r) for name, field in table.items() if name in names and field.make and r.random() < share}


def prune(r, task):
    """Remove fields that exclude each other or that lack a field which they need."""
    for name, others in EXCLUDES.items():
        if name in task and others & task.keys():
            for loser in r.choice([{name}, others]):
                task.pop(loser, None)
    while lacking := [name for name, needed in NEEDS.items() if name in task and needed not in task]:
        del task[lacking[0]]
    if "argv" in task:  # dtss(1) refuses a program name that looks like a shell command.
        task["argv"] = [task["argv"][0].translate(str.maketrans(" &;", "___")), *task["argv"][1:]]
    if "argv" in task and task["argv"][0].find("/") > 0:  # dtss(1) refuses a relative program that does not exist.
        task["argv"] = ["/" + task["argv"][0], *task["argv"][1:]]
    if "checked_shell" in task:
        task["argv"] = ["/bin/sh", "-c", task["argv"][-1]]
    if "after_run_same_time" in task:
        task["env"] = {**task.get("env", {}), "DTSS_SLOT_LOCAL": "2096-01-05T03:00:00+01:00"}
    return task
