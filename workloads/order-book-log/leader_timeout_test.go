package main

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// These tests run the real Raft library in virtual time over a network without latency, so they measure only timers.

const testTimeout = 400 * time.Millisecond

// bug selects a part of leader_timeout.go to disable.
type bug int

const (
	noBug bug = iota
	neverLooks
	defersToTheLibrary
)

type virtualMember struct {
	*member
	*raft.InmemTransport
	bug  bug
	disk *gatedStore
	// resumed blocks this member's entries and heartbeats until it is closed.
	resumed *atomic.Pointer[chan struct{}]
}

func (v virtualMember) pause() (resume func()) {
	resumed := make(chan struct{})
	v.resumed.Store(&resumed)
	return func() { close(resumed) }
}

func (v virtualMember) AppendEntries(id raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	if resumed := v.resumed.Load(); resumed != nil {
		<-*resumed
	}
	return v.InmemTransport.AppendEntries(id, to, request, response)
}

// AppendEntriesPipeline disables pipelining, which would bypass AppendEntries.
func (v virtualMember) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// Consumer merges the requests of other members with those that the member sends to itself, as the real transport does.
func (v virtualMember) Consumer() <-chan raft.RPC { return v.transport.incoming }

func (v virtualMember) forwardRequests() {
	for {
		select {
		case <-v.done:
			return
		case rpc := <-v.InmemTransport.Consumer():
			if v.bug == defersToTheLibrary || !v.preVoteAgainstUnresponsiveLeader(rpc) {
				v.transport.deliver(rpc)
			}
		}
	}
}

func (v virtualMember) leads() bool { return v.raft.State() == raft.Leader }

// startVirtual starts a Raft group, and returns the leader and the followers in the order in which they campaign.
func startVirtual(t *testing.T, count int, planted bug) (virtualMember, []virtualMember) {
	// This cleanup runs last. It advances virtual time so that all waiting goroutines exit.
	t.Cleanup(func() { time.Sleep(time.Minute) })
	members := make([]virtualMember, count)
	var voters raft.Configuration
	for i := range members {
		name := fmt.Sprint("book-", i)
		address, network := raft.NewInmemTransport(raft.ServerAddress(name))
		own := settings{heartbeatTimeout: testTimeout, log: hclog.NewNullLogger()}
		members[i] = virtualMember{&member{identity: identity{Member: name}, settings: own, done: make(chan struct{})}, network, planted, newGatedStore(), new(atomic.Pointer[chan struct{}])}
		members[i].transport = transport{incoming: make(chan raft.RPC), closed: members[i].done, lastHeartbeat: new(atomic.Pointer[time.Time])}
		go members[i].forwardRequests()
		voters.Servers = append(voters.Servers, raft.Server{ID: raft.ServerID(name), Address: address})
	}
	for _, m := range members {
		for _, other := range members {
			m.Connect(other.LocalAddr(), other.InmemTransport)
		}
		config, store, snapshots := m.config(nil), m.disk, raft.NewInmemSnapshotStore()
		err := raft.BootstrapCluster(config, store, store, snapshots, m, voters)
		if err == nil {
			m.raft, err = raft.NewRaft(config, &raft.MockFSM{}, store, store, snapshots, m)
		}
		if err != nil {
			t.Fatal(err)
		}
		m.running.Store(m.raft)
		if planted != neverLooks {
			go m.watchLeaderTimeout(m.InmemTransport)
		}
		t.Cleanup(func() {
			close(m.done)
			m.raft.Shutdown()
		})
	}
	untilOneLeads(members)
	time.Sleep(3 * testTimeout)
	at := slices.IndexFunc(members, virtualMember.leads)
	return members[at], slices.Concat(members[:at], members[at+1:])
}

func untilOneLeads(members []virtualMember) time.Duration {
	since := time.Now()
	for !slices.ContainsFunc(members, virtualMember.leads) {
		time.Sleep(time.Millisecond)
	}
	return time.Since(since)
}

func cut(leader virtualMember, from ...virtualMember) {
	for _, follower := range from {
		leader.Disconnect(follower.LocalAddr())
		follower.Disconnect(leader.LocalAddr())
	}
}

