// SPDX-License-Identifier: MIT

// The Go worker of the proof of durable jobs: worker ADDRESS EFFECTS_FILE. The payload of an order is {"n":N}.
// dtss.Task has no field for lost_max, so the parts have the default.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand"
	"os"
	"time"

	"dtss"
)

type orderArguments struct {
	N int `json:"n"`
}

type partArguments struct {
	N int `json:"n"`
	I int `json:"i"`
}

var (
	jobs    *dtss.Jobs
	effects *os.File

	part  = dtss.Define(dtss.Task{Name: "part"}, runPart)
	order = dtss.Define(dtss.Task{Name: "order"}, runOrder).Durable()
)

func effect(words ...any) error {
	_, err := effects.WriteString(fmt.Sprintln(words...))
	return err
}

func runPart(ctx context.Context, in partArguments) (int, error) {
	return in.N*10 + in.I, effect("part", in.N, in.I, dtss.Current(ctx).Task)
}

func runOrder(ctx context.Context, in orderArguments) ([]int, error) {
	token, err := dtss.Step(ctx, "reserve", func() (int, error) {
		token := rand.Intn(1e9)
		return token, effect("reserve", in.N, token)
	})
	if err != nil {
		return nil, err
	}
	if err := dtss.Sleep(ctx, 50*time.Millisecond); err != nil {
		return nil, err
	}
	sum, err := sumOfParts(ctx, in.N)
	if err != nil {
		return nil, err
	}
	a, b, err := receiveNumbers(ctx)
	if err != nil {
		return nil, err
	}
	outcome, err := settle(ctx, in.N, token)
	if err != nil {
		return nil, err
	}
	return []int{token, sum, a, b, outcome}, dtss.Sleep(ctx, 20*time.Millisecond)
}

func sumOfParts(ctx context.Context, n int) (sum int, err error) {
	parts, err := part.SubmitMany(ctx, jobs, []partArguments{{n, 0}, {n, 1}, {n, 2}})
	if err != nil {
		return 0, err
	}
	results, err := dtss.Results(ctx, jobs, parts)
	for _, result := range results {
		sum += result
	}
	return sum, err
}

func receiveNumbers(ctx context.Context) (a, b int, err error) {
	if a, err = dtss.Receive[int](ctx, "add", dtss.Forever); err != nil {
		return 0, 0, err
	}
	if b, err = dtss.Receive[int](ctx, "add", dtss.Forever); err != nil {
		return 0, 0, err
	}
	if _, err = dtss.Receive[any](ctx, "never", 50*time.Millisecond); err == nil {
		return 0, 0, dtss.Fatal(errors.New(`the message "never" has arrived`))
	}
	if !errors.Is(err, dtss.ErrTimedOut) {
		return 0, 0, err
	}
	return a, b, nil
}

// settle returns 1 if the order was shipped, and 0 if it was refunded.
func settle(ctx context.Context, n, token int) (int, error) {
	_, err := dtss.Step(ctx, "charge", func() (bool, error) {
		if err := effect("charge", n); err != nil || n%4 != 0 {
			return true, err
		}
		return false, errors.New("the card was declined")
	}, dtss.WithRetries(1), dtss.WithBackoff(20*time.Millisecond))
	if errors.As(err, new(*dtss.StepFailed)) {
		return dtss.Step(ctx, "refund", func() (int, error) { return 0, effect("refund", n, token) })
	}
	if err != nil {
		return 0, err
	}
	return dtss.Step(ctx, "ship", func() (int, error) { return 1, effect("ship", n, token) })
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: worker ADDRESS EFFECTS_FILE")
	}
	rand.Seed(time.Now().UnixNano())
	ctx := context.Background()
	var err error
	if effects, err = os.OpenFile(os.Args[2], os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600); err != nil {
		log.Fatal(err)
	}
	if jobs, err = (dtss.Options{AllowOffline: true}).Open(ctx, os.Args[1]); err != nil {
		log.Fatal(err)
	}
	fmt.Println("ready")
	log.Fatal(jobs.Work(ctx, 8, dtss.Handlers(part, order)))
}
