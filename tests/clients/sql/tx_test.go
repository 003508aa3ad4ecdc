// SPDX-License-Identifier: MIT

// SubmitTx with lib/pq. conftest.py starts the servers.
package tx

import (
	"bufio"
	"context"
	"database/sql"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dtss"

	_ "github.com/lib/pq"
)

var ctx = context.Background()

func must[V any](value V, err error) V {
	if err != nil {
		panic(err)
	}
	return value
}

func open(t *testing.T, path, schemaVariable, databaseVariable string) (*dtss.Jobs, *sql.DB, *sql.Tx) {
	jobs := must(dtss.Options{Schema: os.Getenv(schemaVariable)}.Open(ctx, path))
	db := must(sql.Open("postgres", os.Getenv(databaseVariable)+" sslmode=disable"))
	tx := must(db.Begin())
	t.Cleanup(func() {
		tx.Rollback()
		db.Close()
		jobs.Close()
	})
	return jobs, db, tx
}

func commit(t *testing.T, tx *sql.Tx) {
	if err := tx.Commit(); err != nil {
		t.Fatal(err)
	}
}

func TestATaskExistsOnlyAfterTheCommit(t *testing.T) {
	jobs, db, tx := open(t, os.Getenv("TX_SCHEDULER"), "TX_SCHEMA", "TX_DATABASE")
	lost := must(jobs.SubmitTx(ctx, tx, dtss.Task{Name: "echo"}))
	tx.Rollback()
	tx = must(db.Begin())
	ref := must(jobs.SubmitTx(ctx, tx, dtss.Task{Name: "echo", Payload: []byte("\x00\xff")}))
	for _, missing := range []dtss.Ref{lost, ref} {
		if _, err := jobs.Accepted(ctx, db, missing); !errors.Is(err, dtss.ErrNotFound) {
			t.Errorf("before the commit: %v", err)
		}
	}
	commit(t, tx)
	go jobs.Work(ctx, 1, func(_ context.Context, a *dtss.Attempt) ([]byte, error) { return a.Payload, nil })
	if result := must(jobs.Result(ctx, must(jobs.Accepted(ctx, db, ref)))); string(result) != "\x00\xff" {
		t.Errorf("result %q", result)
	}
}

// An idempotency key matches only if SubmitTx passes every field as Submit does.
func TestEveryFieldArrives(t *testing.T) {
	jobs, db, tx := open(t, os.Getenv("TX_SCHEDULER"), "TX_SCHEMA", "TX_DATABASE")
	first := must(jobs.Submit(ctx, dtss.Task{Name: "first", Tags: []string{"none"}}))
	tasks := []dtss.Task{
		{Key: "all", Name: "é", Queue: "q", Argv: []string{"echo", ""}, Env: map[string]string{"AA": "1", "B": "2"},
			Dir: "/", Tags: []string{"b", "a"}, Needs: map[string]uint64{"gpu": 1}, Labels: map[string]string{"a": "b"},
			After: first, Priority: -3, Attempts: 4, Backoff: time.Hour, Timeout: time.Hour, Delay: time.Hour},
		{Key: "start", Start: time.Now().Add(time.Hour), Concurrency: map[string]int{"db": 2}, FairKey: "acme",
			Rates:    map[string]dtss.Rate{"a": {Count: 5, Period: time.Second}, "b": {Count: 1, Period: time.Hour, Burst: 3}},
			Debounce: dtss.Debounce{Key: "d", Wait: time.Second, MaxWait: time.Minute}, PreferTags: []string{"ssd"},
			AvoidTags: []string{"spot"}, Headers: map[string]string{"tenant": "acme"}},
	}
	ids := must(jobs.Submit(ctx, tasks...))
	refs := []dtss.Ref{must(jobs.SubmitTx(ctx, tx, tasks[0])), must(jobs.SubmitTx(ctx, tx, tasks[1]))}
	conflict := must(jobs.SubmitTx(ctx, tx, dtss.Task{Key: "start"}))
	commit(t, tx)
	for i, ref := range refs {
		if id, err := jobs.Accepted(ctx, db, ref); id != ids[i] {
			t.Errorf("task %d, not %d: %v", id, ids[i], err)
		}
	}
	var rejected *dtss.RejectedError
	if _, err := jobs.Accepted(ctx, db, conflict); !errors.As(err, &rejected) || !strings.HasPrefix(rejected.Reason, "key:") {
		t.Fatalf("a key of another task: %v", err)
	}
	failed := must(jobs.List(ctx, dtss.Filter{States: []dtss.State{dtss.Failed}, Label: "dtss:refused", LabelValue: rejected.Reason}))
	if len(failed) != 1 {
		t.Errorf("%d failed tasks report the rejection", len(failed))
	}
}

