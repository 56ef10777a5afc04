package main

import (
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	// observeInterval is the minimum time between samples. An app takes a few milliseconds between closing its last
	// connection and exiting, and a sample must fall in that gap.
	observeInterval = time.Millisecond
	// Between samples of the sockets, the observer sleeps for at least observeShare times the duration of the fastest
	// sample. A slow sample on a busy node must not prolong the sleep, or the app could close its connections and exit
	// unobserved. The observer runs only during the app's shutdown.
	observeShare = 4
	// observeSingly is the maximum number of connections that are queried individually. For more, the whole socket
	// table is read.
	observeSingly = 500

	// processExiting is PF_EXITING from linux/sched.h. The kernel sets it before it closes an exiting process's files.
	processExiting = 0x4
)

type observeOptions struct {
	ports       []uint16
	messagePath string
	app         process
	liveAddress string
	// podUID authorizes requests to the live address. If it is empty, all are refused.
	podUID string
	// grace is the app's own grace period, or zero if it is unknown.
	grace time.Duration
	// ready is called after the observer has counted the open connections for the first time.
	ready func()
}

// observe follows the app from the end of the drain until it exits.
func observe(o observeOptions) error {
	end := time.Now().Add(o.grace)
	log := reportFile{path: o.messagePath}
	state, _, _ := log.read()
	if o.liveAddress != "" {
		go keepServing(o, log)
	}
	if o.grace == 0 || !o.app.isOwnContainer() {
		return observeShutdown(o)
	}
	go func() {
		_ = observeShutdown(o)
		o.ready()
	}()
	return enforceGrace(o, end, state.Phase != phaseExpired)
}

// keepServing takes over the live port when the preStop hook has exited, so that the operator sees the drain's end.
func keepServing(o observeOptions, log reportFile) {
	var page *live
	for ; ; time.Sleep(pollInterval) {
		if page == nil {
			page, _ = serveLive(o.liveAddress, o.podUID)
		}
		if state, found, _ := log.read(); found && page != nil {
			if data, err := state.encode(); err == nil {
				page.publish(data)
			}
		}
	}
}

// observeShutdown tracks the connections that the drain left open for the app's graceful shutdown, until they are all
// closed or the app exits. A connection that disappears while the app's main process is running counts as closed by the
// app.
func observeShutdown(o observeOptions) error {
	log := reportFile{path: o.messagePath}
	state, found, err := log.read()
	if err != nil || !found || !state.Phase.leavesConnections() {
		return err
	}
	sockets := openSampler()
	conns, err := sampleClients(sockets, o.ports, ownAddresses())
	if err != nil {
		return err
	}
	total, handedOver := state.Open+state.ClosedByApp, keys(conns)
	fastest := time.Duration(math.MaxInt64)
	for first := true; state.Open > 0; first = false {
		sampledAt := time.Now()
		open, err := countOpen(sockets, o.ports, handedOver)
		if err != nil {
			return err
		}
		fastest = min(fastest, time.Since(sampledAt))
		// Check whether the app is exiting only after counting the connections. If it is not exiting yet, its exit
		// cannot have closed the ones that disappeared.
		if exiting, err := o.app.isExiting(); err != nil || exiting {
			return err
		}
		if open < state.Open {
			state.Open, state.ClosedByApp = open, total-open
			state.Seconds = time.Since(state.StartedAt).Seconds()
			if _, _, err := log.read(); err != nil {
				return err // the app has written its own message
			}
			if err := log.write(state); err != nil {
				return err
			}
		}
		if first {
			o.ready()
		}
		time.Sleep(max(observeInterval, observeShare*fastest))
	}
	return nil
}

// countOpen returns how many of the connections that were left to the app's shutdown (handedOver) are still open.
func countOpen(sockets sampler, ports []uint16, handedOver []connKey) (int, error) {
	if netlink, ok := sockets.(*diag); ok && len(handedOver) <= observeSingly {
		return netlink.stillOpen(handedOver)
	}
	conns, err := sockets.sample(ports)
	if err != nil {
		return 0, err
	}
	now := make(map[connKey]bool, len(conns))
	for _, key := range keys(conns) {
		now[key] = true
	}
	return len(slices.DeleteFunc(slices.Clone(handedOver), func(key connKey) bool { return !now[key] })), nil
}

func keys(conns []conn) []connKey {
	var list []connKey
	for _, c := range conns {
		list = append(list, c.key())
	}
	return list
}

// A process identifies a process in the container by procfs root and PID.
type process struct {
	root string
	id   int
}

// mainProcess is the app's main process. The container terminates when it exits.
var mainProcess = process{root: "/proc", id: 1}

func (p process) isExiting() (bool, error) {
	data, err := os.ReadFile(p.root + "/" + strconv.Itoa(p.id) + "/stat")
	if os.IsNotExist(err) {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	flags, err := processFlags(string(data))
	return flags&processExiting != 0, err
}

// statFields returns the fields of /proc/<pid>/stat after the command name: state ppid pgrp session tty tpgid flags …
// The command name, which is in parentheses, may itself contain spaces and parentheses.
func statFields(stat string) []string {
	return strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
}

// processFlags parses the kernel flags field from the contents of /proc/<pid>/stat.
func processFlags(stat string) (uint64, error) {
	fields := statFields(stat)
	if len(fields) < 7 {
		return 0, fmt.Errorf("cannot parse the process stat line %q", stat)
	}
	return strconv.ParseUint(fields[6], 10, 64)
}

// startObserver runs this executable as `drain observe`, in a new session so that it outlives the preStop hook. It
// waits for the observer's first sample, because the app receives SIGTERM as soon as the hook exits.
func startObserver(arguments ...string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	command := exec.Command(self, append([]string{"observe"}, arguments...)...)
	command.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	ready, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}
	// The observer closes its stdout after the first sample, or when it exits.
	_, err = io.Copy(io.Discard, ready)
	return err
}
