// SPDX-License-Identifier: MIT

package tx

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"dtss"

	"github.com/jackc/pgx/v4"
)

// openWorker runs the kind's tasks, which are in the queue of its name, until the test ends.
func openWorker(t *testing.T, kind dtss.NamedHandler) {
	worker := must(dtss.Options{Queues: []string{kind.Name()}}.Open(ctx, os.Getenv("TX_SCHEDULER")))
	t.Cleanup(func() { worker.Close() })
	go worker.Work(ctx, 1, dtss.Handlers(kind))
}

// collector receives this many numbers.
func collector(name string) dtss.Kind[int, []int] {
	task := dtss.Task{Name: name, Queue: name, Key: "doc"}
	return dtss.Define(task, func(ctx context.Context, count int) (all []int, err error) {
		for len(all) < count && err == nil {
			var n int
			n, err = dtss.Receive[int](ctx, "add", time.Minute)
			all = append(all, n)
		}
		return all, err
	}).Durable()
}

func TestAMessageArrivesOnlyAfterTheCommit(t *testing.T) {
	jobs, db, tx := open(t, os.Getenv("TX_SCHEDULER"), "TX_SCHEMA", "TX_DATABASE")
	_, pool := openPgx(t, os.Getenv("TX_DATABASE"))
	kind := collector("collect")
	add := func(n int) dtss.Message { return dtss.Message{Name: "add", Value: n} }
	job := must(kind.SubmitTx(ctx, jobs, tx, 3))
	check(t, jobs.SendTx(ctx, tx, job.Recipient(), add(1)))
	if err := jobs.SendTx(ctx, tx, dtss.Recipient{Ref: "no UUID"}, add(0)); !errors.Is(err, dtss.ErrInvalid) {
		t.Errorf("a malformed ref: %v", err)
	}
	check(t, jobs.SendTx(ctx, tx, dtss.Recipient{Key: "doc", Queue: "collect"}, add(2)))
	commit(t, tx)
	job.ID = must(jobs.Accepted(ctx, db, job.Ref))

	lost, kept := must(pool.Begin(ctx)), must(pool.Begin(ctx))
	check(t, dtss.SendPgx[pgx.Row](ctx, jobs, lost, job.Recipient(), add(9)))
	check(t, lost.Rollback(ctx))
	check(t, dtss.SendPgx[pgx.Row](ctx, jobs, kept, job.Recipient(), add(3)))
	check(t, kept.Commit(ctx))
	openWorker(t, kind)
	if got := fmt.Sprint(must(job.Result(ctx, jobs))); got != "[1 2 3]" {
		t.Error(got)
	}
}

func TestADurableJobSendsInTheTransactionOfAStepOnce(t *testing.T) {
	jobs, db, _ := open(t, os.Getenv("TX_SCHEDULER"), "TX_SCHEMA", "TX_DATABASE")
	inbox := collector("inbox")
	job := must(inbox.Submit(ctx, jobs, 2))
	sender := dtss.Define(dtss.Task{Name: "sender", Queue: "sender"}, func(ctx context.Context, _ int) (int, error) {
		for n := 1; n <= 2; n++ {
			dtss.Step(ctx, fmt.Sprint(n), func() (int, error) {
				tx := must(db.Begin())
				defer tx.Rollback()
				if err := jobs.SendTx(ctx, tx, job.Recipient(), dtss.Message{Name: "add", Value: n}); err != nil {
					return 0, err
				}
				return 0, tx.Commit()
			})
			dtss.Sleep(ctx, 30*time.Millisecond)
		}
		return 0, nil
	}).Durable()
	openWorker(t, inbox)
	openWorker(t, sender)
	must(must(sender.Submit(ctx, jobs, 0)).Result(ctx, jobs))
	if got := fmt.Sprint(must(job.Result(ctx, jobs))); got != "[1 2]" {
		t.Error(got)
	}
}
