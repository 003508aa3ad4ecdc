# SPDX-License-Identifier: MIT
"""A gRPC client that is generated from the definitions of 0.3.0. Its argument is the address of an empty scheduler."""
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
