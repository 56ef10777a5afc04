package main

import (
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

const (
	peerTimeout = 10 * time.Second
	// voteTimeout limits requests over new connections. A vote that arrives later is too late for any election.
	voteTimeout = time.Second
	// transferResponseTime is the time within which a running member responds to a leadership transfer request, apart from the round trip.
	transferResponseTime = 200 * time.Millisecond
	// voteResponseTime is the time within which a running member grants or denies its vote, apart from the round trip.
	voteResponseTime = 50 * time.Millisecond
	// readyConnections is the number of connections that a new leader uses to each other member.
	readyConnections = 3
)

// transport extends the Raft network transport to retry election requests over a new connection when a pooled one fails
// or is slow. A pooled connection may predate the other member's restart, which would lose the vote request or the
// leadership transfer.
type transport struct {
	*raft.NetworkTransport
	fresh *raft.NetworkTransport
	// incoming delivers incoming requests to the Raft library.
	incoming chan raft.RPC
	// committed is the highest commit index that a leader has reported. The library's own commit index covers only the
	// entries that this member has.
	committed *atomic.Uint64
	// lastHeartbeat is the time at which the fast path (see acknowledgeHeartbeats) last acknowledged a heartbeat.
	lastHeartbeat *atomic.Pointer[time.Time]
	roundTrips    *roundTrips
	// pipelines holds the open *pipeline to each follower, by raft.ServerID.
	pipelines *sync.Map
	closed    <-chan struct{}
}

// newTransport calls intercept for each request on its way to the library, which does not receive the request if intercept returns true.
func newTransport(stream *peers, logger hclog.Logger, trips *roundTrips, intercept func(raft.RPC) bool) transport {
	t := transport{
		raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{Stream: stream, MaxPool: readyConnections, Timeout: peerTimeout, Logger: logger}),
		raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{Stream: outgoingOnly{stream}, Timeout: voteTimeout, Logger: logger}),
		make(chan raft.RPC), new(atomic.Uint64), new(atomic.Pointer[time.Time]), trips, new(sync.Map), stream.closed,
	}
	go t.forwardToRaft(intercept)
	return t
}

// forwardToRaft forwards the requests of other members to the library, and records the leader's commit index.
func (t transport) forwardToRaft(intercept func(raft.RPC) bool) {
	var term uint64
	for {
		select {
		case <-t.closed:
			return
		case rpc := <-t.NetworkTransport.Consumer():
			if intercept(rpc) {
				continue
			}
			if entries, are := rpc.Command.(*raft.AppendEntriesRequest); are {
				// Reset the commit index after a quorum recovery, because the recovered group may have lost committed
				// entries. The recovery added recoveryTermGap to another member's term, which can be lower than the
				// last term seen here.
				if entries.Term > term+recoveryTermGap/2 {
					t.committed.Store(0)
				}
				term = max(term, entries.Term)
				t.committed.Store(max(t.committed.Load(), entries.LeaderCommitIndex))
			}
			t.deliver(rpc)
		}
	}
}

// deliver waits until the library's main loop accepts the request, or the transport is closed.
func (t transport) deliver(rpc raft.RPC) {
	select {
	case <-t.closed:
	case t.incoming <- rpc:
	}
}

// AppendEntries implements raft.Transport, and adopts a higher term from the response. On its own, the Raft library
// only steps down, and learns the higher term from the vote responses of the next election. It requests no vote from a
// non-voter, so a non-voter that is n terms ahead would depose the leader n times.
func (t transport) AppendEntries(id raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	err := t.NetworkTransport.AppendEntries(id, to, request, response)
	if err == nil && response.Term > request.Term {
		// Send this member a vote request from a candidate with an empty log. It raises the term and is never granted.
		vote := &raft.RequestVoteRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}, Term: response.Term, LeadershipTransfer: true}
		// Do not block: during a shutdown, the Raft library's main loop has exited and the library waits for this call.
		go t.deliver(withoutResponse(vote))
	}
	return err
}

