package main

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// Layout of a volume: member.json identifies the member, mark holds a lower bound for the last log index, log/ holds
// the entries, and snapshots/ holds the snapshots.
const (
	identityFile = "member.json"
	markFile     = "mark"
	logFolder    = "log"
	volumeFormat = 1
)

// identity belongs to a volume, not to a pod. A pod that starts with an empty volume is a new member and does not
// inherit the old member's votes.
type identity struct {
	Format int `json:"format"`
	// Identifies the order book, for example by the UID of its resource.
	Book string `json:"book"`
	// The pod name, a dot, and eight random hexadecimal digits generated for this volume.
	Member string `json:"member"`
	// The ID of the log when the volume was opened; see logIdentity. Release 1.0.0 ignores the field.
	Log string `json:"log,omitempty"`
}

// claim locks a volume and returns its identity. An empty volume is initialized for a new member. Any other volume must
// belong to member `name` of `book`. The lock is held until the process exits.
func claim(folder, book, name string) (identity, error) {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return identity{}, err
	}
	if err := lock(folder); err != nil {
		return identity{}, err
	}
	text, err := os.ReadFile(filepath.Join(folder, identityFile))
	if errors.Is(err, os.ErrNotExist) {
		return initializeVolume(folder, book, name)
	}
	if err != nil {
		return identity{}, err
	}
	var found identity
	if err := json.Unmarshal(text, &found); err != nil {
		return identity{}, coded("DAMAGED", "Cannot parse the member identity file %s: %v. Give the member an empty volume, and it copies the log from the other members.", filepath.Join(folder, identityFile), err)
	}
	if found.Format > volumeFormat {
		return identity{}, coded("NEWER_FORMAT", "The volume has format %d, but this version reads only formats up to %d. Run the later version that wrote the volume.", found.Format, volumeFormat)
	}
	if found.Book != book || found.Member[:strings.LastIndex(found.Member, ".")+1] != name+"." {
		return identity{}, coded("WRONG_VOLUME", "The volume belongs to member %s of order book %s, but this is member %s of order book %s. Nothing was changed. Mount this member's own volume or an empty one.", found.Member, found.Book, name, book)
	}
	return found, nil
}

// initializeVolume initializes an empty volume for a new member. The identity is written last, so an interrupted initialization
// is repeated at the next start.
func initializeVolume(folder, book, name string) (identity, error) {
	if _, err := os.Stat(filepath.Join(folder, logFolder)); err == nil {
		return identity{}, coded("DAMAGED", "%s contains a replicated log, but its identity file %s is missing. Nothing was changed. Give the member an empty volume, and it copies the log from the other members.", folder, identityFile)
	}
	digits := make([]byte, 4)
	rand.Read(digits) // never fails
	created := identity{Format: volumeFormat, Book: book, Member: name + "." + hex.EncodeToString(digits)}
	if err := writeSynced(filepath.Join(folder, markFile), encodeMark(0)); err != nil {
		return identity{}, err
	}
	return created, writeIdentity(folder, created)
}

// writeIdentity replaces the identity file atomically.
func writeIdentity(folder string, id identity) error {
	text, err := json.Marshal(id)
	if err != nil {
		return err
	}
	temporary := filepath.Join(folder, identityFile+".tmp")
	if err := writeSynced(temporary, append(text, '\n')); err != nil {
		return err
	}
	if err := os.Rename(temporary, filepath.Join(folder, identityFile)); err != nil {
		return err
	}
	return syncFolder(folder)
}

func lock(folder string) error {
	file, err := os.OpenFile(filepath.Join(folder, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	// The descriptor stays open on purpose: the kernel releases the lock when the process exits or restarts in place.
	descriptor, err := unix.FcntlInt(file.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := syscall.Flock(descriptor, syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return coded("IN_USE", "The data directory %s is locked by another process. Stop that process, or choose another --data directory.", folder)
	}
	return nil
}

func writeSynced(path string, content []byte) error {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	return errors.Join(err, file.Sync(), file.Close())
}

func syncFolder(path string) error {
	folder, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(folder.Sync(), folder.Close())
}
