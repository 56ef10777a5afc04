package main

import (
	"io"
	"net/netip"
	"testing"
	"time"
)

// A slow load balancer keeps sending requests that are answered between two samples.
func TestShortConnectionsHoldTheDrain(t *testing.T) {
	listener := listen(t, "127.0.0.1:0")
	message := messageFile(t, "")
	ended := make(chan error, 1)
	limits := rules{mode: modeAuto, quiet: time.Second, settle: time.Second, deadline: time.Minute}
	go func() {
		ended <- wait(waitOptions{ports: []uint16{portOf(listener.Addr())}, rules: limits, messagePath: message, log: io.Discard})
	}()
	for range 60 {
		request := connectFrom(t, fromMesh, "127.0.0.1", listener)
		_, _ = io.WriteString(request.client, "GET")
		_, _ = request.server.Read(make([]byte, 3))
		request.client.Close()
		request.server.Close()
		select {
		case <-ended:
			t.Fatalf("the drain ended while requests arrived: %+v", readReport(t, message))
		case <-time.After(50 * time.Millisecond):
		}
	}
	if err := <-ended; err != nil || readReport(t, message).Phase != phaseFinished {
		t.Errorf("the report is %+v: %v", readReport(t, message), err)
	}
}

func TestWhichClosedConnectionsHoldTheDrain(t *testing.T) {
	node, other := netip.MustParseAddr("10.0.0.9"), netip.MustParseAddr("10.0.0.2")
	for name, c := range map[string]struct {
		peer     netip.Addr
		gaps     []time.Duration
		received uint64
		quiet    time.Duration
		holds    bool
	}{
		"ten requests a second through a NodePort": {node, []time.Duration{second / 10}, 80, 3 * second, true},
		"irregular requests through a NodePort":    {node, []time.Duration{second, 2 * second, second / 2}, 80, 3 * second, true},
		"a client that sends one request a second": {other, []time.Duration{second}, 80, 3 * second, true},
		"one request a second through a NodePort":  {node, []time.Duration{second}, 80, 3 * second, true},
		"an HTTP probe":                       {node, []time.Duration{2*second + 40*time.Millisecond, 2 * second}, 80, 3 * second, false},
		"an HTTP probe through Istio ambient": {netip.MustParseAddr("169.254.7.127"), []time.Duration{2 * second}, 80, 3 * second, false},
		"a scrape within a long quiet period": {other, []time.Duration{10 * second}, 80, 15 * second, false},
		"TCP probes":                          {other, []time.Duration{second / 10}, 1, 3 * second, false},
	} {
		t.Run(name, func(t *testing.T) {
			track := newTracker(rules{mode: modeAuto, quiet: c.quiet, settle: 5 * second, deadline: time.Hour}, 0)
			track.probes.periods = []time.Duration{2 * second}
			now, result := time.Duration(0), phaseHolding
			for index := 0; now < time.Minute && result == phaseHolding; index++ {
				now += c.gaps[index%len(c.gaps)]
				key := connKey{peer(0, 0).local, netip.AddrPortFrom(c.peer, uint16(1000+index))}
				track.closures(now, []closure{{key, c.received, now}}, false)
				result = track.observe(now, nil)
			}
			if holds := result == phaseHolding; holds != c.holds {
				t.Errorf("the drain is %s after %v", result, now)
			}
		})
	}
}

func TestAnOldConnectionThatClosesIsNoNewTraffic(t *testing.T) {
	track := newTracker(rules{mode: modeAuto, quiet: 3 * second, settle: 5 * second, deadline: time.Hour}, 0)
	track.observe(0, peers(1))
	track.closures(10*second, []closure{{peer(1, 0).key(), 80, 10 * second}}, false)
	if result := track.observe(10*second, nil); result != phaseFinished {
		t.Errorf("the drain is %s", result)
	}
}
