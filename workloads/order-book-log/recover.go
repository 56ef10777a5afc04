package main

import (
	"time"

	"github.com/hashicorp/raft"
)

// recoveryTermGap is added to the term by a recovery. Raft treats two entries with the same index and term as identical, so the recovered
// group must not reuse a term that the old group may have reached without this member.
const recoveryTermGap = 1_000_000

// recoverQuorum makes this member the only member of its Raft group, and keeps its log and snapshots. It stops Raft in order to append the
// new configuration, so the caller must call restartIfStopped once it has sent the response.
func (m *member) recoverQuorum(id string) error {
	if id != m.identity.Member {
		return coded("WRONG_MEMBER", "Cannot recover member %q: this is member %q. Send the request to the member that it names.", id, m.identity.Member)
	}
	m.recovering.Lock()
	defer m.recovering.Unlock()
	if m.isStopped.Load() {
		return nil
	}
	if m.raft.LastIndex() == 0 {
		return coded("EMPTY", "Cannot recover from member %q: it has no log. Choose a member that kept its volume, or restore a backup.", id)
	}
	self := raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(id), Address: m.transport.LocalAddr()}
	if servers := m.raft.GetConfiguration().Configuration().Servers; len(servers) == 1 && servers[0].ID == self.ID {
		return nil
	}
	// Wait before checking for a leader, because a member that has just started knows no leader even in a healthy
	// group.
	time.Sleep(time.Until(m.started.Add(2 * m.electionTimeout())))
	if _, leader := m.raft.LeaderWithID(); leader != "" {
		return coded("HAS_LEADER", "Cannot recover from member %q: its group has the leader %q. Replace lost members through the leader instead.", id, leader)
	}
	m.log.Warn("recovering from a lost quorum: this member becomes the only member of its group")
	err := m.raft.Shutdown().Error()
	if err == nil {
		err = appendConfiguration(m.store, m.raft.LastIndex()+1, m.raft.CurrentTerm()+recoveryTermGap, self)
	}
	if err != nil {
		m.fail(coded("DISK_FAILED", "Cannot write the recovered configuration: %v. Repair the volume and repeat the recovery.", err))
	}
	m.isStopped.Store(true)
	return err
}

// appendConfiguration writes an entry whose configuration has a single server. The term is written first: a crash between the two writes
// leaves the old configuration with a higher term, which is a valid Raft state.
func appendConfiguration(s *store, index, term uint64, only raft.Server) error {
	if err := s.SetUint64(currentTermKey, term); err != nil {
		return err
	}
	configuration := raft.EncodeConfiguration(raft.Configuration{Servers: []raft.Server{only}})
	return s.StoreLog(&raft.Log{Index: index, Term: term, Type: raft.LogConfiguration, Data: configuration, AppendedAt: time.Now()})
}

// restartIfStopped restarts the sidecar if a recovery has stopped Raft.
func (m *member) restartIfStopped() {
	if m.isStopped.Load() {
		m.restart("the recovered configuration is on disk")
	}
}
