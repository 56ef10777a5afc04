package main

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

type mode string

const (
	// modeConnection waits until all connections have closed.
	modeConnection mode = "connection"
	// modeRequest waits until new connections stop arriving, then leaves the open ones to the app's graceful shutdown.
	modeRequest mode = "request"
	// modeAuto comes with a mode for each port. A port without one is treated as in modeConnection.
	modeAuto mode = "auto"
	// modeHook waits until all connections have closed, like modeConnection. It is for an app that disconnects its
	// clients when it is notified of the drain.
	modeHook mode = "hook"
)

func parseMode(text string) (mode, error) {
	switch m := mode(text); m {
	case modeConnection, modeRequest, modeAuto, modeHook:
		return m, nil
	}
	return "", fmt.Errorf("--mode %q: must be auto, connection, request or hook", text)
}

// A portMode says what the connections to one port mean for the drain. It overrides the drain's mode.
type portMode string

const (
	portConnection portMode = "Connection" // they hold the drain until they have closed
	portRequest    portMode = "Request"    // they hold it until no new ones arrive
	portImmediate  portMode = "Immediate"  // they are counted, but do not hold it
	portIgnore     portMode = "Ignore"     // they are not clients' connections
)

// rules determine when the drain ends. The settle time and the deadline count from the start of the drain.
type rules struct {
	mode      mode
	portModes map[uint16]portMode
	// released are the ports that the operator has switched from portConnection to portRequest during the drain.
	released []uint16
	// isProlonged is set while the operator needs the pod to serve, because its replacement is not ready.
	isProlonged bool
	// quiet is the time without new connections after which proxies are assumed to have stopped routing to this pod.
	quiet time.Duration
	// settle is the minimum drain time. Endpoint changes take time to propagate, and until they have, a lack of new
	// connections does not show that proxies have stopped routing to this pod.
	settle time.Duration
	// deadline is the maximum drain time, regardless of open connections.
	deadline time.Duration
}

func (r rules) modeOf(port uint16) portMode {
	m, ok := r.portModes[port]
	if ok && m != portConnection {
		return m
	}
	if hasPort(r.released, port) || (!ok && r.mode == modeRequest) {
		return portRequest
	}
	return portConnection
}

// delays reports whether the drain waits for endpoint changes to propagate. It also does if every port is ignored, in
// case one of them has clients after all.
func (r rules) delays() bool {
	modes := slices.Collect(maps.Values(r.portModes))
	return !slices.Contains(modes, portImmediate) || slices.Contains(modes, portConnection) || slices.Contains(modes, portRequest)
}

type phase string

const (
	phaseHolding  phase = "holding"
	phaseFinished phase = "finished" // nothing is open
	phaseHanded   phase = "handed"   // open connections are left to the app, as their ports' modes specify
	phaseExpired  phase = "expired"  // open connections are left to the app because the deadline has passed
	phaseBlinded  phase = "blinded"  // the sockets could not be counted
)

// leavesConnections reports whether the drain has ended with open connections, which the app may close after SIGTERM.
func (p phase) leavesConnections() bool { return p == phaseHanded || p == phaseExpired }

type tracked struct {
	firstSeen  time.Duration
	lastActive time.Duration
	bytes      uint64
	measured   bool
	// confirmed is set when the connection has carried data or appeared in two samples. Connections from TCP probes and
	// port scans are never confirmed, and are not counted when they close.
	confirmed bool
	// isProbe is set while the peer has closed its side and no data has been transferred.
	isProbe bool
	// isNew is set if the connection appeared after the first sample, which means that proxies still route to this pod.
	isNew bool
	// lastSample is the number of the last sample that contained the connection.
	lastSample uint64
}

// isCounted reports whether an open connection is reported as a client's. A connection in the first sample may have
// been open for a long time, so it needs no confirmation.
func (c *tracked) isCounted() bool { return c.confirmed || (!c.isNew && !c.isProbe) }

// openingBytes is the highest byte count of a connection that has transferred no data. The kernel counts a FIN as a byte.
const openingBytes = 1

// tracker computes the connection counts and the phase of the drain from periodic samples of the open sockets, and from
// the closures between them. It has no clock and does no I/O.
type tracker struct {
	rules  rules
	open   map[connKey]*tracked
	closed int // confirmed connections that closed while they were tracked
	// closedByApp counts the confirmed connections that the app closed after it received SIGTERM during the drain.
	closedByApp    int
	listened       bool
	isShuttingDown bool
	lastNew        time.Duration
	samples        uint64
	// initial has the connections of the first sample, whose closure does not show that proxies still route here.
	initial map[connKey]bool
	probes  probeDetector
}

