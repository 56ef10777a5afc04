package main

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// followerLags holds the log position that each follower last reported to this member while it was the leader.
type followerLags struct{ reports sync.Map }

// positionReport is a follower's response to a heartbeat or to entries.
type positionReport struct {
	// committed is the leader's commit index when it sent the request, and last is the follower's last entry afterward.
	committed, last uint64
	received        time.Time
}

func (f *followerLags) record(id raft.ServerID, report positionReport) { f.reports.Store(id, report) }

// expect starts to count for a follower that has not responded yet, which lacks at least what is committed from now on.
func (f *followerLags) expect(id raft.ServerID, committed uint64) {
	f.reports.LoadOrStore(id, positionReport{committed: committed, last: committed})
}

// of returns the number of committed entries that a follower lacks, or nil if that is unknown. Entries that were committed
// after its last report count only if the report predates `silentSince`, because a healthy follower has most likely received them.
func (f *followerLags) of(id raft.ServerID, committed uint64, silentSince time.Time) *uint64 {
	found, exists := f.reports.Load(id)
	if !exists {
		return nil
	}
	report := found.(positionReport)
	if report.received.IsZero() && committed <= report.last {
		return nil
	}
	if report.received.After(silentSince) {
		committed = report.committed
	}
	return new(committed - min(report.last, committed))
}

// measuredTransport records the followers' positions for followerLags.
type measuredTransport struct {
	transport
	member *member
}

// AppendEntries implements raft.Transport.
func (t measuredTransport) AppendEntries(id raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	t.delayHeartbeat(id, request)
	var committed uint64
	if r := t.member.running.Load(); r != nil {
		committed = r.CommitIndex()
	}
	t.member.lags.expect(id, committed)
	err := t.transport.AppendEntries(id, to, request, response)
	if err == nil {
		t.member.lags.record(id, positionReport{committed, response.LastLog, time.Now()})
	}
	return err
}
