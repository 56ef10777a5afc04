package main

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

func writeSnapshot(t *testing.T, store raft.SnapshotStore, index uint64) raft.SnapshotSink {
	t.Helper()
	sink, err := store.Create(raft.SnapshotVersionMax, index, 1, raft.Configuration{}, 0, nil)
	must(t, err)
	_, err = sink.Write(make([]byte, snapshotPiece))
	must(t, err)
	return sink
}

func TestStartupRemovesIncompleteSnapshots(t *testing.T) {
	folder := t.TempDir()
	m, leader := startFollower(t, folder)
	accepted(t, leader.appendUpTo(position{}, 10, 1, 0))
	complete := writeSnapshot(t, m.snapshots, 5)
	must(t, complete.Close())
	writeSnapshot(t, m.snapshots, 8)
	m.crash()

	startFollower(t, folder)
	found, err := os.ReadDir(filepath.Join(folder, "snapshots"))
	must(t, err)
	if len(found) != 1 || found[0].Name() != complete.ID() {
		t.Errorf("the snapshot directory holds %v", found)
	}
}

// failingSnapshots creates sinks that fail like those of the library on a full disk: they leave their file open and in place.
type failingSnapshots struct {
	raft.SnapshotStore
	// Whether Close fails only after it has stored the snapshot, as it does if it cannot delete an older one.
	failsLate bool
}

type failingSink struct {
	raft.SnapshotSink
	failsLate bool
}

func (f failingSnapshots) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration, configurationIndex uint64, transport raft.Transport) (raft.SnapshotSink, error) {
	sink, err := f.SnapshotStore.Create(version, index, term, configuration, configurationIndex, transport)
	return failingSink{sink, f.failsLate}, err
}

func (f failingSink) Cancel() error { return syscall.ENOSPC }

func (f failingSink) Close() error {
	if f.failsLate {
		return errors.Join(f.SnapshotSink.Close(), syscall.EIO)
	}
	return syscall.ENOSPC
}

func openFailingSnapshots(t *testing.T, folder string, failsLate bool) raft.SnapshotStore {
	t.Helper()
	files, err := raft.NewFileSnapshotStoreWithLogger(folder, keptSnapshots, hclog.NewNullLogger())
	must(t, err)
	return pacedSnapshots{failingSnapshots{files, failsLate}, folder}
}

func TestFailedSnapshotFreesItsSpace(t *testing.T) {
	for name, finish := range map[string]func(raft.SnapshotSink) error{"Cancel": raft.SnapshotSink.Cancel, "Close": raft.SnapshotSink.Close} {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir()
			sink := writeSnapshot(t, openFailingSnapshots(t, folder, false), 5)
			directory := filepath.Join(folder, "snapshots", sink.ID()+".tmp")
			stillOpen, err := os.Open(filepath.Join(directory, "state.bin"))
			must(t, err)
			defer stillOpen.Close()

			if err := finish(sink); !errors.Is(err, syscall.ENOSPC) {
				t.Errorf("the error is %v", err)
			}
			if _, err := os.Stat(directory); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("%s was not removed", directory)
			}
			info, err := stillOpen.Stat()
			must(t, err)
			if info.Size() != 0 {
				t.Errorf("the open file still holds %d bytes", info.Size())
			}
		})
	}
}

func TestStoredSnapshotSurvivesALaterError(t *testing.T) {
	store := openFailingSnapshots(t, t.TempDir(), true)
	sink := writeSnapshot(t, store, 5)
	if err := sink.Close(); !errors.Is(err, syscall.EIO) {
		t.Errorf("the error is %v", err)
	}
	_, content, err := store.Open(sink.ID())
	must(t, err)
	must(t, content.Close())
}
