// SPDX-License-Identifier: MIT

package dtss

import (
	"context"
	"errors"
	"log"
	"time"
)

// This file makes the first connection of a Jobs.

// offlineWait is how long Open waits for a scheduler if Options.AllowOffline is set.
const offlineWait = 2 * time.Second

// start returns when a scheduler has welcomed the program. It outlasts a failover or a restart.
func (j *Jobs) start(ctx context.Context) (*wire, error) {
	begun := time.Now()
	for again := againMin; ; again = later(again) {
		w, err := j.join(ctx)
		if (!errors.Is(err, ErrNotLeader) && !errors.Is(err, ErrClosed)) || time.Since(begun) > patience {
			return w, err
		}
		select {
		case <-time.After(again):
		case <-ctx.Done():
			return nil, err
		}
	}
}

// startOffline tries briefly, to find mistakes in the configuration. It returns nil, nil if no scheduler is available.
func (j *Jobs) startOffline(ctx context.Context) (*wire, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, offlineWait)
	defer cancel()
	w, err := j.start(ctx)
	unreachable := errors.Is(err, ErrNotFound) || errors.Is(err, ErrIO) && !j.cluster.misconfigured
	if !unreachable && !errors.Is(err, ErrNotLeader) && !errors.Is(err, ErrClosed) {
		return w, err
	}
	log.Printf("dtss: cannot connect to a scheduler, retrying in the background: %v", err)
	// Until the welcome, the heartbeat limits the delay between attempts to connect.
	j.why, j.greeting = err, greeting{heartbeat: againMax}
	return nil, nil
}

// neverConnected reports whether the program's client name, its worker name and the store's identity are still unknown.
func (j *Jobs) neverConnected() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.options.AllowOffline && j.client == ""
}

// awaitWelcome waits for the first connection. It uses a watch, which needs no client name and fails like any other call.
func (j *Jobs) awaitWelcome(ctx context.Context) error {
	if !j.neverConnected() {
		return nil
	}
	_, err := j.exchange(ctx, 0, func(token uint64) []byte { return watchFrame(token, fromNow) })
	if !j.neverConnected() { // The token may lack the right to watch.
		return nil
	}
	return err
}
