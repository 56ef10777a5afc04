package main

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// session is the main connection from the order book process (the book). It can close at any time without affecting the
// replicated log, because the next connection specifies the entry after which to resume.
type session struct {
	member *member
	conn   net.Conn
	in     *bufio.Reader
	out    *frameWriter
	// id marks the entries that this connection proposed.
	id uint64
	// receivedFrame is true if the book has sent a frame since the last liveness check.
	receivedFrame atomic.Bool
	// reportedBusy is true if the book has reported a long command since the last liveness check.
	reportedBusy atomic.Bool
	// needsRoleUpdate is true if a role frame, which names the leader, must be sent to the book.
	needsRoleUpdate atomic.Bool
	isOver          atomic.Bool
	// delivered is the index of the entry up to which the log has been sent to the book.
	delivered            atomic.Uint64
	pendingAdminRequests atomic.Int32
	// inFlight holds the batches that are proposed but not yet committed.
	inFlight chan raft.ApplyFuture
}

// serve accepts connections until the listener is closed.
func (m *member) serve(listener net.Listener) {
	slots := make(chan struct{}, maxConnections)
	for {
		conn, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			time.Sleep(100 * time.Millisecond)
			continue
		}
		slots <- struct{}{}
		go func() {
			defer func() { <-slots }()
			defer conn.Close()
			out := newFrameWriter(conn)
			err := m.handleConnection(conn, out)
			if known, ok := errors.AsType[*codedError](err); ok {
				m.log.Warn("closed a connection on the Unix socket because of an error", "code", known.Code, "why", known.Message)
				conn.SetWriteDeadline(time.Now().Add(time.Second))
				out.send(toBookError, known)
			}
		}()
	}
}

func (m *member) handleConnection(conn net.Conn, out *frameWriter) error {
	in := bufio.NewReaderSize(conn, 64<<10)
	conn.SetReadDeadline(time.Now().Add(helloTimeout))
	kind, body, err := readFrame(in, 1+9, 0)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return coded("SILENT", "The client sent no frame within %v of connecting to the Raft sidecar.", helloTimeout)
	}
	if err != nil {
		return err
	}
	isHello := kind == fromBookHello || kind == fromBookSave || kind == fromBookImport || kind == fromBookFollow
	if !isHello || len(body) != 9 {
		return coded("BAD_FRAME", "The first frame on a connection must be hello, save, import or follow.")
	}
	if body[0] != protocolVersion {
		return coded("VERSION", "The order book uses protocol version %d, but the Raft sidecar supports version %d. Run both from the same release.", body[0], protocolVersion)
	}
	conn.SetReadDeadline(time.Time{})
	number := binary.LittleEndian.Uint64(body[1:])
	switch kind {
	case fromBookSave:
		return m.save(in, out, number)
	case fromBookImport:
		return m.importState(in, out, number)
	case fromBookFollow:
		return m.follow(conn, in, out, number)
	}
	if !m.machine.attach() {
		return coded("BUSY", "Another order book process is already connected to this Raft sidecar, which accepts only one at a time.")
	}
	defer m.machine.detach()
	s := &session{member: m, conn: conn, in: in, out: out, id: rand.Uint64() | 1, inFlight: make(chan raft.ApplyFuture, maxInFlight)}
	return s.run(number)
}

func (s *session) run(after uint64) error {
	if err := s.out.send(toBookWelcome, s.member.identity); err != nil {
		return err
	}
	s.receivedFrame.Store(true)
	s.needsRoleUpdate.Store(true)
	s.member.session.Store(s)
	defer s.member.endSession()
	s.member.beginEpoch()
	fed := make(chan error, 1)
	go func() {
		fed <- s.feed(after)
		s.conn.SetReadDeadline(time.Now()) // ends `read`
	}()
	go s.watchProposals()
	err := s.read()
	close(s.inFlight)
	s.isOver.Store(true)
	s.member.machine.wake()
	s.conn.SetWriteDeadline(time.Now().Add(time.Second))
	if feedError := <-fed; feedError != nil {
		return feedError
	}
	return err
}

// watchProposals starts a new epoch when a batch fails to commit, because the batches proposed after it must not be applied
// either.
func (s *session) watchProposals() {
	for future := range s.inFlight {
		if future.Error() != nil {
			s.member.beginEpoch()
		}
	}
}

// read handles frames from the book until the connection closes.
func (s *session) read() error {
	for {
		// Reserve 8 bytes before the body for the session ID, so that a batch is never copied.
		kind, body, err := readFrame(s.in, 1+8+maxBatchBytes, 8)
		if errors.Is(err, io.EOF) || errors.Is(err, os.ErrDeadlineExceeded) {
			return nil
		}
		if err != nil {
			return err
		}
		s.receivedFrame.Store(true)
		switch kind {
		case fromBookPing:
			if len(body) > 8 {
				s.reportedBusy.Store(true)
			}
		case fromBookPropose:
			err = s.propose(body)
		case fromBookNoSnapshot:
			err = s.abandonSnapshot(body[8:])
		case fromBookAdminRequest:
			err = s.handleAdminRequest(body[8:])
		default:
			err = coded("BAD_FRAME", "Unexpected frame of kind %d on the main connection.", kind)
		}
		if err != nil {
			return err
		}
	}
}

