package main

import (
	"bufio"
	"net"
	"time"
)

// followInterval is the minimum interval between deliveries to a client. Each one wakes the order book that relays it, and the client.
const followInterval = 100 * time.Millisecond

// follow serves a client that keeps a copy of the log elsewhere, such as a backup. It streams all entries after `at`,
// and then each new entry as it is committed. The client proposes nothing and never blocks the log. If it falls so far
// behind that its next entry has been compacted, it receives the latest snapshot instead.
func (m *member) follow(conn net.Conn, in *bufio.Reader, out *frameWriter, at uint64) error {
	s := &session{member: m, conn: conn, in: in, out: out}
	if err := out.send(toBookWelcome, m.identity); err != nil {
		return err
	}
	go func() {
		// The client sends nothing more, so this read returns when it disconnects.
		in.ReadByte()
		s.isOver.Store(true)
		m.machine.wake()
	}()
	var err error
	if at == 0 {
		at, err = s.sendInitialSnapshot()
	}
	for err == nil {
		if err = out.flush(); err != nil {
			return err
		}
		time.Sleep(followInterval)
		next, ok := m.machine.committed(at, s)
		switch {
		case !ok:
			return nil
		case next.restore:
			at, err = s.restore()
		default:
			at, err = s.entries(at, next.upTo)
		}
	}
	return err
}

// committed waits for entries after `at`, and returns false when the session is over.
func (m *machine) committed(at uint64, s *session) (work, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for !s.isOver.Load() {
		switch {
		case at < m.floor:
			return work{restore: true}, true
		case at < m.applied:
			return work{upTo: m.applied}, true
		}
		m.changed.Wait()
	}
	return work{}, false
}
