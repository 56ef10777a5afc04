package main

import (
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

const (
	connectEvery = 2 * time.Second
	// refillEvery is the interval at which all pooled connections to a healthy member are checked.
	refillEvery = 30 * time.Second
)

// peerPool is what this member knows about its pooled connections to another member.
type peerPool struct {
	// busy is held until the member has responded to a round.
	busy sync.Mutex
	// The time and the term of the last refill. An election takes connections out of the pool.
	filled time.Time
	term   uint64
}

// keepConnected keeps pooled connections to all members open, and measures the round trip on them. Otherwise, orders
// would wait for new connections when this member campaigns or becomes the leader.
func (m *member) keepConnected() {
	var pools map[raft.ServerID]*peerPool
	for m.sleep(connectEvery) {
		servers := m.raft.GetConfiguration().Configuration().Servers
		m.roundTrips.retain(servers)
		known := pools
		pools = map[raft.ServerID]*peerPool{}
		for _, server := range servers {
			if string(server.ID) == m.identity.Member {
				continue
			}
			pools[server.ID] = cmp.Or(known[server.ID], &peerPool{})
			go m.checkPool(server, pools[server.ID])
		}
	}
}

func (m *member) checkPool(server raft.Server, pool *peerPool) {
	if !pool.busy.TryLock() {
		return
	}
	defer pool.busy.Unlock()
	defer m.updateElectionTimeout()
	term := m.raft.CurrentTerm()
	isFull := pool.term == term && time.Since(pool.filled) < refillEvery
	if isFull && m.transport.measureRoundTrip(server) {
		return
	}
	pool.filled = time.Time{}
	// Measure after the refill, so that the request needs no handshake.
	if m.transport.fillPool(server) && m.transport.measureRoundTrip(server) {
		pool.filled, pool.term = time.Now(), term
	}
}

// fillPool reports whether readyConnections concurrent requests have succeeded.
func (t transport) fillPool(to raft.Server) bool {
	var all sync.WaitGroup
	var hasFailed atomic.Bool
	for range readyConnections {
		all.Go(func() { hasFailed.CompareAndSwap(false, t.ping(to) != nil) })
	}
	all.Wait()
	return !hasFailed.Load()
}

// measureRoundTrip reports whether the member has responded.
func (t transport) measureRoundTrip(to raft.Server) bool {
	sent := time.Now()
	if t.ping(to) != nil {
		return false
	}
	t.roundTrips.record(to.ID, time.Since(sent))
	return true
}

func (t transport) ping(to raft.Server) error {
	return t.NetworkTransport.RequestVote(to.ID, to.Address, noOpRequest(), &raft.RequestVoteResponse{})
}
