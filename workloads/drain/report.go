package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"
)

// report is the drain status that the operator reads. See docs/development/decisions/0002-drain-report.md.
type report struct {
	// SluiceDrain is the format version. It also distinguishes a report from the app's own termination message.
	SluiceDrain int   `json:"sluiceDrain"`
	Phase       phase `json:"phase"`
	Mode        mode  `json:"mode"`
	// StartedAt is when the first run of this drain started, in RFC 3339 and UTC.
	StartedAt time.Time `json:"startedAt"`
	// Seconds is the time from StartedAt to this report.
	Seconds float64 `json:"seconds"`
	// DeadlineSeconds is the time from StartedAt to the deadline, which the operator may have shortened.
	DeadlineSeconds float64 `json:"deadlineSeconds"`
	// Drained counts the connections that closed while the preStop hook delayed the app's termination.
	Drained int `json:"drained"`
	// ClosedByApp counts the connections that closed after SIGTERM while the app was still running.
	ClosedByApp int `json:"closedByApp"`
	// Open counts the connections that were open in the last sample, except for TCP probes.
	Open int `json:"open"`
	// Idle counts the open connections that transferred no data during the quiet period.
	Idle int `json:"idle"`
	// OldestSeconds is how long the drain has been waiting for the oldest open connection.
	OldestSeconds float64 `json:"oldestSeconds"`
	Source        string  `json:"source"`
	// NotDrained counts the open connections to listening ports that are not drained, such as those of scrapers.
	NotDrained      int      `json:"notDrained,omitempty"`
	NotDrainedPorts []uint16 `json:"notDrainedPorts,omitempty"`
	// Clients are the peers that hold the drain, as far as they fit in the report.
	Clients []holder `json:"clients,omitempty"`
}

const (
	reportFormat = 1
	// reportLength is the fixed size of a report in bytes. The kubelet reads at most 4,096 bytes of a termination
	// message.
	reportLength = 512
)

// encode returns the report as one JSON line, padded with spaces to a fixed length. Each report therefore overwrites
// the previous one completely, in a single write that fits in one page, so readers never see a partial report.
func (r report) encode() ([]byte, error) {
	line, err := json.Marshal(r)
	if err != nil {
		return nil, err
	}
	if len(line) >= reportLength && len(r.Clients) > 0 {
		r.Clients = r.Clients[:len(r.Clients)-1]
		return r.encode()
	}
	if len(line) >= reportLength {
		return nil, fmt.Errorf("drain report of %d bytes is too long", len(line))
	}
	padding := bytes.Repeat([]byte(" "), reportLength-len(line)-1)
	return slices.Concat(line, padding, []byte("\n")), nil
}

// A reportFile stores the report in the container's termination message file, which the kubelet copies to the pod's status
// however the container terminates. The report is written on every change, not only at the end, because the agent can
// be killed at any time.
type reportFile struct{ path string }

// read returns the report that this drain last wrote, if any. Any other content is the app's own message: read returns
// errForeignMessage, the file is left alone, and the operator reports the connections as `unknown`.
func (l reportFile) read() (report, bool, error) {
	data, err := os.ReadFile(l.path)
	if errors.Is(err, os.ErrNotExist) || (err == nil && len(data) == 0) {
		return report{}, false, nil
	}
	if err != nil {
		return report{}, false, err
	}
	var r report
	if json.Unmarshal(data, &r) != nil || r.SluiceDrain != reportFormat {
		return report{}, false, errForeignMessage
	}
	return r, true, nil
}

var errForeignMessage = errors.New("the app has written its own termination message")

func (l reportFile) write(r report) error {
	data, err := r.encode()
	if err != nil {
		return err
	}
	// Omit O_CREATE and O_TRUNC: the kubelet creates the file, and a reader could see a truncated file as empty.
	file, err := os.OpenFile(l.path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.WriteAt(data, 0)
	return errors.Join(err, file.Close())
}
