// SPDX-License-Identifier: MIT

package tx

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"dtss"

	"github.com/jackc/pgx/v4"
)

type countingTx struct {
	pgx.Tx
	queries int
}

func (c *countingTx) QueryRow(ctx context.Context, sql string, args ...any) pgx.Row {
	c.queries++
	return c.Tx.QueryRow(ctx, sql, args...)
}

func numbered(queue string, n int) (tasks []dtss.Task) {
	for i := 0; i < n; i++ {
		tasks = append(tasks, dtss.Task{Name: fmt.Sprint(`it's $1 \ é `, i), Queue: queue, Tags: []string{"none"},
			Payload: []byte("\x00\xff")[:i%3]})
	}
	return tasks
}

func TestManyTasksArriveInOrderOrNotAtAll(t *testing.T) {
	jobs, pool := openPgx(t, os.Getenv("TX_POOLED_DATABASE")+" prefer_simple_protocol=true")
	_, _, sqlTx := open(t, os.Getenv("TX_SCHEDULER"), "TX_SCHEMA", "TX_DATABASE")
	pgxTx := &countingTx{Tx: must(pool.Begin(ctx))}
	defer pgxTx.Rollback(ctx)
	for queue, driver := range map[string]struct {
		submit func(...dtss.Task) ([]dtss.Ref, error)
		commit func() error
	}{
		"many-sql": {func(tasks ...dtss.Task) ([]dtss.Ref, error) { return jobs.SubmitManyTx(ctx, sqlTx, tasks...) }, sqlTx.Commit},
		"many-pgx": {func(tasks ...dtss.Task) ([]dtss.Ref, error) {
			return dtss.SubmitManyPgx[pgx.Row](ctx, jobs, pgxTx, tasks...)
		}, func() error { return pgxTx.Commit(ctx) }},
	} {
		// The client, the scheduler and PostgreSQL each find one of these mistakes.
		for _, invalid := range []dtss.Task{{Attempts: -1}, {Name: strings.Repeat("n", 300)}, {AfterRefs: []dtss.Ref{"x"}}} {
			_, err := driver.submit(append(numbered(queue, 2), invalid)...)
			if !errors.Is(err, dtss.ErrInvalid) && !errors.Is(err, dtss.ErrTooBig) {
				t.Errorf("%s: %+v: %v", queue, invalid, err)
			}
		}
		if refs := must(driver.submit()); len(refs) != 0 {
			t.Errorf("%s: no tasks gave %v", queue, refs)
		}
		tasks, before := numbered(queue, 300), pgxTx.queries
		refs := must(driver.submit(tasks...))
		if n := pgxTx.queries - before; n > 4 {
			t.Errorf("%s: %d queries", queue, n)
		}
		check(t, driver.commit())

		last := must(dtss.AcceptedPgx[pgx.Row](ctx, jobs, pool, refs[len(tasks)-1]))
		found := must(jobs.List(ctx, dtss.Filter{Queue: queue, Limit: 1000}))
		if len(refs) != len(tasks) || len(found) != len(tasks) || found[0].ID != last {
			t.Fatalf("%s: %d refs and %d tasks, of which the last is %d", queue, len(refs), len(found), last)
		}
		for i, want := range tasks {
			if got := found[len(tasks)-1-i].Task; got.Name != want.Name || string(got.Payload) != string(want.Payload) {
				t.Fatalf("%s: task %d is %+v", queue, i, got)
			}
		}
	}
}

func TestManyTasksNeedTheRightToEachQueue(t *testing.T) {
	jobs, _, tx := open(t, os.Getenv("TX_SCHEDULER"), "TX_SCHEMA", "TX_ADMIN_DATABASE")
	schema := os.Getenv("TX_SCHEMA")
	role := schema + "_many" // The rollback drops it.
	must(tx.Exec(fmt.Sprintf("CREATE ROLE %s; SELECT %s.allow_submit('%[1]s', 'allowed'); SET LOCAL ROLE %[1]s", role, schema)))
	if _, err := jobs.SubmitManyTx(ctx, tx, dtss.Task{Queue: "allowed"}, dtss.Task{Queue: "other"}); !errors.Is(err, dtss.ErrDenied) {
		t.Errorf("another queue: %v", err)
	}
	kind := dtss.Define(dtss.Task{Name: "a", Queue: "allowed"}, func(_ context.Context, n int) (int, error) { return n, nil })
	submitted := must(kind.SubmitManyTx(ctx, jobs, tx, []int{1, 2, 3}))
	var rows int
	check(t, tx.QueryRow("SELECT count(*) FROM "+schema+".submissions").Scan(&rows))
	if rows != 3 || len(submitted) != 3 || submitted[2].Ref == "" {
		t.Errorf("%d rows for %v", rows, submitted)
	}
}

func TestManyTasksNeedNoLeader(t *testing.T) {
	address, start := delayedLeader(t)
	jobs := must(dtss.Options{Schema: os.Getenv("TX_SCHEMA"), AllowOffline: true}.Open(ctx, address))
	defer jobs.Close()
	_, db, tx := open(t, os.Getenv("TX_SCHEDULER"), "TX_SCHEMA", "TX_DATABASE")
	refs := must(jobs.SubmitManyTx(ctx, tx, numbered("many-offline", 2)...))
	commit(t, tx)
	start()
	must(jobs.Accepted(ctx, db, refs[1]))
	if n := len(must(jobs.List(ctx, dtss.Filter{Queue: "many-offline"}))); n != 2 {
		t.Errorf("%d tasks", n)
	}
}
