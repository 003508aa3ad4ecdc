# SPDX-License-Identifier: MIT
"""A real Django project in a directory of its own, on SQLite or on a private PostgreSQL server."""
import json
import os
import subprocess
import sys
import tempfile
import textwrap
import time
from pathlib import Path

import dtss  # noqa: F401  The import sets DTSSD.
import pytest

ROOT = Path(__file__).resolve().parents[2]
WAIT_S = 90
MANAGE = """
    import os, sys
    from django.core.management import execute_from_command_line
    os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
    execute_from_command_line(sys.argv)
"""
SETTINGS = """
    from pathlib import Path
    BASE_DIR = Path(__file__).parent
    SECRET_KEY, USE_TZ, DEFAULT_AUTO_FIELD = "test", True, "django.db.models.AutoField"
    INSTALLED_APPS = ["shop", "dtss.django"]
    DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": BASE_DIR / "app.db"}}
    DTSS = {"path": BASE_DIR / "jobs.db"}
    TASKS = {"default": {"BACKEND": "dtss.django.Backend", "QUEUES": ["default", "mail"]}}
"""
MODELS = """
    from django.db import models
    class Order(models.Model):
        email = models.TextField()
"""
PRELUDE = """
import os, time, django, dtss, pytest
os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
django.setup()
from django.core.exceptions import ImproperlyConfigured
from django.core.management import call_command
from django.db import connection, transaction
from dtss.django import q
from shop.models import Order
from shop.tasks import *
if "shop_order" not in connection.introspection.table_names():
    with connection.schema_editor() as editor:
        editor.create_model(Order)
def work(*options):
    call_command("dtss_work", "--until-idle", *options)
"""


class Project:
    def __init__(self, path):
        self.path, self.running = path, []
        self.write("manage.py", MANAGE)
        self.write("settings.py", SETTINGS)
        self.write("shop/__init__.py", "")
        self.write("shop/models.py", MODELS)
        self.write("shop/tasks.py", "")

    def write(self, name, text):
        (self.path / name).parent.mkdir(exist_ok=True)
        (self.path / name).write_text(textwrap.dedent(text))

    def read(self, name):
        return (self.path / name).read_text() if (self.path / name).exists() else ""

    def configure(self, text):
        self.write("settings.py", self.read("settings.py") + textwrap.dedent(text) + "\n")

    def start(self, *command, **options):
        options = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, **options}
        self.running.append(subprocess.Popen(command, cwd=self.path, text=True, **options))
        return self.running[-1]

    def python(self, *arguments, status=0):
        """Return the output of a Python program, or its stderr if it is expected to fail."""
        program = self.start(sys.executable, *arguments)
        output, errors = program.communicate(timeout=WAIT_S)
        assert program.returncode == status, errors
        return errors if status else output

    def run(self, text):
        return self.python("-c", PRELUDE + textwrap.dedent(text))

    def worker(self, *options):
        with open(self.path / "worker.log", "a") as log:
            return self.start(sys.executable, "manage.py", "dtss_work", *options, stdout=log, stderr=log)

    def until(self, condition):
        deadline = time.monotonic() + WAIT_S
        while not condition():
            assert time.monotonic() < deadline, self.read("worker.log")
            time.sleep(0.02)


class Postgres:
    def __init__(self, directory):
        self.directory = directory
        self.conninfo = self.control("start")

    def control(self, *arguments):
        command = ["bash", ROOT / "examples/demo/postgres.sh", arguments[0], self.directory, *arguments[1:]]
        return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True, timeout=WAIT_S).stdout.strip()

    def restart(self):
        self.control("kill")
        self.control("start")

    def hold_application(self, project):
        """Make this server, emptied, the project's database."""
        import psycopg
        with psycopg.connect(self.conninfo) as db:
            db.execute("DROP TABLE IF EXISTS shop_order; DROP SCHEMA IF EXISTS dtss CASCADE")
            database = {"ENGINE": "django.db.backends.postgresql", "NAME": db.info.dbname, "USER": db.info.user,
                        "HOST": db.info.host, "PORT": db.info.port}
        project.configure(f"DATABASES['default'] = {json.dumps(database)}")

    def hold_store(self, project):
        """Start a scheduler on this server, and make it the project's."""
        with open(project.path / "dtssd.log", "w") as log:
            server = project.start(os.environ["DTSSD"], "--listen", "127.0.0.1:0", "--open-loopback", "--store",
                                   f"postgres:{self.conninfo}", stderr=log)
        address = server.stdout.readline().split("http://")[1].strip()
        project.configure(f"DTSS['path'] = 'dtss://{address}'")


@pytest.fixture(scope="session")
def postgres():
    with tempfile.TemporaryDirectory() as directory:
        server = Postgres(directory)
        yield server
        server.control("kill")


@pytest.fixture
def project(tmp_path):
    made = Project(tmp_path)
    yield made
    for program in reversed(made.running):
        if program.poll() is None:
            program.kill()
            program.communicate()


@pytest.fixture(params=["sqlite", "postgres"])
def atomic_project(request, project):
    """A project in each of the two combinations of database and store that are atomic."""
    if request.param == "postgres":
        server = request.getfixturevalue("postgres")
        server.hold_application(project)
        server.hold_store(project)
    return project
