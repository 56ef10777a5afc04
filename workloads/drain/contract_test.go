package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// contract describes how the operator invokes this program and what it reads from the report. The data is generated
// from operator/contract/drain.ts.
type contract struct {
	Program, Install, Wait                             string
	PodUIDVariable, PortModesVariable, PreStopVariable string
	ProbePeriodsVariable, RestartGraceVariable         string
	AppGraceVariable                                   string
	PortModes                                          []portMode
	Flags                                              map[string]string
	Modes, Fields                                      []string
	Format, ExitUsage                                  int
	Phases                                             []phase
	Webhook                                            struct{ Command, Header, Body string }
}

func TestMatchesTheOperatorContract(t *testing.T) {
	text, err := os.ReadFile("testdata/contract.json")
	if err != nil {
		t.Fatal(err)
	}
	var c contract
	if err := json.Unmarshal(text, &c); err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	t.Setenv(c.PodUIDVariable, "1-2")
	t.Setenv(c.PreStopVariable, "Before")
	t.Setenv(c.ProbePeriodsVariable, "2,10")
	t.Setenv(c.RestartGraceVariable, "7,10")
	t.Setenv(c.AppGraceVariable, "45")
	var entries []string
	modes := map[uint16]portMode{}
	for index, mode := range c.PortModes {
		entries, modes[uint16(index+1)] = append(entries, fmt.Sprintf("%d=%s", index+1, mode)), mode
	}
	t.Setenv(c.PortModesVariable, strings.Join(append(entries, "80=FromALaterVersion", "x=Ignore"), ","))
	if err := run([]string{c.Install, folder}, io.Discard); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(filepath.Join(folder, c.Program)); err != nil {
		t.Error(err)
	}
	if s := readSettings(folder); s[podUIDVariable] != "1-2" || !s.runsPreStopFirst() || !maps.Equal(s.portModes(), modes) {
		t.Errorf("the installed settings are %v", s)
	}
	if s := readSettings(folder); len(s.probePeriods()) != 2 || s.restartGrace().Seconds() != 10 || s.appGrace().Seconds() != 45 {
		t.Errorf("the installed settings are %v", s)
	}
	// Check that the agent defines every flag in the contract. A usage error about the empty value is acceptable.
	for _, flag := range c.Flags {
		err := run([]string{c.Wait, flag, ""}, io.Discard)
		if misuse := (usageError{}); !errors.As(err, &misuse) || strings.Contains(err.Error(), "not defined") {
			t.Errorf("%s: %v", flag, err)
		}
	}
	if err := run([]string{c.Webhook.Command, c.Webhook.Header, "A: b", c.Webhook.Body, "{}", "://"}, io.Discard); !strings.Contains(err.Error(), "invalid webhook URL") {
		t.Error(err)
	}
	for _, mode := range c.Modes {
		if _, err := parseMode(mode); err != nil {
			t.Error(err)
		}
	}
	var said map[string]any
	line, _ := report{SluiceDrain: reportFormat, NotDrained: 1, NotDrainedPorts: []uint16{1}, Clients: []holder{{}}}.encode()
	if err := json.Unmarshal(line, &said); err != nil {
		t.Fatal(err)
	}
	for _, field := range c.Fields {
		if _, ok := said[field]; !ok {
			t.Errorf("a report has no %s", field)
		}
	}
	if phases := []phase{phaseHolding, phaseFinished, phaseHanded, phaseExpired, phaseBlinded}; !slices.Equal(phases, c.Phases) {
		t.Errorf("phases are %v, the operator knows %v", phases, c.Phases)
	}
	if c.Format != reportFormat || c.ExitUsage != exitUsage {
		t.Errorf("format %d and exit %d, the operator knows %d and %d", reportFormat, exitUsage, c.Format, c.ExitUsage)
	}
}

// Existing pods keep the drain agent that they were created with, so the operator that invokes the agent and reads its
// report may be older or newer than the agent.
func TestMatchesTheContractOfEveryOperatorVersion(t *testing.T) {
	files, err := filepath.Glob("../../operator/contract/testing/*.json")
	if err != nil || len(files) == 0 {
		t.Fatal("no version is kept", err)
	}
	for _, file := range files {
		version := strings.TrimSuffix(filepath.Base(file), ".json")
		t.Run(version, func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			var kept struct {
				Drain struct {
					Wait   []string
					Report json.RawMessage
				}
			}
			if err := json.Unmarshal(text, &kept); err != nil {
				t.Fatal(err)
			}
			if _, err := parseWait(kept.Drain.Wait[2:]); err != nil {
				t.Errorf("the operator %s calls this program so: %v. Keep what it knows beside what is new", version, err)
			}
			var known report
			if err := json.Unmarshal(kept.Drain.Report, &known); err != nil {
				t.Fatal(err)
			}
			line, _ := known.encode()
			var said, expected map[string]any
			if err := errors.Join(json.Unmarshal(line, &said), json.Unmarshal(kept.Drain.Report, &expected)); err != nil {
				t.Fatal(err)
			}
			for name, value := range expected {
				if said[name] != value {
					t.Errorf("the operator %s reads %s in a report: it is %v, not %v. Keep it beside what is new", version, name, said[name], value)
				}
			}
		})
	}
}
