# SPDX-License-Identifier: MIT
"""Hosts in network namespaces, joined by a bridge in the namespace of this process.

The namespaces have no names, so each one disappears with its last process.
"""
import json
import subprocess

from harness import NO_RESPONSE, Site, cleanup, request, set_wait_limit

WAIT_S = 120
PORT = 8080  # of each scheduler
NOWHERE = "02:00:00:00:00:ff"  # a hardware address that no host has
VOID = "10.78.0.254"  # a router with that address
Violation = AssertionError  # The harness raises it too.
set_wait_limit(WAIT_S)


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
        self.site = cleanup.enter_context(Site(directory))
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
        self.process = self.site.spawn(*self.argv, prefix=[*self.enter, "setpriv", "--pdeathsig", "KILL"],
                                       log=self.name, merge=True)

    def get(self, path, token, decode=json.loads, seconds=2):
        """Return the body of its scheduler's 200 response, or None. It does not accept partial results."""
        try:
            response = request("GET", f"http://{self.address}:{PORT}{path}", token=token, seconds=seconds)
        except NO_RESPONSE:
            return None
        return decode(response.data) if response.status == 200 else None

    def stop(self, signal):
        process, self.process = self.process, None
        if process is None:
            return 0
        process.send_signal(signal)
        return process.wait()

    def cut(self, other):
        """Drop every packet from this host to the other one, without an error."""
        self.ip("neighbour", "replace", other.address, "lladdr", NOWHERE, "dev", "eth0", "nud", "permanent")

    def heal(self, other):
        self.ip("neighbour", "delete", other.address, "dev", "eth0")

    def forget_connections(self, other):
        """Drop the packets of this host's connections to the other one for good, as a NAT does. New connections work.

        Return how many there were.
        """
        sockets = run([*self.enter, "ss", "-Htn", "state", "established", "dst", other.address]).splitlines()
        ports = [line.split()[2].rpartition(":")[2] for line in sockets]
        for host, peer, side in (self, other, "sport"), (other, self, "dport"):
            commands = [f"neighbour replace {VOID} lladdr {NOWHERE} dev eth0 nud permanent",
                        f"route replace default via {VOID} table 7",
                        *(f"rule add to {peer.address} ipproto tcp {side} {port} table 7" for port in ports)]
            subprocess.run([*host.enter, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)
        reserved = ",".join(ports)  # A new connection must not get one of these ports.
        run([*self.enter, "sh", "-c", f"echo {reserved} >/proc/sys/net/ipv4/ip_local_reserved_ports"])
        return len(ports)


def open_bridge():
    ip("link", "set", "lo", "up")
    ip("link", "add", "br0", "type", "bridge")
    ip("address", "add", "10.78.0.1/24", "dev", "br0")
    ip("link", "set", "br0", "up")
