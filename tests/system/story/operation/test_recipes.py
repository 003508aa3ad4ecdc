# SPDX-License-Identifier: MIT
"""Run the operational recipes of the manual.

Addresses and paths are replaced with the test's own. Shell functions stand in for systemctl and apt.
"""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from harness import blocks, require, same, scenario, source
from installation import AWAIT_GO, Installation, read, until

pytestmark = pytest.mark.prints

# The start of each literal block, and where it is tested. A new block fails the test until it is listed here.
BLOCKS = {
    "dtss_versions.7": {"dtss drain --wait NAME": "upgrade_agent", "systemctl stop": "downgrade"},
    "dtssd.8": {"$ dtssd &": "first_steps", "dtssd --listen 127.0.0.1:0": "first_steps", "(umask 077; head": "remote_access",
                "dtss token create ci": "tokens", "dtss token create dtss:outbox": "tokens",
                "scrape_configs": "prometheus", "server {": "test_proxy.py",
                "usermod": "not run: it changes the system",
                "$ echo 'keep": "command_pages.py"},
    "dtss-agent.8": {"dtss-agent --server": "remote_access", "# install": "secrets",
                     "$ dtss run --gpus": "story/agent_gpu_tasks", "[Service]": "not run: it needs systemd",
                     "install dtss-agent": "not run: it needs systemd", "dtss token rotate": "test_tls_setup.py",
                     "$ dtss-agent --name": "command_pages.py", "$ dtss drain": "command_pages.py",
                     "dtss-agent --join": "tests/proof/packages/install_agent.sh"},
    "dtssd.conf.5": {"# ": "settings"},
}

# Hands the request to the test, which plays the service manager, and waits until it is carried out.
SYSTEMCTL = 'systemctl() { echo "$*" >request; until [ -e done ]; do sleep 0.02; done; rm request done; }\n'
APT = 'apt() { echo "$*" >apt; }\n'


@pytest.fixture
def site() -> Iterator[Installation]:
    with Installation() as installation:
        yield installation


def recipes(page: str, start: str) -> list[str]:
    found = [block for block in blocks(source(page)) if block.startswith(start)]
    require(found, f"{page} has no block that starts with {start!r}")
    return found


def replace(text: str, old: str, new: str) -> str:
    require(old in text, f"{old!r} is missing from:\n{text}")
    return text.replace(old, new)


@scenario
def every_operational_recipe_is_accounted_for() -> None:
    for page, known in BLOCKS.items():
        for block in blocks(source(page)):
            require(block.startswith(tuple(known)), f"{page}: no test runs this block:\n{block}")


@scenario
def the_upgrade_recipe_works_on_a_busy_and_on_an_idle_agent(site: Installation) -> None:
    recipe = SYSTEMCTL + replace(recipes("dtss_versions.7", "dtss drain")[0], "NAME", "one")
    site.scheduler()
    agent = site.agent()
    for busy in True, False:
        if busy:
            site.run(f"dtss submit -- sh -c '{AWAIT_GO}; touch finished'")
            site.until("dtss why 1 | grep -q running")
        upgrade = site.start(recipe)
        site.until("dtss workers | grep -q draining")
        Path("go").touch()
        until(lambda: read("request") == "restart dtss-agent\n", "the restart")
        require(Path("finished").exists(), "the agent was restarted before its task had finished")
        agent.stop(None)
        agent = site.agent()
        Path("done").touch()
        require(upgrade.wait() == 0, "the recipe failed")
        site.run("dtss run -- echo back", "back\n")
    site.run("dtss ls --columns tries", "1\n1\n1\n")


@scenario
def the_upgrade_recipe_for_dtss_up_keeps_tasks(site: Installation) -> None:
    recipe = re.findall(r"^\.Ql (dtss down.*) \.$", source("dtss_versions.7"), re.M)[0]
    del site.env["DTSS_TOKEN"]
    site.callback(site.run, "dtss down")
    site.run(f"dtss up --listen 127.0.0.1:{site.port}")
    del site.env["DTSS_URL"]
    site.run(f"dtss submit --hold -- echo kept; {recipe}; dtss release 1; dtss wait 1")
    site.run("dtss logs 1", "kept\n")


