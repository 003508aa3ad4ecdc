# SPDX-License-Identifier: MIT
"""Writes the declarations of _library.py from the headers: declare.py include/dtss HEADER... >_declared.py"""
import re
import sys
from pathlib import Path

STRUCTS = """dtss_pair dtss_resource dtss_rate dtss_after dtss_retry_rule dtss_retry dtss_task_spec dtss_schedule
    dtss_outcome_warning dtss_typed_outcome dtss_tls_config dtss_task_query dtss_time_range dtss_eta
    dtss_attempt_facts dtss_queue_policy dtss_queue_settings dtss_queue_health dtss_queue_view
    dtss_limit_settings dtss_limit_view dtss_limit_query dtss_worker_view dtss_worker_process
    dtss_step_record dtss_wait dtss_send dtss_send_result dtss_submitter hub_share hub_schedule_entry
    dtss_values_read dtss_values_page
    dtss_warning hub_warnings hub_config hub_work hub_task hub_entry hub_text hub_attempt hub_reply""".split()
NUMBERS = {"int": "c_int", "unsigned": "c_uint", "size_t": "c_size_t", "dtss_task_id": "c_uint64", "char": "c_char"}
MAPS = {"ERRORS": "DTSS_ERROR_MAP", "STATES": "DTSS_TASK_STATE_MAP", "CAUSES": "DTSS_CAUSE_MAP",
        "ETA_STATUSES": "DTSS_ETA_STATUS_MAP", "SUBJECTS": "DTSS_SUBJECT_MAP",
        "WORKER_STATUSES": "DTSS_WORKER_STATUS_MAP", "STEP_KINDS": "DTSS_STEP_KIND_MAP",
        "VERDICTS": "DTSS_VERDICT_MAP"}
LIMITS = """DTSS_TAG_LEN_MAX DTSS_DETAIL_LEN_MAX DTSS_RESULT_LEN_MAX DTSS_STEP_VALUE_LEN_MAX DTSS_NAME_LEN_MAX
    DTSS_JOB_STEP_LEN_MAX DTSS_SUBMIT_MANY_MAX DTSS_WORKER_TAGS_MAX DTSS_LOG_CHUNK_MAX DTSS_LINK_PATIENCE_MS
    DTSS_DURATION_MS_MAX DTSS_OUTAGE_MS_MAX DTSS_MISSED_RUNS_MAX DTSS_OUTCOME_WARNINGS_MAX
    DTSS_CIRCUMSTANCE_TRANSIENT DTSS_ATTEMPTS_MAX
    DTSS_LIST_MAX DTSS_LOST_MAX_DEFAULT DTSS_JOB_STEPS_BYTES_MAX DTSS_WORKER_QUEUES_MAX
    DTSS_MESSAGE_NAME_LEN_MAX DTSS_MESSAGE_VALUE_LEN_MAX DTSS_MAILBOX_BYTES_MAX DTSS_MAILBOX_KEYS_MAX
    DTSS_WAITS_MAX DTSS_WAIT_MS_MAX DTSS_SUSPENSIONS_WARN DTSS_CONTROL_SUSPEND DTSS_HISTORY_CONTINUED
    DTSS_HISTORY_COPY DTSS_HISTORY_RESUMED DTSS_LOG_VALUES DTSS_LOG_STREAM_MAX DTSS_EMIT_LEN_MAX
    DTSS_PROGRESS_MAX DTSS_PROGRESS_MESSAGE_LEN_MAX DTSS_SNOOZES_MAX
    DTSS_CONTROL_FATAL DTSS_CONTROL_RETRY DTSS_CONTROL_SNOOZE DTSS_ORDER_NEWEST DTSS_LOG_STDOUT DTSS_LOG_STDERR
    DTSS_SHARE_PAUSED DTSS_SHARE_CONCURRENCY DTSS_SHARE_RATE DTSS_SHARE_MAX_WAITING DTSS_SHARE_WEIGHT DTSS_SHARE_SHARED
    DTSS_SCHEDULE_LIST DTSS_SCHEDULE_GET DTSS_SCHEDULE_PAUSE DTSS_SCHEDULE_RESUME DTSS_SCHEDULE_FIRE
    DTSS_SPEC_UNIQUE DTSS_LABELS_MAX DTSS_SPEC_SMALL_MAX HUB_MESSAGE_MAX DTSS_WARNING_FIRST DTSS_WARNING_LEN_MAX
    DTSS_WARNINGS_MAX DTSS_HEADERS_MAX DTSS_FIND_RETRIED DTSS_FIND_NOT_RETRIED DTSS_PAYLOAD_LEN_MAX
    DTSS_ZERO_RETRIES DTSS_ZERO_PRIORITY DTSS_HEADER_VALUE_LEN_MAX INPUTS_BYTES_MAX INPUTS_ALLOW_NONFINITE""".split()


