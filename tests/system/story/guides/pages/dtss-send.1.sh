# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# A command receives no messages, but an outbox row with a payload is the job of a handler.
sqlite3 app.db 'PRAGMA journal_mode = WAL' >/dev/null
dtss outbox app.db | sqlite3 -cmd '.timeout 60000' app.db
sqlite3 -cmd '.timeout 60000' app.db \
	"INSERT INTO dtss_outbox(task, payload) VALUES ('{\"name\": \"publish\", \"key\": \"doc-7\", \"hold\": true}', '{}')"
until dtss show 1 >/dev/null 2>&1; do sleep 0.1; done
