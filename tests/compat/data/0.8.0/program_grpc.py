# SPDX-License-Identifier: MIT
"""A gRPC client that is generated from the definitions of 0.8.0. Its argument is the address of an empty scheduler."""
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


def take(**members):
    return scheduler.Lease(pb.LeaseRequest(worker="w", handlers=["email"], slots=1, prefetch=2, **members))


def completions(leases):
    return [pb.CompleteLeaseRequest(lease=one.lease, duration_ms=1) for one in leases]


leases = []
while len(leases) != 3:  # The scheduler has to learn that the jobs are short.
    scheduler.Submit(pb.SubmitRequest(tasks=[pb.TaskSpec(handler="email")] * 3))
    leases = take(max=3, wait_ms=20000, complete=completions(leases)).leases
running, started, returned = leases
print(started.prefetched, returned.prefetched)
response = take(max=0, complete=completions([running]), started=[started.lease], returned=[returned.lease])
print([one.error for one in response.completed], len(response.leases))
print(scheduler.CompleteLease(*completions([started])).attempt)
