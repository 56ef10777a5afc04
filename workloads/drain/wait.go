package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"time"
)

type waitOptions struct {
	ports       []uint16
	rules       rules
	messagePath string
	liveAddress string
	// podUID authorizes requests to the live address. If it is empty, all are refused.
	podUID string
	// hook is the app's URL to notify of the drain, or "" for none.
	hook string
	// hookDelay is the earliest time in the drain at which the hook may be called.
	hookDelay time.Duration
	// preStop is the container's own preStop hook. It runs after the drain, unless preStopFirst is set.
	preStop      preStop
	preStopFirst bool
	// probePeriods are the periods of the pod's readiness probes.
	probePeriods []time.Duration
	// observe starts the observer of the app's shutdown. If it is nil, no observer is started.
	observe func() error
	log     io.Writer
}

const (
	pollInterval = 250 * time.Millisecond
	// Between samples of the sockets, the agent sleeps for at least pollShare times the duration of the last sample.
	// This bounds its CPU use when there are many sockets.
	pollShare = 25
	// maxPollInterval limits that sleep, because a sample also takes long when the agent gets no CPU time.
	maxPollInterval = 2 * time.Second
)

// pauseAfter returns how long to sleep after a sample that took the given time.
func pauseAfter(sample time.Duration) time.Duration {
	return min(max(pollInterval, pollShare*sample), maxPollInterval)
}

// drain runs the drain and the container's own hook, and returns when both have ended.
func drain(o waitOptions, out io.Writer) error {
	if !o.preStopFirst {
		if err := wait(o); err != nil {
			return err
		}
		return o.preStop.run(out)
	}
	// The hook runs beside the drain, so that the connections which it closes are counted.
	hookEnded := make(chan error, 1)
	go func() { hookEnded <- o.preStop.run(out) }()
	return errors.Join(wait(o), <-hookEnded)
}

// wait blocks until the drain ends. It returns nil even if the drain reached its deadline: the kubelet sends SIGTERM
// whether the preStop hook succeeds or fails, and a failure would only add an alarming event.
func wait(o waitOptions) error {
	sockets, own := openSampler(), ownAddresses()
	log := reportFile{path: o.messagePath}
	earlier, resumed, err := log.read()
	if err != nil {
		logf(o.log, "warn", "the drain report will not be written to the termination message: %v", err)
		log.path = ""
	}
	started := time.Now().UTC()
	if resumed {
		// The preStop hook runs again if the kubelet restarts or the grace period is shortened. Keep the first run's
		// start time, so that the drain's deadline does not move.
		started = earlier.StartedAt
	}
	page := startLive(o)
	ctx, cancel := context.WithTimeout(context.Background(), o.rules.deadline)
	defer cancel()
	isNotified := o.hook == ""
	track := newTracker(o.rules, earlier.Drained)
	track.closedByApp, track.listened = earlier.ClosedByApp, earlier.ClosedByApp > 0
	// Measure the drain with the monotonic clock from here on. Only the time that elapsed before this run of the
	// preStop hook depends on the wall clock.
	began, offset := time.Now(), max(0, time.Since(started))
	track.probes.periods = o.probePeriods
	feed, err := watchClosures(
		func(c conn) bool { return hasPort(o.ports, c.local.Port()) && isClient(c, own) },
		func() time.Duration { return offset + time.Since(began) },
	)
	if err != nil {
		logf(o.log, "warn", "connections that are shorter than %v will not extend the drain: %v", pollInterval, err)
	}
	listening, _ := sockets.listening()
	known := withPorts(o.ports, listening, page.port())
	state := report{SluiceDrain: reportFormat, Mode: o.rules.mode, StartedAt: started, Source: sockets.name()}
	for {
		sampledAt := time.Now()
		// The app closes its listener before its connections, so ports that have listened stay in the sample.
		sampled, err := sampleClients(sockets, known, own)
		if err != nil {
			state.Phase = phaseBlinded
			publish(o, page, &log, state)
			return waitUntilDeadline(o, offset+time.Since(began), err)
		}
		if listening, err := sockets.listening(); err == nil {
			track.listens(slices.ContainsFunc(listening, func(port uint16) bool { return hasPort(o.ports, port) }))
			known = withPorts(known, listening, page.port())
		}
		conns, others := partition(sampled, o.ports)
		// Check whether the app is exiting only after sampling its connections. If it is, keep the last report, because
		// connections that its exit closed were not drained.
		if exiting, err := mainProcess.isExiting(); err == nil && exiting {
			return nil
		}
		now := offset + time.Since(began)
		if page != nil {
			track.rules.deadline = page.deadline(o.rules.deadline)
			track.rules.released = page.releasedPorts()
			track.rules.isProlonged = page.isProlonged()
		}
		// Notify the app only after the settle time. A client that is disconnected earlier may reconnect to this pod.
		if !isNotified && !track.rules.isProlonged && now >= max(o.rules.settle, o.hookDelay) {
			isNotified = true
			go notifyApp(ctx, o.hook, o.log)
		}
		closures, overflowed := feed.take()
		track.closures(now, closures, overflowed)
		state.Phase = track.observe(now, conns)
		state.DeadlineSeconds = track.rules.deadline.Seconds()
		state.Seconds, state.Drained = now.Seconds(), track.closed
		state.ClosedByApp = track.closedByApp
		state.Open, state.Idle, state.OldestSeconds = track.clients(), track.idle(now), track.oldest(now).Seconds()
		state.Clients = track.holders()
		state.NotDrained, state.NotDrainedPorts = summarize(others)
		publish(o, page, &log, state)
		if state.Phase != phaseHolding {
			return leave(o, state)
		}
		time.Sleep(pauseAfter(time.Since(sampledAt)))
	}
}

// startLive serves the report for the operator to poll. If that fails, it returns nil and the drain continues.
func startLive(o waitOptions) *live {
	if o.liveAddress == "" {
		return nil
	}
	page, err := serveLive(o.liveAddress, o.podUID)
	if err != nil {
		logf(o.log, "warn", "cannot serve live connection counts: %v", err)
		return nil
	}
	return page
}

func publish(o waitOptions, page *live, log *reportFile, state report) {
	if page != nil {
		// Unlike the termination message, the live report has room for all holders.
		if data, err := json.Marshal(state); err == nil {
			page.publish(data)
		}
	}
	if log.path == "" {
		return
	}
	// Stop writing the report if the app has written its own termination message, which it may do at any time.
	if _, _, err := log.read(); errors.Is(err, errForeignMessage) {
		log.path = ""
		return
	}
	if err := log.write(state); err != nil {
		logf(o.log, "warn", "failed to write the drain report to the termination message: %v", err)
		log.path = ""
	}
}

// leave ends the drain, and starts the process that observes the app's shutdown.
func leave(o waitOptions, state report) error {
	logLine{Level: "info", Msg: "drain ended", report: &state}.write(o.log)
	if o.observe != nil {
		if err := o.observe(); err != nil {
			logf(o.log, "warn", "cannot observe the app's shutdown: %v", err)
		}
	}
	return nil
}

// waitUntilDeadline is the fallback when sockets cannot be counted. It waits until the deadline, so no client is cut off early.
func waitUntilDeadline(o waitOptions, now time.Duration, cause error) error {
	logf(o.log, "warn", "cannot count connections, waiting until the drain deadline: %v", cause)
	time.Sleep(max(0, o.rules.deadline-now))
	return nil
}
