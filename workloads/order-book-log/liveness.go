package main

import "time"

// busyGrace is how long an order book may be silent after it has reported a long command. The command's response, its
// garbage and the snapshot that it triggers can each block the book for longer than the usual timeout, and would block
// any other leader too.
const busyGrace = 10 * time.Second

// liveness decides whether the order book process is unresponsive.
type liveness struct {
	timeout  time.Duration
	deadline time.Time
}

// seen records a sign of life. It never shortens the grace period of a long command.
func (l *liveness) seen(now time.Time, isBusy bool) {
	timeout := l.timeout
	if isBusy {
		timeout = max(timeout, busyGrace)
	}
	if deadline := now.Add(timeout); deadline.After(l.deadline) {
		l.deadline = deadline
	}
}

func (l *liveness) isUnresponsive(now time.Time) bool {
	return now.After(l.deadline)
}
