// Command order-book-log is the Raft sidecar that replicates an order book's log, using hashicorp/raft. It runs in each
// member's pod, and the order book connects to it over a Unix socket. README.md describes the protocol and its
// guarantees.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
)

func main() {
	var s settings
	var message string
	var segmentMiB int
	flag.StringVar(&s.folder, "data", "", "data `directory` of the replicated log, on a dedicated volume")
	flag.StringVar(&s.book, "book", "", "`ID` of the order book, identical on all of its members and unique among order books")
	flag.StringVar(&s.name, "name", "", "`name` of this member, such as its pod name")
	flag.StringVar(&s.socket, "socket", "", "`path` of the Unix socket to which the order book process connects")
	flag.StringVar(&s.listen, "listen", ":7400", "`address` on which to listen for connections from other members")
	flag.StringVar(&s.advertise, "advertise", "", "`host:port` at which the other members reach this one")
	flag.StringVar(&s.keys.certificate, "cert", "", "PEM `file` with the certificate of this member")
	flag.StringVar(&s.keys.key, "key", "", "PEM `file` with the private key of this member")
	flag.StringVar(&s.keys.pins, "pins", "", "`file` with the public key pins (SHA-256) of all members, one per line")
	// The default heartbeat timeout tolerates a 300 ms pause without an election: a leader makes contact at least
	// every two commitTimeouts.
	flag.DurationVar(&s.heartbeatTimeout, "heartbeat-timeout", 400*time.Millisecond, "heartbeat `timeout` after which followers elect a new leader")
	flag.DurationVar(&s.bookTimeout, "book-timeout", 1500*time.Millisecond, "`timeout` after which a leader transfers leadership if its order book process is unresponsive")
	flag.IntVar(&segmentMiB, "segment-mib", 64, "size of a log segment file, in `MiB`")
	flag.Uint64Var(&s.trailing, "trailing", 8192, "`number` of log entries to retain after a snapshot, for lagging followers")
	flag.StringVar(&message, "message", "/dev/termination-log", "`file` to which a fatal error is written as the container's termination message")
	flag.Parse()
	s.segmentBytes = segmentMiB << 20
	s.log = newLogger(os.Stdout, time.Now)
	if why := validateFlags(s); why != "" {
		fmt.Fprintln(os.Stderr, "order-book-log:", why)
		os.Exit(2)
	}
	s.fail = func(err error) { exitWithError(s.log, message, err) }
	reduceWakeUps()
	if err := run(s); err != nil {
		s.fail(err)
	}
}

func validateFlags(s settings) string {
	switch {
	case flag.NArg() > 0:
		return fmt.Sprintf("unexpected argument %q; see --help", flag.Arg(0))
	case s.folder == "" || s.book == "" || s.name == "" || s.socket == "" || s.advertise == "":
		return "--data, --book, --name, --socket and --advertise are required"
	case len(s.book) > maxNameBytes || len(s.name) > maxNameBytes-9:
		return fmt.Sprintf("--book must be at most %d bytes, and --name at most %d bytes", maxNameBytes, maxNameBytes-9)
	case s.heartbeatTimeout < 50*time.Millisecond || s.bookTimeout < 50*time.Millisecond:
		return "--heartbeat-timeout and --book-timeout must be at least 50ms"
	case s.segmentBytes < 1<<20 || s.segmentBytes > 1<<30:
		return "--segment-mib must be between 1 and 1024"
	case (s.keys.certificate == "") != (s.keys.key == "") || (s.keys.key == "") != (s.keys.pins == ""):
		return "--cert, --key and --pins must be specified together"
	}
	return ""
}

// exitWithError logs err, writes it as the container's termination message, and exits immediately. It never returns.
func exitWithError(log hclog.Logger, message string, err error) {
	text := err.Error()
	if known, ok := errors.AsType[*codedError](err); ok {
		text = known.Code + ": " + known.Message
	}
	log.Error(text)
	// The termination message file exists only in a container, so do not create it.
	if file, err := os.OpenFile(message, os.O_WRONLY|os.O_TRUNC, 0); err == nil {
		fmt.Fprintln(file, text)
	}
	os.Exit(1)
}

func run(s settings) error {
	stop, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer cancel()
	m, err := openMember(s)
	if err != nil {
		return err
	}
	// This process holds the volume lock, so any existing socket file is stale.
	if err := os.Remove(s.socket); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	listener, err := net.Listen("unix", s.socket)
	if err != nil {
		return err
	}
	if err := os.Chmod(s.socket, 0o600); err != nil {
		return err
	}
	go m.serve(listener)
	s.log.Info("ready", "member", m.identity.Member, "socket", s.socket, "address", s.advertise)
	select {
	case <-stop.Done():
	case reason := <-m.restarts:
		if stop.Err() != nil {
			return nil
		}
		s.log.Warn("restarting the Raft sidecar in place", "reason", reason)
		return execSelf()
	}
	// A leader transfers leadership before it exits. The transfer fails if no other member can take over.
	if m.transferLeadership() == nil {
		m.awaitLeader()
	}
	return errors.Join(listener.Close(), m.close())
}
