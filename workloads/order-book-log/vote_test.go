package main

import (
	"testing"

	"github.com/hashicorp/raft"
)

// configure sends one configuration entry for each element of groups, starting at index 1.
func (l scriptedLeader) configure(groups ...[]raft.Server) bool {
	request := heartbeatFrom("leader", 1)
	for index, servers := range groups {
		data := raft.EncodeConfiguration(raft.Configuration{Servers: servers})
		request.Entries = append(request.Entries, &raft.Log{Index: uint64(index + 1), Term: 1, Type: raft.LogConfiguration, Data: data})
	}
	return l.send(request)
}

func (m *testMember) as(suffrage raft.ServerSuffrage) raft.Server {
	return raft.Server{Suffrage: suffrage, ID: raft.ServerID(m.identity.Member), Address: m.address}
}

var deadLeader = raft.Server{Suffrage: raft.Voter, ID: "leader", Address: "leader@127.0.0.1:1"}

func TestALeaderIsElectedAlthoughAVoterMissedThePromotion(t *testing.T) {
	for name, hasSeenJoin := range map[string]bool{"known as a non-voter": true, "unknown": false} {
		t.Run(name, func(t *testing.T) {
			b, toB := startFollower(t, t.TempDir())
			c, toC := startFollower(t, t.TempDir())
			before := []raft.Server{deadLeader, b.as(raft.Voter)}
			if hasSeenJoin {
				before = append(before, c.as(raft.Nonvoter))
			}
			accepted(t, toB.configure(before))
			accepted(t, toC.configure(before, []raft.Server{deadLeader, b.as(raft.Voter), c.as(raft.Voter)}))
			eventually(t, "one of the two members commits an entry", func() bool {
				return c.raft.Barrier(0).Error() == nil || b.raft.Barrier(0).Error() == nil
			})
		})
	}
}

func TestANonVoterWithoutALongerLogGetsNoVote(t *testing.T) {
	b, toB := startFollower(t, t.TempDir())
	accepted(t, toB.configure([]raft.Server{deadLeader, b.as(raft.Voter)}))
	eventually(t, "the member knows no leader", func() bool { return b.role().Leader == "" })
	var response raft.RequestVoteResponse
	request := &raft.RequestVoteRequest{RPCHeader: headerFrom("removed"), Term: 50, LastLogIndex: 1, LastLogTerm: 1}
	must(t, toB.network.RequestVote("", toB.to, request, &response))
	if response.Granted {
		t.Error("the vote was granted")
	}
}
