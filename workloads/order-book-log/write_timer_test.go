package main

import (
	"testing"
	"time"
)

func TestWriteTimerIncludesAHungWrite(t *testing.T) {
	var timer writeTimer
	timer.start(time.UnixMicro(100))
	timer.stop(time.UnixMicro(400))
	if count, micros := timer.totals(time.UnixMicro(900)); count != 1 || micros != 300 {
		t.Fatalf("while idle: %d writes in %d µs", count, micros)
	}
	timer.start(time.UnixMicro(1000))
	if count, micros := timer.totals(time.UnixMicro(6000)); count != 1 || micros != 5300 {
		t.Fatalf("during a write: %d writes in %d µs", count, micros)
	}
}
