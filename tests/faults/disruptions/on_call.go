// SPDX-License-Identifier: MIT

// The Go part of test_on_call.py. Usage: on-call work | on-call submit FIRST COUNT, which prints job IDs
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"

	"dtss"
)

type image struct {
	Customer string `json:"customer"`
	Amount   int    `json:"amount"`
}

var resize = dtss.Define(dtss.Task{Name: "resize", Queue: "go"}, func(_ context.Context, in image) (int, error) {
	if _, err := os.Stat(os.Getenv("LEDGER") + ".fixed"); err != nil && in.Amount%4 == 0 {
		return []int{}[in.Amount], nil
	}
	ledger, err := os.OpenFile(os.Getenv("LEDGER"), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return 0, err
	}
	defer ledger.Close()
	_, err = fmt.Fprintln(ledger, "resize", in.Customer)
	return in.Amount, err
})

func run(ctx context.Context) error {
	jobs, err := dtss.Options{Queues: []string{"go"}}.Open(ctx, os.Getenv("LOCATION"))
	if err != nil {
		return err
	}
	defer jobs.Close()
	if os.Args[1] == "work" {
		return jobs.Work(ctx, 4, dtss.Handlers(resize))
	}
	first, _ := strconv.Atoi(os.Args[2])
	count, _ := strconv.Atoi(os.Args[3])
	for n := first; n < first+count; n++ {
		job, err := resize.Submit(ctx, jobs, image{fmt.Sprint("c-", n), n})
		if err != nil {
			return err
		}
		fmt.Println(job.ID)
	}
	return nil
}

func main() {
	if err := run(context.Background()); err != nil {
		log.Fatal(err)
	}
}
