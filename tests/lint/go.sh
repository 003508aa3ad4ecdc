#!/bin/sh
# go.sh: gofmt and vet find nothing in examples/go, and no two goroutines race while it submits and works.
set -u
command -v go >/dev/null || { echo "go: nothing is looked at without go; make deps installs it"; [ -z "${CI:-}" ]; exit; }
build=$(cd "${BUILD:-build}" && pwd)
export GOFLAGS= GOPROXY=off GOCACHE="$build/go/cache" PATH="$build:$PATH"
tools=$(realpath -m "${TOOLS:-$build/tools}")
code=0
gofmt -l examples/go tests | sed 's/^/go: gofmt would change /' | grep . && code=1
cd examples/go || exit 1
{ go vet ./... && go vet ../../tests/system/story/wrapper.go && go vet ../../tests/faults/disruptions/jobs.go &&
	go vet ../../tests/faults/disruptions/deploy.go && go vet ../../tests/clients/interop/peer.go &&
	go vet ../../tests/bench/steady/driver*.go && go vet ../../tests/proof/durable/worker.go; } 2>&1 | sed 's/^/go: /' | grep . && code=1
said=$(go test -vet=off -race -run "${TESTS:-}" ./... 2>&1) || { echo "$said"; exit 1; }
if ! go list log/slog >/dev/null 2>&1; then # That Go has skipped the files for log/slog.
	if [ -x "$tools/go-1.21/bin/go" ]; then
		slog=$(GOROOT='' "$tools/go-1.21/bin/go" test -vet=off -run "${TESTS:-Slog}" . 2>&1) || { echo "$slog"; exit 1; }
		said=$(printf '%s\n' "$said" "$slog")
	else
		echo "go: the handler for log/slog is not tested without Go 1.21; make deps-go installs it"
		[ -z "${CI:-}" ] || code=1
	fi
fi
echo "$said" | grep '^ok' | grep -qv 'no tests to run' || { echo "go: no test has \"${TESTS:-}\" in its name"; code=1; }
exit $code
