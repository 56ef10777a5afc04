package main

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"sync"
	"time"
)

// A frame on the socket consists of a u32 length of the rest, a u8 kind, and the body. Numbers are little-endian. The
// README has a table of all frames.
const protocolVersion = 1

const (
	fromBookHello        byte = 1
	fromBookPropose      byte = 2
	fromBookPing         byte = 3
	fromBookSnapshot     byte = 4
	fromBookNoSnapshot   byte = 5
	fromBookAdminRequest byte = 6
	fromBookImport       byte = 8
	fromBookFollow       byte = 9
	fromBookSave         byte = 10
)

const (
	toBookWelcome       byte = 1
	toBookEntry         byte = 2
	toBookOwn           byte = 3
	toBookEpoch         byte = 4
	toBookRestore       byte = 5
	toBookChunk         byte = 6
	toBookSnapshot      byte = 7
	toBookRole          byte = 8
	toBookAdminResponse byte = 9
	toBookError         byte = 10
	toBookEnd           byte = 11
)

const (
	// Maximum size of a batch. The order book ends a batch (group commit) as soon as it reaches 1 MiB.
	maxBatchBytes = 4 << 20
	// Maximum number of batches that are proposed but not yet committed.
	maxInFlight = 64
	// Maximum number of pending fromBookAdminRequest requests.
	maxAdminRequests = 16
	// Maximum number of connections, including the order book's.
	maxConnections = 16
	// Size of the header before a batch, in frames and in the log: the proposer's ID and the batch number.
	headBytes = 16
	// Snapshots are sent in chunks of this size, so that a batch does not wait for a whole snapshot.
	chunkBytes = 256 << 10
	// How long a new connection to the sidecar's socket may take to send its first frame.
	helloTimeout = 5 * time.Second
)

// codedError is an error with a machine-readable code and a human-readable message.
type codedError struct {
	Code    string `json:"code"`
	Message string `json:"message"`
}

func (e *codedError) Error() string { return e.Message }

func coded(code, format string, args ...any) *codedError {
	return &codedError{Code: "SLUICE_LOG_" + code, Message: fmt.Sprintf(format, args...)}
}

// readFrame returns the kind and body of the next frame. The body is preceded by `room` spare bytes.
func readFrame(in *bufio.Reader, limit, room int) (kind byte, body []byte, err error) {
	var head [5]byte
	if _, err := io.ReadFull(in, head[:]); err != nil {
		return 0, nil, err
	}
	length := int64(binary.LittleEndian.Uint32(head[:]))
	if length < 1 || length > int64(limit) {
		return 0, nil, coded("BAD_FRAME", "Invalid frame length %d: expected 1 to %d bytes.", length, limit)
	}
	body = make([]byte, room+int(length)-1)
	_, err = io.ReadFull(in, body[room:])
	return head[4], body, err
}

// frameWriter writes whole frames to a connection. It is safe for concurrent use.
type frameWriter struct {
	mu  sync.Mutex
	out *bufio.Writer
}

func newFrameWriter(conn net.Conn) *frameWriter {
	return &frameWriter{out: bufio.NewWriterSize(conn, 64<<10)}
}

// write buffers a frame. Connection errors are returned by flush.
func (w *frameWriter) write(kind byte, numbers []uint64, body []byte) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var head [5 + 3*8]byte
	binary.LittleEndian.PutUint32(head[:], uint32(1+8*len(numbers)+len(body)))
	head[4] = kind
	for i, number := range numbers {
		binary.LittleEndian.PutUint64(head[5+8*i:], number)
	}
	w.out.Write(head[:5+8*len(numbers)])
	w.out.Write(body)
}

func (w *frameWriter) flush() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.out.Flush()
}

// send writes a frame with a JSON body and flushes it.
func (w *frameWriter) send(kind byte, value any) error {
	body, err := json.Marshal(value)
	if err != nil {
		return err
	}
	w.write(kind, nil, body)
	return w.flush()
}
