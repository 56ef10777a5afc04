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

// store wraps raft-wal with two integrity checks that raft-wal omits. Each entry carries a checksum from the memory of
// the leader that wrote it to every reader. A mark file records the last index for the next startup, because raft-wal
// mistakes corruption in its last segment for the end of the log.
type store struct {
	*wal.WAL
	files *zeroedFiles
	mark  *os.File
	// fail exits the process and does not return, because it is unsafe to continue after a disk failure.
	fail func(error)
	// leads is true while this member is the leader. Heartbeats need no disk, so a leader with a hung disk would keep its
	// leadership. It therefore exits after writeLimit, and another member takes over.
	leads      atomic.Bool
	writeLimit time.Duration
	// voteTerm is the term of the last vote since startup; see SetUint64.
	voteTerm atomic.Uint64
	writes   writeTimer
}

const writeLimit = 3 * time.Second

// writeSteps is the number of steps in which writeLimit is counted. A process that is frozen during a write loses only
// one step, so the freeze is not mistaken for a hung disk.
const writeSteps = 6

// openStore opens the log and verifies every entry. It returns a coded error if the log is corrupt or the volume has no
// space for the next segment.
func openStore(folder string, segmentBytes int, logger hclog.Logger, fail func(error)) (*store, error) {
	var disk syscall.Statfs_t
	if err := syscall.Statfs(folder, &disk); err != nil {
		return nil, err
	}
	if free := disk.Bavail * uint64(disk.Bsize); free < uint64(segmentBytes) {
		return nil, coded("DISK_FULL", "%s has %d MiB free, but the next log segment needs %d MiB. Expand the volume.", folder, free>>20, segmentBytes>>20)
	}
	logDirectory := filepath.Join(folder, logFolder)
	if err := os.MkdirAll(logDirectory, 0o700); err != nil {
		return nil, err
	}
	files := &zeroedFiles{}
	log, err := openWAL(logDirectory, segmentBytes, logger, files)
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

func openWAL(logDirectory string, segmentBytes int, logger hclog.Logger, files *zeroedFiles) (log *wal.WAL, err error) {
	meta := &metadb.BoltMetaDB{}
	defer func() {
		if err != nil {
			// Close the metadata store, because raft-wal leaves it open and locked when it fails to open the log.
			err = errors.Join(err, meta.Close())
		}
	}()
	defer recovered(&err)
	segments := &rotationRepair{SegmentFiler: segment.NewFiler(logDirectory, files)}
	log, err = wal.Open(logDirectory, wal.WithSegmentSize(segmentBytes), wal.WithLogger(logger), wal.WithMetaStore(meta), wal.WithSegmentFiler(segments))
	if err != nil || segments.sealed == nil {
		return log, err
	}
	logger.Warn("completing an interrupted segment rotation", "last", segments.sealed.MaxIndex)
	if err := errors.Join(segments.commit(meta, logDirectory), log.Close()); err != nil {
		return nil, err
	}
	return openWAL(logDirectory, segmentBytes, logger, files)
}

func damaged(folder string, why error) error {
	return coded("DAMAGED", "The replicated log in %s is damaged: %v. Nothing was changed. Give the member an empty volume, and it copies the log from the other members.", folder, why)
}

func (s *store) check(folder string) error {
	content := make([]byte, markBytes)
	if _, err := s.mark.ReadAt(content, 0); err != nil {
		return damaged(folder, err)
	}
	atLeast := binary.LittleEndian.Uint64(content)
	if !bytes.Equal(content, encodeMark(atLeast)) {
		return damaged(folder, errors.New("the file that records the last log index fails its checksum"))
	}
	first, _ := s.FirstIndex()
	last, err := s.LastIndex()
	if err != nil {
		return err
	}
	if last < atLeast {
		return damaged(folder, fmt.Errorf("it ends at entry %d, although entry %d had been written", last, atLeast))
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

// recovered converts a panic to an error. raft-wal and bbolt panic on some kinds of corruption.
func recovered(err *error) {
	if why := recover(); why != nil {
		*err = fmt.Errorf("%v", why)
	}
}

// GetLog implements raft.LogStore.
func (s *store) GetLog(index uint64, entry *raft.Log) error {
	// Check the first index here, because raft-wal still returns entries that were deleted from the start of its last
	// segment.
	if first, err := s.FirstIndex(); err == nil && index < first {
		return raft.ErrLogNotFound
	}
	err := s.read(index, entry)
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
		s.fail(coded("DAMAGED", "The replicated log is damaged: %v. Give the member an empty volume, and it copies the log from the other members.", err))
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
			return coded("DAMAGED", "Log entry %d was corrupted in transit and was not stored.", entry.Index)
		}
	}
	s.writes.start(time.Now())
	defer func() { s.writes.stop(time.Now()) }()
	return s.write(func() error {
		if err := s.WAL.StoreLogs(entries); err != nil {
			return err
		}
		// The mark file is not synced. After a crash, the last index that it records can only be too low, which is
		// safe.
		_, err := s.mark.WriteAt(encodeMark(entries[len(entries)-1].Index), 0)
		return err
	})
}

// write runs a disk write, and exits if it fails or blocks the leader for writeLimit.
func (s *store) write(write func() error) error {
	err := s.limited(write)
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) || errors.Is(err, syscall.EFBIG) {
		s.fail(coded("DISK_FULL", "The volume of the replicated log is full. Expand the volume."))
	} else if err != nil {
		s.fail(coded("DISK_FAILED", "Cannot write to the replicated log: %v. Check the volume.", err))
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
			s.fail(coded("DISK_STUCK", "A write to the leader's volume did not complete within %v. The Raft sidecar exits so that another member can take over. Check the volume.", s.writeLimit))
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

// checksum covers the fields that all members must agree on: index, term, type and data.
func checksum(entry *raft.Log) []byte {
	head := binary.LittleEndian.AppendUint64(make([]byte, 0, 17), entry.Index)
	head = append(binary.LittleEndian.AppendUint64(head, entry.Term), byte(entry.Type))
	sum := crc32.Update(crc32.Checksum(head, castagnoli), castagnoli, entry.Data)
	return binary.LittleEndian.AppendUint32(nil, sum)
}

const markBytes = 12

// encodeMark returns the content of the mark file: an index followed by its checksum.
func encodeMark(index uint64) []byte {
	content := binary.LittleEndian.AppendUint64(make([]byte, 0, markBytes), index)
	return binary.LittleEndian.AppendUint32(content, crc32.Checksum(content, castagnoli))
}
