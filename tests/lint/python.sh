#!/bin/sh
# python.sh: flake8 finds nothing in examples/python, and the types of the package are whole, for Python 3.8 too.
# No function of the package has a McCabe complexity above 12; its tests have no such limit.
set -u
code=0
for tool in flake8 mypy; do
	command -v $tool >/dev/null || { echo "python: nothing is looked at without $tool; make deps-proof installs it"; [ -z "${CI:-}" ]; exit; }
done
cache=$(mktemp -d) && trap 'rm -rf "$cache"' EXIT
flake8 --max-line-length 120 --extend-ignore E301,E302,E305,E306,E701,E704,F403,F405 examples/python man/site tests/lint/constants.py tests/lint/declarations.py tests/lint/dense.py tests/lint/expected.py tests/system/story/day/test_quiet_jobs.py tests/system/story/day/store tests/lint/growth.py tests/lint/history.py tests/lint/packing.py tests/lint/compat.py tests/lint/packed.py tests/lint/links.py tests/lint/suites.py tests/support/python tests/support/runner tests/system/app tests/system/story/app_api tests/system/story/compat tests/clients/sql tests/system/story/conftest.py tests/system/story/*/conftest.py tests/system/story/cli tests/system/story/guides/test_guides.py tests/compat/release tests/compat/released tests/compat/mixed tests/system/story/clients/test_cli_earlier.py tests/system/story/operation/test_diagnosis.py tests/system/story/grpc/test_grpc_jobs.py tests/system/story/http/test_http_bulk.py tests/system/story/http/test_http_prefetch.py tests/system/story/http/test_http_clients.py tests/system/story/grpc/test_grpc_leases.py tests/faults/chaos tests/proof/ageing tests/proof/runbook tests/proof/what_if.py tests/proof/systemd.py tests/system/story/guides/test_one_story.py tests/system/story/guides/command_pages.py tests/system/story/guides/http_chapter.py tests/bench/programs/launch.py tests/bench/programs/cost.py tests/bench/programs/repeats.py tests/bench/programs/errors.py tests/bench/programs/distance.py tests/bench/programs/busy_slots.py tests/system/story/distance tests/bench/steady tests/bench/durable tests/proof/durable tests/system/slurm/compare*.py tests/system/slurm/options.py tests/system/slurm/real.py tests/system/slurm/tools tests/system/story/shell tests/system/web tests/system/containers tests/backends/raft tests/faults/damage tests/backends/udp tests/system/files tests/faults/disruptions tests/system/alerts tests/system/sharing tests/system/portable tests/clients/openapi tests/clients/roundtrip tests/clients/interop tests/faults/repairs tests/compat/commands tests/clients/telemetry tests/clients/django tests/system/slurm/commands.py tests/system/slurm/steps.py |
	sed 's/^/python: /' | grep . && code=1
flake8 --select C901 --max-complexity 12 --extend-exclude examples/python/tests examples/python |
	sed 's/^/python: /' | grep . && code=1
for version in 3.8 3.11; do
	(cd "${BUILD:-build}/python" && mypy --strict --python-version $version --cache-dir "$cache" --no-error-summary dtss) |
		sed 's/^/python: /' | grep . && code=1
done
exit $code
