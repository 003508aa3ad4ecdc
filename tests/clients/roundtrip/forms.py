# SPDX-License-Identifier: MIT
"""How each interface spells the fields of the model."""
import base64
from collections import namedtuple
from datetime import datetime, timezone

from fields import CALLED, CAUSES, FINISHED, SCHEDULE, TASK, WARNINGS, WORDS, canonical

STATES = [None, "blocked", "held", "delayed", "ready", "leased", "running", *FINISHED]
UNITS_MS = {"ms": 1, "s": 1000, "m": 60000, "h": 3600000, "d": 86400000}


def same(value):
    return value


Member = namedtuple("Member", "name write read", defaults=(same, same))
# These tell a requested 0 from an unset field, which the model does not. story/schedule_safety tests them.
ZERO_MARKS = {"retry.queue_default", "explicit_zeros"}


class Form(dict):
    """Maps the fields that an interface has to its members. A dot in a member's name stands for a nested object."""

    def __init__(self, plain, special=(), table=TASK):
        super().__init__({name: Member(name) for name in (plain.split() if isinstance(plain, str) else plain)})
        self.update({name: Member(each) if isinstance(each, str) else Member(*each)
                     for name, each in dict(special).items()})
        self.table = table

    def names(self):
        return {member.name for member in self.values()}

    def write(self, values):
        made = {}
        for name, value in values.items():
            outer, _, inner = self[name].name.rpartition(".")
            value = self[name].write(value)
            if inner == "flags":  # Several fields share this member.
                value |= made.get(inner, 0)
            (made.setdefault(outer, {}) if outer else made)[inner] = value
        return made

    def flat(self, native):
        outers = {name.partition(".")[0] for name in self.names() if "." in name}
        return {**{name: value for name, value in native.items() if name not in outers},
                **{f"{outer}.{name}": value for outer in outers for name, value in native.get(outer, {}).items()}}

    def read(self, native):
        flat = self.flat(native)
        values = {name: member.read(flat[member.name]) for name, member in self.items()
                  if flat.get(member.name) is not None}
        unknown = flat.keys() - self.names() - ZERO_MARKS
        return canonical({**values, **{f"unknown {name}": True for name in unknown}}, self.table)