// longestWithoutLeader returns the longest time without a leader over 30 elections, which is enough for the Raft
// library on its own to exceed the limit at least once.
func longestWithoutLeader(t *testing.T, count int, planted bug, lacksEntries bool) (longest time.Duration) {
	for range 30 {
		synctest.Test(t, func(t *testing.T) {
			leader, followers := startVirtual(t, count, planted)
			if lacksEntries {
				cut(leader, followers[0])
				if err := leader.raft.Apply(nil, 0).Error(); err != nil {
					t.Fatal(err)
				}
			}
			cut(leader, followers...)
			longest = max(longest, untilOneLeads(followers))
		})
	}
	return longest
}

func TestUnresponsiveLeaderIsReplacedInTime(t *testing.T) {
	for _, c := range []struct {
		name         string
		members      int
		lacksEntries bool
		// limit is how long the group may be without a leader, in addition to the heartbeat timeout (testTimeout).
		limit  time.Duration
		caught bug
	}{
		{"three members", 3, false, 0, neverLooks},
		{"five members", 5, false, 0, defersToTheLibrary},
		{"the first follower lacks entries", 3, true, timeoutStagger, neverLooks},
	} {
		t.Run(c.name, func(t *testing.T) {
			limit := testTimeout + c.limit + 5*time.Millisecond
			if longest := longestWithoutLeader(t, c.members, noBug, c.lacksEntries); longest > limit {
				t.Errorf("there was no leader for %v, and the limit is %v", longest, limit)
			}
			if longest := longestWithoutLeader(t, c.members, c.caught, c.lacksEntries); longest <= limit {
				t.Errorf("the planted bug was not caught: there was no leader for %v", longest)
			}
		})
	}
}

func TestPartitionedFollowerDoesNotDeposeTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader, followers := startVirtual(t, 3, noBug)
		term := leader.raft.CurrentTerm()
		cut(leader, followers[0])
		time.Sleep(time.Minute)
		if !leader.leads() || followers[0].raft.CurrentTerm() != term {
			t.Errorf("term %d has ended", term)
		}
	})
}

// Two members campaign in the same term. The loser receives a heartbeat but no entry from the winner, which then hangs. Only the third
// member has a log that can win, and it needs the loser's pre-vote.
func TestCandidateForgetsAnUnresponsiveLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		third, followers := startVirtual(t, 3, noBug)
		loser, winner := followers[0], followers[1]
		cut(loser, third, winner)
		loser.startElection()
		winner.startElection()
		untilOneLeads([]virtualMember{winner})
		if err := winner.raft.Apply(nil, 0).Error(); err != nil {
			t.Fatal(err)
		}
		loser.transport.deliver(withoutResponse(heartbeatFrom(winner.identity.Member, winner.raft.CurrentTerm())))
		synctest.Wait()
		if _, leader := loser.raft.LeaderWithID(); leader == "" || loser.raft.State() != raft.Candidate {
			t.Fatalf("the loser is a %v with the leader %q", loser.raft.State(), leader)
		}
		cut(winner, third)
		loser.Connect(third.LocalAddr(), third.InmemTransport)
		third.Connect(loser.LocalAddr(), loser.InmemTransport)
		time.Sleep(12 * testTimeout)
		if !third.leads() {
			time.Sleep(time.Minute)
			t.Errorf("no leader in time; one minute later: %v", third.leads())
		}
	})
}

func TestElectionResumesWhenTheFollowersDisksDo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader, followers := startVirtual(t, 3, noBug)
		resume := []func(){followers[0].disk.hang(), followers[1].disk.hang()}
		leader.raft.Apply(nil, 0)
		synctest.Wait()
		cut(leader, followers...)
		time.Sleep(10 * writeLimit)
		for _, resumeDisk := range resume {
			resumeDisk()
		}
		time.Sleep(12 * testTimeout)
		if !slices.ContainsFunc(followers, virtualMember.leads) {
			t.Error("no leader after the disks resumed")
		}
	})
}

func TestBriefPausesDoNotDeposeTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		leader, followers := startVirtual(t, 3, noBug)
		term := leader.raft.CurrentTerm()
		for range 100 {
			resume := leader.pause()
			time.Sleep(300 * time.Millisecond)
			resume()
			time.Sleep(time.Second)
		}
		if !leader.leads() || followers[0].raft.CurrentTerm() != term {
			t.Errorf("term %d has ended", term)
		}
	})
}
