package main

import (
	"encoding/hex"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"
)

const (
	// probeJitter is how far a probe may be from its schedule, which is a whole number of seconds.
	probeJitter = 200 * time.Millisecond
	// minRemotePeriod is the shortest period at which a peer other than the node is taken for a health checker or a
	// scraper. A faster one may be a client, and waiting for it is the safe mistake.
	minRemotePeriod = 5 * time.Second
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
// address is not enough, because the clients of a NodePort can have the node's address too.
type probeDetector struct {
	// node has the addresses from which the kubelet may connect. If it is empty, any peer may be the kubelet.
	node    []netip.Addr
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
	minPeriod := minRemotePeriod
	if len(d.node) == 0 || slices.Contains(d.node, shape.peer) || slices.Contains(meshAddresses, shape.peer) {
		minPeriod = time.Second
	}
	period := gap.Round(time.Second)
	return period >= minPeriod && (gap-period).Abs() <= probeJitter && (before.gap-period).Abs() <= probeJitter
}

// nodeAddresses returns the node's IP address and the pod's gateways, which are its addresses on the pod network.
func nodeAddresses(nodeIP string) []netip.Addr {
	node, err := netip.ParseAddr(nodeIP)
	if err != nil {
		return nil
	}
	addresses := []netip.Addr{node}
	for _, field := range column("/proc/net/route", 2) {
		if gateway, err := parseAddress(field + ":0"); err == nil {
			addresses = append(addresses, gateway.Addr())
		}
	}
	for _, field := range column("/proc/net/ipv6_route", 4) {
		if raw, err := hex.DecodeString(field); err == nil && len(raw) == 16 {
			addresses = append(addresses, netip.AddrFrom16([16]byte(raw)))
		}
	}
	return addresses
}

// column returns one field of each line of a procfs table, or nothing if it cannot be read.
func column(path string, index int) []string {
	table, _ := os.ReadFile(path)
	var values []string
	for line := range strings.Lines(string(table)) {
		if fields := strings.Fields(line); len(fields) > index {
			values = append(values, fields[index])
		}
	}
	return values
}
