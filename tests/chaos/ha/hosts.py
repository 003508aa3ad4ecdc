# SPDX-License-Identifier: MIT
"""Hosts in network namespaces, joined by a bridge in the namespace of this process.

The namespaces have no names, so each one disappears with its last process.
"""
import os
import subprocess
import time

WAIT_S = 120  # for anything that must happen, also on a busy machine
PORT = 8080  # of each scheduler
NOWHERE = "02:00:00:00:00:ff"  # a hardware address that no host has


class Violation(Exception):
    pass


def until(condition, what, seconds=WAIT_S):
    deadline = time.monotonic() + seconds
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > deadline:
            raise Violation(f"not within {seconds} s: {what}")
        time.sleep(0.05)


def run(argv, **options):
    done = subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=5 * WAIT_S, **options)
    if done.returncode != 0:
        raise Violation(f"{' '.join(argv)}: exit status {done.returncode}: {done.stderr.strip()}")
    return done.stdout


def ip(*words):
    subprocess.run(["ip", *words], check=True)


class Host:
    def __init__(self, name, number, directory):
        self.name = name
        self.address = f"10.78.0.{number}"
        self.log = os.path.join(directory, name + ".log")
        self.process = None
        self.keeper = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.keeper.stdout.readline()
        self.enter = ["nsenter", f"--net=/proc/{self.keeper.pid}/ns/net"]
        ip("link", "add", name, "type", "veth", "peer", "name", "eth0", "netns", str(self.keeper.pid))
        ip("link", "set", name, "master", "br0", "up")
        self.ip("link", "set", "lo", "up")
        self.ip("address", "add", self.address + "/24", "dev", "eth0")
        self.ip("link", "set", "eth0", "up")

    def ip(self, *words):
        subprocess.run([*self.enter, "ip", *words], check=True)

    def start(self, argv=None):
        """Start the host's program, by default with the same arguments as before."""
        self.argv = argv or self.argv
        with open(self.log, "a") as log:
            self.process = subprocess.Popen([*self.enter, "setpriv", "--pdeathsig", "KILL", *self.argv],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def stop(self, signal):
        process, self.process = self.process, None
        if process is None:
            return 0
        process.send_signal(signal)
        return process.wait(WAIT_S)

    def cut(self, other):
        """Drop every packet from this host to the other one, without an error."""
        self.ip("neighbour", "replace", other.address, "lladdr", NOWHERE, "dev", "eth0", "nud", "permanent")

    def heal(self, other):
        self.ip("neighbour", "delete", other.address, "dev", "eth0")


def open_bridge():
    ip("link", "set", "lo", "up")
    ip("link", "add", "br0", "type", "bridge")
    ip("address", "add", "10.78.0.1/24", "dev", "br0")
    ip("link", "set", "br0", "up")
