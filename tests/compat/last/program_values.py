# SPDX-License-Identifier: MIT
"""Special floats and promotion. The argument is the address of an empty scheduler."""
import logging
import math
import sys
from typing import List

import dtss

logging.disable()
q = dtss.open(sys.argv[1])


@q.task(name="negate")
def negate(values: List[float]) -> List[float]:
    dtss.progress(-1, "not a number")  # It never fails a job.
    return [-value for value in values]


job = negate.options(delay=3600).submit([math.nan, math.inf, 1.5])
print(job.state)
job.promote()
while job.state != "succeeded":
    q.work(1, until_idle=True)
print(job.result())
for operation in negate.submit([]).promote, job.cancel:
    try:
        operation()
    except dtss.Refused as error:
        print("refused:", error.reason)
q.close()
