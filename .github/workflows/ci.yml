# .ci/run also needs micromamba and a container engine of its own. This workflow runs the parts that Debian's packages cover.
name: ci
on: [push, pull_request]
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-latest
    container:
      image: debian:12
      options: --privileged --init # Some tests create namespaces and control groups.
    timeout-minutes: 90
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git make ca-certificates systemd
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # make lint and make check-released read the files of the last release.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: make -j"$(nproc)" deps deps-proof deps-web deps-raft check
      - run: make -j"$(nproc)" check-rest
      - run: make -j"$(nproc)" -k lint
      - run: make check-redis check-raft check-web check-released
      - run: make -j"$(nproc)" check-asan
