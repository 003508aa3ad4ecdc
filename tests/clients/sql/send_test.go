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

// The root and its ordinary child each submit an attached and a detached task in a transaction.
func TestTheTasksOfATransactionAreCancelledWithTheirAncestor(t *testing.T) {
	_, db, _ := open(t, os.Getenv("TX_SCHEDULER"), "TX_SCHEMA", "TX_DATABASE")
	jobs := must(dtss.Options{Schema: os.Getenv("TX_SCHEMA"), Queues: []string{"tree"}}.Open(ctx, os.Getenv("TX_SCHEDULER")))
	defer jobs.Close()
	written := make(chan []dtss.Ref, 2)
	write := func(ctx context.Context) (int, error) {
		tx := must(db.Begin())
		refs := must(jobs.SubmitManyTx(ctx, tx, dtss.Task{Queue: "unserved"}, dtss.Task{Queue: "unserved", Detach: true}))
		defer func() { written <- refs }()
		return 0, tx.Commit()
	}
	child := dtss.Define(dtss.Task{Name: "child", Queue: "tree"}, func(ctx context.Context, _ int) (int, error) {
		return write(ctx)
	})
	root := dtss.Define(dtss.Task{Name: "root", Queue: "tree"}, func(ctx context.Context, _ int) (int, error) {
		if _, err := dtss.Step(ctx, "write", func() (int, error) { return write(ctx) }); err != nil {
			return 0, err
		}
		if _, err := child.Submit(ctx, jobs, 0); err != nil {
			return 0, err
		}
		return 0, dtss.Sleep(ctx, time.Hour)
	}).Durable()
	go jobs.Work(ctx, 2, dtss.Handlers(root, child))
	job := must(root.Submit(ctx, jobs, 0))
	all := [][]dtss.Ref{<-written, <-written}
	check(t, jobs.Cancel(ctx, job.ID))
	for _, refs := range all {
		if got := must(jobs.Get(ctx, must(jobs.Accepted(ctx, db, refs[0])))); got.State != dtss.Cancelled {
			t.Errorf("the attached task is %v", got.State)
		}
		if got := must(jobs.Get(ctx, must(jobs.Accepted(ctx, db, refs[1])))); got.State == dtss.Cancelled {
			t.Error("the detached task was cancelled")
		}
	}
}
