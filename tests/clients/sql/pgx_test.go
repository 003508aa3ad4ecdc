// SPDX-License-Identifier: MIT

package tx

import (
	"errors"
	"os"
	"strings"
	"testing"

	"dtss"
	"dtss/dtsstest"

	"github.com/jackc/pgx/v4"
	"github.com/jackc/pgx/v4/pgxpool"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func openPgx(t *testing.T, database string) (*dtss.Jobs, *pgxpool.Pool) {
	jobs := must(dtss.Options{Schema: os.Getenv("TX_SCHEMA")}.Open(ctx, os.Getenv("TX_SCHEDULER")))
	pool := must(pgxpool.Connect(ctx, database))
	t.Cleanup(func() {
		pool.Close()
		jobs.Close()
	})
	return jobs, pool
}

func TestPgxCommitsAndRollsBack(t *testing.T) {
	for name, database := range map[string]string{
		"direct":    os.Getenv("TX_DATABASE"),
		"pgbouncer": os.Getenv("TX_POOLED_DATABASE") + " statement_cache_mode=describe",
		"simple":    os.Getenv("TX_POOLED_DATABASE") + " prefer_simple_protocol=true",
	} {
		t.Run(name, func(t *testing.T) {
			jobs, pool := openPgx(t, database)
			task := dtss.Task{Name: `it's $2 \ é`, Queue: "pgx", Key: name, Tags: []string{"none"}, Payload: []byte("\x00\xff")}
			tx := must(pool.Begin(ctx))
			defer tx.Rollback(ctx)
			savepoint := must(tx.Begin(ctx))
			lost := must(dtss.SubmitPgx[pgx.Row](ctx, jobs, savepoint, task))
			check(t, savepoint.Rollback(ctx))
			ref := must(dtss.SubmitPgx[pgx.Row](ctx, jobs, tx, task))
			conflict := must(dtss.SubmitPgx[pgx.Row](ctx, jobs, tx, dtss.Task{Queue: "pgx", Key: name}))
			if _, err := dtss.AcceptedPgx[pgx.Row](ctx, jobs, pool, ref); !errors.Is(err, dtss.ErrNotFound) {
				t.Errorf("before the commit: %v", err)
			}
			check(t, tx.Commit(ctx))

			got := must(jobs.Info(ctx, must(dtss.AcceptedPgx[pgx.Row](ctx, jobs, pool, ref)))).Task
			if got.Name != task.Name || string(got.Payload) != string(task.Payload) {
				t.Errorf("the task is %+v", got)
			}
			if _, err := dtss.AcceptedPgx[pgx.Row](ctx, jobs, pool, lost); !errors.Is(err, dtss.ErrNotFound) {
				t.Errorf("after the rollback: %v", err)
			}
			if _, err := dtss.AcceptedPgx[pgx.Row](ctx, jobs, pool, conflict); !errors.As(err, new(*dtss.RejectedError)) {
				t.Errorf("a key of another task: %v", err)
			}
		})
	}
}

func TestPgxErrors(t *testing.T) {
	jobs, pool := openPgx(t, os.Getenv("TX_DATABASE"))
	tx := must(pool.Begin(ctx))
	defer tx.Rollback(ctx)
	ref := must(dtss.SubmitPgx[pgx.Row](ctx, jobs, tx, dtss.Task{}))
	// These would wait for ever for a row that only they can see.
	for _, db := range []dtss.PgxPool[pgx.Row]{tx, tx.Conn(), nil} {
		if _, err := dtss.AcceptedPgx(ctx, jobs, db, ref); !errors.Is(err, dtss.ErrInvalid) {
			t.Errorf("%T: %v", db, err)
		}
	}
	if _, err := dtss.SubmitPgx[pgx.Row](ctx, jobs, nil, dtss.Task{}); !errors.Is(err, dtss.ErrInvalid) {
		t.Errorf("no transaction: %v", err)
	}
	if _, err := dtss.SubmitPgx[pgx.Row](ctx, nil, tx, dtss.Task{}); !errors.Is(err, dtss.ErrUnsupported) {
		t.Errorf("no Jobs: %v", err)
	}
	check(t, tx.Rollback(ctx))
	if _, err := dtss.SubmitPgx[pgx.Row](ctx, jobs, tx, dtss.Task{}); !errors.Is(err, pgx.ErrTxClosed) {
		t.Errorf("a closed transaction: %v", err)
	}
	if _, ok := any(pool).(dtss.PgxTx[pgx.Row]); ok {
		t.Error("a pool passes for a transaction")
	}
}

func TestARejectionLeavesTheTransactionUsable(t *testing.T) {
	jobs, pool := openPgx(t, os.Getenv("TX_DATABASE"))
	_, _, sqlTx := open(t, os.Getenv("TX_SCHEDULER"), "TX_SCHEMA", "TX_DATABASE")
	tx := must(pool.Begin(ctx))
	defer tx.Rollback(ctx)
	var refs []dtss.Ref
	for _, submit := range []func(dtss.Task) (dtss.Ref, error){
		func(task dtss.Task) (dtss.Ref, error) { return dtss.SubmitPgx[pgx.Row](ctx, jobs, tx, task) },
		func(task dtss.Task) (dtss.Ref, error) { return jobs.SubmitTx(ctx, sqlTx, task) },
	} {
		refs = append(refs, must(submit(dtss.Task{Queue: "usable"})))
		var driver interface{ SQLState() string }
		_, err := submit(dtss.Task{Name: strings.Repeat("n", 300)})
		if !errors.Is(err, dtss.ErrInvalid) || !errors.As(err, &driver) || !errors.As(err, new(*dtss.Error)) {
			t.Errorf("an invalid task: %v", err)
		}
		if _, err := submit(dtss.Task{Payload: make([]byte, 1<<20+1)}); !errors.Is(err, dtss.ErrTooBig) {
			t.Errorf("a large task: %v", err)
		}
		refs = append(refs, must(submit(dtss.Task{Queue: "usable"})))
	}
	check(t, tx.Commit(ctx))
	check(t, sqlTx.Commit())
	for _, ref := range refs {
		must(dtss.AcceptedPgx[pgx.Row](ctx, jobs, pool, ref))
	}
}

func TestPgxSubmissionsCanBeRecorded(t *testing.T) {
	recording, recorder := dtsstest.Record(ctx)
	must(dtss.SubmitPgx[pgx.Row](recording, nil, nil, dtss.Task{Name: "receipt"}))
	if tasks := recorder.Tasks(); len(tasks) != 1 || tasks[0].Name != "receipt" {
		t.Errorf("recorded %+v", tasks)
	}
}
