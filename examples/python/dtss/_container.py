# SPDX-License-Identifier: MIT
"""The task specification of a job that runs in a container."""
import ctypes
from typing import Any, Mapping, Optional, Sequence

from . import _declared as c
from ._library import strings
from ._options import text, texts

# The position of each word is its number in the specification.
PULLS = ("missing", "always", "never")
NETWORKS = (None, "none", "bridge", "host")


def _number(option: str, words: Sequence[Optional[str]], word: Optional[str]) -> int:
    if word not in words:
        raise ValueError(f"{option}={word!r}: expected one of {', '.join(filter(None, words))}")
    return words.index(word)


def set_container(spec: Any, image: str, pull: str, network: Optional[str], volumes: Sequence[str]) -> None:
    spec.image = text("image", image).encode()
    spec.pull, spec.network = _number("pull", PULLS, pull), _number("network", NETWORKS, network)
    mounts = strings(texts("volumes", volumes))
    spec.volumes, spec.volume_count = mounts, len(mounts)


def set_process(spec: Any, command: Sequence[str], env: Mapping[str, str], secrets: Sequence[str],
                cwd: Optional[str]) -> None:
    argv, names = strings(texts("command", command)), strings(texts("secrets", secrets))
    spec.argv, spec.argc, spec.secrets, spec.secret_count = argv, len(argv), names, len(names)
    pairs = [c.dtss_pair(text("env", name).encode(), text("env", value).encode()) for name, value in env.items()]
    spec.env, spec.env_count = (c.dtss_pair * len(pairs))(*pairs), len(pairs)
    spec.cwd = None if cwd is None else text("cwd", cwd).encode()


def set_resources(spec: Any, resources: Mapping[str, int]) -> None:
    for name, amount in resources.items():
        if not isinstance(amount, int) or ctypes.c_uint64(amount).value != amount:
            raise ValueError(f"resources: expected a positive integer for {name!r}, not {amount!r}")
    amounts = [c.dtss_resource(text("resources", name).encode(), amount) for name, amount in resources.items()]
    spec.resources, spec.resource_count = (c.dtss_resource * len(amounts))(*amounts), len(amounts)


def json_members(spec: Any) -> Mapping[str, Any]:
    """Return the members that a container job adds to the JSON form of its task."""
    members = {"image": spec.image.decode(), "pull": PULLS[spec.pull], "network": NETWORKS[spec.network],
               "volumes": [volume.decode() for volume in spec.volumes[:spec.volume_count]],
               "argv": [word.decode() for word in spec.argv[:spec.argc]],
               "env": {pair.name.decode(): pair.value.decode() for pair in spec.env[:spec.env_count]},
               "secrets": [name.decode() for name in spec.secrets[:spec.secret_count]],
               "resources": {each.name.decode(): each.amount for each in spec.resources[:spec.resource_count]},
               "cwd": spec.cwd and spec.cwd.decode(), "entrypoint": spec.entrypoint and spec.entrypoint.decode()}
    present = {name: value for name, value in members.items() if value}
    return {**present, "entrypoint": ""} if spec.entrypoint == b"" else present
