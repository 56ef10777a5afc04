package main

import (
	"net/netip"
	"slices"
	"time"
)

const (
	// probeJitter is how far a probe may be from its schedule, which is a whole number of seconds.
	probeJitter = 200 * time.Millisecond
	// minScrapePeriod is the shortest period at which requests are taken for a scraper's or an external health check's.
	// Faster ones may come from a client, and waiting for it is the safe mistake.
	minScrapePeriod = 5 * time.Second
	// maxRhythms bounds the memory. So many different requests are traffic anyway.
	maxRhythms = 1024
)

// A requestShape is what all requests of one probe have in common.
type requestShape struct {
	peer     netip.Addr
	port     uint16
	received uint64
}

type rhythm struct{ last, gap time.Duration }

// A probeDetector recognizes HTTP probes and scrapes, which repeat the same request at a fixed interval. The peer's
// address is no evidence: clients of a NodePort can have the node's address, and a mesh rewrites the kubelet's.
type probeDetector struct {
	// periods are those of the pod's readiness probes, the only ones that the kubelet sends to a terminating pod.
	periods []time.Duration
	rhythms map[requestShape]rhythm
}

// isProbe records a closed connection, and reports whether it is at least the third of a regular series.
func (d *probeDetector) isProbe(c closure) bool {
	shape := requestShape{c.key.remote.Addr().WithZone(""), c.key.local.Port(), c.received}
	before, isKnown := d.rhythms[shape]
	if d.rhythms == nil || len(d.rhythms) >= maxRhythms {
		d.rhythms = map[requestShape]rhythm{}
	}
	if !isKnown {
		d.rhythms[shape] = rhythm{last: c.at}
		return false
	}
	gap := c.at - before.last
	d.rhythms[shape] = rhythm{last: c.at, gap: gap}
	period := gap.Round(time.Second)
	isPlausible := period >= minScrapePeriod || slices.Contains(d.periods, period)
	return isPlausible && (gap-period).Abs() <= probeJitter && (before.gap-period).Abs() <= probeJitter
}
