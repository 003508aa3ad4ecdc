# SPDX-License-Identifier: MIT
"""A gRPC client that is generated from proto/. The argument is the address of an empty scheduler."""
import importlib
import pathlib
import sys

import grpc
import grpc_tools.protoc

PROTO = pathlib.Path(__file__).parent / "proto"
assert grpc_tools.protoc.main(["protoc", f"-I{PROTO}", "-I/usr/include", "--python_out=.", "--grpc_python_out=.",
                               *map(str, PROTO.rglob("*.proto"))]) == 0
sys.path.insert(0, ".")
pb, titan = map(importlib.import_module, ["dtss.v1.scheduler_pb2", "titan_pb2"])
channel = grpc.insecure_channel(sys.argv[1].split("//")[1], [("grpc.enable_http_proxy", 0)])
scheduler = importlib.import_module("dtss.v1.scheduler_pb2_grpc").SchedulerStub(channel)
manager = importlib.import_module("titan_pb2_grpc").ManagerServiceStub(channel)


def show(task):
    print(task.id, pb.TaskState.Name(task.state), task.spec.name, list(task.spec.argv), dict(task.spec.labels))


def code(call, request):
    try:
        call(request)
    except grpc.RpcError as error:
        return error.code().name


def tasks():
    keyed = pb.TaskSpec(name="a", key="k", queue="mail", argv=["echo", "a"], labels={"team": "x"}, hold=True)
    for _ in range(2):
        print([task.id for task in scheduler.Submit(pb.SubmitRequest(tasks=[keyed, pb.TaskSpec(argv=["b"])])).tasks])
    show(scheduler.Get(pb.GetRequest(id=1)))
    show(scheduler.Release(pb.ReleaseRequest(id=1)))
    show(scheduler.Cancel(pb.CancelRequest(id=1)))
    show(scheduler.Wait(pb.WaitRequest(id=1)))
    show(scheduler.Retry(pb.RetryRequest(id=1)))
    page = scheduler.List(pb.ListRequest(limit=1, label="team=x"))
    print([task.id for task in page.tasks], page.next)
    queue = scheduler.SetQueue(pb.SetQueueRequest(queue="mail", settings=pb.QueueSettings(concurrency=2)))
    print(queue.name, queue.concurrency, [queue.name for queue in scheduler.ListQueues(pb.ListQueuesRequest()).queues])
    keyed.argv.append("other")
    print(code(scheduler.Get, pb.GetRequest(id=4711)), code(scheduler.Submit, pb.SubmitRequest(tasks=[keyed])),
          code(scheduler.Submit, pb.SubmitRequest(tasks=[pb.TaskSpec()])))
    job = manager.SubmitJob(titan.JobRequest(command="echo a"))
    print(job.job_id, job.status)


def policies():
    settings = pb.QueueSettings(fair_by="owner", default_timeout_ms=60000, max_priority=0)
    queue = scheduler.SetQueue(pb.SetQueueRequest(queue="lab", settings=settings))
    print(queue.fair_by, queue.default_timeout_ms, queue.HasField("max_priority"))
    flow = pb.TaskSpec(name="a", key="k", unique=True, queue="lab", argv=["a"], run_if="true", allow_failure=True)
    sensor = pb.TaskSpec(queue="lab", argv=["b"], check_every_ms=1000, give_up_ms=5000, artifacts=["*.csv"])
    for task in scheduler.Submit(pb.SubmitRequest(tasks=[flow, sensor])).tasks:
        spec = scheduler.Get(pb.GetRequest(id=task.id)).spec
        print(task.id, spec.timeout_ms, spec.unique, spec.run_if, spec.allow_failure, spec.check_every_ms, spec.give_up_ms,
              list(spec.artifacts))
    try:
        scheduler.Submit(pb.SubmitRequest(tasks=[pb.TaskSpec(queue="lab", argv=["c"], priority=1)]))
    except grpc.RpcError as error:
        print(error.code().name)
    print(scheduler.GetUsage(pb.GetUsageRequest(by="queue")).total.attempts)


