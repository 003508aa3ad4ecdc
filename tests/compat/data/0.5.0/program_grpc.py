# SPDX-License-Identifier: MIT
"""A gRPC client that is generated from the definitions of 0.5.0. Its argument is the address of an empty scheduler."""
import importlib
import pathlib
import sys

import grpc
import grpc_tools.protoc

PROTO = pathlib.Path(__file__).parent / "proto"
assert grpc_tools.protoc.main(["protoc", f"-I{PROTO}", "-I/usr/include", "--python_out=.", "--grpc_python_out=.",
                               *map(str, PROTO.rglob("*.proto"))]) == 0
sys.path.insert(0, ".")
pb = importlib.import_module("dtss.v1.scheduler_pb2")
channel = grpc.insecure_channel(sys.argv[1].split("//")[1], [("grpc.enable_http_proxy", 0)])
scheduler = importlib.import_module("dtss.v1.scheduler_pb2_grpc").SchedulerStub(channel)

print(scheduler.SetQueue(pb.SetQueueRequest(queue="lab", settings=pb.QueueSettings(default_retries=2))).default_retries)
tasks = [pb.TaskSpec(queue="lab", argv=["a"], concurrency={"db": 1}, hold=True, strict=True, allow=["no_worker"]),
         pb.TaskSpec(queue="lab", argv=["b", "{}"], concurrency={"db": 2}, hold=True, array="0-1", items="x\ny\n")]
for spec in tasks:
    (created,) = scheduler.Submit(pb.SubmitRequest(tasks=[spec])).tasks
    task = scheduler.Get(pb.GetRequest(id=created.id))
    print(task.id, task.reason, task.spec.retry.attempts_max, task.spec.strict, list(task.spec.allow),
          repr(task.spec.items), [(warning.code, warning.subject, warning.count) for warning in created.warnings])
