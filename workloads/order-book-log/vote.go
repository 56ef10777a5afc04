package main

import (
	"cmp"
	"slices"

	"github.com/hashicorp/raft"
)

// voteForUnknownVoter lets a candidate win although this member missed its promotion to voter, and reports whether it has
// responded. The library denies such a candidate, so a majority of the voters can run and still elect no leader. Raft
// requires no check of the candidate's membership (Ongaro's dissertation, section 4.1). The check stays for a candidate
// whose log is not ahead, because that candidate cannot know a later configuration.
func (m *member) voteForUnknownVoter(rpc raft.RPC) bool {
	r := m.running.Load()
	if r == nil {
		return false
	}
	switch request := rpc.Command.(type) {
	case *raft.RequestVoteRequest:
		if mayBeUnknownVoter(r, request.ID, request.LastLogIndex, request.LastLogTerm) {
			// The library skips only the membership checks for a request without an ID.
			request.ID = nil
		}
	case *raft.RequestPreVoteRequest:
		if mayBeUnknownVoter(r, request.ID, request.LastLogIndex, request.LastLogTerm) && request.Term >= r.CurrentTerm() {
			_, leader := r.LeaderWithID()
			respondToPreVote(rpc, request, leader == "")
			return true
		}
	}
	return false
}

// mayBeUnknownVoter reports whether the candidate is not a voter in this member's configuration, but has a longer log.
func mayBeUnknownVoter(r *raft.Raft, candidate []byte, index, term uint64) bool {
	return len(candidate) > 0 && !isVoter(r, candidate) && compareWithOwnLog(r, index, term) > 0
}

func isVoter(r *raft.Raft, id []byte) bool {
	return slices.ContainsFunc(r.GetConfiguration().Configuration().Servers, func(s raft.Server) bool {
		return string(s.ID) == string(id) && s.Suffrage == raft.Voter
	})
}

// compareWithOwnLog is positive if a log that ends with the given entry is ahead of this member's log, and negative if
// it is behind.
func compareWithOwnLog(r *raft.Raft, index, term uint64) int {
	ownIndex, ownTerm := lastEntry(r)
	return cmp.Or(cmp.Compare(term, ownTerm), cmp.Compare(index, ownIndex))
}

func respondToPreVote(rpc raft.RPC, request *raft.RequestPreVoteRequest, isGranted bool) {
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}
	rpc.Respond(&raft.RequestPreVoteResponse{RPCHeader: header, Term: request.Term, Granted: isGranted}, nil)
}
