# SPDX-License-Identifier: MIT
"""The package as other tools see it: its version, its size, its pickles and its hints for users of Celery."""
import copy
import pickle
import runpy
import subprocess
import typing
import zipfile
from pathlib import Path

import dtss
import pytest

BACKEND = runpy.run_path(str(Path(__file__).resolve().parents[1] / "backend.py"))


def test_the_version_is_that_of_the_distribution():
    assert dtss.__version__ == BACKEND["find_version"]()


def test_pip_installs_less_than_20_mb(tmp_path, monkeypatch):
    """The wheel is made of the package under test, so make is not run."""
    (tmp_path / "build").mkdir()
    (tmp_path / "build/python").symlink_to(Path(dtss.__file__).parents[1])
    for name in "Makefile", "LICENSE", "include":
        (tmp_path / name).symlink_to(BACKEND["find_root"]() / name)
    if b"__asan_init" in Path(dtss.__file__).with_name("libhub.so").read_bytes():
        pytest.skip("a sanitized build is larger")
    run = subprocess.run
    monkeypatch.setattr(subprocess, "run", lambda command, **options: command[0] == "make" or run(command, **options))
    monkeypatch.setitem(BACKEND["build_wheel"].__globals__, "find_root", lambda: tmp_path)
    with zipfile.ZipFile(tmp_path / BACKEND["build_wheel"](str(tmp_path))) as wheel:
        assert sum(file.file_size for file in wheel.infolist()) < 20 * 10 ** 6
        assert wheel.getinfo("dtss/dtssd").external_attr >> 16 & 0o100
        assert b".debug_info" not in wheel.read("dtss/libhub.so")


def test_public_classes_belong_to_the_package():
    for kind in dtss.Failed, dtss.Job, dtss.Jobs, dtss.Progress, dtss.Queue, dtss.Task:
        assert pickle.dumps(kind, 0).startswith(f"cdtss\n{kind.__name__}\n".encode())
    assert {typing.get_type_hints(kind.__init__)["queue"] for kind in (dtss.Job, dtss.Task)} == {dtss.Queue}


def test_a_task_is_pickled_by_reference(place):
    assert place.run("""
        import multiprocessing, pickle, concurrent.futures
        with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as pool:
            print(list(pool.map(add, [1, 2])), pickle.loads(pickle.dumps(add)) is add)
        try:
            pickle.dumps(add.options(priority=1))
        except pickle.PicklingError:
            print("refused")
    """) == "[2, 3] True\nrefused\n"


def test_a_copy_of_a_task_is_another_object(memory):
    task = memory.task(name="one")(lambda: 1)
    assert copy.copy(task) is not task and vars(copy.copy(task)) == vars(task)


def test_names_of_celery_get_hints(memory):
    task = memory.task(name="one")(lambda: 1)
    for name, hint in ("delay", r"; use submit\(...\)"), ("apply_async", "; use options.*"), ("other", ""):
        with pytest.raises(AttributeError, match=f"^'Task' object has no attribute '{name}'{hint}$"):
            getattr(task, name)
    for name, hint in ("autoretry_for", "use retries= together with retry_on="), ("retry_backoff", "use backoff="):
        with pytest.raises(TypeError, match=hint):
            memory.task(name="two", **{name: True})(lambda: 2)
