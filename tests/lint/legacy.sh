#!/bin/sh
# legacy.sh: only the legacy module of each language knows how a value is packed into another field.
exec python3 tests/lint/legacy.py
