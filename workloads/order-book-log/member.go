package main

import (
	"encoding/binary"
	"errors"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// settings is the configuration of a member. See the flags in main.go.
type settings struct {
	folder, book, name        string
	listen, advertise, socket string
	keys                      keyFiles
	// A follower starts an election after this long without contact from the leader. See leaderTimeout.
	heartbeatTimeout time.Duration
	// A leader transfers leadership after this long without a message from its order book.
	bookTimeout  time.Duration
	segmentBytes int
	// Number of log entries retained behind a snapshot, for followers that lag slightly.
	trailing uint64
	log      hclog.Logger
	fail     func(error)
}

const (
	keptSnapshots = 2
	// Number of recent entries cached in memory, which serves most reads by followers and the order book.
	cachedEntries = 64
	// How soon followers learn of a commit when no further entry follows. The leader also sends at this interval when
	// idle: at 10 ms, an idle order book uses a fifth of a CPU.
	commitTimeout = 40 * time.Millisecond
	// Maximum number of entries per AppendEntries request. An entry is usually a few hundred bytes and at most slightly
	// over 1 MiB. A full request must complete within peerTimeout on a slow link. With a lower limit, a lagging member
	// may not catch up before its leader fails.
	maxEntriesAtOnce = 64
	epochRetry       = 10 * time.Millisecond
	// Maximum duration of a leadership transfer, in election timeouts. transferLeadership keeps starting
	// attempts for three timeouts, and one attempt takes at most two.
	maxTransferTimeouts = 6
)

// member is one replica of the log.
type member struct {
	settings
	identity  identity
	logID     *logIdentity
	raft      *raft.Raft
	transport transport
	store     *store
	logs      raft.LogStore
	snapshots raft.SnapshotStore
	machine   *machine

	roundTrips roundTrips
	lags       followerLags

	session atomic.Pointer[session] // nil: no book is connected
	// needsEpoch signals that the leader must write a log entry that starts a new epoch.
	needsEpoch chan struct{}
	// Signals that the order book has disconnected.
	bookDisconnected chan struct{}
	done             chan struct{}

	// running is `raft` for the goroutines that start before it is set.
	running atomic.Pointer[raft.Raft]
	started time.Time
	// Serializes recovery requests.
	recovering sync.Mutex
	// Whether a recovery has stopped Raft and written its configuration.
	isStopped atomic.Bool
	// Receives the reason when the sidecar must restart.
	restarts chan string
}

func openMember(s settings) (*member, error) {
	id, err := claim(s.folder, s.book, s.name)
	if err != nil {
		return nil, err
	}
	m := &member{settings: s, identity: id, needsEpoch: make(chan struct{}, 1), bookDisconnected: make(chan struct{}, 1), done: make(chan struct{})}
	m.restarts = make(chan string)
	// This comes first, because the log does not open without free space.
	if err := removeIncompleteSnapshots(s.folder); err != nil {
		return nil, err
	}
	if m.store, err = openStore(s.folder, s.segmentBytes, s.log.Named("wal"), s.fail); err != nil {
		return nil, err
	}
	if err := checkNotDiverged(m.store); err != nil {
		return nil, errors.Join(err, m.store.Close())
	}
	if m.logs, err = raft.NewLogCache(cachedEntries, m.store); err != nil {
		return nil, err
	}
	if m.snapshots, err = openSnapshots(s.folder, s.log.Named("snapshots")); err != nil {
		return nil, err
	}
	if err := discardSupersededLog(m.logs, m.snapshots); err != nil {
		return nil, err
	}
	if m.machine, err = newMachine(m.snapshots); err != nil {
		return nil, err
	}
	m.logID = m.openLogIdentity()
	stream, err := listenForPeers(id, m.logID, s.listen, s.advertise, s.keys)
	if err != nil {
		return nil, err
	}
	m.transport = newTransport(stream, s.log.Named("peers"), &m.roundTrips, m.intercept)
	leading := make(chan bool, 8)
	if m.raft, err = raft.NewRaft(m.config(leading), installingMachine{m.machine, m}, m.logs, m.store, m.snapshots, measuredTransport{m.transport, m}); err != nil {
		return nil, err
	}
	m.running.Store(m.raft)
	m.transport.acknowledgeHeartbeats(m.raft)
	m.started = time.Now()
	go m.beginEpochs()
	go m.watch(leading)
	go m.watchLeaderExit(stream.ended)
	go m.watchLeaderTimeout(m.transport)
	go m.keepConnected()
	m.electIfAlone()
	return m, nil
}

// intercept handles the requests that the library would handle incorrectly, and reports whether it has responded.
func (m *member) intercept(rpc raft.RPC) bool {
	m.stopIfDiverged(rpc.Command)
	return m.skipRedundantSnapshot(rpc) || m.voteForUnknownVoter(rpc) || m.preVoteAgainstUnresponsiveLeader(rpc) || m.skipRepeatedTransfer(rpc)
}

func (m *member) config(leading chan<- bool) *raft.Config {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(m.identity.Member)
	config.Logger = m.log.Named("raft")
	config.HeartbeatTimeout, config.ElectionTimeout = m.electionTimeout(), m.electionTimeout()
	// Correctness does not depend on the lease. It only makes a leader that has lost its followers step down early.
	config.LeaderLeaseTimeout = m.electionTimeout()
	config.CommitTimeout = commitTimeout
	config.BatchApplyCh = true
	config.MaxAppendEntries = maxEntriesAtOnce
	config.TrailingLogs = m.trailing
	// Disable automatic snapshots, because the order book decides when to take one.
	config.SnapshotInterval, config.SnapshotThreshold = 1000*time.Hour, 1<<62
	config.NoSnapshotRestoreOnStart = true
	config.NoLegacyTelemetry = true
	config.NotifyCh = leading
	config.ShutdownOnRemove = false
	return config
}

// openSnapshots opens the snapshot store and verifies the newest snapshot. The order book depends on that snapshot
// until a later one from the leader replaces it.
func openSnapshots(folder string, logger hclog.Logger) (raft.SnapshotStore, error) {
	files, err := raft.NewFileSnapshotStoreWithLogger(folder, keptSnapshots, logger)
	if err != nil {
		return nil, err
	}
	store := pacedSnapshots{files, folder}
	found, err := store.List()
	if err != nil || len(found) == 0 {
		return store, err
	}
	_, content, err := store.Open(found[0].ID)
	if err != nil {
		return nil, damaged(filepath.Join(folder, "snapshots"), err)
	}
	return store, content.Close()
}

// beginEpochs writes an entry that starts a new epoch whenever one is requested. A batch is valid only in the epoch in
// which it was proposed, so a delayed batch from an earlier leader or order book connection is never applied.
func (m *member) beginEpochs() {
	for {
		select {
		case <-m.done:
			return
		case <-m.needsEpoch:
		}
		m.writeEpoch()
	}
}

// writeEpoch retries until the epoch entry is committed or this member is no longer the leader. If a leadership
// transfer never finishes, the process exits: the Raft library can lose track of a transfer, and then rejects all
// entries whenever this member is the leader (hashicorp/raft#696).
func (m *member) writeEpoch() {
	// Sum the retry delays instead of reading the clock, which would also count time during which the process was paused.
	var transferringFor time.Duration
	for m.raft.State() == raft.Leader {
		err := m.raft.Apply(m.epochEntry(), 0).Error()
		if err == nil {
			return
		}
		time.Sleep(epochRetry)
		if errors.Is(err, raft.ErrLeadershipTransferInProgress) {
			transferringFor += epochRetry
		}
		if limit := maxTransferTimeouts * m.electionTimeout(); transferringFor > limit {
			m.fail(coded("HAND_OVER_STUCK", "A leadership transfer did not finish within %v and blocks all writes. The Raft sidecar exits so that a restart clears the transfer.", limit))
		}
	}
}

// epochEntry returns a batch header with batch number 0, followed by the leader's ID.
func (m *member) epochEntry() []byte {
	entry := make([]byte, headBytes, headBytes+len(m.identity.Member))
	if s := m.session.Load(); s != nil {
		binary.LittleEndian.PutUint64(entry, s.id)
	}
	return append(entry, m.identity.Member...)
}

func (m *member) beginEpoch() {
	select {
	case m.needsEpoch <- struct{}{}:
	default:
	}
}

// watch notifies the order book of leadership changes. It also transfers leadership if the order book disconnects or
// becomes unresponsive, because the sidecar alone cannot accept orders.
func (m *member) watch(leading <-chan bool) {
	changes := make(chan raft.Observation, 16)
	m.raft.RegisterObserver(raft.NewObserver(changes, false, func(o *raft.Observation) bool {
		switch o.Data.(type) {
		case raft.RaftState, raft.LeaderObservation:
			return true
		}
		return false
	}))
	ticker := time.NewTicker(m.bookTimeout / 8)
	defer ticker.Stop()
	// Only a leader checks its order book.
	ticker.Stop()
	book := liveness{timeout: m.bookTimeout}
	book.seen(time.Now(), false)
	transferLeadership := func(why string) {
		if m.raft.State() != raft.Leader {
			return
		}
		m.log.Warn(why + "; transferring leadership to another member")
		book.seen(time.Now(), false)
		// The leadership transfer fails if no other member can take over, and is retried later.
		m.raft.LeadershipTransfer()
	}
	for {
		select {
		case <-m.done:
			return
		case isLeader := <-leading:
			m.store.leads.Store(isLeader)
			ticker.Stop()
			if isLeader {
				ticker.Reset(m.bookTimeout / 8)
				book.seen(time.Now(), false)
				m.beginEpoch()
			}
		case <-changes:
		case <-m.bookDisconnected:
			// The order book process has most likely exited, so do not wait for bookTimeout.
			if m.session.Load() == nil {
				transferLeadership("the leader's order book process disconnected")
			}
			continue
		case <-ticker.C:
			if s := m.session.Load(); s != nil && s.receivedFrame.Swap(false) {
				book.seen(time.Now(), s.reportedBusy.Swap(false))
			}
			if book.isUnresponsive(time.Now()) {
				transferLeadership("the leader's order book process is unresponsive")
			}
			continue
		}
		// Let the session send this member's new Raft role to the order book, because this goroutine must not block on
		// an order book that is not reading.
		if s := m.session.Load(); s != nil {
			s.needsRoleUpdate.Store(true)
			m.machine.wake()
		}
	}
}

// endSession records that the order book has disconnected.
func (m *member) endSession() {
	m.session.Store(nil)
	select {
	case m.bookDisconnected <- struct{}{}:
	default:
	}
}

// role is this member's Raft state and its view of the current leader.
type role struct {
	Role   string `json:"role"`
	Term   uint64 `json:"term"`
	Leader string `json:"leader"`
	// Whether this member was removed from the Raft configuration and therefore receives no more updates.
	Removed bool `json:"removed"`
}

func (m *member) role() role {
	_, leader := m.raft.LeaderWithID()
	known := m.raft.GetConfiguration().Configuration().Servers
	isKnown := slices.ContainsFunc(known, func(s raft.Server) bool { return string(s.ID) == m.identity.Member })
	return role{Role: m.raft.State().String(), Term: m.raft.CurrentTerm(), Leader: string(leader), Removed: len(known) > 0 && !isKnown}
}

func (m *member) close() error {
	close(m.done)
	return errors.Join(m.raft.Shutdown().Error(), m.transport.Close(), m.store.Close())
}