def ctype(text: str) -> str:
    """Of "const char *const *", "uint32_t", "struct hub **" and the like."""
    words = re.sub(r"\b(const|struct)\b", " ", text).split()
    base, stars = words[0].rstrip("*"), text.count("*")
    if base == "void" or (stars and base not in NUMBERS and not base.endswith("_t") and base not in STRUCTS):
        kind, stars = "c_void_p", stars - 1
    elif base == "char" and stars:
        kind, stars = "c_char_p", stars - 1
    else:
        kind = NUMBERS.get(base) or (base if base in STRUCTS else "c_" + base[: -len("_t")])
    return "POINTER(" * stars + kind + ")" * stars


def split(declaration: str):
    """The type, the name and the length of an array, if it is one."""
    kind, name, length = re.fullmatch(r"\s*(.*?)(\w+)(?:\[([\w +]+)\])?\s*", declaration, re.S).groups()
    return kind, name, length


def struct(name: str, source: str) -> str:
    body = re.search(r"struct %s \{(.*?)\n\};" % name, source, re.S).group(1)
    lines = [f"class {name}(Structure):", "    _fields_ = ["]
    for declaration in filter(str.strip, body.split(";")):
        kind, field, length = split(declaration)
        own = re.search(r"\b%s\b" % name, kind)  # a list: only C goes through it
        code = "c_void_p" if own else ctype(kind) + (f" * ({length})" if length else "")
        lines.append(f'        ("{field}", {code}),')
    return "\n".join(lines + ["    ]"])


def function(result: str, name: str, arguments: str) -> str:
    types = ", ".join(ctype(split(a)[0]) for a in arguments.split(","))
    return f"    lib.{name}.argtypes, lib.{name}.restype = [{types}], {'None' if result == 'void' else ctype(result)}"


def main(include: Path, *headers: Path) -> None:
    commented = "".join(p.read_text() for p in [*sorted(include.glob("*.h")), *headers])
    source = re.sub(r"/\*.*?\*/", "", commented, flags=re.S)
    print("# Made by declare.py from the headers.\n# mypy: ignore-errors\nfrom ctypes import *\n")
    print("DTSS_VERSION =", re.search(r'#define DTSS_VERSION (".*")', source).group(1))
    for name in LIMITS:
        print(f"{name} =", re.search(r"(?:#define %s|\b%s =) (\d+)" % (name, name), source).group(1))
    for name, macro in MAPS.items():
        body = re.search(r"#define %s\(X\)((?:.*\\\n)*.*\n)" % macro, source).group(1)
        entries = re.findall(r'X\(\s*(\w+),\s*(-?\d+),\s*("[^"]*")\)', body)
        print("\n".join(f"{label} = {value}" for label, value, _ in entries))
        print(f"{name} = {{", *(f"    {label}: {text}," for label, _, text in entries), "}", sep="\n")
    reasons = re.findall(r'X\(DTSS_REASON_\w+,[\s\\]*(\d+),[\s\\]*("\w+"),[\s\\]*("[^"]*")\)', source)
    print("REASONS = {", *(f"    {value}: {code}," for value, code, _ in reasons), "}", sep="\n")
    print("WORDINGS = {", *(f"    {code}: {text}," for _, code, text in reasons), "}", sep="\n")
    warnings = re.findall(r'X\(DTSS_WARNING_\w+,[\s\\]*(\d+),[\s\\]*("\w+")', source)
    print("WARNINGS = {", *(f"    {value}: {code}," for value, code in warnings), "}", sep="\n")
    print("\n\n" + "\n\n\n".join(struct(name, source) for name in STRUCTS))
    print("\n\ndef declare(lib: CDLL) -> None:")
    for found in re.findall(r"\n(\w[\w *]*?) ?\b(hub_\w+|inputs_insert)\(([^;{]*)\);", source):
        print(function(*found))


main(*map(Path, sys.argv[1:]))