func TestAChainInOneTransaction(t *testing.T) {
	jobs, db, tx := open(t, os.Getenv("TX_SCHEDULER"), "TX_SCHEMA", "TX_DATABASE")
	join := dtss.Define(dtss.Task{Name: "join"}, func(_ context.Context, parts []dtss.Job[string]) (text string, _ error) {
		for _, part := range parts {
			text += part.Value
		}
		return text, nil
	})
	a := must(join.Submit(ctx, jobs, []dtss.Job[string]{{Value: "a"}}))
	b := must(join.SubmitTx(ctx, jobs, tx, []dtss.Job[string]{{Value: "b"}}))
	ab := must(join.SubmitTx(ctx, jobs, tx, []dtss.Job[string]{a, b}))
	other := must(join.SubmitTx(ctx, jobs, tx, nil))
	task := must(join.Task([]dtss.Job[string]{b, ab, a, b}))
	task.AfterRefs = []dtss.Ref{other.Ref}
	last := must(jobs.SubmitTx(ctx, tx, task))
	for _, invalid := range []dtss.Task{{Name: "invalid", AfterRefs: []dtss.Ref{"x"}}, {Name: "invalid", Attempts: 5000},
		{Name: "invalid", AfterRefs: []dtss.Ref{last}, Debounce: dtss.Debounce{Key: "d", Wait: time.Second}},
		{Name: "invalid", Debounce: dtss.Debounce{Key: "d", Wait: time.Hour, MaxWait: time.Second}}} {
		if _, err := jobs.SubmitTx(ctx, tx, invalid); !errors.Is(err, dtss.ErrInvalid) && !errors.Is(err, dtss.ErrTooBig) {
			t.Errorf("%+v: %v", invalid, err)
		}
	}
	commit(t, tx)
	var left int
	check(t, db.QueryRow(`SELECT count(*) FROM "`+os.Getenv("TX_SCHEMA")+`".submissions WHERE task ->> 'name' = 'invalid'`).Scan(&left))
	if left != 0 {
		t.Errorf("%d invalid tasks were committed", left)
	}
	go jobs.Work(ctx, 1, dtss.Handlers(join))
	id := must(jobs.Accepted(ctx, db, last))
	if text, after := must(jobs.Result(ctx, id)), must(jobs.Info(ctx, id)).Task.After; string(text) != `"babab"` || len(after) != 4 {
		t.Errorf("%s after %v", text, after)
	}
}

// sqliteScheduler starts a scheduler and returns its address.
func sqliteScheduler(t *testing.T, options ...string) string {
	options = append(options, "--listen", "127.0.0.1:0", "--store", "sqlite:"+filepath.Join(t.TempDir(), "s.db"))
	server := exec.Command(os.Getenv("DTSSD"), options...)
	output := bufio.NewReader(must(server.StdoutPipe()))
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		server.Process.Kill()
		server.Wait()
	})
	_, address, _ := strings.Cut(must(output.ReadString('\n')), "http://")
	return "dtss://" + strings.TrimSpace(address)
}

