# SPDX-License-Identifier: MIT
"""titan.ManagerService, called with grpcio."""

import signal
from pathlib import Path

import pytest

from harness import WAIT_S, same, scenario, until
from methods import invalid, until_exists
from stubs import Server, fails, message, pool

pytestmark = pytest.mark.time_limit(540)

MIB = 1 << 20


def start(agent=True):
    server = Server("memory")
    return server, server.stub("titan.ManagerService"), server.agent("w") if agent else None


def reaches(titan, job, status, output=None):
    def check():
        response = titan.GetJobStatus(job_id=job)
        return response.status == status and output in (None, response.output) and response
    return until(check)


def run(server, titan, command, **request):
    job = titan.SubmitJob(command=command, **request).job_id
    server.stub().Wait(id=int(job))
    return titan.GetJobStatus(job_id=job)


def printing(data):
    """Returns a command that prints these bytes."""
    path = Path(f"data{len(data)}").resolve()
    path.write_bytes(data)
    return f"cat '{path}'"


@scenario
def the_messages_are_those_of_titan():
    def fields(descriptor):
        kinds = {3: "int64", 5: "int32", 9: "string"}
        return [(field.number, field.name, "repeated " * (field.label == field.LABEL_REPEATED) +
                 (kinds.get(field.type) or field.message_type.name)) for field in descriptor.fields]

    methods = pool.FindServiceByName("titan.ManagerService").methods
    same({method.name: (fields(method.input_type), fields(method.output_type)) for method in methods}, {
        "SubmitJob": ([(1, "command", "string"), (2, "env", "repeated EnvEntry"),
                       (3, "resources", "ResourceRequirements")],
                      [(1, "job_id", "string"), (2, "status", "string")]),
        "GetJobStatus": ([(1, "job_id", "string")],
                         [(1, "job_id", "string"), (2, "status", "string"), (3, "worker_id", "string"),
                          (4, "output", "string"), (5, "exit_code", "int32")]),
        "ListJobs": ([], [(1, "jobs", "repeated JobStatusResponse")])})
    same(fields(pool.FindMessageTypeByName("titan.ResourceRequirements")),
         [(1, "cpu_millicores", "int32"), (2, "memory_mb", "int64")])


@scenario
def a_job_passes_through_every_status():
    server, titan, _ = start(agent=False)
    gate = Path("gate")
    submitted = titan.SubmitJob(command=f"echo \"$A\"; echo error >&2; ls -A; {until_exists(gate)}; echo end",
                                env={"A": 'a "b"\\'}, resources={"cpu_millicores": 250, "memory_mb": 64})
    same((submitted.job_id, submitted.status), ("1", "PENDING"))
    task = server.call("/tasks/1")
    same((task["argv"][:2], task["resources"]), (["/bin/sh", "-c"], {"cpu": 250, "memory": 64 * MIB}))
    same(titan.GetJobStatus(job_id="1"), message("titan.JobStatusResponse")(job_id="1", status="PENDING"))
    agent = server.agent("w")
    same(reaches(titan, "1", "RUNNING", 'a "b"\\\nerror\n').worker_id, "w")
    gate.touch()
    job = reaches(titan, "1", "COMPLETED")
    same((job.output, job.exit_code, list(titan.ListJobs().jobs)), ('a "b"\\\nerror\nend\n', 0, [job]))
    agent.send_signal(signal.SIGSTOP)
    same(reaches(titan, titan.SubmitJob(command="true").job_id, "SCHEDULED").worker_id, "w")


@scenario
def a_failed_job_never_has_exit_code_zero():
    server, titan, _ = start()
    for command, code in ("echo bad; exit 3", 3), ("absent-command", 127), ("kill -9 $$", -1):
        job = run(server, titan, command)
        same((job.status, job.worker_id, job.exit_code), ("FAILED", "w", code))
    same(titan.GetJobStatus(job_id="1").output, "bad\n")
    job = titan.SubmitJob(command="true", resources={"memory_mb": 1 << 30}).job_id
    assert "memory" in server.dtss("why", job)
    server.dtss("cancel", job)
    same(titan.GetJobStatus(job_id=job), message("titan.JobStatusResponse")(job_id=job, status="FAILED", exit_code=-1))


