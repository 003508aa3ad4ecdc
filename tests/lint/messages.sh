#!/bin/sh
# messages.sh: no code matches the text of our own messages, apart from one file per client for older servers.
exec python3 tests/lint/messages.py
