# SPDX-License-Identifier: MIT
"""A gRPC client that is generated from the definitions of 0.7.0. Its argument is the address of an empty scheduler."""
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

for to in "ann", "bob":
    scheduler.Submit(pb.SubmitRequest(tasks=[pb.TaskSpec(handler="email", args=f'{{"to":"{to}"}}', no_requeue=True)]))
    (lease,) = scheduler.Lease(pb.LeaseRequest(worker="w", handlers=["email"], wait_ms=20000,
                                               extended_leases=True)).leases
    while not (renewal := scheduler.ExtendLease(pb.ExtendLeaseRequest(lease=lease.lease))).extended_lease_ms:
        pass
    print(lease.id, lease.fence, renewal.extended_lease_ms > 600000)
    scheduler.FailLease(pb.FailLeaseRequest(lease=lease.lease, error=f"KeyError: '{to}'"))

(task,) = scheduler.List(pb.ListRequest(arg="to=bob")).tasks
print(task.id, task.args_preview, task.error_message, task.fingerprint)
for request in pb.ListRequest(error="'ANN'"), pb.ListRequest(fingerprint=task.fingerprint):
    print([task.id for task in scheduler.List(request).tasks])
