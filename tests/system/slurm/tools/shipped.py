# SPDX-License-Identifier: MIT
"""Run the Slurm tests that dask-jobqueue, Parsl and Toil ship, from their installed packages.

shipped.py [TOOL]...

It fails if a test fails that KNOWN_FAILURES does not explain, or if no test of a tool passes.
"""
import os
import sys
from collections import Counter
from xml.etree import ElementTree

from lab import HERE, MACHINES, TOOLS, Lab, isolated

LIMIT_S = 600
PACKAGES = "lib/python3.12/site-packages"
DASK = f"{TOOLS}/slurm-python/{PACKAGES}/dask_jobqueue/tests"
PARSL = f"{TOOLS}/slurm-tools/{PACKAGES}/parsl/tests"
TOIL = f"{TOOLS}/slurm-tools/{PACKAGES}/toil/test"
# The environment of each tool, and its arguments for pytest.
SUITES = {
    "dask": ("slurm-python", "-p", "dask_fixtures", f"{DASK}/test_slurm.py", f"{DASK}/test_job.py",
             f"{DASK}/test_jobqueue_core.py"),
    "parsl": ("slurm-tools", PARSL, "--config", "../plugins/parsl_config.py", "--timeout=120",
              # These need the Internet, use no Slurm, or would create /bad when root runs them.
              "-m", "not cleannet and not local and not unix_filesystem_permissions_required"),
    "toil": ("slurm-tools", "-p", "toil_offline", "-p", "toil.test.conftest", "--noconftest",  # cwl/ needs cwltest.
             f"{TOIL}/batchSystems/batchSystemTest.py::SlurmBatchSystemTest",
             f"{TOIL}/cwl/cwlTest.py::TestCWLWorkflow::test_slurm_node_memory", "--timeout=240"),
}
KNOWN_FAILURES = {
    "test_slurm.test_slurm_runner": "it needs /shared_space, which only dask-jobqueue's own test cluster has",
    "test_jobqueue_core.test_security": "the package lacks the test's key.pem",
    "test_jobqueue_core.test_security_temporary": "it passes alone; here, Dask's client loses Dask's scheduler",
    "test_timeout.test_timeout_after_exception[0.005]": "on a busy machine, its timer of 5 ms fires too early",
    "TestCWLWorkflow.test_slurm_node_memory": "conda-forge's toil-cwl-runner is broken, also without Slurm",
}


def run_suite(tool):
    environment, *arguments = SUITES[tool]
    with Lab(slots=4) as lab:
        lab.start()
        # One test of dask-jobqueue expects these names for the interfaces.
        lab.shell("ip address add 10.0.0.101/24 dev eth0 label eth0:scheduler")
        for name, address in list(MACHINES.items())[1:]:
            lab.shell(f"ip -n {name} address add {address}0/24 dev eth0 label eth0:worker")
        # When rank 0 of test_slurm_runner fails, the other ranks would wait for it for ever.
        env = {"PATH": f"{TOOLS}/{environment}/bin:{os.environ['PATH']}", "SLURM_KILL_BAD_EXIT": "1"}
        lab.spawn("pytest", "-q", "-p", "no:cacheprovider", "-c", os.devnull, "--junitxml=report.xml", "--tb=short",
                  "--rootdir", TOOLS / environment / PACKAGES, "--disable-warnings", *arguments,
                  env=env, merge=True).wait(LIMIT_S)
        counts = Counter()
        for test in ElementTree.parse("report.xml").iter("testcase"):
            name = f"{test.get('classname').split('.')[-1]}.{test.get('name')}".strip(".")
            problem = next((child for child in test if child.tag in ("failure", "error")), None)
            if problem is None:
                counts["passed" if test.find("skipped") is None else "skipped"] += 1
            elif name in KNOWN_FAILURES:
                counts["failed"] += 1
                print(f"{tool} {name} failed: {KNOWN_FAILURES[name]}")
            else:
                counts["unexplained"] += 1
                print(f"{tool} {name} FAILED:\n{problem.text[-1500:]}")
        print(f"slurm shipped tool={tool}",
              *(f"{key}={counts[key]}" for key in ("passed", "skipped", "failed", "unexplained")))
        sys.exit(counts["unexplained"] > 0 or not counts["passed"])


if sys.argv[1:2] == ["--suite"]:
    run_suite(sys.argv[2])
else:
    failed = False
    for each in sys.argv[1:] or SUITES:
        status, output, _ = isolated(HERE / "shipped.py", "--suite", each, seconds=LIMIT_S + 60)
        print(output, end="", flush=True)
        failed |= status != 0
    sys.exit(failed)
