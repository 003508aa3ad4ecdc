# SPDX-License-Identifier: MIT
"""
The interfaces, each with the operations that it has:

    submit(task) -> ID            takes the fields in `writes`, needs those in `needs`, and may set those in `adds`
    get(IDs) -> records           returns the fields in `reads`
    find(filters, size, newest)   follows all pages, for the filters in `filters`
    put(schedule)                 takes the fields in `schedule_writes`, and in its task those in `task_writes`
    schedule(name), schedules(size)
"""
import inspect
import json
import re
import sqlite3
import subprocess
from collections import namedtuple
from urllib.parse import quote, urlencode

import dtss
import psycopg

import forms
from deployments import stubs
from fields import CALLED, SCHEDULE, SET_BY_SCHEDULER, TASK, WORKFLOW, canonical
from harness import BUILD, SOURCE, WAIT_S, Process, cleanup, until

Record = namedtuple("Record", "id state task")
PAGES_MAX = 1000
HTTP_FILTERS = {"queue", "name", "label", "labels", "state", "owner", "group", "key", "search", "depends_on", "ids"}
LIBRARY_FILTERS = {"queue", "name", "label", "state"}
TASK_STATUS = set("""id state worker exit_code signal cause created_at started_at finished_at due_at failed_count
    lost_count retry_of stopping attempts retried_by culprit indices snoozes progress payload left_out warnings
    reason reason_text args_preview error_message fingerprint parent""".split())
SCHEDULE_STATUS = set("paused created next last last_task last_group runs skips skipped skipped_for".split())


def without(mapping, names):
    return {name: value for name, value in mapping.items() if name not in names}


def json_record(task):
    return Record(task["id"], task["state"], forms.JSON.read(without(task, TASK_STATUS)))


def json_schedule(schedule):
    return forms.JSON_SCHEDULE.read(without(schedule, SCHEDULE_STATUS | {"description", "project", "commit"}))


def filter_texts(filters):
    """Return pairs of a name and a text, in which the name label can be repeated."""
    joints = {"label": "=", "state": ",", "ids": ","}
    return [*((name, joints[name].join(map(str, value)) if name in joints else value)
              for name, value in without(filters, {"labels"}).items()),
            *(("label", f"{name}={value}") for name, value in filters.get("labels", {}).items())]


def label_members(filters, name, value):
    return dict(zip((name, value), filters.get("label", ())))


def pages_before(page):
    """The libraries list the newest tasks first, and continue before the last ID."""
    found = []
    while more := page(found[-1].id if found else None):
        assert more[-1].id not in [record.id for record in found], "the list does not advance"
        found += more
    return found


def c_members(header, struct):
    """Return the names of a struct's data members, other than its size and the lengths of its arrays."""
    source = re.sub(r"/\*.*?\*/", "", (SOURCE / "include" / header).read_text(), flags=re.S)
    body = re.search(r"^struct %s \{(.*?)^(\};|\t%s\()" % (struct, struct), source, re.S | re.M)[1]
    names = re.findall(r"(\w+)\s*[,;]", re.sub(r"<[^;]*>|=[^,;]*", " ", body))
    return {name for name in names if not re.fullmatch(r"size|argc|\w+_(count|len)", name)}


JOB = "handler", "args", "args_base64", "python"  # No task stores these; story/grpc_jobs tests them.


class Interface:
    writes = needs = adds = reads = filters = schedule_writes = task_writes = frozenset()
    schedule_needs = {"name", "task"}

    def __init__(self, deployment, cell):
        self.deployment, self.cell = deployment, cell
        self.address = cell.link

    def __str__(self):
        return type(self).__name__

    def unknown(self):
        """Return the fields that the interface has and the model lacks."""
        return set()


