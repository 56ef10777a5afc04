package main

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

func itoa(n int) string { return strconv.Itoa(n) }

func dial(t *testing.T, address string) net.Conn {
	t.Helper()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(fromMesh)}}
	client, err := dialer.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return client
}

type lines struct{ scanner *bufio.Scanner }

func newLines(r io.Reader) lines { return lines{bufio.NewScanner(r)} }

func (l lines) next(t *testing.T) string {
	t.Helper()
	if !l.scanner.Scan() {
		t.Fatalf("the app says nothing: %v", l.scanner.Err())
	}
	return l.scanner.Text()
}

func TestInstallCopiesTheWholeProgram(t *testing.T) {
	folder := t.TempDir()
	for range 2 { // a restarted initContainer
		if err := run([]string{"install", folder}, io.Discard); err != nil {
			t.Fatal(err)
		}
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	want, _ := os.ReadFile(self)
	got, err := os.ReadFile(filepath.Join(folder, "drain"))
	if err != nil || !bytes.Equal(got, want) {
		t.Fatalf("the copy differs: %d bytes of %d, %v", len(got), len(want), err)
	}
	if entries, _ := os.ReadDir(folder); len(entries) != 2 || entries[1].Name() != settingsFile {
		t.Errorf("install leaves %v", entries)
	}
	if info, _ := os.Stat(filepath.Join(folder, "drain")); info.Mode().Perm() != 0o555 {
		t.Errorf("mode is %v", info.Mode())
	}
}

func TestBadCommandLines(t *testing.T) {
	for line, want := range map[string]string{
		"":                                   "missing command",
		"hold":                               `unknown command "hold"`,
		"install":                            "exactly one argument",
		"wait":                               "at least one --port",
		"wait --port 0":                      "1 to 65535",
		"wait --port 70000":                  "1 to 65535",
		"wait --port 80 --mode gentle":       "auto, connection, request or hook",
		"wait --port 80 --quiet -1s":         "must not be negative",
		"wait --port 80 --deadline soon":     "invalid value",
		"wait --port 80 --deadline 5s extra": `unexpected argument "extra"`,
		"wait --port 80 --fast":              "not defined",
	} {
		err := run(strings.Fields(line), io.Discard)
		var misuse usageError
		if !errors.As(err, &misuse) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", line, err, want)
		}
	}
}