def warnings():
    print(scheduler.SetQueue(pb.SetQueueRequest(queue="care", settings=pb.QueueSettings(default_retries=2))).default_retries)
    tasks = [pb.TaskSpec(queue="care", argv=["a"], concurrency={"db": 1}, hold=True, strict=True, allow=["no_worker"]),
             pb.TaskSpec(queue="care", argv=["b", "{}"], concurrency={"db": 2}, hold=True, array="0-1", items="x\ny\n")]
    for spec in tasks:
        (created,) = scheduler.Submit(pb.SubmitRequest(tasks=[spec])).tasks
        task = scheduler.Get(pb.GetRequest(id=created.id))
        print(task.id, task.reason, task.spec.retry.attempts_max, task.spec.strict, list(task.spec.allow),
              repr(task.spec.items), [(warning.code, warning.subject, warning.count) for warning in created.warnings])


def leases():
    def take():
        request = pb.LeaseRequest(worker="leases", handlers=["leases"], wait_ms=20000, host="box", pid=7)
        (lease,) = scheduler.Lease(request).leases
        print(lease.id, lease.attempt, lease.handler, lease.queue, lease.args, lease.expires_in_ms > 0)
        return lease.lease

    spec = pb.TaskSpec(queue="web", handler="leases", args='{"to":"ann"}')
    spec.retry.attempts_max = 2
    (task,) = scheduler.Submit(pb.SubmitRequest(tasks=[spec])).tasks
    lease = take()
    progress = pb.ExtendLeaseRequest.Progress(done=1, total=2)
    print("stop:", scheduler.ExtendLease(pb.ExtendLeaseRequest(lease=lease, progress=progress)).stop)
    print("released:", scheduler.ReleaseLease(pb.ReleaseLeaseRequest(lease=lease)).attempt)
    failed = scheduler.FailLease(pb.FailLeaseRequest(lease=take(), error="down", retry_after_ms=600000,
                                                     report_retry=True))
    print("failed:", failed.attempt, failed.will_retry)
    print("promoted:", scheduler.Promote(pb.PromoteRequest(id=task.id)).id)
    print("completed:", scheduler.CompleteLease(pb.CompleteLeaseRequest(lease=take(), result='"sent"')).attempt)
    try:
        scheduler.CompleteLease(pb.CompleteLeaseRequest(lease=lease))
    except grpc.RpcError as error:
        print("an earlier lease:", error.code().name)
    (queue,) = [one for one in scheduler.ListQueues(pb.ListQueuesRequest()).queues if one.name == "web"]
    print(queue.name, queue.recent_attempts, queue.recent_failures, queue.failing)


def errors():
    for to in "ann", "bob":
        scheduler.Submit(pb.SubmitRequest(tasks=[pb.TaskSpec(handler="errors", args=f'{{"to":"{to}"}}', no_requeue=True)]))
        (lease,) = scheduler.Lease(pb.LeaseRequest(worker="errors", handlers=["errors"], wait_ms=20000,
                                                   extended_leases=True)).leases
        while not (renewal := scheduler.ExtendLease(pb.ExtendLeaseRequest(lease=lease.lease))).extended_lease_ms:
            pass
        print(lease.id, lease.fence, renewal.extended_lease_ms > 600000)
        scheduler.FailLease(pb.FailLeaseRequest(lease=lease.lease, error=f"KeyError: '{to}'"))

    (task,) = scheduler.List(pb.ListRequest(arg="to=bob")).tasks
    print(task.id, task.args_preview, task.error_message, task.fingerprint)
    for request in pb.ListRequest(error="'ANN'"), pb.ListRequest(fingerprint=task.fingerprint):
        print([task.id for task in scheduler.List(request).tasks])


def prefetching():
    def take(**members):
        return scheduler.Lease(pb.LeaseRequest(worker="prefetching", handlers=["prefetching"], slots=1, prefetch=2, **members))

    def completions(leases):
        return [pb.CompleteLeaseRequest(lease=one.lease, duration_ms=1) for one in leases]

    leases = []
    while len(leases) != 3:  # The scheduler has to learn that the jobs are short.
        scheduler.Submit(pb.SubmitRequest(tasks=[pb.TaskSpec(handler="prefetching")] * 3))
        leases = take(max=3, wait_ms=20000, complete=completions(leases)).leases
    running, started, returned = leases
    print(started.prefetched, returned.prefetched)
    response = take(max=0, complete=completions([running]), started=[started.lease], returned=[returned.lease])
    print([one.error for one in response.completed], len(response.leases))
    print(scheduler.CompleteLease(*completions([started])).attempt)


tasks()
policies()
warnings()
leases()
errors()
prefetching()