// withoutResponse wraps a request whose response is discarded.
func withoutResponse(command any) raft.RPC {
	return raft.RPC{Command: command, RespChan: make(chan raft.RPCResponse, 1)}
}

// Consumer implements raft.Transport.
func (t transport) Consumer() <-chan raft.RPC { return t.incoming }

// RequestVote implements raft.Transport.
func (t transport) RequestVote(id raft.ServerID, to raft.ServerAddress, request *raft.RequestVoteRequest, response *raft.RequestVoteResponse) error {
	return firstSuccess(t.roundTrips.extend(voteResponseTime, 2), response, func(into *raft.RequestVoteResponse) error {
		return t.NetworkTransport.RequestVote(id, to, request, into)
	},
		func(into *raft.RequestVoteResponse) error { return t.fresh.RequestVote(id, to, request, into) })
}

// RequestPreVote implements raft.WithPreVote.
func (t transport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, request *raft.RequestPreVoteRequest, response *raft.RequestPreVoteResponse) error {
	pooled := func(into *raft.RequestPreVoteResponse) error {
		return t.NetworkTransport.RequestPreVote(id, to, request, into)
	}
	fresh := func(into *raft.RequestPreVoteResponse) error { return t.fresh.RequestPreVote(id, to, request, into) }
	return firstSuccess(t.roundTrips.extend(voteResponseTime, 2), response, pooled, fresh)
}

// firstSuccess sends a request over a pooled connection, and also over a new one if that attempt fails or is slow. It uses the
// first successful response. A member gives the same response to a duplicate request. The pooled connection goes first, because
// network policies block new connections from a pod that has been deleted from the API server.
func firstSuccess[Response any](patience time.Duration, response *Response, pooled, fresh func(into *Response) error) error {
	type outcome struct {
		response Response
		err      error
	}
	outcomes := make(chan *outcome, 2)
	begin := func(send func(into *Response) error) {
		found := &outcome{}
		found.err = send(&found.response)
		outcomes <- found
	}
	go begin(pooled)
	select {
	case found := <-outcomes:
		if found.err != nil {
			return fresh(response)
		}
		*response = found.response
		return nil
	case <-time.After(patience):
	}
	go begin(fresh)
	found := <-outcomes
	if found.err != nil {
		found = <-outcomes
	}
	*response = found.response
	return found.err
}

// noOpRequest requests a vote for the obsolete term 0. No request is handled faster, and this one has no effect.
func noOpRequest() *raft.RequestVoteRequest {
	return &raft.RequestVoteRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}, LeadershipTransfer: true}
}

// TimeoutNow implements raft.Transport. It tells another member to start an election. It waits longer for the pooled connection
// than a vote request does, because a member without skipRepeatedTransfer starts an election for each copy of the request.
func (t transport) TimeoutNow(id raft.ServerID, to raft.ServerAddress, request *raft.TimeoutNowRequest, response *raft.TimeoutNowResponse) error {
	pooled := func(into *raft.TimeoutNowResponse) error { return t.NetworkTransport.TimeoutNow(id, to, request, into) }
	fresh := func(into *raft.TimeoutNowResponse) error { return t.fresh.TimeoutNow(id, to, request, into) }
	return firstSuccess(t.roundTrips.extend(transferResponseTime, 2), response, pooled, fresh)
}

// Close implements raft.WithClose.
func (t transport) Close() error { return errors.Join(t.fresh.Close(), t.NetworkTransport.Close()) }

// outgoingOnly is a stream layer for outgoing connections only.
type outgoingOnly struct{ *peers }

// Accept implements net.Listener.
func (o outgoingOnly) Accept() (net.Conn, error) {
	<-o.closed
	return nil, net.ErrClosed
}

// Close implements net.Listener.
func (o outgoingOnly) Close() error { return nil }
