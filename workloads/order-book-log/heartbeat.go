package main

import (
	"time"

	"github.com/hashicorp/raft"
)

// SetHeartbeatHandler implements raft.Transport, and discards the library's handler. That handler changes the term, the role and the known
// leader on the connection's goroutine, so a new leader can write entries in another leader's term (hashicorp/raft#695). Checking the term
// before calling it would not help, because the main loop can start an election in between.
func (t transport) SetHeartbeatHandler(func(raft.RPC)) {}

// acknowledgeHeartbeats installs a fast path that only reads Raft state. A follower acknowledges its current leader at once, even while its
// main loop waits for the disk, and the main loop receives the heartbeat afterwards. The main loop responds to every other heartbeat itself.
// An acknowledgement only keeps the leader from stepping down; it commits nothing.
func (t transport) acknowledgeHeartbeats(r *raft.Raft) {
	acknowledged := make(chan *raft.AppendEntriesRequest, 1)
	go func() {
		for {
			select {
			case <-t.closed:
				return
			case heartbeat := <-acknowledged:
				t.deliver(withoutResponse(heartbeat))
			}
		}
	}()
	t.NetworkTransport.SetHeartbeatHandler(func(rpc raft.RPC) {
		heartbeat := rpc.Command.(*raft.AppendEntriesRequest)
		_, leader := r.LeaderWithID()
		if r.State() != raft.Follower || leader == "" || string(leader) != string(heartbeat.ID) || heartbeat.Term != r.CurrentTerm() {
			t.deliver(rpc)
			return
		}
		now := time.Now()
		t.lastHeartbeat.Store(&now)
		select {
		case acknowledged <- heartbeat:
		default: // One is already waiting for the main loop.
		}
		header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}
		rpc.Respond(&raft.AppendEntriesResponse{RPCHeader: header, Term: heartbeat.Term, LastLog: r.LastIndex(), Success: true}, nil)
	})
}

// lastLeaderContact returns the time at which a leader last made contact, including heartbeats that the main loop has not seen yet.
func (m *member) lastLeaderContact() time.Time {
	contact := m.raft.LastContact()
	if heartbeat := m.transport.lastHeartbeat.Load(); heartbeat != nil && heartbeat.After(contact) {
		return *heartbeat
	}
	return contact
}