@scenario
def the_job_of_a_dead_worker_runs_again():
    server, titan, agent = start()
    job = titan.SubmitJob(command=f"echo attempt $DTSS_ATTEMPT; [ $DTSS_ATTEMPT = 2 ] || {until_exists(Path('never'))}")
    reaches(titan, job.job_id, "RUNNING", "attempt 1\n")
    agent.kill()
    server.agent("w")  # A restart in the same work directory ends the old leases at once.
    same(reaches(titan, job.job_id, "COMPLETED").output, "attempt 2\n")


@scenario
def any_output_fits_a_response():
    server, titan, _ = start()
    same(run(server, titan, printing(b"a\xff\0b\xed\xa0\x80\xc3\xbc\xe2\x82")).output,
         "a\ufffd\ufffdb\ufffd\ufffd\ufffdü\ufffd\ufffd")
    same(run(server, titan, printing(b"\xff" * (MIB + 5))).output, "[5 earlier bytes omitted]\n" + "\ufffd" * MIB)
    same(run(server, titan, printing("€".encode() * MIB)).output,
         f"[{2 * MIB + 1} earlier bytes omitted]\n" + "€" * (MIB // 3))
    task = server.submit(argv=["sh", "-c", printing(b"x" * 200000 + b"end")], output_max=1000)
    same(reaches(titan, str(task), "COMPLETED").output, f"[199503 earlier bytes omitted]\n{'x' * 497}end")


@scenario
def the_list_has_the_newest_jobs_that_fit():
    server, titan, _ = start()
    same(list(titan.ListJobs().jobs), [])
    server.submit_many(1050, hold=True)
    same([int(job.job_id) for job in titan.ListJobs().jobs], list(range(1050, 50, -1)))
    first = server.submit_many(70, argv=["sh", "-c", printing(b"\xff" * 20000)])
    server.dtss("wait", *range(first, first + 70))
    response = titan.ListJobs()
    same([int(job.job_id) for job in response.jobs], list(range(1120, 1120 - 63, -1)))
    same({job.output for job in response.jobs}, {f"[{20000 - 16384} earlier bytes omitted]\n" + "\ufffd" * 16384})
    assert 3 * MIB - 50000 < response.ByteSize() <= 3 * MIB


@scenario
def bad_requests_name_the_field():
    server, titan, _ = start(agent=False)
    invalid("command", "a shell command", titan.SubmitJob)
    invalid("env", "expected", titan.SubmitJob, command="true", env={"A=B": "c"})
    invalid("resources.cpu_millicores", "not -1", titan.SubmitJob, command="true", resources={"cpu_millicores": -1})
    invalid("resources.memory_mb", "from 0 to 4294967296", titan.SubmitJob, command="true",
            resources={"memory_mb": 1 << 62})
    invalid("command", "expected", titan.SubmitJob, command="x" * 300000)
    invalid("job_id", "the ID that SubmitJob returned", titan.GetJobStatus)
    for job in "9", "0b1c9a52-7d1e-4c0e-9d55-3f2a1b6c8e90", "../1":
        fails("NOT_FOUND", f"there is no task {job}", titan.GetJobStatus, job_id=job)
    same(list(titan.ListJobs().jobs), [])
    unknown_field = b"\x48\x01"
    server.channel().unary_unary("/titan.ManagerService/SubmitJob")(b"\x0a\x04true" + unknown_field, WAIT_S)
    same([titan.SubmitJob(command="true", metadata={"idempotency-key": "k"}).job_id for _ in range(2)], ["2", "2"])


@scenario
@pytest.mark.needs("tls")
def a_token_sees_only_its_jobs():
    server, _, _ = start(agent=False)
    tokens = [server.dtss("token", "create", name, "--role", role).strip()
              for name, role in (("alice", "submitter"), ("bob", "submitter"), ("carol", "reader"))]
    alice, bob, reader = (server.stub("titan.ManagerService", token) for token in tokens)
    for client in alice, bob, alice:
        client.SubmitJob(command="true")
    same([[job.job_id for job in client.ListJobs().jobs] for client in (alice, bob, reader)],
         [["3", "1"], ["2"], ["3", "2", "1"]])
    fails("NOT_FOUND", "there is no task 1", bob.GetJobStatus, job_id="1")
    fails("PERMISSION_DENIED", "permission denied", reader.SubmitJob, command="true")
