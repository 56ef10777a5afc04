package main

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// Members of the real library in virtual time, over a network that takes none: what is measured is timers alone.

const testSilence = 700 * time.Millisecond

// bug leaves a part of silence.go out.
type bug int

const (
	noBug bug = iota
	neverLooks
	asksOnce
)

type virtualMember struct {
	*member
	*raft.InmemTransport
	bug bug
}

func (v virtualMember) RequestPreVote(id raft.ServerID, to raft.ServerAddress, ask *raft.RequestPreVoteRequest, answer *raft.RequestPreVoteResponse) error {
	once := func() error { return v.InmemTransport.RequestPreVote(id, to, ask, answer) }
	if v.bug == asksOnce {
		return once()
	}
	return askTwice(answer, once)
}

func (v virtualMember) leads() bool { return v.raft.State() == raft.Leader }

// startVirtual returns the leader, and the followers in their turns.
func startVirtual(t *testing.T, count int, planted bug) (virtualMember, []virtualMember) {
	// Last of all: whatever still waits has to end.
	t.Cleanup(func() { time.Sleep(time.Minute) })
	members := make([]virtualMember, count)
	var voters raft.Configuration
	for i := range members {
		name := fmt.Sprint("book-", i)
		address, network := raft.NewInmemTransport(raft.ServerAddress(name))
		own := settings{silence: testSilence, log: hclog.NewNullLogger()}
		members[i] = virtualMember{&member{identity: identity{Member: name}, settings: own, done: make(chan struct{})}, network, planted}
		voters.Servers = append(voters.Servers, raft.Server{ID: raft.ServerID(name), Address: address})
	}
	for _, m := range members {
		for _, other := range members {
			m.Connect(other.LocalAddr(), other.InmemTransport)
		}
		config, store, snapshots := m.config(nil), raft.NewInmemStore(), raft.NewInmemSnapshotStore()
		err := raft.BootstrapCluster(config, store, store, snapshots, m, voters)
		if err == nil {
			m.raft, err = raft.NewRaft(config, &raft.MockFSM{}, store, store, snapshots, m)
		}
		if err != nil {
			t.Fatal(err)
		}
		if planted != neverLooks {
			go m.missLeader()
		}
		t.Cleanup(func() {
			close(m.done)
			m.raft.Shutdown()
		})
	}
	untilOneLeads(members)
	time.Sleep(3 * testSilence)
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

// longestWithoutLeader is the worst of so many elections that the library alone is late in one of them.
func longestWithoutLeader(t *testing.T, count int, planted bug, lacksEntries bool) (longest time.Duration) {
	for range 30 {
		synctest.Test(t, func(t *testing.T) {
			leader, followers := startVirtual(t, count, planted)
			if lacksEntries {
				cut(leader, followers[len(followers)-1])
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

func TestSilentLeaderIsReplacedInTime(t *testing.T) {
	for _, c := range []struct {
		name         string
		members      int
		lacksEntries bool
		// Behind the silence.
		limit  time.Duration
		caught bug
	}{
		{"three members", 3, false, turnOfSilence, neverLooks},
		{"five members", 5, false, 2 * turnOfSilence, neverLooks},
		{"the last one to miss it lacks entries", 3, true, turnOfSuccessor, asksOnce},
	} {
		t.Run(c.name, func(t *testing.T) {
			limit := testSilence + c.limit + 5*time.Millisecond
			if longest := longestWithoutLeader(t, c.members, noBug, c.lacksEntries); longest > limit {
				t.Errorf("nobody led for %v, and the limit is %v", longest, limit)
			}
			if longest := longestWithoutLeader(t, c.members, c.caught, c.lacksEntries); longest <= limit {
				t.Errorf("the planted bug was not caught: nobody led for %v", longest)
			}
		})
	}
}

func TestFollowerThatIsCutOffDeposesNobody(t *testing.T) {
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
