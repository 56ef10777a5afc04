package main

import (
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// startWithGatedStore runs the Raft library on the real transport. If `leading` is not nil, the member is the only
// voter and elects itself.
func startWithGatedStore(t *testing.T, leading chan bool) (*raft.Raft, *gatedStore, scriptedLeader) {
	stream := listenAs(t, "member", keyFiles{})
	network, disk, snapshots := newTransport(stream, hclog.NewNullLogger(), new(roundTrips), interceptNothing), newGatedStore(), raft.NewInmemSnapshotStore()
	m := &member{identity: stream.identity, settings: settings{heartbeatTimeout: time.Hour, log: hclog.NewNullLogger()}}
	if leading != nil {
		m.heartbeatTimeout = 25 * time.Millisecond
		alone := raft.Configuration{Servers: []raft.Server{{ID: "member", Address: network.LocalAddr()}}}
		must(t, raft.BootstrapCluster(m.config(leading), disk, disk, snapshots, network, alone))
	}
	r, err := raft.NewRaft(m.config(leading), &raft.MockFSM{}, disk, disk, snapshots, network)
	must(t, err)
	network.acknowledgeHeartbeats(r)
	t.Cleanup(func() { r.Shutdown() })
	return r, disk, newScriptedLeader(t, addressOf("member", stream.listener.Addr().String()))
}

// hashicorp/raft#695: a heartbeat with a higher term arrives between an election and the winner's first entry.
func TestHeartbeatsThatChangeTermOrRoleGoThroughTheMainLoop(t *testing.T) {
	const otherTerm = 100
	// After winning the election, the Raft library's main loop blocks until the test reads this channel.
	leading := make(chan bool)
	r, disk, other := startWithGatedStore(t, leading)
	eventually(t, "the member is elected", func() bool { return r.State() == raft.Leader })
	ownTerm := r.CurrentTerm()
	responded := make(chan bool, 1)
	go func() { responded <- other.send(heartbeatFrom("leader", otherTerm)) }()
	// The heartbeat must have no effect yet, so there is no condition to wait for.
	time.Sleep(300 * time.Millisecond)
	if r.State() != raft.Leader || r.CurrentTerm() != ownTerm {
		t.Errorf("the member became a %v in term %d while its main loop was blocked", r.State(), r.CurrentTerm())
	}
	<-leading
	accepted(t, <-responded)
	eventually(t, "the first entry is stored", func() bool { return r.LastIndex() == 2 })
	var first raft.Log
	must(t, disk.GetLog(2, &first))
	if first.Term != ownTerm {
		t.Errorf("the leader of term %d wrote an entry in term %d", ownTerm, first.Term)
	}
	if r.State() != raft.Follower || r.CurrentTerm() != otherTerm {
		t.Errorf("the heartbeat left a %v in term %d", r.State(), r.CurrentTerm())
	}
}

func TestFollowerWithAHungDiskAcknowledgesItsLeader(t *testing.T) {
	_, disk, leader := startWithGatedStore(t, nil)
	accepted(t, leader.send(heartbeatFrom("leader", 2)))
	resume := disk.hang()
	defer resume()
	appended := make(chan bool, 1)
	go func() { appended <- leader.appendUpTo(position{}, 1, 2, 0) }()
	eventually(t, "the append hangs", disk.isBlocked.Load)
	for range 10 {
		accepted(t, leader.send(heartbeatFrom("leader", 2)))
	}
	resume()
	accepted(t, <-appended)
	if leader.send(heartbeatFrom("leader", 1)) {
		t.Error("a heartbeat from a past term was acknowledged")
	}
}

func TestAcknowledgedHeartbeatsPostponeElections(t *testing.T) {
	r, _, leader := startWithGatedStore(t, nil)
	accepted(t, leader.send(heartbeatFrom("leader", 2)))
	before := time.Now()
	accepted(t, leader.send(heartbeatFrom("leader", 2)))
	eventually(t, "the main loop has seen the heartbeat", func() bool { return r.LastContact().After(before) })
}
