#!/bin/sh
# python.sh: flake8 finds nothing in examples/python, and the types of the package are whole, for Python 3.8 too.
set -u
code=0
for tool in flake8 mypy; do
	command -v $tool >/dev/null || { echo "python: nothing is looked at without $tool; make deps-proof installs it"; [ -z "${CI:-}" ]; exit; }
done
cache=$(mktemp -d) && trap 'rm -rf "$cache"' EXIT
flake8 --max-line-length 120 --extend-ignore E301,E302,E305,E306,E701,E704,F403,F405 examples/python man/site tests/lint/legacy.py tests/lint/links.py tests/support/python tests/app tests/release tests/released tests/story/clients/cli_earlier.py tests/story/grpc/jobs.py tests/story/http/http_clients.py tests/story/grpc/leases.py tests/chaos tests/proof/what_if.py tests/proof/systemd.py tests/story/guides/one_story.py tests/story/guides/command_pages.py tests/story/guides/http_chapter.py tests/bench/programs/launch.py tests/bench/programs/cost.py tests/bench/programs/repeats.py tests/bench/programs/errors.py tests/bench/steady tests/slurm/compare*.py tests/slurm/options.py tests/slurm/real.py tests/slurm/tools tests/story/shell tests/web tests/containers tests/raft tests/damage tests/udp tests/files tests/disruptions tests/alerts tests/openapi tests/roundtrip tests/repairs tests/commands tests/telemetry tests/django tests/slurm/commands.py tests/slurm/steps.py |
	sed 's/^/python: /' | grep . && code=1
for version in 3.8 3.11; do
	(cd "${BUILD:-build}/python" && mypy --strict --python-version $version --cache-dir "$cache" --no-error-summary dtss) |
		sed 's/^/python: /' | grep . && code=1
done
exit $code
