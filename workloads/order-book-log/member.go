package main

import (
	"encoding/binary"
	"errors"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// settings of a member: see the flags.
type settings struct {
	folder, book, name        string
	listen, advertise, socket string
	keys                      keyFiles
	// A follower that hears nothing for this long asks for votes.
	silence time.Duration
	// A leader whose book says nothing for this long hands over.
	bookSilence  time.Duration
	segmentBytes int
	// Entries that stay behind a snapshot, for members that are a little late.
	trailing uint64
	log      hclog.Logger
	fail     func(error)
}

const (
	keptSnapshots = 2
	// Entries that followers and the book usually read from memory.
	cachedEntries = 64
	// How soon followers learn what is committed when nothing follows it. The leader sends so often also when nothing happens: with 10 ms a
	// book that idles took a fifth of a processor.
	commitTimeout = 40 * time.Millisecond
	// A book proposes little more than 1 MiB at a time, most often a few hundred bytes. All of these must get through within peerTimeout on a slow
	// link; with fewer, a member that was away takes longer to come back than its leader may live.
	maxEntriesAtOnce = 64
	epochRetry       = 10 * time.Millisecond
	// In times of `silence`: handOver begins tries for three of them, and one try takes two at most.
	longestHandOver = 6
)

// member is one replica of the log.
type member struct {
	settings
	identity  identity
	raft      *raft.Raft
	transport transport
	store     *store
	logs      raft.LogStore
	snapshots raft.SnapshotStore
	machine   *machine

	mu      sync.Mutex
	session *session // nil: no book is connected
	// The next entry must begin a new epoch.
	needsEpoch chan struct{}
	// The connection of the book ended.
	bookLeft chan struct{}
	done     chan struct{}
}

func openMember(s settings) (*member, error) {
	id, err := claim(s.folder, s.book, s.name)
	if err != nil {
		return nil, err
	}
	m := &member{settings: s, identity: id, needsEpoch: make(chan struct{}, 1), bookLeft: make(chan struct{}, 1), done: make(chan struct{})}
	if m.store, err = openStore(s.folder, s.segmentBytes, s.log.Named("wal"), s.fail); err != nil {
		return nil, err
	}
	if m.logs, err = raft.NewLogCache(cachedEntries, m.store); err != nil {
		return nil, err
	}
	if m.snapshots, err = openSnapshots(s.folder, s.log.Named("snapshots")); err != nil {
		return nil, err
	}
	if m.machine, err = newMachine(m.snapshots); err != nil {
		return nil, err
	}
	stream, err := listenForPeers(id, s.listen, s.advertise, s.keys)
	if err != nil {
		return nil, err
	}
	m.transport = newTransport(stream, s.log.Named("peers"))
	leading := make(chan bool, 8)
	if m.raft, err = raft.NewRaft(m.config(leading), m.machine, m.logs, m.store, m.snapshots, m.transport); err != nil {
		return nil, err
	}
	go m.beginEpochs()
	go m.watch(leading)
	go m.succeed(stream.ended)
	go m.missLeader()
	go m.keepConnected()
	return m, nil
}

func (m *member) config(leading chan<- bool) *raft.Config {
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(m.identity.Member)
	config.Logger = m.log.Named("raft")
	config.HeartbeatTimeout, config.ElectionTimeout = m.silence, m.silence
	// No answer depends on the lease: it only tells a leader without followers early.
	config.LeaderLeaseTimeout = m.silence
	config.CommitTimeout = commitTimeout
	config.BatchApplyCh = true
	config.MaxAppendEntries = maxEntriesAtOnce
	config.TrailingLogs = m.trailing
	// The book says when.
	config.SnapshotInterval, config.SnapshotThreshold = 1000*time.Hour, 1<<62
	config.NoSnapshotRestoreOnStart = true
	config.NoLegacyTelemetry = true
	config.NotifyCh = leading
	config.ShutdownOnRemove = false
	return config
}

// openSnapshots reads the newest snapshot once: a later one of the leader would take its place, but until then the book needs it.
func openSnapshots(folder string, logger hclog.Logger) (raft.SnapshotStore, error) {
	store, err := raft.NewFileSnapshotStoreWithLogger(folder, keptSnapshots, logger)
	if err != nil {
		return nil, err
	}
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

// beginEpochs writes an entry that ends the epoch before it: a batch counts only in the epoch that it was proposed in. So nothing that an
// earlier leader, or an earlier connection of the book, left on its way can turn up later.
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

// writeEpoch tries until the entry is committed, or this member leads no longer. A hand-over that has no end ends the process: the library
// can lose track of one, and then takes no entry again, whenever this member leads (hashicorp/raft#696).
func (m *member) writeEpoch() {
	// Pauses are added up: the clock would count a freeze too.
	var handedOverFor time.Duration
	for m.raft.State() == raft.Leader {
		err := m.raft.Apply(m.epochEntry(), 0).Error()
		if err == nil {
			return
		}
		time.Sleep(epochRetry)
		if errors.Is(err, raft.ErrLeadershipTransferInProgress) {
			handedOverFor += epochRetry
		}
		if limit := longestHandOver * m.silence; handedOverFor > limit {
			m.fail(coded("HAND_OVER_STUCK", "A hand-over did not end within %v, and no entry is taken until this member starts again.", limit))
		}
	}
}

// epochEntry is a head with the number 0, and the id of the leader.
func (m *member) epochEntry() []byte {
	entry := make([]byte, headBytes, headBytes+len(m.identity.Member))
	if s := m.current(); s != nil {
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

// watch tells the book of changes of leadership, and hands over when no book has been there for a while: a log alone takes no orders.
func (m *member) watch(leading <-chan bool) {
	changes := make(chan raft.Observation, 16)
	m.raft.RegisterObserver(raft.NewObserver(changes, false, func(o *raft.Observation) bool {
		switch o.Data.(type) {
		case raft.RaftState, raft.LeaderObservation:
			return true
		}
		return false
	}))
	look := time.NewTicker(m.bookSilence / 8)
	defer look.Stop()
	lastSeen := time.Now()
	handOver := func(why string) {
		if m.raft.State() != raft.Leader {
			return
		}
		m.log.Warn(why + ": another member takes over")
		lastSeen = time.Now()
		// It fails where no other member can take over, and is tried again.
		m.raft.LeadershipTransfer()
	}
	for {
		select {
		case <-m.done:
			return
		case isLeader := <-leading:
			m.store.leads.Store(isLeader)
			if isLeader {
				lastSeen = time.Now()
				m.beginEpoch()
			}
		case <-changes:
		case <-m.bookLeft:
			// Its process ended, most likely: nobody has to wait for that to show.
			if m.current() == nil {
				handOver("the book of the leader has gone")
			}
			continue
		case <-look.C:
			if s := m.current(); s != nil && s.wasHeard.Swap(false) {
				lastSeen = time.Now()
			}
			if time.Since(lastSeen) > m.bookSilence {
				handOver("the book of the leader is silent")
			}
			continue
		}
		// By the session: this goroutine must not wait for a book that does not read.
		if s := m.current(); s != nil {
			s.owesRole.Store(true)
			m.machine.wake()
		}
	}
}

func (m *member) current() *session {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.session
}

// use takes the session of a book that has connected; nil when it has gone.
func (m *member) use(s *session) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.session = s
	if s != nil {
		return
	}
	select {
	case m.bookLeft <- struct{}{}:
	default:
	}
}

// role is who leads, as far as this member knows.
type role struct {
	Role   string `json:"role"`
	Term   uint64 `json:"term"`
	Leader string `json:"leader"`
	// The others have let it go, and tell it nothing any more.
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
