package main

import (
	"os"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// timerSlack is how late the kernel may wake a thread. With the default of 50 µs, Go's monitor thread polls several times during
// every message.
const timerSlack = 2 * time.Millisecond

// reduceWakeUps configures the scheduler for a process that does little work per message. A message passes through several
// goroutines, and waking another thread for each of them costs more than the work. A slow disk still blocks only its own thread.
// Setting GOMAXPROCS restores Go's behavior.
func reduceWakeUps() {
	if os.Getenv("GOMAXPROCS") != "" {
		return
	}
	runtime.GOMAXPROCS(1)
	// A sandbox may refuse this call, which only costs CPU time.
	syscall.AllThreadsSyscall(unix.SYS_PRCTL, unix.PR_SET_TIMERSLACK, uintptr(timerSlack), 0)
}
