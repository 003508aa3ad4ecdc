// SPDX-License-Identifier: MIT

// The Go jobs of an online store. Usage: parcels work | parcels express | parcels NUMBER, which submits orders.
// VERSION=2 adds a field.
package main

import (
	"context"
	"database/sql"
	"errors"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"dtss"

	_ "github.com/lib/pq"
)

type Parcel struct{ Order string }

type ParcelV2 struct {
	Order   string
	Express bool
}

var (
	jobs     *dtss.Jobs
	database *sql.DB

	label = dtss.Define(dtss.Task{Name: "label", Queue: "labels"}, func(_ context.Context, p Parcel) (bool, error) {
		return true, os.WriteFile("label-"+p.Order, nil, 0o600)
	})
	ship = dtss.Define(dtss.Task{Name: "ship", Queue: "parcels", Attempts: 2, Backoff: time.Millisecond},
		func(ctx context.Context, p Parcel) (bool, error) {
			if dtss.Current(ctx).Number == 1 {
				return false, errors.New("the carrier is busy")
			}
			tx := must(database.Begin())
			must(label.SubmitTx(ctx, jobs, tx, p))
			return true, tx.Commit()
		})
	track = dtss.Define(dtss.Task{Name: "track", Queue: "parcels"}, func(ctx context.Context, _ Parcel) (bool, error) {
		<-ctx.Done()
		return false, ctx.Err()
	})
	weigh   = dtss.Define(dtss.Task{Name: "weigh", Queue: "parcels"}, func(context.Context, Parcel) (int, error) { return 1, nil })
	weighV2 = dtss.Define(dtss.Task{Name: "weigh", Queue: "parcels"}, func(context.Context, ParcelV2) (int, error) { return 2, nil })
)

func must[V any](value V, err error) V {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func submitOrders(ctx context.Context, parcel Parcel) {
	keyed := ship.With(func(p Parcel, t *dtss.Task) { t.Key = p.Order })
	must(keyed.Submit(ctx, jobs, parcel))
	must(must(keyed.Submit(ctx, jobs, parcel)).Result(ctx, jobs))

	delayed := track.With(func(_ Parcel, t *dtss.Task) { t.Key, t.Unique, t.Delay = "later", true, time.Hour })
	must(delayed.Submit(ctx, jobs, parcel))
	must(0, jobs.Cancel(ctx, must(delayed.Submit(ctx, jobs, parcel)).ID))
	running := must(track.Submit(ctx, jobs, parcel))
	for must(jobs.Get(ctx, running.ID)).State != dtss.Running {
		time.Sleep(10 * time.Millisecond)
	}
	must(0, jobs.Cancel(ctx, running.ID))

	must(0, jobs.Schedule(ctx, dtss.Schedule{When: "@every 52w", Task: must(label.Task(Parcel{"sample"}))}))
	must(jobs.Result(ctx, must(jobs.RunSchedule(ctx, "label"))))
}

func work(ctx context.Context) {
	names := dtss.Names{"label": label.Handle, "ship": ship.Handle, "track": track.Handle, "weigh": weigh.Handle}
	if os.Getenv("VERSION") == "2" {
		names["weigh"] = weighV2.Handle
	}
	if err := jobs.Work(ctx, 2, names.Handle); !errors.Is(err, context.Canceled) {
		log.Fatal(err)
	}
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	database = must(sql.Open("postgres", os.Getenv("DATABASE")+" sslmode=disable"))
	jobs = must(dtss.Options{Queues: []string{"parcels", "labels"}}.Open(ctx, os.Getenv("QUEUE")))
	defer jobs.Close()
	switch os.Args[1] {
	case "work":
		work(ctx)
	case "express":
		must(weighV2.Submit(ctx, jobs, ParcelV2{"express", true}))
	default:
		submitOrders(ctx, Parcel{os.Args[1]})
	}
}
