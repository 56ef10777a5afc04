package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/segment"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// store is raft-wal with two checks that it leaves to the disk. Each entry carries a checksum from the memory of the leader that wrote it
// to every reader. And a start knows how far the log was: raft-wal takes damage in its last file for the end of the log.
type store struct {
	*wal.WAL
	files *zeroedFiles
	mark  *os.File
	// fail ends the process, and does not return: nothing may go on after a disk that failed.
	fail func(error)
	// A leader whose disk hangs would lead on, since heartbeats need no disk. So it ends after writeLimit, and another member takes over.
	leads      atomic.Bool
	writeLimit time.Duration
}

const writeLimit = 3 * time.Second

// writeLimit is counted in so many steps. A process that was frozen in the middle of a write has lost one of them: its disk is not to blame.
const writeSteps = 6

// openStore reads every entry once. It returns a coded error when the log is damaged, or has no room for its next file.
func openStore(folder string, segmentBytes int, logger hclog.Logger, fail func(error)) (*store, error) {
	var disk syscall.Statfs_t
	if err := syscall.Statfs(folder, &disk); err != nil {
		return nil, err
	}
	if free := disk.Bavail * uint64(disk.Bsize); free < uint64(segmentBytes) {
		return nil, coded("DISK_FULL", "%s has %d MiB left, and the next file of the log takes %d.", folder, free>>20, segmentBytes>>20)
	}
	place := filepath.Join(folder, logFolder)
	if err := os.MkdirAll(place, 0o700); err != nil {
		return nil, err
	}
	files := &zeroedFiles{}
	log, err := openWAL(place, segmentBytes, logger, files)
	if err != nil {
		files.close()
		return nil, damaged(folder, err)
	}
	mark, err := os.OpenFile(filepath.Join(folder, markFile), os.O_RDWR, 0)
	if err != nil {
		return nil, damaged(folder, err)
	}
	s := &store{WAL: log, files: files, mark: mark, fail: fail, writeLimit: writeLimit}
	if err := s.check(folder); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Close implements io.Closer.
func (s *store) Close() error {
	err := s.WAL.Close()
	s.files.close()
	return errors.Join(err, s.mark.Close())
}

func openWAL(place string, segmentBytes int, logger hclog.Logger, files *zeroedFiles) (log *wal.WAL, err error) {
	meta := &metadb.BoltMetaDB{}
	defer func() {
		if err != nil {
			// raft-wal leaves it open, and locked.
			err = errors.Join(err, meta.Close())
		}
	}()
	defer recovered(&err)
	segments := segment.NewFiler(place, files)
	return wal.Open(place, wal.WithSegmentSize(segmentBytes), wal.WithLogger(logger), wal.WithMetaStore(meta), wal.WithSegmentFiler(segments))
}

func damaged(folder string, why error) error {
	return coded("DAMAGED", "The log in %s is damaged: %v. Nothing was changed; give the member an empty volume, and it copies the log of the others.", folder, why)
}

func (s *store) check(folder string) error {
	content := make([]byte, markBytes)
	if _, err := s.mark.ReadAt(content, 0); err != nil {
		return damaged(folder, err)
	}
	atLeast := binary.LittleEndian.Uint64(content)
	if !bytes.Equal(content, encodeMark(atLeast)) {
		return damaged(folder, errors.New("the mark fails its checksum"))
	}
	first, _ := s.FirstIndex()
	last, err := s.LastIndex()
	if err != nil {
		return err
	}
	if last < atLeast {
		return damaged(folder, fmt.Errorf("it ends at entry %d, and entry %d was on disk", last, atLeast))
	}
	for index := max(first, 1); index <= last; index++ {
		var entry raft.Log
		if err := s.read(index, &entry); err != nil {
			return damaged(folder, err)
		}
	}
	return nil
}

func (s *store) read(index uint64, entry *raft.Log) (err error) {
	defer recovered(&err)
	if err := s.WAL.GetLog(index, entry); err != nil {
		return err
	}
	if entry.Index != index || !bytes.Equal(entry.Extensions, checksum(entry)) {
		return fmt.Errorf("entry %d fails its checksum", index)
	}
	return nil
}

// recovered makes an error of a panic: raft-wal and its bbolt panic at some damage.
func recovered(err *error) {
	if why := recover(); why != nil {
		*err = fmt.Errorf("%v", why)
	}
}

// GetLog implements raft.LogStore.
func (s *store) GetLog(index uint64, entry *raft.Log) error {
	// raft-wal goes on to serve entries that were deleted from the beginning of its last file.
	if first, err := s.FirstIndex(); err == nil && index < first {
		return raft.ErrLogNotFound
	}
	err := s.read(index, entry)
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
		s.fail(coded("DAMAGED", "The log is damaged: %v.", err))
	}
	return err
}

// StoreLog implements raft.LogStore.
func (s *store) StoreLog(entry *raft.Log) error { return s.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore.
func (s *store) StoreLogs(entries []*raft.Log) error {
	for _, entry := range entries {
		sum := checksum(entry)
		if entry.Extensions == nil {
			entry.Extensions = sum
		} else if !bytes.Equal(entry.Extensions, sum) {
			return coded("DAMAGED", "entry %d was changed on its way", entry.Index)
		}
	}
	err := s.limited(func() error {
		if err := s.WAL.StoreLogs(entries); err != nil {
			return err
		}
		// Not synced: what the disk has of it is at most too low.
		_, err := s.mark.WriteAt(encodeMark(entries[len(entries)-1].Index), 0)
		return err
	})
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) || errors.Is(err, syscall.EFBIG) {
		s.fail(coded("DISK_FULL", "The disk of the log is full."))
	} else if err != nil {
		s.fail(coded("DISK_FAILED", "The log cannot be written: %v.", err))
	}
	return err
}

func (s *store) limited(write func() error) error {
	step := s.writeLimit / writeSteps
	done := make(chan struct{})
	defer close(done)
	late := time.AfterFunc(step, func() {
		for range writeSteps - 1 {
			select {
			case <-done:
				return
			case <-time.After(step):
			}
		}
		if s.leads.Load() {
			s.fail(coded("DISK_STUCK", "The disk of the leader did not take a write within %v.", s.writeLimit))
		}
	})
	defer late.Stop()
	return write()
}

// DeleteRange implements raft.LogStore.
func (s *store) DeleteRange(from, to uint64) error {
	first, _ := s.FirstIndex()
	last, err := s.LastIndex()
	if err != nil {
		return err
	}
	if to >= last {
		left := from - 1
		if from <= first {
			left = 0
		}
		if _, err := s.mark.WriteAt(encodeMark(left), 0); err != nil {
			return err
		}
		if err := s.mark.Sync(); err != nil {
			return err
		}
	}
	return s.WAL.DeleteRange(from, to)
}

// checksum covers what the members must agree on.
func checksum(entry *raft.Log) []byte {
	head := binary.LittleEndian.AppendUint64(make([]byte, 0, 17), entry.Index)
	head = append(binary.LittleEndian.AppendUint64(head, entry.Term), byte(entry.Type))
	sum := crc32.Update(crc32.Checksum(head, castagnoli), castagnoli, entry.Data)
	return binary.LittleEndian.AppendUint32(nil, sum)
}

const markBytes = 12

// encodeMark returns an index and its checksum.
func encodeMark(index uint64) []byte {
	content := binary.LittleEndian.AppendUint64(make([]byte, 0, markBytes), index)
	return binary.LittleEndian.AppendUint32(content, crc32.Checksum(content, castagnoli))
}