class Http(Interface):
    writes = task_writes = reads = forms.JSON.keys()
    filters, schedule_writes = HTTP_FILTERS, SCHEDULE.keys()

    def unknown(self):
        schemas = self.cell.call("/openapi.json")["components"]["schemas"]
        spec, retry, rule, schedule, run, parameter = (
            schemas[name]["properties"].keys()
            for name in ("Spec", "Retry", "Rule", "Schedule", "RunSubmission", "Parameter"))
        return (({*spec, *(f"retry.{name}" for name in retry)} - {"retry", *JOB, *forms.ZERO_MARKS}
                 - forms.JSON.names())
                | (rule - {*forms.json_rule({}), "action"}) | (schedule - SCHEDULE.keys() - WORKFLOW.keys())
                | (run - {"workflow", "parameters", "tasks"}) | (parameter - {"name", "value", "fixed"}))

    def submit(self, task):
        return self.cell.call("/tasks", forms.JSON.write(task))["id"]

    def get(self, ids):
        return [json_record(self.cell.call(f"/tasks/{id}")) for id in ids]

    def page(self, query):
        page = self.cell.call("/tasks?" + urlencode(filter_texts(query), quote_via=quote))
        return list(map(json_record, page["tasks"])), page.get("next"), page.get("cursor")

    def find(self, filters, size, newest):
        """Pages of an odd size interleave the cells."""
        found, seen, position = [], [], {"cursor": "start"} if size % 2 else {}
        while True:
            records, after, cursor = self.page({**filters, **position, "limit": size,
                                                "order": "newest" if newest else "oldest"})
            assert len(records) <= size, "the page is too long"
            found += records
            if not after and not cursor:
                return found
            assert position not in seen, f"the list returns to an earlier page: {seen[-3:]}, then {position}"
            assert len(seen) < PAGES_MAX, f"the list does not end: {seen[-3:]}"
            seen.append(position)
            position = {"cursor": cursor} if cursor else {"after": after}

    def submit_run(self, run, task):
        return self.cell.call("/runs", {**run, "tasks": [forms.JSON.write(task)]})["tasks"][0]["id"]

    def run(self, name):
        return self.cell.call("/runs/" + quote(name, safe=""))

    def runs(self, size):
        found, query = [], {"limit": size}
        while True:
            page = self.cell.call("/runs?" + urlencode(query))
            found += page["runs"]
            if not page.get("next"):
                return found
            query["after"] = page["next"]

    def put(self, schedule, workflow=()):
        # The default of overlap depends on the signal.
        self.cell.call("/schedules", {**forms.JSON_SCHEDULE.write({"overlap": "skip", **schedule}), **dict(workflow)})

    def workflow(self, name):
        return without(self.cell.call(f"/schedules/{quote(name, safe='')}/workflow"), {"version"})

    def schedule(self, name):
        return json_schedule(self.cell.call("/schedules/" + quote(name, safe="")))

    def schedules(self, size, signal=""):
        found, query = [], {"limit": size, **({"signal": signal} if signal else {})}
        while True:
            page = self.cell.call("/schedules?" + urlencode(query, quote_via=quote))
            found += map(json_schedule, page["schedules"])
            if not page.get("next"):
                return found
            query["after"] = page["next"]


