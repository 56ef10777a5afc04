package main

import (
	"net/netip"
	"slices"
)

// TCP states as the kernel numbers them (include/net/tcp_states.h).
const (
	stateEstablished = 1
	stateSynReceived = 3
	stateFinWait1    = 4
	stateCloseWait   = 8
	stateLastAck     = 9
	stateListen      = 10
)

// A conn is a TCP connection in this network namespace that a peer still depends on.
type conn struct {
	local, remote netip.AddrPort
	state         uint8
	// bytes is the sum of the bytes acknowledged by the peer and received from it. It is valid only if measured is true,
	// because procfs has no byte counters.
	bytes    uint64
	measured bool
}

// connKey identifies a connection across samples. A peer that reuses its port within one sampling interval looks like
// the same connection, but TIME_WAIT makes that rare.
type connKey struct{ local, remote netip.AddrPort }

func (c conn) key() connKey { return connKey{c.local, c.remote} }

// counted reports whether a socket is a connection that would be interrupted if the app exited now.
//
// Sockets in SYN_RECV or in the accept queue count because the client already considers them connected. In CLOSE_WAIT,
// the client has finished sending and is waiting for its response. In FIN_WAIT1 and LAST_ACK, the app has closed the
// connection; these count while response bytes are queued, because the queue is destroyed with the pod's network
// namespace.
func counted(state uint8, queued uint32) bool {
	switch state {
	case stateEstablished, stateSynReceived, stateCloseWait:
		return true
	case stateFinWait1, stateLastAck:
		return queued > 0
	}
	return false
}

// plain builds an AddrPort, converting an IPv4-mapped address (an IPv4 client of a dual-stack listener) to IPv4.
func plain(address netip.Addr, port uint16) netip.AddrPort {
	return netip.AddrPortFrom(address.Unmap(), port)
}

// A sampler lists the IPv4 and IPv6 connections on the given local ports that would be interrupted if the app exited.
type sampler interface {
	sample(ports []uint16) ([]conn, error)
	// listening returns the ports on which a socket is listening. A port may be repeated.
	listening() ([]uint16, error)
	name() string
}

// openSampler prefers netlink, which is several times cheaper than procfs and has byte counters. It falls back to
// procfs because some sandboxes block netlink.
func openSampler() sampler {
	if diag, err := openDiag(); err == nil {
		if _, err := diag.sample([]uint16{1}); err == nil {
			return diag
		}
		diag.close()
	}
	return procfs{root: "/proc/net"}
}

func hasPort(ports []uint16, port uint16) bool { return slices.Contains(ports, port) }
