# SPDX-License-Identifier: MIT
"""make check-grpcurl: the commands of grpcurl's users, which find everything through server reflection."""

import json
import os
import re
import subprocess
import tempfile

from harness import SOURCE, WAIT_S, cleanup, same, until
from stubs import Server


def grpcurl(server, *options, call=(), status=0):
    result = subprocess.run(["grpcurl", *options, f"127.0.0.1:{server.port}", *call], text=True, timeout=WAIT_S,
                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert result.returncode == status, f"grpcurl {options} {call}: exit status {result.returncode}: {result.stdout}"
    return result.stdout


def the_commands_of_titan_work():
    server = Server()
    server.agent("w")

    def titan(method, *options):
        return json.loads(grpcurl(server, "-plaintext", *options, call=[f"titan.ManagerService/{method}"]))

    job = titan("SubmitJob", "-d", '{"command":"echo Hello from Titan"}')["jobId"]
    until(lambda: titan("GetJobStatus", "-d", f'{{"job_id":"{job}"}}')["status"] == "COMPLETED")
    same([(each["jobId"], each["output"]) for each in titan("ListJobs")["jobs"]], [(job, "Hello from Titan\n")])


def reflection_and_streams_work():
    server = Server()
    server.agent("w")

    def plain(*call, data=None, status=0):
        return grpcurl(server, "-plaintext", *(["-d", json.dumps(data)] if data else []), call=call, status=status)

    services = plain("list").split()
    same(len(services), 5)
    for service in services:
        assert f"{service} is a service" in plain("describe", service)
    same(json.loads(plain("grpc.health.v1.Health/Check")), {"status": "SERVING"})
    plain("dtss.v1.Scheduler/Submit", data={"tasks": [{"argv": ["echo", "hello"]}]})
    same(json.loads(plain("dtss.v1.Scheduler/Logs", data={"id": 1, "follow": True})),
         {"data": "aGVsbG8K", "attempt": 1})
    same(json.loads(plain("dtss.v1.Scheduler/Wait", data={"id": 1}))["state"], "TASK_STATE_SUCCEEDED")
    assert "there is no task 9" in plain("dtss.v1.Scheduler/Get", data={"id": 9}, status=64 + 5)


def the_examples_of_the_manual_work():
    server = Server()
    server.agent("w")
    page = (SOURCE / "man/dtss_grpc.7").read_text().replace("\\e\n", "")
    examples = re.findall(r"^\$ (grpcurl -plaintext .*)\n((?:[^$.].*\n)*)", page, re.M)
    same(len(examples), 5)
    for command, shown in examples:
        same(command.count("localhost:8080"), 1)
        command = command.replace("localhost:8080", f"127.0.0.1:{server.port}").replace('"ID"', '"2"')
        printed = subprocess.check_output(command, shell=True, text=True, timeout=WAIT_S, stdin=subprocess.DEVNULL)
        assert printed == shown if shown else '"jobId": "2"' in printed, f"{command}: {printed}"


def tls_and_tokens_work():
    token = "a-token-for-the-tests-of-grpc"
    cleanup.secret_file("token", token)
    subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem "
                   "-subj /CN=localhost -addext subjectAltName=IP:127.0.0.1".split(), check=True, capture_output=True)
    server = Server(config="token-file = token\ntls-cert = cert.pem\ntls-key = key.pem\n")
    call = ["dtss.v1.Scheduler/List"]
    same(json.loads(grpcurl(server, "-cacert", "cert.pem", "-H", f"authorization: Bearer {token}", call=call)), {})
    assert "Unauthenticated" in grpcurl(server, "-cacert", "cert.pem", call=call, status=1)


for name in "http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY":
    os.environ.pop(name, None)
for test in (the_commands_of_titan_work, reflection_and_streams_work, the_examples_of_the_manual_work,
             tls_and_tokens_work):
    with tempfile.TemporaryDirectory() as directory, cleanup:
        os.chdir(directory)
        test()
    print("ok", test.__name__)