class Grpc(Http):
    writes = reads = forms.GRPC.keys()
    filters, schedule_writes = HTTP_FILTERS - {"labels"}, frozenset()
    schedule = schedules = None

    def __init__(self, deployment, cell):
        super().__init__(deployment, cell)
        self.stub = stubs.stub(stubs.channel(cell), "dtss.v1.Scheduler", cell.token)

    def unknown(self):
        spec, retry, rule = (stubs.message(f"dtss.v1.{name}").DESCRIPTOR.fields_by_name.keys()
                             for name in ("TaskSpec", "RetryPolicy", "RetryPolicy.Rule"))
        return (({*spec, *(f"retry.{name}" for name in retry)} - {"retry", *JOB, *forms.ZERO_MARKS}
                 - forms.GRPC.names())
                | (set(rule) - {*forms.json_rule({}), "action"}))

    @classmethod
    def convert(cls, field, value, to_json):
        """Convert one field between a message and the JSON of the HTTP API, which has short names for enum values."""
        def one(value):
            if field.enum_type:
                prefix = field.enum_type.values[0].name[:-len("UNSPECIFIED")]
                return (field.enum_type.values_by_number[value].name[len(prefix):].lower() if to_json
                        else prefix + value.upper())
            if field.message_type:
                return cls.json_of(value) if to_json else cls.arguments(field.message_type, value)
            return value
        if field.message_type and field.message_type.GetOptions().map_entry:
            return dict(value)
        return list(map(one, value)) if field.label == field.LABEL_REPEATED else one(value)

    @classmethod
    def json_of(cls, message):
        return {field.name: cls.convert(field, value, True) for field, value in message.ListFields()}

    @classmethod
    def arguments(cls, descriptor, members):
        return {name: cls.convert(descriptor.fields_by_name[name], value, False) for name, value in members.items()}

    def call(self, method, **members):
        method = getattr(self.stub, method)
        return self.json_of(method(**self.arguments(method.takes.DESCRIPTOR, members)))

    @staticmethod
    def record(task):
        return Record(task["id"], task["state"], forms.GRPC.read(task["spec"]))

    def submit(self, task):
        return self.call("Submit", tasks=[forms.GRPC.write(task)])["tasks"][0]["id"]

    def get(self, ids):
        return [self.record(self.call("Get", id=id)) for id in ids]

    def page(self, query):
        page = self.call("List", **{**query, **dict(filter_texts(without(query, {"state", "ids"})))})
        return list(map(self.record, page.get("tasks", []))), page.get("next"), page.get("cursor")


class Cli(Interface):
    writes, reads = forms.CLI.keys(), forms.JSON.keys()
    adds, filters = {"key", *CALLED}, HTTP_FILTERS - {"depends_on", "ids"}
    schedule_writes = forms.CLI_SCHEDULE.keys()
    task_writes = forms.CLI.keys() - {"name", "singleton", "hold", "not_before", "delay_ms"}
    # These options set no field, are another way to write one, or need a workflow file.
    OTHERS = set("""file lines set group no-env on on-each cpus mem gpus at every on-file dry-run wait json url server
        path token-file ca client-cert client-key upload version help max-active-runs each shared detach
        anywhere""".split())

    def unknown(self):
        usage = self.cell.dtss("submit", "--help") + self.cell.dtss("schedule", "add", "--help")
        options = set(re.findall(r"^  (?:-\w, )?--([\w-]+)", usage, re.M))
        return options - forms.CLI.names() - forms.CLI_SCHEDULE.names() - self.OTHERS

    @staticmethod
    def words(options):
        if "debounce" in options:
            options["debounce"] += f"={options.pop('debounce_ms')}ms"
        if "after_when" in options:
            options["after"] = [f"{when}:{id}" for when, id in zip(options.pop("after_when"), options["after"])]
        argv = options.pop("argv", [])
        return [*(f"--{name}" if one is True else f"--{name}={one}" for name, value in options.items()
                  for one in (value if isinstance(value, list) else [value])), "--", *argv]

    def lines(self, *arguments):
        return [json.loads(line) for line in self.cell.dtss(*arguments).split("\n") if line]

    def submit(self, task):
        return int(self.cell.dtss("submit", *self.words(forms.CLI.write(task))))

    def get(self, ids):
        return list(map(json_record, self.lines("show", "--json", *ids)))

    def find(self, filters, size, newest):
        options = [f"--{name}={value}" for name, value in filter_texts(filters)]
        return list(map(json_record, self.lines("ls", "--jsonl", *options)))[::-1 if newest else 1]

    def put(self, schedule):
        options = forms.CLI_SCHEDULE.write({"overlap": "skip", **without(schedule, {"task"})})
        self.cell.dtss("schedule", "add", *self.words({**options, **forms.CLI.write(schedule["task"])}))

    def schedule(self, name):
        return json_schedule(*self.lines("schedule", "show", "--json", "--", name))

    def schedules(self, size, signal=""):
        return [each for each in map(json_schedule, self.lines("schedule", "ls", "--json"))
                if each.get("signal", "").startswith(signal)]


class CliFile(Interface):
    writes, adds = forms.JSON.keys() - CALLED, Cli.adds

    def submit(self, task):
        with open("task.json", "w") as file:
            json.dump(forms.JSON.write(task), file)
        return int(self.cell.dtss("submit", "--file", "task.json"))


