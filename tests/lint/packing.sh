#!/bin/sh
# packing.sh: only the packed module of each language knows how a value is packed into another field.
exec python3 tests/lint/packing.py
