package main

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
)

// save receives a requested snapshot from the order book.
func (m *member) save(in *bufio.Reader, out *frameWriter, id uint64) error {
	wanted := m.machine.wantedSnapshot(id)
	if wanted == nil {
		return coded("NO_SNAPSHOT", "Snapshot %d was not requested or has been canceled.", id)
	}
	err := receiveSnapshot(in, out, wanted)
	if errors.Is(err, io.EOF) {
		// The order book process exited. The Raft library would take io.EOF to mean that the snapshot is complete.
		err = io.ErrUnexpectedEOF
	}
	wanted.writer.CloseWithError(err)
	return err
}

func receiveSnapshot(in *bufio.Reader, out *frameWriter, wanted *bookSnapshot) error {
	out.write(toBookEnd, nil, nil)
	if err := out.flush(); err != nil {
		return err
	}
	for {
		kind, body, err := readFrame(in, 1+8+chunkBytes, 0)
		if err != nil {
			return err
		}
		if kind != fromBookSnapshot || len(body) < 8 || binary.LittleEndian.Uint64(body) != wanted.id {
			return coded("BAD_FRAME", "Unexpected frame: expected a chunk of snapshot %d.", wanted.id)
		}
		// A frame with only the ID marks the end of the snapshot.
		if len(body) == 8 {
			return nil
		}
		if _, err := wanted.writer.Write(body[8:]); err != nil {
			return err
		}
	}
}