class Sql(Interface):
    """dtss.submit() and the view dtss.tasks. Only cell 0 is on PostgreSQL. The view escapes backslashes."""

    # The submitter dtss:outbox cannot see the schedules or use the uploads of other owners.
    writes = TASK.keys() - {*CALLED, "user", "owner_rights", "uploads", "after_run", "after_run_same_time",
                            "after_run_offset_ms"}
    reads, filters = {"name", "queue"}, {"queue", "name", "state"}

    def __init__(self, deployment, cell):
        super().__init__(deployment, cell)
        self.db = cleanup.enter_context(psycopg.connect(deployment.conninfo, autocommit=True))

    def query(self, text, *values):
        return self.db.execute(text, values).fetchall()

    def submit(self, task):
        (ref,), = self.query("SELECT dtss.submit(%s::jsonb, %s::bytea)",
                             json.dumps(forms.JSON.write(without(task, {"payload"}))), task.get("payload"))
        (id, error), = until(lambda: self.query(
            "SELECT task_id, error FROM dtss.submissions WHERE ref = %s AND state <> 'waiting'", ref))
        assert error is None, error
        return id

    def select(self, condition, *values):
        found = self.query(f"SELECT id, state, name, queue FROM dtss.tasks WHERE {condition}", *values)
        return [Record(id, state, canonical({"name": (name or "").replace("\\x5c", "\\"), "queue": queue}))
                for id, state, name, queue in found]

    def get(self, ids):
        return self.select("id = ANY(%s) ORDER BY id", ids)

    def find(self, filters, size, newest):
        condition = "".join(f"{name} = ANY(%s) AND " for name in filters) + "id < %s ORDER BY id DESC LIMIT %s"
        values = [value if name == "state" else [value.replace("\\", "\\x5c")] for name, value in filters.items()]
        return pages_before(lambda last: self.select(condition, *values, last or 2 ** 53, size))[::1 if newest else -1]


class Program(Interface):
    """One of the clients in this directory."""

    def __init__(self, deployment, cell):
        super().__init__(deployment, cell)
        self.process = Process(BUILD / "roundtrip" / f"client-{str(self).lower()}", self.address, stdin=subprocess.PIPE,
                               stdout=subprocess.PIPE, env={"DTSS_TOKEN": cell.token}, encoding="utf-8")

    def ask(self, **request):
        print(json.dumps(request), file=self.process.stdin, flush=True)
        line = self.process.stdout.readline()
        assert line, f"the {self} client has exited with {self.process.wait()}"
        response = json.loads(line)
        assert "error" not in response, response["error"]
        return response

    def record(self, task):
        return Record(task["id"], task["state"], self.form.read(task["spec"]))

    def submit(self, task):
        return self.ask(submit=self.form.write(task))["id"]

    def get(self, ids):
        return [self.record(self.ask(get=id)) for id in ids]

    def find(self, filters, size, newest):
        def page(last):
            return list(map(self.record, self.ask(list=self.filter(filters, size, last or 0))["tasks"]))
        return pages_before(page)[::1 if newest else -1]