func TestErrors(t *testing.T) {
	scheduler := os.Getenv("TX_SCHEDULER")
	for _, c := range []struct{ path, schema, database, name, message string }{
		{scheduler, "TX_OTHER_SCHEMA", "TX_DATABASE", "n", "does not use"},
		{sqliteScheduler(t), "TX_SCHEMA", "TX_DATABASE", "n", "needs a PostgreSQL store"},
		{scheduler, "TX_SCHEMA", "TX_OTHER_DATABASE", "n", "cannot use the PostgreSQL store"},
		{scheduler, "TX_SCHEMA", "TX_DATABASE", "\xff", "not valid UTF-8"},
		{filepath.Join(t.TempDir(), "jobs.db"), "TX_SCHEMA", "TX_DATABASE", "n", "with a PostgreSQL store"},
	} {
		jobs, _, tx := open(t, c.path, c.schema, c.database)
		if _, err := jobs.SubmitTx(ctx, tx, dtss.Task{Name: c.name}); err == nil || !strings.Contains(err.Error(), c.message) {
			t.Errorf("expected %q, not %v", c.message, err)
		}
	}
}

// This test comes last, because it adds a cell.
func TestATaskOfAnotherCellFailsBeforeTheCommit(t *testing.T) {
	_, leader, _ := strings.Cut(os.Getenv("TX_SCHEDULER"), ",")
	second := strings.Replace(sqliteScheduler(t, "--cell", "1"), "dtss", "http", 1)
	for _, change := range [][2]string{{"/cells", `{"url":"` + second + `"}`}, {"/queues/west/cells", `{"cells":[1]}`},
		{"/queues/both/cells", `{"cells":[0,1]}`}} {
		response := must(http.Post("http://"+leader+"/api/v2"+change[0], "application/json", strings.NewReader(change[1])))
		if response.Body.Close(); response.StatusCode != http.StatusOK {
			t.Fatal(change, response.Status)
		}
	}
	jobs, db, tx := open(t, os.Getenv("TX_SCHEDULER"), "TX_SCHEMA", "TX_DATABASE")
	for _, task := range []dtss.Task{{Queue: "west"}, {Queue: "both", Key: "k"}, {Queue: "both", Group: "g"},
		{After: must(jobs.Submit(ctx, dtss.Task{Queue: "west"}))}} {
		if _, err := jobs.SubmitTx(ctx, tx, task); err == nil || !strings.Contains(err.Error(), "only in cell 0, but") {
			t.Errorf("%+v: %v", task, err)
		}
	}
	refs := []dtss.Ref{must(jobs.SubmitTx(ctx, tx, dtss.Task{Queue: "both"})), must(jobs.SubmitTx(ctx, tx, dtss.Task{Key: "k"}))}
	commit(t, tx)
	for _, ref := range refs {
		must(jobs.Accepted(ctx, db, ref))
	}

	var parts []uint64
	for _, key := range strings.Split("abcdefgh", "") {
		parts = append(parts, must(jobs.Submit(ctx, dtss.Task{Queue: "both", Key: key, Group: "report"}))...)
	}
	must(jobs.Submit(ctx, dtss.Task{Queue: "both", After: parts}))
}

func TestAStepThatLeavesItsTaskUncommittedFails(t *testing.T) {
	jobs, db, _ := open(t, os.Getenv("TX_SCHEDULER"), "TX_SCHEMA", "TX_DATABASE")
	kind := dtss.Define(dtss.Task{Name: "step"}, func(ctx context.Context, commits bool) (bool, error) {
		tx := must(db.Begin())
		defer tx.Rollback()
		_, err := dtss.Step(ctx, "receipt", func() (int, error) {
			if must(jobs.SubmitTx(ctx, tx, dtss.Task{Tags: []string{"none"}})); commits {
				return 0, tx.Commit()
			}
			return 0, nil
		})
		return true, err
	})
	go jobs.Work(ctx, 1, dtss.Handlers(kind))
	for _, commits := range []bool{true, false} {
		_, err := must(kind.Submit(ctx, jobs, commits)).Result(ctx, jobs)
		if (err == nil) != commits || (err != nil && !strings.Contains(err.Error(), "commit inside the step")) {
			t.Error(commits, err)
		}
	}
}
