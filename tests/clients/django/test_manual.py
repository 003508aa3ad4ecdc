# SPDX-License-Identifier: MIT
"""The application of the guide and dtss_django(7), with a redeployment and a restart of its database."""
import http.server
import re
import threading
from pathlib import Path

import django
import pytest

from harness import blocks, source

PAGE = Path(__file__).resolve().parents[3] / "man/dtss_django.7"
GUIDE = source("guide/jobs.md").split("\n## Django\n")[1].split("\n## ")[0]


@pytest.fixture
def api():
    """Answers the first request for each order with 429. An order costs ten times its ID."""
    seen = set()

    class Prices(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200 if self.path in seen else 429)
            seen.add(self.path)
            self.send_header("Retry-After", "0")
            self.end_headers()
            self.wfile.write(self.path[1:].encode() + b"0")

    with http.server.HTTPServer(("127.0.0.1", 0), Prices) as server:
        threading.Thread(target=server.serve_forever).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


@pytest.fixture
def shop(project, api, monkeypatch):
    monkeypatch.setenv("no_proxy", "127.0.0.1")
    project.configure(f"""
        INSTALLED_APPS, PRICE_API = ["shop", "reports"], {api!r}
        EMAIL_BACKEND, EMAIL_FILE_PATH = "django.core.mail.backends.filebased.EmailBackend", "mail"
    """)
    for listing in blocks(GUIDE) + blocks(PAGE.read_text()):
        name, only_six, text = re.match(r"# ([\w/.]+)(, Django 6)?\n(.*)", listing, re.S).groups()
        if django.VERSION >= (6,) or not only_six:
            project.write(name, project.read(name) + text)
    return project


def recipients(project):
    return sorted(re.findall(r"To: (.*)", "".join(file.read_text() for file in project.path.glob("mail/*"))))


def test_the_application_survives_a_redeployment_and_a_restart_of_the_database(shop, postgres):
    postgres.hold_application(shop)
    postgres.hold_store(shop)
    shop.run("""
        from shop.orders import place_order
        with pytest.raises(ZeroDivisionError), transaction.atomic():
            place_order("lost@example.com"), 1 / 0
        place_order("old@example.com"), Order.objects.create(email="")
    """)
    shop.write("shop/tasks.py", shop.read("shop/tasks.py").replace("(order_id):", "(copies=1, *, order_id):"))
    shop.write("shop/orders.py", shop.read("shop/orders.py").replace("submit(order.id)", "submit(order_id=order.id)"))
    worker = shop.worker("--processes=2")
    shop.until(lambda: recipients(shop) == ["old@example.com"])
    postgres.restart()
    assert shop.run("""
        from shop.orders import place_order
        from reports.tasks import clean_up, fetch_price, start_report
        place_order("new@example.com").result(60), clean_up.submit().result(60)
        assert q.job(start_report.submit().result(60)).result(60) == sum(10 * order.id for order in Order.objects.all())
        print([(job.attempts, job.snoozes) for job in q.jobs(task=fetch_price)])
    """) == "[(1, 1), (1, 1)]\n"
    assert set(recipients(shop)) == {"new@example.com", "old@example.com"}
    address = re.search("dtss://(.*)'", shop.read("settings.py"))[1]
    assert "reports.tasks.clean_up" in shop.python("-c", "from dtss.__main__ import command; command()",
                                                   "schedule", "ls", "--url", f"http://{address}")
    worker.terminate()
    assert worker.wait(60) == 0


@pytest.mark.skipif(django.VERSION < (6,), reason="django.tasks is new in Django 6")
def test_the_backend(shop):
    id, greeting = shop.run("""
        result = greet.enqueue("Ada")
        work(), result.refresh(), print(result.id, result.return_value)
    """).split(maxsplit=1)
    command = re.search(r"\.Dl dtss (ls .*)ID", PAGE.read_text())[1] + id
    assert greeting == "Hello, Ada\n"
    assert "shop.tasks.greet" in shop.python("-c", "from dtss.__main__ import command; command()", *command.split())


def test_the_advice_on_testing(shop):
    shop.configure(re.search(r"\.Dl (DTSS = .*)", PAGE.read_text())[1].replace(r"\(dq", '"'))
    shop.write("shop/tests.py", """
        from django.core import mail
        from django.test import TestCase, TransactionTestCase
        from dtss.django import q
        from shop.orders import place_order

        class Submitted(TestCase):
            def test(self):
                with self.captureOnCommitCallbacks(execute=True):
                    place_order("a@example.com")
                assert [job.name for job in q.jobs()] == ["shop.tasks.send_receipt"]
            test_again = test

        class Sent(TransactionTestCase):
            def test(self):
                place_order("b@example.com")
                q.work(until_idle=True)
                assert [each.to for each in mail.outbox] == [["b@example.com"]]
    """)
    shop.python("manage.py", "test", "shop")
    shop.write("test_plain.py", """
        import os, django, pytest
        os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
        django.setup()
        from shop.tasks import q, send_receipt

        @pytest.mark.parametrize("order", [1, 2])
        def test(order):
            send_receipt.submit(order)
            assert len(q.jobs()) == 1
    """)
    shop.python("-m", "pytest", "-p", "dtss.testing", "test_plain.py")
