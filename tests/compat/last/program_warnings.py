# SPDX-License-Identifier: MIT
"""Typed results and warnings. The argument is the address of an empty scheduler."""
import dataclasses
import decimal
import logging
import sys
import warnings

import dtss

logging.disable()
q = dtss.open(sys.argv[1])


@dataclasses.dataclass
class Line:
    price: decimal.Decimal


@q.task(name="price")
def price(text):
    return {"price": text}


@q.task(name="call", queue="later")
def call(number):
    return number


job = price.options(strict=True).submit("1.50")
while job.state != "succeeded":
    q.work(1, prefetch=0, until_idle=True, queues=["default"], stop_timeout=5)
print(job.result_as(Line), job.info().reason, list(job.info().warnings))

call.options(concurrency={"db": 1}).submit(1)
for options in {}, {"allow": ["lower_limit"]}, {"strict": True}:
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        try:
            print(call.options(concurrency={"db": 2}, **options).submit(2).info().reason, end=" ")
        except dtss.Error as error:
            print("refused:", error.reason, end=" ")
    print([each.message.code for each in caught if isinstance(each.message, dtss.DtssWarning)])
q.close()