// newTracker returns a tracker. When an interrupted drain resumes, `closed` is the count from the earlier run.
func newTracker(r rules, closed int) *tracker {
	return &tracker{rules: r, open: map[connKey]*tracked{}, closed: closed, initial: map[connKey]bool{}}
}

// listens records whether the app is listening. Call it after taking a sample and before passing that sample to
// observe. An app that stops listening has received SIGTERM during the drain: the pod's grace period was set shorter
// than the drain, so the kubelet did not wait for the hook. Connections that close from then on count as closed by the
// app.
func (t *tracker) listens(now bool) {
	t.isShuttingDown = t.listened && !now
	t.listened = t.listened || now
}

// closures restarts the quiet period for each connection that came and went, however short it was. `overflowed` means
// that there were too many to list. They are not counted as drained, because the first probes look like clients.
func (t *tracker) closures(now time.Duration, closures []closure, overflowed bool) {
	if overflowed {
		t.lastNew = now
	}
	for _, c := range closures {
		known, wasSampled := t.open[c.key]
		isAccounted := t.initial[c.key] || (wasSampled && known.confirmed)
		delete(t.initial, c.key)
		if c.received <= openingBytes || t.rules.modeOf(c.key.local.Port()) == portImmediate {
			continue
		}
		if isProbe := t.probes.isProbe(c); !isProbe && !isAccounted {
			t.lastNew = max(t.lastNew, c.at)
		}
	}
}

// observe records the connections that are open at time `now` and returns the phase. A connection counts as new
// unless it was in the first sample.
func (t *tracker) observe(now time.Duration, conns []conn) phase {
	t.samples++
	for _, c := range conns {
		known, ok := t.open[c.key()]
		if !ok {
			known = &tracked{firstSeen: now, lastActive: now, bytes: c.bytes, measured: c.measured, isNew: t.samples > 1}
			t.open[c.key()] = known
			if !known.isNew {
				t.initial[c.key()] = true
			}
		} else if c.measured && c.bytes != known.bytes {
			known.lastActive, known.bytes = now, c.bytes
		}
		known.lastSample = t.samples
		// A busy app can take several samples to close a probe's connection.
		known.isProbe = c.measured && c.state == stateCloseWait && c.bytes <= openingBytes
		if !known.confirmed && !known.isProbe && (ok || c.bytes > openingBytes) {
			known.confirmed = true
			if known.isNew && t.rules.modeOf(c.local.Port()) != portImmediate {
				t.lastNew = max(t.lastNew, known.firstSeen)
			}
		}
	}
	for key, known := range t.open {
		if known.lastSample != t.samples {
			delete(t.open, key)
			switch {
			case known.confirmed && t.isShuttingDown:
				t.closedByApp++
			case known.confirmed:
				t.closed++
			}
		}
	}
	return t.decidePhase(now)
}

func (t *tracker) decidePhase(now time.Duration) phase {
	if now >= t.rules.deadline {
		if t.clients() == 0 {
			return phaseFinished
		}
		return phaseExpired
	}
	if t.rules.isProlonged {
		return phaseHolding
	}
	if t.rules.delays() && (now < t.rules.settle || now-t.lastNew < t.rules.quiet) {
		return phaseHolding
	}
	if len(t.open) == 0 {
		return phaseFinished
	}
	for key := range t.open {
		if t.rules.modeOf(key.local.Port()) == portConnection {
			return phaseHolding
		}
	}
	return phaseHanded
}

// clients counts the open connections, except those that look like probes. These still hold the drain until its
// deadline, because a client that waits for the server to send first can look the same.
func (t *tracker) clients() int {
	count := 0
	for _, known := range t.open {
		if known.isCounted() {
			count++
		}
	}
	return count
}

// oldest returns how long the oldest open connection has been tracked, or zero if none is open.
func (t *tracker) oldest(now time.Duration) time.Duration {
	first := now
	for _, known := range t.open {
		first = min(first, known.firstSeen)
	}
	return now - first
}

// idle counts the open connections that transferred no data during the quiet period. Connections without byte counters
// never count as idle. An idle keep-alive connection is indistinguishable from an idle WebSocket, so the count is
// informational and does not affect the phase.
func (t *tracker) idle(now time.Duration) int {
	count := 0
	for _, known := range t.open {
		if known.isCounted() && known.measured && now-known.lastActive >= t.rules.quiet {
			count++
		}
	}
	return count
}
