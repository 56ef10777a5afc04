package main

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// adminRequest is an admin request. These are rare, so they use JSON.
type adminRequest struct {
	ID uint64 `json:"id"`
	// The operation: status, snapshot, identify, bootstrap, add, promote, demote, remove, transfer or recover.
	Do string `json:"do"`
	// The member ID, for add, promote, demote, remove, transfer and recover.
	Member string `json:"member"`
	// The host and port at which the other members reach the new member, for add.
	Address string `json:"address"`
	// The new ID of this member's log, for identify.
	Log string `json:"log"`
}

type adminResponse struct {
	ID     uint64      `json:"id"`
	Error  *codedError `json:"error,omitempty"`
	Status *status     `json:"status,omitempty"`
}

type status struct {
	role
	Member    string         `json:"member"`
	Log       string         `json:"log,omitempty"`
	Committed uint64         `json:"committed"`
	Delivered uint64         `json:"told"`
	Last      uint64         `json:"last"`
	LastTerm  uint64         `json:"lastTerm"`
	Snapshot  uint64         `json:"snapshot"`
	Members   []memberStatus `json:"members"`
	// Writes and WriteMicros are the totals of writeTimer.
	Writes      uint64 `json:"writes"`
	WriteMicros int64  `json:"writeMicros"`
	// RoundTripMicros is the round-trip time by which the timeouts are extended.
	RoundTripMicros int64 `json:"roundTripMicros"`
}

type memberStatus struct {
	Member  string `json:"member"`
	Address string `json:"address"`
	Votes   bool   `json:"votes"`
	// Lag is the number of committed entries that a follower lacks. Only the leader reports it.
	Lag *uint64 `json:"lag,omitempty"`
}

// changeTimeout limits the wait for a membership change to start. An earlier change may have to be committed first.
const changeTimeout = 10 * time.Second

func (m *member) respondTo(a adminRequest) adminResponse {
	found, err := m.do(a)
	if err == nil {
		return adminResponse{ID: a.ID, Status: found}
	}
	var known *codedError
	switch {
	case errors.As(err, &known):
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipLost):
		known = coded("NOT_LEADER", "Only the leader can change the Raft group, and this member is not the leader. Send the request to the current leader (%q).", m.role().Leader)
	default:
		known = coded("FAILED", "The admin request %q failed: %v.", a.Do, err)
	}
	return adminResponse{ID: a.ID, Error: known}
}

func (m *member) do(a adminRequest) (*status, error) {
	id := raft.ServerID(a.Member)
	switch a.Do {
	case "status":
		return m.status()
	case "snapshot":
		err := m.raft.Snapshot().Error()
		if errors.Is(err, raft.ErrNothingNewToSnapshot) {
			err = nil
		}
		return nil, err
	case "identify":
		if a.Log == "" || len(a.Log) > maxNameBytes {
			return nil, coded("BAD_ASK", "Cannot give the log the ID %q: specify 1 to %d bytes.", a.Log, maxNameBytes)
		}
		return nil, m.logID.set(a.Log)
	case "bootstrap":
		// Only the first member of an order book is bootstrapped, and only once. The caller must remember that it did so,
		// because a member that lost its volume must not start a second replicated log.
		if m.raft.LastIndex() == 0 {
			if err := m.logID.create(); err != nil {
				return nil, err
			}
		}
		self := raft.Server{ID: raft.ServerID(m.identity.Member), Address: m.transport.LocalAddr()}
		err := m.raft.BootstrapCluster(raft.Configuration{Servers: []raft.Server{self}}).Error()
		if errors.Is(err, raft.ErrCantBootstrap) {
			return nil, coded("HAS_MEMBERS", "Cannot bootstrap the Raft group, because this member already belongs to one.")
		}
		m.electIfAlone()
		return nil, err
	case "recover":
		return nil, m.recoverQuorum(a.Member)
	case "add":
		if !strings.Contains(a.Member, ".") || !strings.Contains(a.Address, ":") {
			return nil, coded("BAD_ASK", "Cannot add member %q at %q: specify the member ID that its sidecar reports (<pod>.<hex digits>) and an address as host:port.", a.Member, a.Address)
		}
		return nil, m.raft.AddNonvoter(id, addressOf(a.Member, a.Address), 0, changeTimeout).Error()
	case "promote", "demote", "remove", "transfer":
		if a.Do == "transfer" && a.Member == "" {
			return nil, m.transferLeadership()
		}
		server, err := m.find(id)
		if err != nil {
			return nil, err
		}
		switch a.Do {
		case "promote":
			return nil, m.raft.AddVoter(id, server.Address, 0, changeTimeout).Error()
		case "demote":
			return nil, m.raft.DemoteVoter(id, 0, changeTimeout).Error()
		case "remove":
			return nil, m.raft.RemoveServer(id, 0, changeTimeout).Error()
		}
		return nil, m.transferLeadershipTo(server)
	}
	return nil, coded("BAD_ASK", "Unknown admin request %q.", a.Do)
}

func (m *member) find(id raft.ServerID) (raft.Server, error) {
	for _, server := range m.raft.GetConfiguration().Configuration().Servers {
		if server.ID == id {
			return server, nil
		}
	}
	return raft.Server{}, coded("UNKNOWN_MEMBER", "Member %q is not in the Raft group. The status request lists the member IDs.", id)
}

func (m *member) status() (*status, error) {
	servers := m.raft.GetConfiguration().Configuration().Servers
	found := &status{role: m.role(), Member: m.identity.Member, Log: m.logID.get(), RoundTripMicros: m.roundTrips.longest().Microseconds()}
	found.Last, found.LastTerm = lastEntry(m.raft)
	found.Writes, found.WriteMicros = m.store.writes.totals(time.Now())
	found.Committed = max(m.raft.CommitIndex(), m.transport.committed.Load())
	if s := m.session.Load(); s != nil {
		found.Delivered = s.delivered.Load()
	}
	snapshots, err := m.snapshots.List()
	if err != nil {
		return nil, err
	}
	if len(snapshots) > 0 {
		found.Snapshot = snapshots[0].Index
	}
	for _, server := range servers {
		_, address, _ := strings.Cut(string(server.Address), "@")
		one := memberStatus{Member: string(server.ID), Address: address, Votes: server.Suffrage == raft.Voter}
		if m.raft.State() == raft.Leader {
			one.Lag = m.lags.of(server.ID, found.Committed, time.Now().Add(-m.electionTimeout()))
		}
		found.Members = append(found.Members, one)
	}
	return found, nil
}

// lastEntry returns the index and term that Raft compares in an election: those of the last log entry, or of the snapshot if that is newer.
// Stats is the library's only way to read an index together with its term.
func lastEntry(r *raft.Raft) (index, term uint64) {
	stats := r.Stats()
	number := func(key string) uint64 {
		value, _ := strconv.ParseUint(stats[key], 10, 64)
		return value
	}
	if number("last_log_index") >= number("last_snapshot_index") {
		return number("last_log_index"), number("last_log_term")
	}
	return number("last_snapshot_index"), number("last_snapshot_term")
}
