// SPDX-License-Identifier: MIT

package tx

import (
	"context"
	"database/sql"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"

	"dtss"
)

// delayedLeader returns an address that closes every connection until start is called, and then leads to the leader.
func delayedLeader(t *testing.T) (address string, start func()) {
	_, leader, _ := strings.Cut(os.Getenv("TX_SCHEDULER"), ",")
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { listener.Close() })
	down, start := context.WithCancel(ctx)
	go func() {
		for near, err := listener.Accept(); err == nil; near, err = listener.Accept() {
			if down.Err() == nil {
				near.Close()
				continue
			}
			far := must(net.Dial("tcp", leader))
			for _, pair := range [][2]net.Conn{{near, far}, {far, near}} {
				go func(to, from net.Conn) {
					io.Copy(to, from)
					to.Close()
				}(pair[0], pair[1])
			}
		}
	}()
	return "dtss://" + listener.Addr().String(), start
}

func TestSubmitTxBeforeTheFirstConnection(t *testing.T) {
	const trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	t.Setenv("TRACEPARENT", trace)
	address, start := delayedLeader(t)
	jobs := must(dtss.Options{Schema: os.Getenv("TX_SCHEMA"), AllowOffline: true}.Open(ctx, address))
	defer jobs.Close()
	wrong := must(dtss.Options{Schema: os.Getenv("TX_OTHER_SCHEMA"), AllowOffline: true}.Open(ctx, address))
	defer wrong.Close()
	db := must(sql.Open("postgres", os.Getenv("TX_DATABASE")+" sslmode=disable"))
	defer db.Close()
	tx := must(db.Begin())
	ref := must(jobs.SubmitTx(ctx, tx, dtss.Task{Name: "early", Tags: []string{"none"}}))
	commit(t, tx)

	start()
	id := must(jobs.Accepted(ctx, db, ref))
	if task := must(jobs.Info(ctx, id)).Task; task.Name != "early" || task.Headers["traceparent"] != trace {
		t.Errorf("the task is %+v", task)
	}
	must(wrong.Get(ctx, id))
	tx = must(db.Begin())
	defer tx.Rollback()
	if _, err := wrong.SubmitTx(ctx, tx, dtss.Task{}); !errors.Is(err, dtss.ErrInvalid) {
		t.Errorf("another store, once connected: %v", err)
	}
}