class C(Program):
    form = forms.C
    writes = task_writes = reads = forms.C.keys()
    filters, schedule_writes = LIBRARY_FILTERS | {"group", "owner"}, SCHEDULE.keys()
    PUT, GET, LIST, SIBLING = 1, 6, 7, 2 ** 62

    def unknown(self):
        # The affinity exists only in a submission. The scheduler adds kills_background to assignments; mixed tests it.
        # Only the children of durable jobs have ancestors; unit/node_child tests them.
        transient = {"affinity", "affinity_host", "kills_background", "ancestors"}
        spec = c_members("dtss/task.h", "dtss_task_spec") - transient - {"retry"}
        retry = {f"retry.{name}" for name in c_members("dtss/policy.h", "dtss_retry")}
        return (((spec | retry) - forms.C.names() - forms.ZERO_MARKS)
                | (c_members("dtss/policy.h", "dtss_retry_rule") - {"causes", "action", "exit_min", "exit_max"})
                | (c_members("dtss/task.h", "dtss_rate") - {"key", "count", "period_ms", "burst"})
                | (c_members("dtss/schedule.h", "dtss_schedule") - forms.C_SCHEDULE.names() -
                   {"rules", "zone_data", "status"}))

    def find(self, filters, size, newest):
        query = {**without(filters, {"label", "state"}), **label_members(filters, "label_name", "label_value"),
                 "states": forms.bits(forms.STATES)[0](filters.get("state", [])), "limit": size, "order": int(newest)}
        found = []
        while True:
            page = self.ask(list=query)
            found += map(self.record, page["tasks"])
            if not page["next"]:
                return found
            query["after"] = page["next"]

    def put(self, schedule):
        made = forms.C_SCHEDULE.write(schedule)
        tasks = made.pop("tasks", [])
        position = {task["name"]: self.SIBLING + at for at, task in enumerate(tasks)}
        specs = [forms.C.write({**task, "after": [position[name] for name in task.get("after", [])]})
                 for task in tasks or [made["task"]]]
        made.update(rules=made.pop("dst_gap", 0) | made.pop("dst_fold", 0) << 1, task=specs, task_count=len(tasks))
        self.ask(what=self.PUT, schedule=made)

    def schedule_of(self, made):
        rules, tasks = made.pop("rules"), list(map(forms.C.read, made.pop("task")))
        for task in tasks:
            if "after" in task:
                task["after"] = [tasks[id - self.SIBLING]["name"] for id in task["after"]]
        made.update({"tasks": tasks} if made.pop("task_count") else {"task": tasks[0]})
        return forms.C_SCHEDULE.read({**made, "dst_gap": rules & 1, "dst_fold": rules >> 1})

    def schedule(self, name):
        return self.schedule_of(*self.ask(what=self.GET, name=name)["schedules"])

    def schedules(self, size, signal=""):
        found, request = [], {"what": self.LIST, "limit": size, **({"signal": signal} if signal else {})}
        while True:
            page = self.ask(**request)
            found += map(self.schedule_of, page["schedules"])
            if not page["more"]:
                return found
            request["name"] = found[-1]["name"]


class Cpp(Program):
    form = forms.CPP
    writes, filters = forms.CPP.keys(), LIBRARY_FILTERS
    reads = {"name", "queue", "key", "owner", "payload", "labels", "headers", "priority"}

    def unknown(self):
        return c_members("dtss.hpp", "task") - forms.CPP.names() - {"clear_entrypoint", "inputs", "detach"}

    def submit(self, task):
        return self.ask(submit={**forms.CPP.write(task), "clear_entrypoint": int(task.get("entrypoint") == "")})["id"]

    def filter(self, filters, size, last):
        return {**without(filters, {"label", "state"}), **label_members(filters, "label_name", "label_value"),
                "states": list(map(forms.STATES.index, filters.get("state", []))), "limit": size, "before": last}


class Go(Program):
    form = forms.GO
    writes = task_writes = reads = forms.GO.keys()
    filters, schedule_writes = LIBRARY_FILTERS, forms.GO_SCHEDULE.keys()

    def unknown(self):
        zero = self.ask()
        return ((forms.GO.flat(zero["task"]).keys() - forms.GO.names() - {"Group", "AfterRefs", "Detach"})
                | (zero["schedule"].keys() - forms.GO_SCHEDULE.names()))

    def record(self, task):
        group = task["spec"].pop("Group")
        assert group in ("", (task["spec"]["Labels"] or {}).get("group"))
        assert not task["spec"].pop("AfterRefs")  # The outbox stores these as After.
        assert not task["spec"].pop("Detach")  # It belongs to the request.
        return Record(task["id"], task["state"], forms.GO.read({**task["spec"], "Owner": task["owner"]}))

    def filter(self, filters, size, last):
        return {**without(filters, {"label", "state"}), **label_members(filters, "Label", "LabelValue"),
                "States": list(map(forms.STATES.index, filters.get("state", []))), "Limit": size, "Before": last}

    def put(self, schedule):
        self.ask(schedule=forms.GO_SCHEDULE.write(schedule))


