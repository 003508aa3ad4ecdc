# SPDX-License-Identifier: MIT
"""The messages for a scheduler that is too old. A proxy in front of the last release imitates greater differences."""
import contextlib
import socket
import struct
import threading

import pytest
from conftest import LAST_DTSSD, OLD_JOBS
from harness import BUILD

REQUEST, WELCOME = 80, 83
HEADER = 12
UNKNOWN_EXTENSION = 1 << 29
PROGRAMS = {"python": [BUILD / "wrapper-python", "proxy.db"], "c": [BUILD / "sharing-client", "shared:proxy.db"]}


def crc32c(data):
    crc = 0xffffffff
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82f63b78 if crc & 1 else 0)
    return crc ^ 0xffffffff


def from_release_0_8(frame):
    if frame[5] == WELCOME:
        struct.pack_into("<I", frame, HEADER + 4, 8)


def with_unknown_extension(frame):
    if frame[5] == REQUEST:
        frame[-1] |= UNKNOWN_EXTENSION >> 24


def relay(source, target, change):
    with contextlib.suppress(OSError), source.makefile("rb") as stream:
        while header := stream.read(HEADER):
            frame = bytearray(header + stream.read(struct.unpack_from("<I", header, 8)[0] - HEADER))
            change(frame)
            target.sendall(struct.pack("<I", crc32c(frame[4:])) + frame[4:])
        target.shutdown(socket.SHUT_WR)


def run_through_proxy(store, client, change, *arguments):
    """Return everything that the client prints."""
    def accept():
        with contextlib.suppress(OSError):
            while True:
                near = store.site.enter_context(listener.accept()[0])
                far = store.site.enter_context(socket.socket(socket.AF_UNIX))
                far.connect(f"{store.path}.sock")
                for ends in (near, far), (far, near):
                    threading.Thread(target=relay, args=(*ends, change), daemon=True).start()

    store.owner(program=LAST_DTSSD)
    store.site.env["DTSSD"] = str(LAST_DTSSD)
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(store.site.path / "proxy.db.sock"))
        listener.listen()
        threading.Thread(target=accept, daemon=True).start()
        process = store.site.spawn(*PROGRAMS[client], *arguments, merge=True)
        process.wait()
        listener.shutdown(socket.SHUT_RDWR)
    return process.log()


@pytest.mark.parametrize("client", PROGRAMS)
def test_a_scheduler_before_the_last_release_is_refused(store, client):
    assert "the scheduler runs release 0.8, which is too old for this client; upgrade the scheduler first\n" in \
        run_through_proxy(store, client, from_release_0_8, "get", OLD_JOBS + 1)


@pytest.mark.parametrize("client", PROGRAMS)
def test_a_read_that_the_scheduler_cannot_decode(store, client):
    assert "the scheduler runs release 0.9, which is too old for this request; upgrade the scheduler first\n" in \
        run_through_proxy(store, client, with_unknown_extension, "get", OLD_JOBS + 1)


@pytest.mark.parametrize("client", PROGRAMS)
def test_a_change_that_it_cannot_decode_names_the_old_dtssd(store, client):
    assert f"too old for this request ({LAST_DTSSD} is too old to replace it, so upgrade that program); " \
        "upgrade the scheduler first\n" in run_through_proxy(store, client, with_unknown_extension, "submit", "default")
    assert max(store.jobs()) == OLD_JOBS + 1
