# SPDX-License-Identifier: MIT
"""ledger.py LOCATION QUEUE THREADS: a client that is also a worker for QUEUE, unless THREADS is 0.

It obeys these lines until its standard input ends:

    submit NAME   submits a job to QUEUE, and prints its ID
    result ID     waits for a job, and prints its result

Each run of a job appends its name to the file "runs", and returns the name. If the name contains "long", the job also
waits for the file "gate".
"""
import os
import signal
import sys
import threading
import time
import traceback

import dtss

JOB_S = 0.02
location, queue, threads = sys.argv[1], sys.argv[2], int(sys.argv[3])
q = dtss.open(location)


@q.task(name="note", queue=queue, raw=True)
def note(name):
    with open("runs", "ab") as runs:
        runs.write(name + b"\n")
    time.sleep(JOB_S)
    while b"long" in name and not os.path.exists("gate"):
        time.sleep(JOB_S)
    return name


def obey():
    for command, argument in map(str.split, sys.stdin):
        if command == "submit":
            print(note.submit(argument.encode()).id, flush=True)
        else:
            print(q.job(argument, raw=True).result().decode(), flush=True)


def obey_and_stop_the_worker():
    try:
        obey()
    except Exception:
        traceback.print_exc()
        os._exit(1)
    os.kill(os.getpid(), signal.SIGTERM)


if threads > 0:
    # The input may end before work() has installed its own handler.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    threading.Thread(target=obey_and_stop_the_worker, daemon=True).start()
    q.work(threads, queues=[queue])
else:
    obey()
q.close()