@scenario
def the_downgrade_recipe_keeps_tasks(site: Installation) -> None:
    """Other tests open the store with the last release. This one checks that the steps lose no task."""
    scheduler, agent = site.scheduler(), site.agent()
    site.run("dtss submit --hold -- echo kept")
    recipe = site.start(SYSTEMCTL + APT + recipes("dtss_versions.7", "systemctl stop")[0])
    until(lambda: read("request") == "stop dtss-agent dtssd\n", "the stop")
    agent.stop(None)
    scheduler.stop(None)
    Path("done").touch()
    require(recipe.wait() == 0 and "--allow-downgrades" in read("apt"), read("apt"))
    site.scheduler()
    site.agent()
    site.run("dtss release 1; dtss wait 1; dtss logs 1", "kept\n")


@scenario
def the_first_examples_of_dtssd_work(site: Installation) -> None:
    scheduler, banner, agent, run, out = recipes("dtssd.8", "$ dtssd &")[0].replace("$ ", "").splitlines()
    del site.env["DTSS_TOKEN"]
    process = site.start(replace(scheduler, " &", f" --listen 127.0.0.1:{site.port} >banner 2>log"))
    until(lambda: read("banner") == replace(banner, "8080", str(site.port)) + "\n", banner)
    worker = site.start(replace(agent, " &", f" --server {site.url} --allow-root 2>agent.log"))
    site.run(run, out + "\n")
    worker.stop(None)
    process.stop(None)
    site.start("{ " + recipes("dtssd.8", "dtssd --listen 127.0.0.1:0")[0] + "} >trial 2>log")
    until(lambda: read("trial").endswith("\n"), "the address")
    site.run(f"dtss --url {read('trial').split()[-1]} ls", "")


@scenario
def the_recipes_for_a_token_and_for_agents_work(site: Installation) -> None:
    address = f"127.0.0.1:{site.port}"
    recipe = replace(recipes("dtssd.8", "(umask 077; head")[0], "127.0.0.1:8080", address)
    start, submit = replace(recipe, "0.0.0.0:8080", address).split(" &\n")
    site.start(start + " 2>log")
    site.until(f"curl -sfo /dev/null {site.url}/readyz")
    site.env["DTSS_TOKEN"] = read("token").strip()
    down = [site.reserve_port(), site.reserve_port()]
    for task, agent in enumerate(recipes("dtss-agent.8", "dtss-agent --server"), 1):
        if "a:8080" in agent:  # A list of members. Only the last one is running.
            agent = replace(replace(agent, "a:8080", f"127.0.0.1:{down[0]}"), "b:8080", f"127.0.0.1:{down[1]}")
            agent = replace(agent, "c:8080", address).rstrip() + " --token-file token"
        else:
            agent = replace(replace(agent, "10.0.0.1:8080", address), "/etc/dtss/token", "token")
        process = site.start("exec 2>agent.log " + agent.replace("--user build", "").rstrip() + " --allow-root")
        site.run(f"{submit}dtss wait {task}")
        site.run(f"dtss logs {task}", site.run("uname -a").stdout)
        process.stop(None)


@scenario
@pytest.mark.needs("tls")
def the_examples_of_stored_tokens_work(site: Installation) -> None:
    site.scheduler()
    site.run(recipes("dtssd.8", "dtss token create ci")[0], "1\n")
    site.run("dtss ls --owner ci --columns id", "1\n")
    site.run(recipes("dtssd.8", "dtss token create dtss:outbox")[0])
    site.run("dtss token ls | grep -c '^dtss:outbox.submitter.*mail'", "1\n")


@scenario
def the_example_of_a_secret_works(site: Installation) -> None:
    recipe = replace(recipes("dtss-agent.8", "# install")[0], "/etc/dtss", str(Path.cwd()))
    install, write, agent, run, out = (line.lstrip("#$ ") for line in recipe.strip().splitlines())
    site.scheduler()
    site.run(f"{install}; {write}")
    site.start("exec 2>agent.log " + replace(agent, "--user build", "--allow-root --token-file token").rstrip("&"))
    same(site.run(run, "").stderr, out + "\n")


@scenario
def dtssd_starts_with_the_example_settings(site: Installation) -> None:
    for recipe in recipes("dtssd.conf.5", "# "):
        Path("dtssd.conf").write_text(recipe.replace(":9000", f":{site.port}").replace("/srv/dtss/", ""))
        process = site.start(f"exec dtssd --config dtssd.conf --listen 127.0.0.1:{site.port} --token-file token 2>log")
        site.until("dtss stats")
        process.stop(None)


@scenario
@pytest.mark.needs("promtool")
def prometheus_accepts_the_scrape_configuration(site: Installation) -> None:
    Path("scrape.yml").write_text(replace(recipes("dtssd.8", "scrape_configs")[0], "/etc/prometheus/dtss-", ""))
    site.run("promtool check config scrape.yml")
