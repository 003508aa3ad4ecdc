# SPDX-License-Identifier: MIT
"""A gRPC client that is generated from the definitions of 0.4.0. Its argument is the address of an empty scheduler."""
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
