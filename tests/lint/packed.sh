#!/bin/sh
# packed.sh: packed.txt lists every label, "dtss:" name and reserved member that means something to the product.
exec python3 tests/lint/packed.py
