# SPDX-License-Identifier: MIT
# The sample workflow of samples.sh. Its task exchange-rates fails until the Unix time outage_ends, so a later retry succeeds.
set: {outage_ends: 0}
tasks:
  fetch-orders: sleep 2; echo '18,204 orders'
  fetch-customers: sleep 1; echo '3,112 customers'
  exchange-rates:
    retries: 1
    run: |
      set -e
      echo 'requesting the rates for 12 currencies'
      sleep 1
      if [ "$(date +%s)" -lt "$outage_ends" ]; then
        printf '\033[31merror:\033[0m the rate service returned 503 Service Unavailable\n' >&2
        exit 1
      fi
  clean: {run: sleep 1, after: [fetch-orders, fetch-customers], array: 1-8}
  convert: {run: sleep 2, after: [clean, exchange-rates]}
  update-search: {run: sleep 3, after: clean}
  report: {run: sleep 1, after: convert}
  publish: {run: echo published, after: [report, update-search]}
