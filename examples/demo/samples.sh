#!/bin/sh
# SPDX-License-Identifier: MIT
# samples.sh DTSS: submit sample work to the scheduler at $DTSS_URL, so that the web UI has something to show.
set -eu
dtss=$1
workflow=$(dirname "$0")/nightly.yaml

quietly() { output=$("$dtss" "$@" 2>&1) || { echo "$output" >&2; exit 1; }; }
submit() { quietly submit --no-env "$@"; }
schedule() { quietly schedule add --name "$@"; }

schedule nightly --cron '30 2 * * *' --file "$workflow" --set outage_ends=$(($(date +%s) + 30))
quietly schedule fire nightly
schedule refresh --every 1m --file "$workflow"
quietly schedule fire refresh
schedule send-mail --every 3s --queue mail -- sleep 1

submit --name thumbnails --queue media --array 1-300 --max-active 4 -- sleep 1
# shellcheck disable=SC2016 # The task's shell expands the variables.
submit --name sync-inventory --retries 2 -- sh -c '[ "$DTSS_ATTEMPT" = 3 ] || { echo "connection reset" >&2; exit 75; }'
# shellcheck disable=SC2016
submit --name reindex -- sh -c 'for n in $(seq 600); do printf "\033[32mok\033[0m shard %s of 600\n" "$n"; sleep 1; done'
submit --name train-model --queue media --gpus 1 -- true
submit --name deploy --hold -- true
submit --name purge-cache --in 2h -- true
