package main

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"github.com/hashicorp/raft"
)

// snapshotPiece is the number of bytes of a snapshot after which it is synced.
const snapshotPiece = 512 << 10

// pacedSnapshots syncs a snapshot piece by piece. The library syncs it once at the end, and every write to the log on
// the same disk would wait for the whole snapshot.
type pacedSnapshots struct {
	raft.SnapshotStore
	folder string
}

// Create implements raft.SnapshotStore.
func (p pacedSnapshots) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration, configurationIndex uint64, transport raft.Transport) (raft.SnapshotSink, error) {
	sink, err := p.SnapshotStore.Create(version, index, term, configuration, configurationIndex, transport)
	if err != nil {
		return nil, err
	}
	// The sink does not expose its file, but a sync through another descriptor has the same effect.
	file, err := os.Open(filepath.Join(p.folder, "snapshots", sink.ID()+".tmp", "state.bin"))
	if err != nil {
		return nil, errors.Join(err, sink.Cancel())
	}
	return &pacedSink{SnapshotSink: sink, file: file}, nil
}

type pacedSink struct {
	raft.SnapshotSink
	file     *os.File
	unsynced int
}

// Write implements io.Writer.
func (s *pacedSink) Write(content []byte) (int, error) {
	count, err := s.SnapshotSink.Write(content)
	s.unsynced += count
	if err != nil || s.unsynced < snapshotPiece {
		return count, err
	}
	s.unsynced = 0
	return count, syscall.Fdatasync(int(s.file.Fd()))
}

// Close implements raft.SnapshotSink.
func (s *pacedSink) Close() error {
	s.file.Close()
	return s.SnapshotSink.Close()
}

// Cancel implements raft.SnapshotSink.
func (s *pacedSink) Cancel() error {
	s.file.Close()
	return s.SnapshotSink.Cancel()
}