func (s *session) propose(entry []byte) error {
	if len(entry) < headBytes || binary.LittleEndian.Uint64(entry[8:]) == 0 {
		return coded("BAD_FRAME", "The propose frame has no proposal number, or the number is 0.")
	}
	if len(s.inFlight) == cap(s.inFlight) {
		return coded("TOO_MANY", "The limit of %d uncommitted batches is reached. Wait for a commit before proposing another batch.", maxInFlight)
	}
	binary.LittleEndian.PutUint64(entry, s.id)
	s.inFlight <- s.member.raft.Apply(entry, 0)
	return nil
}

func (s *session) abandonSnapshot(body []byte) error {
	if len(body) != 8 {
		return coded("BAD_FRAME", "The frame that cancels a snapshot must contain an 8-byte snapshot ID.")
	}
	if wanted := s.member.machine.wantedSnapshot(binary.LittleEndian.Uint64(body)); wanted != nil {
		wanted.writer.CloseWithError(errors.New("the order book process failed to build the snapshot"))
	}
	return nil
}

func (s *session) handleAdminRequest(body []byte) error {
	var request adminRequest
	if err := json.Unmarshal(body, &request); err != nil {
		return coded("BAD_FRAME", "The admin request is not valid JSON: %v.", err)
	}
	if s.pendingAdminRequests.Add(1) > maxAdminRequests {
		return coded("TOO_MANY", "The limit of %d pending admin requests is reached. Wait for a response before sending another request.", maxAdminRequests)
	}
	go func() {
		defer s.pendingAdminRequests.Add(-1)
		s.out.send(toBookAdminResponse, s.member.respondTo(request))
		if request.Do == "recover" {
			s.member.restartIfStopped()
		}
	}()
	return nil
}

// feed sends the book all entries after index `at`, in order.
func (s *session) feed(at uint64) error {
	var err error
	if at == 0 {
		if at, err = s.sendInitialSnapshot(); err != nil {
			return err
		}
	}
	for {
		s.delivered.Store(at)
		next, ok := s.member.machine.next(at, s)
		if !ok {
			return nil
		}
		switch {
		case next.role:
			err = s.out.send(toBookRole, s.member.role())
		case next.restore:
			at, err = s.restore()
		case next.snapshot != nil:
			s.out.write(toBookSnapshot, []uint64{next.snapshot.id}, nil)
		default:
			at, err = s.entries(at, next.upTo)
		}
		if err == nil {
			err = s.out.flush()
		}
		if err != nil {
			return err
		}
	}
}

// sendInitialSnapshot sends the newest snapshot, if one exists. This is faster than a replay, even if the log still has all its
// entries.
func (s *session) sendInitialSnapshot() (uint64, error) {
	if found, err := s.member.snapshots.List(); err != nil || len(found) == 0 {
		return 0, nil
	}
	return s.restore()
}

func (s *session) entries(at, upTo uint64) (uint64, error) {
	for at < upTo && !s.isOver.Load() {
		var entry raft.Log
		err := s.member.logs.GetLog(at+1, &entry)
		if errors.Is(err, raft.ErrLogNotFound) {
			return s.restore()
		}
		if err != nil {
			return at, err
		}
		at++
		if entry.Type == raft.LogCommand {
			s.send(&entry)
		}
	}
	return at, nil
}

func (s *session) send(entry *raft.Log) {
	proposer, number, batch := binary.LittleEndian.Uint64(entry.Data), entry.Data[8:headBytes], entry.Data[headBytes:]
	isOwn := proposer == s.id
	switch {
	case binary.LittleEndian.Uint64(number) == 0:
		own := uint64(0)
		if isOwn {
			own = 1
		}
		s.out.write(toBookEpoch, []uint64{entry.Index, entry.Term, own}, batch)
	case isOwn:
		s.out.write(toBookOwn, []uint64{entry.Index, entry.Term}, number)
	default:
		s.out.write(toBookEntry, []uint64{entry.Index, entry.Term}, batch)
	}
}

// restore sends the newest snapshot, and returns the index of the last entry that the snapshot includes.
func (s *session) restore() (uint64, error) {
	snapshots := s.member.snapshots
	found, err := snapshots.List()
	if err != nil {
		return 0, err
	}
	if len(found) == 0 {
		return 0, coded("DAMAGED", "The replicated log lacks the next entry that the order book needs, and no snapshot covers it. Give the member an empty volume.")
	}
	meta, content, err := snapshots.Open(found[0].ID)
	if err != nil {
		return 0, coded("DAMAGED", "Cannot read snapshot %s: %v. Give the member an empty volume.", found[0].ID, err)
	}
	defer content.Close()
	s.out.write(toBookRestore, []uint64{meta.Index, uint64(meta.Size)}, nil)
	piece := make([]byte, chunkBytes)
	for {
		n, err := content.Read(piece)
		if n > 0 {
			s.out.write(toBookChunk, nil, piece[:n])
		}
		if errors.Is(err, io.EOF) {
			return meta.Index, nil
		}
		if err != nil {
			return 0, fmt.Errorf("read snapshot: %w", err)
		}
		if err := s.out.flush(); err != nil {
			return 0, err
		}
	}
}
