# SPDX-License-Identifier: MIT
"""
A link checker that is polite to each host.

    python -m dtss work linkcheck:q --threads 8 &
    python linkcheck.py URL...

It submits one job for each URL, and a report that receives their results. Stop the worker at any time: the next one
continues where it left off.
"""
import logging
import sqlite3
import sys
import urllib.error
import urllib.request
from contextlib import closing
from typing import Dict, List, TypedDict
from urllib.parse import urlsplit

import dtss

RETRIES = 3
WAIT_MAX_S = 3600

q = dtss.open("linkcheck.db")
log = logging.getLogger("linkcheck")
logging.basicConfig(level=logging.INFO, format="[job %(dtss_job)s] %(message)s")


class Link(TypedDict):
    url: str
    status: int  # 0: the host is unreachable


def two_per_host(url: str) -> Dict[str, int]:
    return {f"host:{urlsplit(url).hostname}": 2}


@q.task(retries=RETRIES, backoff=0.5, retry_on=OSError, concurrency=two_per_host,
        rate=lambda url: {f"host:{urlsplit(url).hostname}": "10/s"})
def check(url: str) -> Link:
    if urlsplit(url).scheme not in ("http", "https"):
        raise dtss.Fatal(f"{url} is not an HTTP URL")
    attempt = dtss.current()
    last_attempt = attempt is None or attempt.number > RETRIES
    try:
        with urllib.request.urlopen(urllib.request.Request(url, method="HEAD"), timeout=10) as response:
            return {"url": url, "status": response.status}
    except urllib.error.HTTPError as error:
        if error.code == 429:
            wait = error.headers.get("Retry-After", "")
            raise dtss.Snooze(min(int(wait), WAIT_MAX_S) if wait.isdecimal() else 60) from None
        if error.code >= 500 and not last_attempt:
            raise dtss.Retry(f"{url} returned HTTP {error.code}") from None
        return {"url": url, "status": error.code}
    except OSError:
        if last_attempt:  # A failed job would skip the report.
            return {"url": url, "status": 0}
        raise


def history() -> sqlite3.Connection:
    db = sqlite3.connect("history.db")
    db.execute("CREATE TABLE IF NOT EXISTS links(url TEXT PRIMARY KEY, status INTEGER, checked TEXT)")
    return db


@q.task(retries=RETRIES)
def report(links: List[Link]) -> str:
    attempt = dtss.current()
    with closing(history()) as db, db:
        for done, link in enumerate(links, 1):
            db.execute("REPLACE INTO links VALUES (:url, :status, datetime())", link)
            if attempt:
                attempt.progress(done, len(links), link["url"])
    broken = [f"{link['status'] or 'unreachable'} {link['url']}" for link in links if not 0 < link["status"] < 400]
    return "\n".join([f"{len(broken)} of {len(links)} links are broken", *broken[:100]])


@q.every("0 3 * * *", tz="UTC")
def forget_old_links() -> None:
    with closing(history()) as db, db:
        deleted = db.execute("DELETE FROM links WHERE checked < datetime('now', '-30 days')").rowcount
    log.info("deleted %d old links", deleted)


def main(urls: List[str]) -> None:
    links = check.submit_many((url,) for url in urls)
    try:
        print(report.submit(links.as_argument()).result())
    except dtss.Failed as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main(sys.argv[1:])
