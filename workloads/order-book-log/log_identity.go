package main

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"sync"
)

const (
	// The response to a handshake. A sidecar that responds with acceptsLogID expects the ID of the caller's log next.
	acceptsLogID byte = 2
	// logIDMarker precedes that ID. It is not the type of any Raft request, which a caller of release 1.0.0 sends instead.
	logIDMarker byte = 0xff
)

// logIdentity holds the ID of the log on this volume. Raft takes two entries with the same index and term for the same
// entry, so members of different logs must never exchange a request. The zero value is a log without an ID.
type logIdentity struct {
	mu sync.Mutex
	id string
	// save stores a new ID on the volume.
	save    func(id string) error
	isEmpty func() bool
}

func (m *member) openLogIdentity() *logIdentity {
	return &logIdentity{
		id: m.identity.Log,
		save: func(id string) error {
			changed := m.identity
			changed.Log = id
			return m.store.write(func() error { return writeIdentity(m.folder, changed) })
		},
		isEmpty: func() bool {
			last, err := m.logs.LastIndex()
			applied, _ := m.machine.lastApplied()
			return err == nil && last == 0 && applied == 0
		},
	}
}

func (l *logIdentity) get() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.id
}

func (l *logIdentity) set(id string) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if id == l.id {
		return nil
	}
	if err := l.save(id); err != nil {
		return err
	}
	l.id = id
	return nil
}

// create gives the log a random ID, unless it has one.
func (l *logIdentity) create() error {
	if l.get() != "" {
		return nil
	}
	return l.set(rand.Text())
}

// admit reads the ID of the caller's log, and fails if this member has another log. An empty member takes the ID before
// it receives its first entry. A log that has no ID yet is admitted, and so is a caller of release 1.0.0.
func (l *logIdentity) admit(conn net.Conn) (net.Conn, error) {
	first := make([]byte, 1)
	if _, err := io.ReadFull(conn, first); err != nil {
		return nil, err
	}
	if first[0] != logIDMarker {
		return prefixedConn{conn, io.MultiReader(bytes.NewReader(first), conn)}, nil
	}
	offered, err := readName(conn)
	own := l.get()
	switch {
	case err != nil || offered == "" || offered == own:
		return conn, err
	case l.isEmpty():
		return conn, l.set(offered)
	case own != "":
		return nil, fmt.Errorf("the caller has log %s, but this member has log %s", offered, own)
	}
	return conn, nil
}

// prefixedConn is a connection whose first bytes were read already, and are read again from `in`.
type prefixedConn struct {
	net.Conn
	in io.Reader
}

// Read implements net.Conn.
func (c prefixedConn) Read(into []byte) (int, error) { return c.in.Read(into) }
