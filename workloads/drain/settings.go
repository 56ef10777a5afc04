package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The init container receives these variables and stores them beside the executable, so that the app's environment
// does not change. A revision keeps its agent, which ignores an unknown variable but would fail on an unknown flag.
const (
	podUIDVariable       = "SLUICE_POD_UID"
	portModesVariable    = "SLUICE_PORT_MODES"
	preStopVariable      = "SLUICE_PRE_STOP"
	probePeriodsVariable = "SLUICE_PROBE_PERIODS"
	restartGraceVariable = "SLUICE_RESTART_GRACE_SECONDS"
	appGraceVariable     = "SLUICE_APP_GRACE_SECONDS"
	settingsFile         = "settings.json"
)

// settings maps each of the variables to its value.
type settings map[string]string

func storeSettings(folder string) error {
	values := settings{}
	for _, name := range []string{
		podUIDVariable, portModesVariable, preStopVariable, probePeriodsVariable, restartGraceVariable, appGraceVariable,
	} {
		values[name] = os.Getenv(name)
	}
	data, err := json.Marshal(values)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, settingsFile), data, 0o644)
}

// readSettings returns no settings if the file is missing or invalid, so that the flags alone decide.
func readSettings(folder string) settings {
	var values settings
	if data, err := os.ReadFile(filepath.Join(folder, settingsFile)); err != nil || json.Unmarshal(data, &values) != nil {
		return nil
	}
	return values
}

// portModes parses a list such as "8080=Connection,9090=Ignore", and skips the entries that it does not understand.
func (s settings) portModes() map[uint16]portMode {
	modes := map[uint16]portMode{}
	for entry := range strings.SplitSeq(s[portModesVariable], ",") {
		number, name, _ := strings.Cut(entry, "=")
		port, err := strconv.ParseUint(number, 10, 16)
		switch m := portMode(name); m {
		case portConnection, portRequest, portImmediate, portIgnore:
			if err == nil {
				modes[uint16(port)] = m
			}
		}
	}
	return modes
}

// runsPreStopFirst reports whether the container's own hook starts with the drain instead of after it.
func (s settings) runsPreStopFirst() bool { return s[preStopVariable] == "Before" }

// appGrace returns the app's own grace period, or zero if it is unknown. Like the kubelet, it grants at least 2 seconds.
func (s settings) appGrace() time.Duration {
	seconds, err := strconv.ParseUint(s[appGraceVariable], 10, 31)
	if err != nil {
		return 0
	}
	return time.Duration(max(2, seconds)) * time.Second
}

// probePeriods returns the periods of the pod's readiness probes.
func (s settings) probePeriods() []time.Duration { return s.durations(probePeriodsVariable) }

// restartGrace returns the longest time that a restart by a probe gives the container, or zero if no probe restarts it.
func (s settings) restartGrace() time.Duration {
	return slices.Max(append(s.durations(restartGraceVariable), 0))
}

// durations parses a list of seconds such as "2,10".
func (s settings) durations(variable string) []time.Duration {
	var list []time.Duration
	for entry := range strings.SplitSeq(s[variable], ",") {
		if seconds, err := strconv.ParseUint(entry, 10, 31); err == nil {
			list = append(list, time.Duration(seconds)*time.Second)
		}
	}
	return list
}
