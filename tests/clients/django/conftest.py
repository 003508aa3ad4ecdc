# SPDX-License-Identifier: MIT
"""A real Django project in a directory of its own, on SQLite or on a private PostgreSQL server."""
import json
import os
import sys
import textwrap

import dtss  # noqa: F401  The import sets DTSSD.
import pytest

from harness import Postgres, Scheduler, Site, set_wait_limit, until

set_wait_limit(90)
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


class Project(Site):
    def __init__(self, path):
        super().__init__(path)
        self.write("manage.py", MANAGE)
        self.write("settings.py", SETTINGS)
        self.write("shop/__init__.py", "")
        self.write("shop/models.py", MODELS)
        self.write("shop/tasks.py", "")

    def configure(self, text):
        self.write("settings.py", self.read("settings.py") + textwrap.dedent(text) + "\n")

    def python(self, *arguments, status=0):
        """Return the output of a Python program, or its stderr if it is expected to fail."""
        return self.spawn(sys.executable, *arguments).finish(status)[status != 0]

    def run(self, text):
        return self.python("-c", PRELUDE + textwrap.dedent(text))

    def worker(self, *options):
        return self.spawn(sys.executable, "manage.py", "dtss_work", *options, log="worker", merge=True)

    def until(self, condition):
        until(condition, lambda: self.read("worker.log"))


class Database(Postgres):
    def restart(self):
        self.control("kill")
        self.start()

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
        server = Scheduler(f"postgres:{self.conninfo}", "", "--open-loopback", site=project, name="dtssd",
                           program=os.environ["DTSSD"])
        project.configure(f"DTSS['path'] = '{server.link}'")
        return server


@pytest.fixture(scope="session")
def postgres():
    with Site() as site:
        server = Database(site)
        server.start()
        yield server


@pytest.fixture
def project(tmp_path):
    with Project(tmp_path) as made:
        yield made


@pytest.fixture(params=["sqlite", "postgres"])
def atomic_project(request, project):
    """A project in each of the two combinations of database and store that are atomic."""
    if request.param == "postgres":
        server = request.getfixturevalue("postgres")
        server.hold_application(project)
        server.hold_store(project)
    return project
