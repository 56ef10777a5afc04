package main

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, what string, isTrue func() bool) {
	t.Helper()
	for deadline := time.Now().Add(30 * time.Second); !isTrue(); time.Sleep(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("timed out waiting until " + what)
		}
	}
}

func interceptNothing(raft.RPC) bool { return false }

// gatedStore is an in-memory store whose appends can be made to hang.
type gatedStore struct {
	*raft.InmemStore
	gate      atomic.Pointer[chan struct{}]
	isBlocked atomic.Bool
}

func newGatedStore() *gatedStore { return &gatedStore{InmemStore: raft.NewInmemStore()} }

func (g *gatedStore) hang() (resume func()) {
	gate := make(chan struct{})
	g.gate.Store(&gate)
	return sync.OnceFunc(func() { close(gate) })
}

func (g *gatedStore) StoreLogs(entries []*raft.Log) error {
	if gate := g.gate.Load(); gate != nil {
		g.isBlocked.Store(true)
		<-*gate
	}
	return g.InmemStore.StoreLogs(entries)
}

func headerFrom(leader string) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader), Addr: []byte(leader)}
}

func heartbeatFrom(leader string, term uint64) *raft.AppendEntriesRequest {
	return &raft.AppendEntriesRequest{RPCHeader: headerFrom(leader), Term: term}
}

// scriptedLeader sends one member whatever a test wants a leader to send.
type scriptedLeader struct {
	network *raft.NetworkTransport
	to      raft.ServerAddress
}

func newScriptedLeader(t *testing.T, to raft.ServerAddress) scriptedLeader {
	stream, err := listenForPeers(identity{Book: "uid", Member: "leader"}, &logIdentity{}, "127.0.0.1:0", "unused:1", keyFiles{})
	must(t, err)
	network := raft.NewNetworkTransportWithLogger(stream, 1, 30*time.Second, hclog.NewNullLogger())
	t.Cleanup(func() { network.Close() })
	return scriptedLeader{network, to}
}

func (l scriptedLeader) send(request *raft.AppendEntriesRequest) bool {
	var response raft.AppendEntriesResponse
	return l.network.AppendEntries("", l.to, request, &response) == nil && response.Success
}

// position is the index and term of an entry.
type position struct{ index, term uint64 }

// appendUpTo sends the entries after previous up to last, all in the given term, and reports whether they were accepted.
func (l scriptedLeader) appendUpTo(previous position, last, term, committed uint64) bool {
	request := heartbeatFrom("leader", term)
	request.PrevLogEntry, request.PrevLogTerm, request.LeaderCommitIndex = previous.index, previous.term, committed
	for index := previous.index + 1; index <= last; index++ {
		request.Entries = append(request.Entries, &raft.Log{Index: index, Term: term, Data: make([]byte, headBytes)})
	}
	return l.send(request)
}

func (l scriptedLeader) install(last position) bool {
	const state = "state"
	request := &raft.InstallSnapshotRequest{
		RPCHeader: headerFrom("leader"), SnapshotVersion: raft.SnapshotVersionMax, Term: last.term, LastLogIndex: last.index,
		LastLogTerm: last.term, Size: int64(len(state)), Configuration: raft.EncodeConfiguration(raft.Configuration{}),
	}
	var response raft.InstallSnapshotResponse
	return l.network.InstallSnapshot("", l.to, request, &response, strings.NewReader(state)) == nil && response.Success
}

// testMember is a complete Raft member in the test process, with a volume and a loopback port, but without an order
// book process.
type testMember struct {
	*member
	address raft.ServerAddress
	// failed receives the error with which the process would have exited.
	failed chan error
	crash  func()
}

func openTestMember(t *testing.T, folder string) (*testMember, error) {
	free := listenAs(t, "unused", keyFiles{}).listener
	at := free.Addr().String()
	free.Close()
	failed := make(chan error, 16)
	m, err := openMember(settings{
		folder: folder, book: "uid", name: "book-0", listen: at, advertise: at, heartbeatTimeout: 50 * time.Millisecond, bookTimeout: time.Hour,
		segmentBytes: segmentBytes, log: hclog.NewNullLogger(),
		fail: func(err error) {
			failed <- err
			runtime.Goexit()
		},
	})
	if err != nil {
		return nil, err
	}
	crash := sync.OnceFunc(func() {
		close(m.done)
		m.raft.Shutdown()
		m.transport.Close()
		m.store.Close()
		// The volume lock is held until the test process exits, so the next member instance needs a new lock file.
		os.Remove(filepath.Join(folder, "lock"))
	})
	t.Cleanup(crash)
	return &testMember{m, m.transport.LocalAddr(), failed, crash}, nil
}

// startFollower starts a member and returns it with a scripted leader that sends requests to it.
func startFollower(t *testing.T, folder string) (*testMember, scriptedLeader) {
	t.Helper()
	m, err := openTestMember(t, folder)
	must(t, err)
	return m, newScriptedLeader(t, m.address)
}

func accepted(t *testing.T, isAccepted bool) {
	t.Helper()
	if !isAccepted {
		t.Fatal("the member rejected the request")
	}
}
