#!/bin/sh
# expected.sh: the text that follows the word "expected" in an error is a noun phrase.
exec python3 tests/lint/expected.py