def time_text(ns):
    return datetime.fromtimestamp(ns // 10 ** 9, timezone.utc).strftime("%Y-%m-%dT%H:%M:%S") + f".{ns % 10 ** 9:09}Z"


def time_ns(text):
    seconds, _, fraction = text.rstrip("Z").partition(".")
    whole = datetime.fromisoformat(seconds).replace(tzinfo=timezone.utc).timestamp()
    return max(0, int(whole) * 10 ** 9 + int(fraction.ljust(9, "0")))  # Go's zero time is in the year 1.


def rate_text(rate):
    return "{}/{}ms:{}".format(*rate)


def rate_of(text):
    count, _, rest = text.partition("/")
    period, _, burst = rest.partition(":")
    unit = period.lstrip("0123456789")
    return int(count), int(period[:-len(unit)] or 1) * UNITS_MS[unit], int(burst or 1)


def values(convert):
    return lambda mapping: {key: convert(value) for key, value in mapping.items()}


def each(convert):
    return lambda items: [convert(item) for item in items]


def word(name, words):
    return name, words.index, words.__getitem__


def bits(words):
    return (lambda chosen: sum(1 << words.index(one) for one in chosen),
            lambda mask: [one for at, one in enumerate(words) if mask >> at & 1])


def flag(bit):
    return "flags", lambda _: bit, lambda flags: bool(flags & bit)


def rows(name, key, *members):
    """A mapping as an array of structs."""
    def write(mapping):
        return [{key: k, **dict(zip(members, v if len(members) > 1 else [v]))} for k, v in mapping.items()]

    def read(structs):
        return {s[key]: tuple(s[m] for m in members) if len(members) > 1 else s[members[0]] for s in structs}
    return name, write, read


def nanoseconds(name):
    return name, lambda ms: ms * 10 ** 6, lambda ns: ns / 10 ** 6


def seconds(name):
    return name, lambda ms: ms / 1000


# ---- JSON, which HTTP, gRPC, SQL and the output of dtss(1) share ----

def json_rule(rule):
    return {"on": [], "exit_min": 0, "exit_max": 0, **rule}


JSON = Form([name for name in TASK if name != "payload"], {
    "delay_ms": ("not_before", "+{}ms".format, lambda text: int(text[1:-2]) if text[0] == "+" else None),
    "not_before": ("not_before", time_text, lambda text: None if text[0] == "+" else time_ns(text)),
    "rate": ("rate", values(rate_text), values(rate_of)),
    "after": ("after", same, each(lambda other: other["task"] if isinstance(other, dict) else other)),
    "retry.rules": ("retry.rules", same, each(json_rule))})
JSON_SCHEDULE = Form(SCHEDULE, {
    "begin": ("begin", time_text, time_ns), "end": ("end", time_text, time_ns), "task": ("task", JSON.write, JSON.read),
    "tasks": ("tasks", each(JSON.write), each(JSON.read))}, SCHEDULE)
GRPC = Form([], {**{name: member for name, member in JSON.items() if name not in CALLED},
                 "after": ("after", each(str), each(int))})


# ---- the options of dtss(1) ----

def pairs(convert=same):
    return lambda mapping: [f"{key}={convert(value)}" for key, value in mapping.items()]


def duration(name):
    return name, "{}ms".format


CLI = Form("name key queue cwd user image entrypoint pull network priority array hold singleton unique", {
    **{name: name.replace("_", "-") for name in ("output_max", "fair_key", "after_group", "on_failure", "max_active",
                                                 "max_failed", "notify_run", "allow_failure", "after_run")},
    "run_if": "if", "run_unless": "unless", "check_every_ms": duration("check-every"),
    "give_up_ms": duration("give-up"), "artifacts": "artifact", "strict": "strict", "allow": "allow",
    "no_requeue": "no-requeue", "owner_rights": "owner-rights",
    "labels": ("label", pairs()), "headers": ("header", pairs()), "env": ("env", pairs()), "secrets": "secret",
    "volumes": "volume", "tags": "tag", "prefer_tags": "prefer-tag", "avoid_tags": "avoid-tag", "awaits": "await",
    "resources": ("resource", pairs()), "concurrency": ("concurrency", pairs()), "rate": ("rate", pairs(rate_text)),
    "debounce": "debounce", "debounce_ms": "debounce_ms", "debounce_max_ms": duration("debounce-max"),
    "not_before": ("not-before", time_text), "delay_ms": duration("in"), "after": "after", "after_when": "after_when",
    "retry.attempts_max": ("retries", lambda count: count - 1), "timeout_ms": duration("timeout"), "argv": "argv",
    "start_deadline_ms": duration("start-deadline"), "notify_on": ("notify-on", ",".join)})
CLI_SCHEDULE = Form("name cron tz except missed overlap task", {
    "signal": "on-signal", "dst_gap": "dst-gap", "dst_fold": "dst-fold", "missed_max": "missed-max",
    "missed_ms": duration("missed-within"), "splay_ms": duration("splay"), "begin": ("begin", time_text),
    "end": ("end", time_text), "each": "on-each", "expect_ms": duration("expect")}, SCHEDULE)


# ---- C and C++ ----

def c_rule(rule):
    return {"causes": bits([None, *CAUSES])[0](rule["on"]), "action": WORDS["action"].index(rule["action"]),
            "exit_min": rule["exit_min"], "exit_max": rule["exit_max"]}


def rule_of_c(rule):
    return {"on": bits([None, *CAUSES])[1](rule["causes"]), "action": WORDS["action"][rule["action"]],
            "exit_min": rule["exit_min"], "exit_max": rule["exit_max"]}


C = Form("""name queue key argv cwd tags after priority start_deadline_ms timeout_ms retry.attempts_max retry.lost_max
    retry.backoff_ms_min retry.backoff_ms_max output_max here here_boot here_host input input_min user awaits here_env
    notify_run array array_of max_active max_failed after_group delay_ms owner secrets image volumes entrypoint
    debounce debounce_ms debounce_max_ms fair_key prefer_tags avoid_tags run_if run_unless check_every_ms give_up_ms
    after_run after_run_offset_ms uploads artifacts items""", {
    **{name: (name, int, bool)
       for name in ("one_output", "singleton", "on_failure", "allow_failure", "after_run_same_time", "strict",
                    "no_requeue", "owner_rights", "checked_shell")},
    "allow": ("allow", *bits(WARNINGS)),
    **{name: rows(name, "name", "value") for name in ("env", "shared_env", "labels", "headers")},
    **{name: rows(name, "name", "amount") for name in ("resources", "concurrency")},
    **{name: word(name, WORDS[name]) for name in ("pull", "network")},
    "payload": ("payload", list, bytes), "hold": flag(1), "unique": flag(2), "not_before": "not_before_ns",
    "retry.multiplier": ("retry.multiplier_milli", lambda factor: round(factor * 1000), lambda milli: milli / 1000),
    "retry.jitter": word("retry.jitter", [None, True, False]), "notify_on": ("notify_on", *bits(STATES)),
    "retry.rules": ("retry.rules", each(c_rule), each(rule_of_c)),
    "after_when": ("after_when", each(WORDS["after_when"].index), each(WORDS["after_when"].__getitem__)),
    "rate": rows("rates", "key", "count", "period_ms", "burst")})
C_SCHEDULE = Form("""name signal except missed_max missed_ms splay_ms expect_ms max_active_runs each task tasks
    renamed_from""", {
    **{name: word(name, WORDS[name]) for name in ("missed", "overlap", "dst_gap", "dst_fold")},
    "cron": "when", "tz": "zone", "begin": "begin_ns", "end": "end_ns", "dynamic": ("dynamic", int, bool)}, SCHEDULE)

CPP = Form("""name queue key argv tags after priority timeout_ms delay_ms image volumes entrypoint labels headers
    concurrency debounce debounce_ms debounce_max_ms fair_key prefer_tags avoid_tags owner""", {
    **{name: C[name] for name in ("payload", "pull", "network", "strict", "allow")}, "unique": ("unique", int),
    "retry.attempts_max": "attempts", "retry.backoff_ms_min": "backoff_ms", "retry.lost_max": "lost_max",
    "rate": ("rates", values(lambda rate: dict(zip(("count", "period_ms", "burst"), rate))))})


# ---- Go ----

GO = Form([], {
    **{name: name.title().replace("_", "") for name in """name queue key unique argv env tags labels after priority
       secrets image pull network volumes entrypoint headers concurrency fair_key prefer_tags avoid_tags
       owner strict allow""".split()},
    "payload": ("Payload", lambda data: base64.b64encode(data).decode(), base64.b64decode), "cwd": "Dir",
    "resources": "Needs", "retry.attempts_max": "Attempts", "retry.backoff_ms_min": nanoseconds("Backoff"),
    "retry.backoff_ms_max": nanoseconds("MaxBackoff"), "timeout_ms": nanoseconds("Timeout"),
    "not_before": ("Start", time_text, time_ns), "delay_ms": nanoseconds("Delay"), "debounce": "Debounce.Key",
    "debounce_ms": nanoseconds("Debounce.Wait"), "debounce_max_ms": nanoseconds("Debounce.MaxWait"),
    "rate": ("Rates", values(lambda rate: {"Count": rate[0], "Period": rate[1] * 10 ** 6, "Burst": rate[2]}),
             values(lambda rate: (rate["Count"], rate["Period"] / 10 ** 6, rate["Burst"])))})
GO_SCHEDULE = Form([], {"name": "Name", "cron": "When", "tz": "Zone", "task": ("Task", GO.write)}, SCHEDULE)


# ---- Python ----

def datetime_of(ns):
    return datetime.fromtimestamp(ns / 10 ** 9, timezone.utc)


PYTHON_OPTIONS = Form("""name queue key unique priority after tags prefer_tags avoid_tags labels headers concurrency
    fair_key debounce strict allow""", {
    "retry.attempts_max": ("retries", lambda count: count - 1), "retry.backoff_ms_min": seconds("backoff"),
    "retry.backoff_ms_max": seconds("backoff_max"), "retry.multiplier": "backoff_factor",
    "timeout_ms": seconds("timeout"), "delay_ms": seconds("delay"), "rate": ("rate", values(rate_text)),
    "debounce_ms": seconds("debounce_ms"), "debounce_max_ms": seconds("debounce_max"),
    "not_before": ("at", datetime_of), "start_deadline_ms": seconds("expires")})
PYTHON_FUNCTION = Form("payload", PYTHON_OPTIONS)
PYTHON_CONTAINER = Form("image pull network volumes entrypoint env secrets cwd resources",
                        {**PYTHON_OPTIONS, "argv": "command"})
PYTHON_INFO = Form("name queue priority payload key tags labels headers owner",
                   {"not_before": ("not_before", None, lambda time: round(time.timestamp() * 10 ** 6) * 1000)})
PYTHON_SCHEDULE = Form("name tz dst_gap dst_fold missed missed_max overlap task", {
    "cron": "when", "signal": "on_signal", "except": "except_days", "missed_ms": seconds("missed_within"),
    "splay_ms": seconds("splay"), "begin": ("begin", datetime_of), "end": ("end", datetime_of)}, SCHEDULE)
