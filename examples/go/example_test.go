// SPDX-License-Identifier: MIT

package dtss_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"
	"time"

	"dtss"
)

var ctx = context.Background()

// open returns a connection to a new store file, and a function that removes it.
func open(options dtss.Options) (*dtss.Jobs, func()) {
	dir, err := os.MkdirTemp("", "dtss")
	if err != nil {
		log.Fatal(err)
	}
	jobs, err := options.Open(ctx, filepath.Join(dir, "jobs.db"))
	if err != nil {
		log.Fatal(err)
	}
	return jobs, func() { jobs.Close(); os.RemoveAll(dir) }
}

func Example() {
	jobs, done := open(dtss.Options{})
	defer done()
	shout := dtss.Define(dtss.Task{Name: "shout", Attempts: 3}, func(_ context.Context, text string) (string, error) {
		return strings.ToUpper(text), nil
	})
	go jobs.Work(ctx, 4, dtss.Handlers(shout))

	job, err := shout.Submit(ctx, jobs, "hello")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(job.Result(ctx, jobs))
	// Output: HELLO <nil>
}

// A slice of jobs in the arguments gives fan-in.
func ExampleJob() {
	jobs, done := open(dtss.Options{})
	defer done()
	count := dtss.Define(dtss.Task{Name: "count"}, func(_ context.Context, text string) (int, error) {
		return len(strings.Fields(text)), nil
	})
	sum := dtss.Define(dtss.Task{Name: "sum"}, func(_ context.Context, counts []dtss.Job[int]) (total int, _ error) {
		for _, count := range counts {
			total += count.Value
		}
		return total, nil
	})
	go jobs.Work(ctx, 4, dtss.Handlers(count, sum))

	counts, err := count.SubmitMany(ctx, jobs, []string{"one two", "three four five"})
	if err != nil {
		log.Fatal(err)
	}
	total, err := sum.Submit(ctx, jobs, counts)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(total.Result(ctx, jobs))
	// Output: 5 <nil>
}

// The task has only one attempt, but snoozes do not count.
func ExampleSnooze() {
	jobs, done := open(dtss.Options{})
	defer done()
	responses := make(chan int, 3)
	responses <- 429
	responses <- 429
	responses <- 200
	go jobs.Work(ctx, 1, dtss.Func(func(_ context.Context, url string) (int, error) {
		status := <-responses
		if status == 429 {
			return 0, dtss.Snooze(10 * time.Millisecond)
		}
		return status, nil
	}))
	fmt.Println(dtss.Call[int](ctx, jobs, dtss.Task{Name: "fetch"}, "/orders"))
	// Output: 200 <nil>
}

func ExampleFatal() {
	jobs, done := open(dtss.Options{})
	defer done()
	go jobs.Work(ctx, 1, dtss.Func(func(_ context.Context, card string) (bool, error) {
		return false, dtss.Fatal(errors.New("the card has expired"))
	}))
	_, err := dtss.Call[bool](ctx, jobs, dtss.Task{Name: "charge", Attempts: 10}, "4242")
	var failed *dtss.TaskError
	if errors.As(err, &failed) {
		fmt.Println(failed.Detail, "after", failed.Attempts, "attempt")
	}
	// Output: the card has expired after 1 attempt
}

// A hook puts a value of the submitter's context into a header, and middleware puts it into the handler's context.
func ExampleMiddleware() {
	type tenantKey struct{}
	jobs, done := open(dtss.Options{
		OnSubmit: []dtss.SubmitHook{func(ctx context.Context, t *dtss.Task) error {
			t.Headers["tenant"], _ = ctx.Value(tenantKey{}).(string)
			return nil
		}},
		Middleware: []dtss.Middleware{func(next dtss.Handler) dtss.Handler {
			return func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
				return next(context.WithValue(ctx, tenantKey{}, a.Headers["tenant"]), a)
			}
		}},
	})
	defer done()
	go jobs.Work(ctx, 1, dtss.Func(func(ctx context.Context, _ any) (any, error) { return ctx.Value(tenantKey{}), nil }))

	fmt.Println(dtss.Call[string](context.WithValue(ctx, tenantKey{}, "acme"), jobs, dtss.Task{Name: "whoami"}, nil))
	// Output: acme <nil>
}

// At most two exports of each customer run at a time.
func ExampleKind_With() {
	export := dtss.Define(dtss.Task{Name: "export"}, func(_ context.Context, customer string) (int, error) {
		return 0, nil
	}).With(func(customer string, t *dtss.Task) {
		t.Concurrency["export:"+customer] = 2
	})
	task, err := export.Task("acme")
	fmt.Println(task.Concurrency, err)
	// Output: map[export:acme:2] <nil>
}

func ExampleJobs_List() {
	jobs, done := open(dtss.Options{})
	defer done()
	if _, err := jobs.Submit(ctx, dtss.Task{Name: "welcome", Queue: "mail"}, dtss.Task{Name: "resize"}); err != nil {
		log.Fatal(err)
	}
	waiting, err := jobs.List(ctx, dtss.Filter{Queue: "mail", States: []dtss.State{dtss.Ready}})
	if err != nil {
		log.Fatal(err)
	}
	for _, info := range waiting {
		fmt.Println(info.ID, info.Task.Name, jobs.Cancel(ctx, info.ID))
	}
	// Output: 1 welcome <nil>
}

// A durable job waits for an approval, and holds no slot meanwhile.
func ExampleDurable() {
	jobs, done := open(dtss.Options{})
	defer done()
	publish := dtss.Define(dtss.Task{Name: "publish"}, func(ctx context.Context, doc string) (string, error) {
		draft, err := dtss.Step(ctx, "draft", func() (string, error) { return strings.ToUpper(doc), nil })
		if err != nil {
			return "", err
		}
		reviewer, err := dtss.Receive[string](ctx, "review", 72*time.Hour)
		if errors.Is(err, dtss.ErrTimedOut) {
			return "expired", nil
		}
		if err != nil {
			return "", err // This includes dtss.ErrSuspended.
		}
		return draft + ", approved by " + reviewer, nil
	}).Durable()
	go jobs.Work(ctx, 4, dtss.Handlers(publish))

	job, err := publish.Submit(ctx, jobs, "report")
	if err == nil {
		err = job.Send(ctx, jobs, dtss.Message{Name: "review", Value: "Ada"})
	}
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(job.Result(ctx, jobs))
	// Output: REPORT, approved by Ada <nil>
}
