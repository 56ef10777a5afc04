package main

import (
	"errors"
	"runtime"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// within returns the next value from outcome, and fails the test if none arrives within a generous timeout.
func within(t *testing.T, what string, outcome <-chan error) error {
	t.Helper()
	select {
	case err := <-outcome:
		return err
	case <-time.After(30 * time.Second):
		t.Fatal("not in time: " + what)
		return nil
	}
}

func TestPipelineShutsDownAfterARejection(t *testing.T) {
	stream := listenAs(t, "follower", keyFiles{})
	follower := newTransport(stream, hclog.NewNullLogger(), new(roundTrips), interceptNothing)
	go func() {
		for rpc := range follower.Consumer() {
			rpc.Respond(&raft.AppendEntriesResponse{Success: false}, nil)
		}
	}()
	leader := newTransport(listenAs(t, "leader", keyFiles{}), hclog.NewNullLogger(), new(roundTrips), interceptNothing)
	entries, err := leader.AppendEntriesPipeline("follower", addressOf("follower", stream.listener.Addr().String()))
	if err != nil {
		t.Fatal(err)
	}
	defer entries.Close()
	ended := make(chan error, 1)
	go func() {
		var err error
		for err == nil {
			_, err = entries.AppendEntries(&raft.AppendEntriesRequest{PrevLogEntry: 1}, &raft.AppendEntriesResponse{})
		}
		ended <- err
	}()
	// The Raft library reads the first rejection and no further responses.
	<-entries.Consumer()
	if err := within(t, "the pipeline ends", ended); !errors.Is(err, raft.ErrPipelineShutdown) {
		t.Error(err)
	}
}

// stuckFollower simulates a follower with a hung disk: it votes and acknowledges heartbeats, but stores no entries.
type stuckFollower struct {
	*raft.InmemTransport
	over <-chan struct{}
}

func (f stuckFollower) RequestVote(_ raft.ServerID, _ raft.ServerAddress, request *raft.RequestVoteRequest, response *raft.RequestVoteResponse) error {
	response.Term, response.Granted = request.Term, true
	return nil
}

func (f stuckFollower) AppendEntries(_ raft.ServerID, _ raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	if len(request.Entries) > 0 {
		<-f.over
		return raft.ErrTransportShutdown
	}
	response.Term, response.Success = request.Term, true
	return nil
}

func TestLeaderExitsWhenALeadershipTransferHangs(t *testing.T) {
	failed := make(chan error, 1)
	m := &member{identity: identity{Member: "leader"}, settings: settings{heartbeatTimeout: 350 * time.Millisecond, log: hclog.NewNullLogger()}}
	m.fail = func(err error) {
		failed <- err
		runtime.Goexit()
	}
	leading := make(chan bool, 8)
	config := m.config(leading)
	config.PreVoteDisabled = true
	address, inner := raft.NewInmemTransport("")
	others, store, snapshots := stuckFollower{inner, t.Context().Done()}, raft.NewInmemStore(), raft.NewInmemSnapshotStore()
	both := raft.Configuration{Servers: []raft.Server{{ID: "leader", Address: address}, {ID: "follower", Address: "follower"}}}
	err := raft.BootstrapCluster(config, store, store, snapshots, others, both)
	if err == nil {
		m.raft, err = raft.NewRaft(config, &raft.MockFSM{}, store, store, snapshots, others)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer m.raft.Shutdown()
	<-leading
	// The first leadership transfer attempt times out, and the second waits because the first is still pending in the
	// Raft library.
	if m.transferLeadership() == nil {
		t.Fatal("the follower took over")
	}
	go m.writeEpoch()
	if err := within(t, "the leader ends", failed); codeOf(err) != "HAND_OVER_STUCK" {
		t.Error(err)
	}
}
