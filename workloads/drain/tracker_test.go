package main

import (
	"net/netip"
	"testing"
	"time"
)

const second = time.Second

func peer(port uint16, bytes uint64) conn {
	return conn{
		local:  netip.MustParseAddrPort("10.0.0.1:8080"),
		remote: netip.AddrPortFrom(netip.MustParseAddr("10.0.0.2"), port),
		state:  stateEstablished, bytes: bytes, measured: true,
	}
}

func peers(ports ...uint16) []conn {
	var conns []conn
	for _, port := range ports {
		conns = append(conns, peer(port, 100))
	}
	return conns
}

func TestPhases(t *testing.T) {
	type step struct {
		at    time.Duration
		open  []conn
		want  phase
		total int // closed so far
	}
	limits := rules{quiet: 3 * second, settle: 5 * second, deadline: 60 * second}
	cases := map[string]struct {
		mode  mode
		steps []step
	}{
		"an idle pod leaves when endpoints had time to spread": {modeConnection, []step{
			{0, nil, phaseHolding, 0}, {4 * second, nil, phaseHolding, 0}, {5 * second, nil, phaseFinished, 0},
		}},
		"connections are held past the quiet period, and the drain ends with the last one": {modeConnection, []step{
			{0, peers(1, 2), phaseHolding, 0}, {10 * second, peers(2), phaseHolding, 1}, {30 * second, peers(2), phaseHolding, 1},
			{31 * second, nil, phaseFinished, 2},
		}},
		"a new connection starts the quiet period again": {modeConnection, []step{
			{0, nil, phaseHolding, 0}, {4 * second, peers(1), phaseHolding, 0}, {5 * second, nil, phaseHolding, 1},
			{6500 * time.Millisecond, nil, phaseHolding, 1}, {7 * second, nil, phaseFinished, 1},
		}},
		"auto is connection": {modeAuto, []step{{0, peers(1), phaseHolding, 0}, {20 * second, peers(1), phaseHolding, 0}}},
		"request leaves open connections to the app once new ones have stopped": {modeRequest, []step{
			{0, peers(1), phaseHolding, 0}, {4 * second, peers(1, 2), phaseHolding, 0}, {6 * second, peers(1, 2), phaseHolding, 0},
			{7 * second, peers(1, 2), phaseHanded, 0},
		}},
		"request with nothing open is finished": {modeRequest, []step{
			{0, peers(1), phaseHolding, 0}, {5 * second, nil, phaseFinished, 1},
		}},
		"a probe that comes and goes counts for nothing": {modeConnection, []step{
			{0, []conn{peer(1, 0)}, phaseHolding, 0}, {4 * second, []conn{peer(2, 1)}, phaseHolding, 0}, {5 * second, nil, phaseFinished, 0},
		}},
		"a silent connection that stays is one": {modeConnection, []step{
			{0, nil, phaseHolding, 0}, {4 * second, []conn{peer(1, 0)}, phaseHolding, 0}, {5 * second, []conn{peer(1, 0)}, phaseHolding, 0},
			{6 * second, nil, phaseHolding, 1}, {7 * second, nil, phaseFinished, 1},
		}},
		"the deadline ends every mode": {modeRequest, []step{
			{0, peers(1), phaseHolding, 0}, {59 * second, peers(1, 9), phaseHolding, 0}, {60 * second, peers(1, 9), phaseExpired, 0},
		}},
		"nothing is cut when the deadline finds nothing open": {modeConnection, []step{
			{0, peers(1), phaseHolding, 0}, {60 * second, nil, phaseFinished, 1},
		}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			limits.mode = c.mode
			track := newTracker(limits, 0)
			for _, s := range c.steps {
				if got := track.observe(s.at, s.open); got != s.want || track.closed != s.total {
					t.Fatalf("at %v: %s with %d closed, want %s with %d", s.at, got, track.closed, s.want, s.total)
				}
			}
		})
	}
}

func TestIdleAndOldest(t *testing.T) {
	track := newTracker(rules{mode: modeConnection, quiet: 3 * second, settle: 5 * second, deadline: 60 * second}, 7)
	unmeasured := peer(3, 0)
	unmeasured.measured = false
	track.observe(0, []conn{peer(1, 10), peer(2, 10), unmeasured})
	track.observe(2*second, []conn{peer(1, 10), peer(2, 20), unmeasured})
	if idle := track.idle(3 * second); idle != 1 {
		t.Errorf("%d idle after 3 s, want 1: the one that moved no byte and can be measured", idle)
	}
	if idle := track.idle(5 * second); idle != 2 {
		t.Errorf("%d idle after 5 s, want 2", idle)
	}
	track.observe(6*second, []conn{peer(2, 20), peer(4, 0)})
	track.observe(7*second, []conn{peer(2, 20), peer(4, 0)})
	if oldest := track.oldest(8 * second); oldest != 8*second {
		t.Errorf("oldest is %v, want 8s", oldest)
	}
	if track.closed != 9 {
		t.Errorf("%d closed, want the 7 of an earlier run and 2", track.closed)
	}
}

