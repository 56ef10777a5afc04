package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/hashicorp/raft"
)

// snapshotPiece is the number of bytes of a snapshot after which it is synced.
const snapshotPiece = 512 << 10

// incompleteSuffix ends the name of a snapshot's directory until the library has stored the snapshot.
const incompleteSuffix = ".tmp"

// removeIncompleteSnapshots deletes the snapshots that a crash interrupted. The library ignores them, but never deletes
// them. The caller must hold the lock on the volume.
func removeIncompleteSnapshots(folder string) error {
	snapshots := filepath.Join(folder, "snapshots")
	found, err := os.ReadDir(snapshots)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	for _, entry := range found {
		if strings.HasSuffix(entry.Name(), incompleteSuffix) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(snapshots, entry.Name())))
		}
	}
	return err
}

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
	directory := filepath.Join(p.folder, "snapshots", sink.ID())
	// The sink does not expose its file, but a sync through another descriptor has the same effect.
	file, err := os.OpenFile(filepath.Join(directory+incompleteSuffix, "state.bin"), os.O_WRONLY, 0)
	if err != nil {
		return nil, errors.Join(err, sink.Cancel())
	}
	return &pacedSink{SnapshotSink: sink, directory: directory, file: file}, nil
}

type pacedSink struct {
	raft.SnapshotSink
	// The directory of the snapshot once it is stored.
	directory string
	file      *os.File
	unsynced  int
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
	return s.finish(s.SnapshotSink.Close())
}

// Cancel implements raft.SnapshotSink.
func (s *pacedSink) Cancel() error {
	return s.finish(s.SnapshotSink.Cancel())
}

// finish takes the result of Close or Cancel, and frees the space of a snapshot that was not stored. After a failed
// write the library keeps the partial file, which on a full disk occupies all the space that the log needs.
func (s *pacedSink) finish(failure error) error {
	defer s.file.Close()
	if failure == nil {
		return nil
	}
	if _, err := os.Stat(s.directory); !errors.Is(err, os.ErrNotExist) {
		return failure
	}
	// The library also leaves the file open, so deleting it would not be enough.
	return errors.Join(failure, s.file.Truncate(0), os.RemoveAll(s.directory+incompleteSuffix))
}
