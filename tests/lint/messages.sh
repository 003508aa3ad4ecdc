#!/bin/sh
# messages.sh: no code matches the text of our own messages.
exec python3 tests/lint/messages.py
