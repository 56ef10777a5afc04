package main

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// maxRoundTrip is the longest supported round trip. The library cannot extend the leader's lease while it runs, and a new
	// connection needs two round trips within voteTimeout.
	maxRoundTrip = 400 * time.Millisecond
	// roundTripSamples is the number of measurements that are kept for each member.
	roundTripSamples = 16
)

// roundTrips estimates the network's round-trip time, by which every timeout that waits for another member is extended. The
// estimate for a member is its shortest recent measurement, so that a busy CPU does not slow down failover.
type roundTrips struct {
	mu      sync.Mutex
	samples map[raft.ServerID][]time.Duration
}

func (r *roundTrips) record(id raft.ServerID, sample time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.samples == nil {
		r.samples = map[raft.ServerID][]time.Duration{}
	}
	samples := append(r.samples[id], sample)
	r.samples[id] = samples[max(len(samples)-roundTripSamples, 0):]
}

// retain forgets the members that are not in `servers`.
func (r *roundTrips) retain(servers []raft.Server) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.samples, func(id raft.ServerID, _ []time.Duration) bool {
		return !slices.ContainsFunc(servers, func(server raft.Server) bool { return server.ID == id })
	})
}

// longest returns the round-trip time to the farthest member, or 0 before the first measurement.
func (r *roundTrips) longest() (longest time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, samples := range r.samples {
		longest = max(longest, slices.Min(samples))
	}
	return min(longest, maxRoundTrip)
}

// extend adds `count` round trips to a timeout that is right for a network without latency.
func (r *roundTrips) extend(timeout time.Duration, count time.Duration) time.Duration {
	return timeout + count*r.longest()
}

// leaderTimeout is the time without contact after which a follower replaces the leader. A leader sends its next heartbeat
// only after the response to the last one.
func (m *member) leaderTimeout() time.Duration { return m.roundTrips.extend(m.heartbeatTimeout, 2) }

// electionTimeout is the timeout of the Raft library, which limits an election and a leadership transfer. It leaves each
// follower time for its turn in watchLeaderTimeout.
func (m *member) electionTimeout() time.Duration { return 2 * m.leaderTimeout() }

// updateElectionTimeout passes the current election timeout to the Raft library.
func (m *member) updateElectionTimeout() {
	config := m.raft.ReloadableConfig()
	config.ElectionTimeout = m.electionTimeout()
	config.HeartbeatTimeout = config.ElectionTimeout
	if err := m.raft.ReloadConfig(config); err != nil {
		m.log.Warn("cannot update the election timeout", "error", err)
	}
}
