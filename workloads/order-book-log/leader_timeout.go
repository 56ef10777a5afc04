package main

import (
	"time"

	"github.com/hashicorp/raft"
)

// A leader that hangs or loses its node stops sending without closing its connections. The Raft library checks its own
// timeout at random intervals, so it detects this only after one to three election timeouts, and no leader is elected
// until a majority has detected it. The code in this file starts the election as soon as the shorter heartbeat timeout
// expires, provided that a pre-vote succeeds. The library runs the election, so safety does not depend on this code.

// timeoutStagger staggers the followers so that two do not campaign at once and split the vote. On an idle order book,
// their last contacts with the leader differ by up to two commitTimeouts.
const timeoutStagger = 3 * commitTimeout

// watchLeaderTimeout starts an election when the leader has been unresponsive for the heartbeat timeout. Followers take
// turns, in an order that all members know.
func (m *member) watchLeaderTimeout(network raft.WithPreVote) {
	for m.sleep(m.leaderTimeout()/2 - time.Since(m.lastLeaderContact())) {
		half, contact := m.leaderTimeout()/2, m.lastLeaderContact()
		if time.Since(contact) < half {
			continue
		}
		// Read the term before the leader, so that an election that starts in between is detected.
		term := m.raft.CurrentTerm()
		_, leader := m.raft.LeaderWithID()
		turn := m.turnAfter(leader)
		isUnresponsive := func(state raft.RaftState) bool {
			return leader != "" && m.raft.State() == state && m.raft.CurrentTerm() == term && !m.lastLeaderContact().After(contact)
		}
		// Count the second half from now, not from the last contact. If all members were paused together, this gives the
		// leader time to make contact again.
		if !m.sleep(half + time.Duration(max(turn, 0))*m.roundTrips.extend(timeoutStagger, 2)) {
			return
		}
		if isUnresponsive(raft.Candidate) {
			// A candidate that skipped the pre-vote stays a candidate when it hears from the winner of its term. Only
			// followers forget a leader, so this candidate would refuse every later pre-vote. On a candidate,
			// startElection clears the known leader and starts no further election.
			m.startElection()
		} else if turn >= 0 && isUnresponsive(raft.Follower) && m.winsPreVote(network, term) && isUnresponsive(raft.Follower) {
			m.log.Warn("the leader is unresponsive; starting an election", "leader", leader, "lastContact", time.Since(contact))
			m.startElection()
		}
	}
}

// sleep returns false if the member closes first.
func (m *member) sleep(duration time.Duration) bool {
	select {
	case <-m.done:
		return false
	case <-time.After(duration):
		return true
	}
}

// winsPreVote reports whether a majority would vote for this member in the term after `term`.
func (m *member) winsPreVote(network raft.WithPreVote, term uint64) bool {
	self := raft.ServerID(m.identity.Member)
	request := &raft.RequestPreVoteRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(self)}, Term: term + 1}
	request.LastLogIndex, request.LastLogTerm = lastEntry(m.raft)
	servers := m.raft.GetConfiguration().Configuration().Servers
	grants, voters := make(chan struct{}, len(servers)), 1
	for _, server := range servers {
		if server.Suffrage != raft.Voter || server.ID == self {
			continue
		}
		voters++
		go func() {
			var response raft.RequestPreVoteResponse
			if network.RequestPreVote(server.ID, server.Address, request, &response) == nil && response.Granted {
				grants <- struct{}{}
			}
		}()
	}
	deadline := time.After(m.leaderTimeout())
	for range voters / 2 {
		select {
		case <-grants:
		case <-deadline:
			return false
		}
	}
	return true
}

// preVoteAgainstUnresponsiveLeader grants a pre-vote that the library would deny only because this follower still knows
// a leader, and reports whether it has responded. Half of the heartbeat timeout is enough, because this follower's last
// contact may be later than the candidate's.
func (m *member) preVoteAgainstUnresponsiveLeader(rpc raft.RPC) bool {
	request, isPreVote := rpc.Command.(*raft.RequestPreVoteRequest)
	r := m.running.Load()
	if !isPreVote || r == nil || r.State() != raft.Follower || request.Term <= r.CurrentTerm() {
		return false
	}
	if _, leader := r.LeaderWithID(); leader == "" || time.Since(m.lastLeaderContact()) < m.leaderTimeout()/2 {
		return false
	}
	if !isVoter(r, request.ID) || compareWithOwnLog(r, request.LastLogIndex, request.LastLogTerm) < 0 {
		return false
	}
	respondToPreVote(rpc, request, true)
	return true
}
