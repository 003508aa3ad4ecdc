# .ci/run installs all other packages, and runs every check.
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
    timeout-minutes: 120
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git make ca-certificates systemd
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # make lint and make check-mixed read the files of the last release.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run
  readme: # The README's two commands, as an ordinary user with sudo.
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        image: ["debian:13", "ubuntu:24.04"]
    container:
      image: ${{ matrix.image }}
      options: --init
    timeout-minutes: 45
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends git make ca-certificates sudo
      - uses: actions/checkout@v4
      - run: |
          useradd --create-home builder
          echo 'builder ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/builder
          cp -R . /home/builder/libdtss
          chown -R builder: /home/builder
      - run: sudo -iu builder make -C libdtss deps demo
      - run: sudo -iu builder make -C libdtss deps check