class Python(Interface):
    form = forms.PYTHON_FUNCTION
    writes, needs, reads = form.keys(), {"name", "payload"}, forms.PYTHON_INFO.keys()
    filters, schedule_writes = {"queue", "name", "labels", "state"}, forms.PYTHON_SCHEDULE.keys()
    task_writes = form.keys() - {"payload", "not_before", "start_deadline_ms"}
    schedule_needs = {"name", "task", "cron"}
    STATUS = set("id state attempts snoozes error progress created started finished retried_by reason warnings".split())

    def __init__(self, deployment, cell):
        super().__init__(deployment, cell)
        self.q = self.open()

    def open(self):
        q = dtss.open(self.address, token=self.cell.token)
        cleanup.callback(q.close)
        return q

    def unknown(self):
        options = {*dtss._options.CHECKS, *inspect.signature(dtss.Queue.submit_container).parameters}
        return ((options - forms.PYTHON_CONTAINER.names() - {"self", "options", "tx", "group", "when", "detach"})
                | (set(dtss._schedule.OPTIONS) - forms.PYTHON_SCHEDULE.names()))

    def options(self, task):
        options = self.form.write(task)
        if "debounce" in options:
            options["debounce"] = {options["debounce"]: options.pop("debounce_ms")}
        if "after" in options:
            options["after"] = list(map(self.q.job, options["after"]))
        return options

    def job(self, task, **more):
        options = self.options(task)
        name, payload = options.pop("name"), options.pop("payload")
        function = self.q.tasks.get(name) or self.q.task(name=name, raw=True, remote=True)(lambda data: None)
        return function.options(**options, **more).submit(payload)

    def submit(self, task):
        return self.job(task).id

    def record(self, info):
        return Record(info.id, info.state, forms.PYTHON_INFO.read(without(info._asdict(), self.STATUS)))

    def get(self, ids):
        return [self.record(self.q.job(id).info()) for id in ids]

    def find(self, filters, size, newest):
        def page(last):
            return list(map(self.record, self.q.jobs(state=filters.get("state"), queue=filters.get("queue"),
                                                     task=filters.get("name"), labels=filters.get("labels"),
                                                     before=last, limit=size)))
        return pages_before(page)[::1 if newest else -1]

    def put(self, schedule):
        q, options = self.open(), forms.PYTHON_SCHEDULE.write({"overlap": "skip", **schedule})
        task = q.task(raw=False, **self.options(options.pop("task")))(lambda: None)
        q.every(options.pop("when"), **options)(task)
        q.declare_schedules()


class PythonContainer(Python):
    form = forms.PYTHON_CONTAINER
    writes, needs = form.keys(), {"image"}
    reads = schedule_writes = frozenset()

    def job(self, task, **more):
        return self.q.submit_container(**self.options(task), **more)


class InTransaction:
    """The Python package with tx=. On SQLite, this is the way to submit from SQL."""

    adds = {"key"}
    reads = schedule_writes = frozenset()

    def submit(self, task):
        conninfo = self.deployment.conninfo
        db = psycopg.connect(conninfo) if conninfo else sqlite3.connect("app.db", timeout=WAIT_S)
        job = self.job(task, tx=db)
        db.commit()
        cleanup.callback(db.close)
        return job.id


class PythonTransaction(InTransaction, Python):
    pass


class PythonContainerTransaction(InTransaction, PythonContainer):
    pass


def open_all(deployment, r):
    """An outbox belongs to cell 0. The other interfaces enter at any cell."""
    anywhere = [Http, Cli, CliFile, Grpc, C, Cpp, Go, Python, PythonContainer]
    outboxes = [PythonTransaction, PythonContainerTransaction, *([Sql] if deployment.conninfo else [])]
    made = [kind(deployment, r.choice(deployment.cells)) for kind in anywhere]
    made += [kind(deployment, deployment.cells[0]) for kind in outboxes]
    for each in made:
        each.is_outbox = type(each) in outboxes
        each.owner = "dtss:outbox" if each.is_outbox else deployment.owner
        each.writes, each.task_writes = each.writes - SET_BY_SCHEDULER, each.task_writes - SET_BY_SCHEDULER
    return made
