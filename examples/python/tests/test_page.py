# SPDX-License-Identifier: MIT
"""What dtss_python(7) and the README show works."""
import re
from pathlib import Path

PAGE = Path(__file__).parents[3] / "man/dtss_python.7"
SAID = ["a.png is 200 wide\n", "", "(2026, Decimal('1.50'))\n", "c.png is 100 wide\n", "7\n",
        "", "uploading 2\npublished\n", "", "{'path': 'logo.png', 'width': 64} True succeeded\n",
        "1000 of 1000, 0 failed\n999.png is 100 wide\n", "b.png is 300 wide\n"]


def test_examples_of_the_manual(place):
    tasks, *examples = re.findall(r"\.Bd -literal.*?\n(.*?)\.Ed", PAGE.read_text().replace("\\e", "\\"), re.S)
    place.write("tasks.py", tasks)
    for example, said in zip(examples, SAID):
        place.write("example.py", example)
        program = place.begin("example.py")
        assert program.communicate(timeout=100) == (said, ""), example
    assert len(examples) == len(SAID)


def test_the_session_of_the_readme(place):
    """The pauses between attempts are shortened."""
    readme = (PAGE.parents[1] / "README.md").read_text()
    tasks, = re.findall(r"```python\n(.*?)```", readme, re.S)
    call, value = re.search(r"`(tasks[.].*?)` returns `(.*?)`", readme).groups()
    place.write("tasks.py", tasks.replace("retries=2", "retries=2, backoff=0.01"))
    place.write("session", f">>> import tasks\n>>> {call}\n{value}\n>>> tasks.divide.submit(1, 0).result()\n"
                "Traceback (most recent call last):\ndtss.Failed: job 2 failed: ZeroDivisionError: division by zero\n")
    worker = place.begin(*re.search(r"`python (-m dtss .*?)`", readme).group(1).split())
    assert place.begin("-m", "doctest", "-o", "ELLIPSIS", "session").communicate(timeout=60) == ("", "")
    worker.terminate()
    assert worker.communicate(timeout=60)[1].count("ZeroDivisionError") == 3
