package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// transferLeadershipTo transfers leadership to `target` if it responds. The caller chooses the target from reports that
// can be seconds old, and the Raft library rejects all entries while it waits for a member that has since failed.
func (m *member) transferLeadershipTo(target raft.Server) error {
	if m.raft.State() == raft.Leader {
		if err := m.probe(target); err != nil {
			return fmt.Errorf("member %q does not respond: %w", target.ID, err)
		}
	}
	return m.raft.LeadershipTransferToServer(target.ID, target.Address).Error()
}

// skipRepeatedTransfer responds to a transfer request that this member has already acted on, and reports whether it did. The
// library would abandon the election, or the leadership that it has just won, and start another.
func (m *member) skipRepeatedTransfer(rpc raft.RPC) bool {
	r := m.running.Load()
	if _, isTransfer := rpc.Command.(*raft.TimeoutNowRequest); !isTransfer || r == nil {
		return false
	}
	_, leader := r.LeaderWithID()
	isRepeated := r.State() == raft.Leader || r.State() == raft.Candidate && leader == ""
	if isRepeated {
		rpc.Respond(&raft.TimeoutNowResponse{}, nil)
	}
	return isRepeated
}

// probe returns an error unless `target` responds to a request within the election timeout.
func (m *member) probe(target raft.Server) error {
	outcome := make(chan error, 1)
	go func() {
		outcome <- m.transport.RequestVote(target.ID, target.Address, noOpRequest(), &raft.RequestVoteResponse{})
	}()
	select {
	case err := <-outcome:
		return err
	case <-time.After(m.electionTimeout()):
		return errors.New("the request timed out")
	}
}

// transferLeadership transfers leadership to another member. It retries, because the first attempt can exceed the Raft library's
// timeout on a busy machine.
func (m *member) transferLeadership() error {
	for until := time.Now().Add(3 * m.electionTimeout()); ; time.Sleep(10 * time.Millisecond) {
		err := m.raft.LeadershipTransfer().Error()
		isAlone := len(m.votersExcept(raft.ServerID(m.identity.Member))) == 0
		if err == nil || isAlone || m.raft.State() != raft.Leader || time.Now().After(until) {
			return err
		}
	}
}

// awaitLeader waits up to the election timeout for the next leader. If this member exited sooner, the others would treat it as a
// crashed leader and start another election.
func (m *member) awaitLeader() {
	for until := time.Now().Add(m.electionTimeout()); time.Now().Before(until); time.Sleep(5 * time.Millisecond) {
		if _, leader := m.raft.LeaderWithID(); leader != "" && string(leader) != m.identity.Member {
			return
		}
	}
}
