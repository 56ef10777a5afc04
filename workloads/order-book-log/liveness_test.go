package main

import (
	"testing"
	"time"
)

func TestLongCommandExtendsTheSilenceTimeoutOnce(t *testing.T) {
	book := liveness{timeout: time.Second}
	book.seen(time.Unix(0, 0), true)
	book.seen(time.Unix(1, 0), false)
	if book.isUnresponsive(time.Unix(10, 0)) || !book.isUnresponsive(time.Unix(11, 0)) {
		t.Error("the grace period does not end after 10 seconds")
	}
	book.seen(time.Unix(20, 0), false)
	if book.isUnresponsive(time.Unix(21, 0)) || !book.isUnresponsive(time.Unix(22, 0)) {
		t.Error("the usual timeout does not apply after the grace period")
	}
}
