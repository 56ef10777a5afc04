package main

import (
	"sync"
	"time"
)

// writeTimer totals the log writes and their duration, from which the order book derives the latency of its disk. Raft
// appends from one goroutine, so writes do not overlap.
type writeTimer struct {
	mu    sync.Mutex
	count uint64
	total time.Duration
	// started is the start of the write in progress, or zero.
	started time.Time
}

func (t *writeTimer) start(now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.started = now
}

func (t *writeTimer) stop(now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.count++
	t.total += now.Sub(t.started)
	t.started = time.Time{}
}

// totals returns the number of completed writes and the microseconds spent writing. The time includes a write in
// progress, so that a hung disk shows.
func (t *writeTimer) totals(now time.Time) (count uint64, micros int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	total := t.total
	if !t.started.IsZero() {
		total += now.Sub(t.started)
	}
	return t.count, total.Microseconds()
}
