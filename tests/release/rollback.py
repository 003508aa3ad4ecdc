#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""rollback.py OLD_BUILD NEW_BUILD: an old scheduler keeps the usage totals and drain reasons in its store."""
import pathlib
import sys

from deployment import Deployment


def main(old, new):
    with Deployment("sqlite", "/dev/null") as site, site.server():
        url = site.env["DTSS_URL"] = "http://" + site.address(0)
        with site.agent(old, url):
            with site.scheduler(new, 0):
                site.shell(new, "dtss run true && dtss drain --reason fan agent1")
                usage = site.shell(new, "dtss usage --by queue")
                assert "default" in usage
            with site.scheduler(old, 0):
                site.shell(old, "dtss wait 1 && dtss submit true")
            with site.scheduler(new, 0):
                assert site.shell(new, "dtss usage --by queue") == usage
                assert "fan" in site.shell(new, "dtss workers --json")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*(pathlib.Path(build).resolve() for build in sys.argv[1:]))