// If a pod's grace period is shorter than its drain, the app receives SIGTERM while the preStop hook is still running.
// A server then closes its listener first.
func TestConnectionsClosedAfterSigtermAreNotCountedAsDrained(t *testing.T) {
	track := newTracker(rules{mode: modeConnection, quiet: 3 * second, settle: 5 * second, deadline: 60 * second}, 0)
	samples := []struct {
		listening           bool
		open                []conn
		closed, closedByApp int
	}{
		{true, peers(1, 2, 3, 4), 0, 0},
		{true, peers(1, 2, 3), 1, 0},
		{false, peers(1, 2), 1, 1},
		{false, peers(1), 1, 2},
	}
	for i, l := range samples {
		track.listens(l.listening)
		track.observe(time.Duration(i)*second, l.open)
		if track.closed != l.closed || track.closedByApp != l.closedByApp {
			t.Fatalf("look %d: %d drained, %d closed by the app; want %d and %d",
				i, track.closed, track.closedByApp, l.closed, l.closedByApp)
		}
	}
}

func TestAnAppThatNeverListenedIsNotShuttingDown(t *testing.T) {
	track := newTracker(rules{mode: modeConnection, quiet: 3 * second, settle: 5 * second, deadline: 60 * second}, 0)
	for i, open := range [][]conn{peers(1), nil} {
		track.listens(false)
		track.observe(time.Duration(i)*second, open)
	}
	if track.closed != 1 || track.closedByApp != 0 {
		t.Errorf("%d drained, %d closed by the app", track.closed, track.closedByApp)
	}
}

// probe returns a TCP probe that the kubelet has closed and the app has not.
func probe(port uint16) conn {
	c := peer(port, openingBytes)
	c.state = stateCloseWait
	return c
}

func TestProbesAreNotCounted(t *testing.T) {
	client, silent := peer(1, 100), peer(2, 0)
	halfClosed := peer(3, 100)
	halfClosed.state = stateCloseWait
	unmeasured := probe(4)
	unmeasured.measured = false
	cases := map[string]struct {
		samples       [][]conn // the last one is taken at the deadline
		want          phase
		open, drained int
	}{
		"a probe that is connected at the deadline": {[][]conn{{client}, {client, peer(9, 0)}}, phaseExpired, 1, 0},
		"a probe that the app has not closed yet":   {[][]conn{{client}, {client, probe(9)}}, phaseExpired, 1, 0},
		"a probe and no client":                     {[][]conn{nil, {probe(9)}}, phaseFinished, 0, 0},
		"a probe in the first sample":               {[][]conn{{probe(9)}}, phaseFinished, 0, 0},
		"a probe that a busy app closes late":       {[][]conn{nil, {probe(9)}, {probe(9)}, nil}, phaseFinished, 0, 0},
		"a probe that the app never closes":         {[][]conn{{probe(9)}, {probe(9)}, {probe(9)}}, phaseFinished, 0, 0},
		"a client that arrives at the deadline":     {[][]conn{nil, {client}}, phaseExpired, 1, 0},
		"a silent client in the first sample":       {[][]conn{{silent}}, phaseExpired, 1, 0},
		"a silent client in two samples":            {[][]conn{nil, {silent}, {silent}}, phaseExpired, 1, 0},
		"a client that waits for its response":      {[][]conn{nil, {halfClosed}}, phaseExpired, 1, 0},
		"a half-closed client without byte counts":  {[][]conn{nil, {unmeasured}, {unmeasured}}, phaseExpired, 1, 0},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			deadline := time.Duration(len(c.samples)) * second
			track := newTracker(rules{mode: modeConnection, settle: deadline, deadline: deadline}, 0)
			var got phase
			for i, sample := range c.samples {
				got = track.observe(time.Duration(i+1)*second, sample)
			}
			if got != c.want || track.clients() != c.open || track.closed != c.drained {
				t.Errorf("%s with %d open and %d drained, want %s with %d and %d",
					got, track.clients(), track.closed, c.want, c.open, c.drained)
			}
		})
	}
}

// A client may close its side without sending anything and wait for the server to speak first.
func TestAnUncountedConnectionStillHoldsTheDrain(t *testing.T) {
	track := newTracker(rules{mode: modeConnection, deadline: 60 * second}, 0)
	for i := range 3 {
		if got := track.observe(time.Duration(i)*second, []conn{probe(1)}); got != phaseHolding {
			t.Fatalf("sample %d: %s, want %s", i, got, phaseHolding)
		}
	}
}
