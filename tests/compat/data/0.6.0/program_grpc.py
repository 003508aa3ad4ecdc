# SPDX-License-Identifier: MIT
"""A gRPC client that is generated from the definitions of 0.6.0. Its argument is the address of an empty scheduler."""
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


def take():
    (lease,) = scheduler.Lease(pb.LeaseRequest(worker="w", handlers=["email"], wait_ms=20000)).leases
    print(lease.id, lease.attempt, lease.handler, lease.queue, lease.args, lease.expires_in_ms > 0)
    return lease.lease


spec = pb.TaskSpec(queue="web", handler="email", args='{"to":"ann"}')
spec.retry.attempts_max = 2
(task,) = scheduler.Submit(pb.SubmitRequest(tasks=[spec])).tasks
lease = take()
progress = pb.ExtendLeaseRequest.Progress(done=1, total=2)
print("stop:", scheduler.ExtendLease(pb.ExtendLeaseRequest(lease=lease, progress=progress)).stop)
print("released:", scheduler.ReleaseLease(pb.ReleaseLeaseRequest(lease=lease)).attempt)
print("failed:", scheduler.FailLease(pb.FailLeaseRequest(lease=take(), error="down", retry_after_ms=600000)).attempt)
print("promoted:", scheduler.Promote(pb.PromoteRequest(id=task.id)).id)
print("completed:", scheduler.CompleteLease(pb.CompleteLeaseRequest(lease=take(), result='"sent"')).attempt)
try:
    scheduler.CompleteLease(pb.CompleteLeaseRequest(lease=lease))
except grpc.RpcError as error:
    print("an earlier lease:", error.code().name)
(queue,) = scheduler.ListQueues(pb.ListQueuesRequest()).queues
print(queue.name, queue.recent_attempts, queue.recent_failures, queue.failing)
