// SPDX-License-Identifier: MIT

// Shop runs the background jobs of a small web shop: receipts, a report from a rate-limited API, and a nightly cleanup.
//
//	shop work &                  run jobs until SIGINT or SIGTERM; start as many as you like
//	shop order 17 a@example.com  send a receipt
//	shop report north south      print the revenue of these regions
//
// SHOP_STORE selects the store (default: shop.db). PAYMENTS_URL is an API whose GET /revenue/REGION returns a number of cents.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"dtss"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	store := os.Getenv("SHOP_STORE")
	if store == "" {
		store = "shop.db"
	}
	jobs, err := dtss.Options{SoftStop: 20 * time.Second, Middleware: []dtss.Middleware{logged}}.Open(ctx, store)
	if err != nil {
		log.Fatal(err)
	}
	text, err := NewShop(os.Getenv("PAYMENTS_URL"), ".").run(ctx, jobs, os.Args[1:])
	jobs.Close()
	if err != nil && !errors.Is(err, context.Canceled) {
		log.Fatal(err)
	}
	fmt.Println(text)
}

func (s *Shop) run(ctx context.Context, jobs *dtss.Jobs, args []string) (string, error) {
	switch {
	case len(args) == 1 && args[0] == "work":
		return "stopped", s.work(ctx, jobs)
	case len(args) == 3 && args[0] == "order":
		id, err := strconv.Atoi(args[1])
		if err != nil {
			return "", err
		}
		job, err := s.Receipt.Submit(ctx, jobs, Order{ID: id, Email: args[2]})
		return fmt.Sprint("queued task ", job.ID), err
	case len(args) > 1 && args[0] == "report":
		return s.requestReport(ctx, jobs, args[1:])
	}
	return "", errors.New("usage: shop work | order ID EMAIL | report REGION [REGION]")
}

func (s *Shop) work(ctx context.Context, jobs *dtss.Jobs) error {
	cleanup, err := s.Cleanup.Task(30 * 24 * time.Hour)
	if err == nil {
		err = jobs.Schedule(ctx, dtss.Schedule{When: "0 3 * * *", Zone: "UTC", Task: cleanup})
	}
	if err != nil {
		return err
	}
	return jobs.Work(ctx, 8, s.Handler())
}

// requestReport fans out to one task for each region, and fans in to the report.
func (s *Shop) requestReport(ctx context.Context, jobs *dtss.Jobs, regions []string) (string, error) {
	revenues, err := s.Revenue.SubmitMany(ctx, jobs, regions)
	if err != nil {
		return "", err
	}
	report, err := s.Report.Submit(ctx, jobs, Report{Name: "revenue", Regions: revenues})
	if err != nil {
		return "", err
	}
	return report.Result(ctx, jobs)
}

func logged(next dtss.Handler) dtss.Handler {
	return func(ctx context.Context, a *dtss.Attempt) ([]byte, error) {
		began := time.Now()
		result, err := next(ctx, a)
		a.Logger().Printf("%s took %v; error: %v", a.Name, time.Since(began).Round(time.Millisecond), err)
		return result, err
	}
}
