# macOS is experimental, so this is a workflow of its own, and its failure does not fail a commit.
name: macos
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  develop:
    runs-on: macos-latest
    continue-on-error: true
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - name: Install as the guide says
        run: |
          brew install pkgconf sqlite libmicrohttpd jansson libyaml gnutls
          PKG_CONFIG_PATH="$(brew --prefix sqlite)/lib/pkgconfig"
          export PKG_CONFIG_PATH
          /usr/bin/python3 -m venv "$RUNNER_TEMP/venv"
          "$RUNNER_TEMP/venv/bin/pip" install --verbose ./examples/python pytest
      - name: Run the suite portable without its stand-in
        env:
          PYTHONPATH: ${{ github.workspace }}/tests/support/python
        run: |
          sed -n 's|^test_|examples/python/tests/&|p' tests/system/portable/package_tests.txt |
            xargs "$RUNNER_TEMP/venv/bin/python" -m pytest --tb=short tests/system/portable \
              --ignore tests/system/portable/test_standin.py
