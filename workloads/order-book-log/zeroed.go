package main

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/types"
)

// Names of the next segment file when it is ready and while it is being written.
const (
	spareFile   = "next"
	unreadyFile = "next.part"
)

// zeroPiece is the size of each write of zeros. It is small so that log writes to the same disk never wait long.
const zeroPiece = 256 << 10

// zeroedFiles provides raft-wal with files that are prefilled with zeros. By default raft-wal preallocates with
// fallocate. One sync in ten then also waits for the file system journal to record the newly used blocks, and takes
// three times as long (measured on ext4).
type zeroedFiles struct {
	fs.FS
	// mu is held while the next segment file is being filled with zeros.
	mu       sync.Mutex
	isClosed atomic.Bool
}

// close aborts the preparation of the next file and waits for it to stop.
func (z *zeroedFiles) close() {
	z.isClosed.Store(true)
	z.mu.Lock()
	defer z.mu.Unlock()
}

// Create implements types.VFS.
func (z *zeroedFiles) Create(dir, name string, size uint64) (types.WritableFile, error) {
	path := filepath.Join(dir, name)
	if _, err := os.Lstat(path); !errors.Is(err, os.ErrNotExist) {
		return nil, errors.Join(os.ErrExist, err)
	}
	// Wait for any preparation in progress.
	z.mu.Lock()
	defer z.mu.Unlock()
	if err := z.prepare(dir, int64(size)); err != nil {
		return nil, err
	}
	if err := os.Rename(filepath.Join(dir, spareFile), path); err != nil {
		return nil, err
	}
	go func() {
		z.mu.Lock()
		defer z.mu.Unlock()
		// If the disk is full, the next Create reports the error.
		z.prepare(dir, int64(size))
	}()
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	return &logFile{File: file, newIn: dir}, nil
}

// OpenWriter implements types.VFS.
func (z *zeroedFiles) OpenWriter(dir, name string) (types.WritableFile, error) {
	file, err := os.OpenFile(filepath.Join(dir, name), os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	return &logFile{File: file}, nil
}

// prepare creates the next file, unless one of this size exists.
func (z *zeroedFiles) prepare(dir string, size int64) error {
	ready := filepath.Join(dir, spareFile)
	if found, err := os.Lstat(ready); err == nil && found.Size() == size {
		return nil
	}
	unready := filepath.Join(dir, unreadyFile)
	if err := z.writeZeros(unready, size); err != nil {
		return errors.Join(err, os.Remove(unready))
	}
	return os.Rename(unready, ready)
}

func (z *zeroedFiles) writeZeros(path string, size int64) error {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	piece := make([]byte, zeroPiece)
	for left := size; left > 0 && err == nil; left -= zeroPiece {
		if z.isClosed.Load() {
			err = os.ErrClosed
			break
		}
		if _, err = file.Write(piece[:min(left, zeroPiece)]); err == nil {
			err = syscall.Fdatasync(int(file.Fd()))
		}
	}
	return errors.Join(err, file.Close())
}

// logFile syncs with fdatasync, which skips the modification time.
type logFile struct {
	*os.File
	// The directory of a new file, which must be synced once to persist the file's name.
	newIn string
}

// Sync implements types.WritableFile.
func (f *logFile) Sync() error {
	if err := syscall.Fdatasync(int(f.Fd())); err != nil || f.newIn == "" {
		return err
	}
	if err := syncFolder(f.newIn); err != nil {
		return err
	}
	f.newIn = ""
	return nil
}
