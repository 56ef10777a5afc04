package main

import (
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

func TestATransferToAnUnavailableMemberRejectsNoEntry(t *testing.T) {
	for name, hangs := range map[string]bool{"exited": false, "hung": true} {
		t.Run(name, func(t *testing.T) {
			port, err := net.Listen("tcp", "127.0.0.1:0")
			must(t, err)
			defer port.Close()
			leader, toLeader := startFollower(t, t.TempDir())
			follower, toFollower := startFollower(t, t.TempDir())
			if !hangs {
				port.Close()
			}
			unavailable := raft.Server{Suffrage: raft.Voter, ID: "leader", Address: addressOf("leader", port.Addr().String())}
			voters := []raft.Server{unavailable, leader.as(raft.Voter), follower.as(raft.Voter)}
			accepted(t, toLeader.configure(voters))
			accepted(t, toFollower.configure(voters))
			eventually(t, "one of the two members commits an entry", func() bool {
				leader, follower = follower, leader
				return leader.raft.Barrier(0).Error() == nil
			})

			response := make(chan adminResponse, 1)
			go func() { response <- leader.respondTo(adminRequest{Do: "transfer", Member: "leader"}) }()
			for len(response) == 0 {
				if err := leader.raft.Barrier(0).Error(); errors.Is(err, raft.ErrLeadershipTransferInProgress) {
					t.Fatal(err)
				}
			}
			if failure := (<-response).Error; failure == nil || !strings.Contains(failure.Error(), "does not respond") {
				t.Errorf("the response is %v", failure)
			}
			eventually(t, "a transfer to the running member succeeds", func() bool {
				leader.respondTo(adminRequest{Do: "transfer", Member: follower.identity.Member})
				return follower.raft.State() == raft.Leader
			})
		})
	}
}

func TestARepeatedTransferRequestStartsNoSecondElection(t *testing.T) {
	leader, sender := startFollower(t, t.TempDir())
	if failure := leader.respondTo(adminRequest{Do: "bootstrap"}).Error; failure != nil {
		t.Fatal(failure)
	}
	commits := func() bool { return leader.raft.Barrier(0).Error() == nil }
	eventually(t, "the member leads", commits)
	term := leader.raft.CurrentTerm()
	request := &raft.TimeoutNowRequest{RPCHeader: headerFrom("leader")}
	must(t, sender.network.TimeoutNow("", sender.to, request, &raft.TimeoutNowResponse{}))
	eventually(t, "the member still leads", commits)
	if now := leader.raft.CurrentTerm(); now != term {
		t.Errorf("the term rose from %d to %d", term, now)
	}
}
