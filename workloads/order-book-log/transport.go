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
	// A vote that comes later counts in no election.
	voteTimeout = time.Second
	// A member that is there answers a hand-over within this.
	handOverAnswer = 200 * time.Millisecond
	// And gives or refuses its vote.
	voteAnswer = 50 * time.Millisecond
	// Whoever begins to lead speaks to each other member over three.
	readyConnections = 3
	connectEvery     = 2 * time.Second
)

// transport makes a new connection for an election where a kept one does not help. That one may lead to where the other member was before it
// started again: then the vote is lost, or the hand-over.
type transport struct {
	*raft.NetworkTransport
	fresh *raft.NetworkTransport
	// What others ask, on its way to the library.
	asked chan raft.RPC
	// Last entry that a leader said is committed. The library counts only those that this member has.
	committed *atomic.Uint64
}

func newTransport(stream *peers, logger hclog.Logger) transport {
	t := transport{
		raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{Stream: stream, MaxPool: readyConnections, Timeout: peerTimeout, Logger: logger}),
		raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{Stream: onlyOut{stream}, Timeout: voteTimeout, Logger: logger}),
		make(chan raft.RPC), new(atomic.Uint64),
	}
	go t.passOn(stream.closed)
	return t
}

func (t transport) passOn(closed <-chan struct{}) {
	for {
		select {
		case <-closed:
			return
		case rpc := <-t.NetworkTransport.Consumer():
			if entries, are := rpc.Command.(*raft.AppendEntriesRequest); are {
				t.committed.Store(max(t.committed.Load(), entries.LeaderCommitIndex))
			}
			select {
			case <-closed:
				return
			case t.asked <- rpc:
			}
		}
	}
}

// Consumer implements raft.Transport.
func (t transport) Consumer() <-chan raft.RPC { return t.asked }

// AppendEntriesPipeline implements raft.Transport.
func (t transport) AppendEntriesPipeline(id raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := t.NetworkTransport.AppendEntriesPipeline(id, to)
	if err != nil {
		return nil, err
	}
	return &pipeline{AppendPipeline: inner}, nil
}

// pipeline ends when the follower has refused entries. The library then reads no more answers, but may send on, and would wait for ever:
// that follower gets heartbeats, and never an entry again (hashicorp/raft#612).
type pipeline struct {
	raft.AppendPipeline
	last, beforeLast raft.AppendFuture
}

// AppendEntries implements raft.AppendPipeline. Two are under way at most, so the one before the last has its answer.
func (p *pipeline) AppendEntries(ask *raft.AppendEntriesRequest, answer *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if sent := p.beforeLast; sent != nil && (sent.Error() != nil || !sent.Response().Success) {
		return nil, raft.ErrPipelineShutdown
	}
	sent, err := p.AppendPipeline.AppendEntries(ask, answer)
	p.beforeLast, p.last = p.last, sent
	return sent, err
}

// RequestVote implements raft.Transport.
func (t transport) RequestVote(id raft.ServerID, to raft.ServerAddress, ask *raft.RequestVoteRequest, answer *raft.RequestVoteResponse) error {
	return first(answer, func(into *raft.RequestVoteResponse) error { return t.NetworkTransport.RequestVote(id, to, ask, into) },
		func(into *raft.RequestVoteResponse) error { return t.fresh.RequestVote(id, to, ask, into) })
}

// RequestPreVote implements raft.WithPreVote.
func (t transport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, ask *raft.RequestPreVoteRequest, answer *raft.RequestPreVoteResponse) error {
	kept := func(into *raft.RequestPreVoteResponse) error {
		return t.NetworkTransport.RequestPreVote(id, to, ask, into)
	}
	fresh := func(into *raft.RequestPreVoteResponse) error { return t.fresh.RequestPreVote(id, to, ask, into) }
	return askTwice(answer, func() error { return first(answer, kept, fresh) })
}

// first asks over a kept connection, and over a new one as well when that fails or takes long. Who is asked twice gives the same answer.
func first[Answer any](answer *Answer, kept, fresh func(into *Answer) error) error {
	type outcome struct {
		answer Answer
		err    error
	}
	outcomes := make(chan *outcome, 2)
	begin := func(ask func(into *Answer) error) {
		found := &outcome{}
		found.err = ask(&found.answer)
		outcomes <- found
	}
	go begin(kept)
	select {
	case found := <-outcomes:
		if found.err != nil {
			return fresh(answer)
		}
		*answer = found.answer
		return nil
	case <-time.After(voteAnswer):
	}
	go begin(fresh)
	found := <-outcomes
	if found.err != nil {
		found = <-outcomes
	}
	*answer = found.answer
	return found.err
}

// keepConnected has connections to all members ready: when one stands for election, or begins to lead, orders wait for them.
func (m *member) keepConnected() {
	// Members that have not answered since the last time.
	var late sync.Map
	for {
		select {
		case <-m.done:
			return
		case <-time.After(connectEvery):
		}
		for _, server := range m.raft.GetConfiguration().Configuration().Servers {
			if string(server.ID) == m.identity.Member {
				continue
			}
			if _, isLate := late.LoadOrStore(server.ID, true); isLate {
				continue
			}
			go func() {
				defer late.Delete(server.ID)
				m.transport.connect(server)
			}()
		}
	}
}

// connect asks for a vote in term 0, which is long over: nobody answers faster, and nothing comes of it.
func (t transport) connect(to raft.Server) {
	ask := &raft.RequestVoteRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}, LeadershipTransfer: true}
	var all sync.WaitGroup
	for range readyConnections {
		all.Go(func() { t.NetworkTransport.RequestVote(to.ID, to.Address, ask, &raft.RequestVoteResponse{}) })
	}
	all.Wait()
}

// TimeoutNow implements raft.Transport: it has another member stand for election. Not by both ways at once, for the second ask would end what the
// first began. But a pod that was deleted at the API server can make no new connections where there are network policies.
func (t transport) TimeoutNow(id raft.ServerID, to raft.ServerAddress, ask *raft.TimeoutNowRequest, answer *raft.TimeoutNowResponse) error {
	kept := make(chan error, 1)
	go func() { kept <- t.NetworkTransport.TimeoutNow(id, to, ask, &raft.TimeoutNowResponse{}) }()
	select {
	case err := <-kept:
		if err == nil {
			return nil
		}
	case <-time.After(handOverAnswer):
	}
	return t.fresh.TimeoutNow(id, to, ask, answer)
}

// Close implements raft.WithClose.
func (t transport) Close() error { return errors.Join(t.fresh.Close(), t.NetworkTransport.Close()) }

// onlyOut is a stream layer that nobody connects to.
type onlyOut struct{ *peers }

// Accept implements net.Listener.
func (o onlyOut) Accept() (net.Conn, error) {
	<-o.closed
	return nil, net.ErrClosed
}

// Close implements net.Listener.
func (o onlyOut) Close() error { return nil }
