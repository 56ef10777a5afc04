package main

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestMain lets the test binary also run as the drain agent, for tests that need separate processes.
func TestMain(m *testing.M) {
	// Every drain ends by starting its own executable as the observer, which must not run the tests again.
	if os.Getenv("DRAIN_TEST_AS_AGENT") != "" || slices.Contains(os.Args, "observe") {
		main()
		os.Exit(0)
	}
	os.Exit(m.Run())
}

func messageFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "termination-log")
	if err := os.WriteFile(path, []byte(content), 0o666); err != nil {
		t.Fatal(err)
	}
	return path
}

func readReport(t *testing.T, path string) report {
	t.Helper()
	r, found, err := reportFile{path}.read()
	if err != nil || !found {
		t.Fatalf("no report in %s: %v", path, err)
	}
	return r
}

func short(m mode, deadline time.Duration) rules {
	return rules{mode: m, quiet: 100 * time.Millisecond, settle: 300 * time.Millisecond, deadline: deadline}
}

func TestASampleThatAStarvedNodeDelaysDoesNotSuspendTheDrain(t *testing.T) {
	for sample, want := range map[time.Duration]time.Duration{
		time.Millisecond: pollInterval, 40 * time.Millisecond: time.Second, 20 * time.Second: maxPollInterval,
	} {
		if got := pauseAfter(sample); got != want {
			t.Errorf("the pause after a sample of %v is %v, want %v", sample, got, want)
		}
	}
}

func TestWaitHoldsUntilTheLastConnectionCloses(t *testing.T) {
	listener := listen(t, "127.0.0.1:0")
	first, last := connectFrom(t, fromMesh, "127.0.0.1", listener), connectFrom(t, fromMesh, "127.0.0.1", listener)
	message := messageFile(t, "")
	var log bytes.Buffer
	ended := make(chan error, 1)
	go func() {
		ended <- wait(waitOptions{
			ports: []uint16{portOf(listener.Addr())}, rules: short(modeAuto, time.Minute), messagePath: message, log: &log,
		})
	}()
	shut := func(f flow) { f.client.Close(); f.server.Close() }
	eventually(t, "two are held past the quiet period", func() bool {
		r, found, _ := reportFile{message}.read()
		return found && r.Open == 2 && r.Seconds > 0.6 && r.Phase == phaseHolding
	})
	shut(first)
	eventually(t, "one is drained", func() bool { return readReport(t, message).Drained == 1 })
	select {
	case err := <-ended:
		t.Fatalf("ended with a connection open: %v", err)
	default:
	}
	shut(last)
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	if r := readReport(t, message); r.Phase != phaseFinished || r.Drained != 2 || r.Open != 0 || r.Source != "netlink" {
		t.Errorf("the report is %+v", r)
	}
	var line report
	if err := json.Unmarshal(log.Bytes(), &line); err != nil || line.Drained != 2 || strings.Count(log.String(), "\n") != 1 {
		t.Errorf("the log is %q: %v", log.String(), err)
	}
}

// With `kubectl delete pod --grace-period=1`, the kubelet sends SIGTERM while the preStop hook is still running.
func TestAnInterruptedDrainReportsNoDrainedConnections(t *testing.T) {
	listener := listen(t, "127.0.0.1:0")
	before, after := connectFrom(t, fromMesh, "127.0.0.1", listener), connectFrom(t, fromMesh, "127.0.0.1", listener)
	message := messageFile(t, "")
	ended := make(chan error, 1)
	go func() {
		ended <- wait(waitOptions{
			ports: []uint16{portOf(listener.Addr())}, rules: short(modeAuto, time.Minute), messagePath: message, log: io.Discard,
		})
	}()
	shut := func(f flow) { f.client.Close(); f.server.Close() }
	eventually(t, "two are held at a second look", func() bool {
		r, found, _ := reportFile{message}.read()
		return found && r.Open == 2 && r.Seconds > 0.2
	})
	shut(before)
	eventually(t, "one is drained", func() bool { return readReport(t, message).Drained == 1 })
	listener.Close()
	shut(after)
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	if r := readReport(t, message); r.Drained != 1 || r.ClosedByApp != 1 || r.Open != 0 {
		t.Errorf("the report is %+v", r)
	}
}

// The kubelet keeps probing a terminating pod. It closes a TCP probe at once, but a busy app closes its side later.
func TestAProbeAtTheDeadlineIsNotReportedAsSevered(t *testing.T) {
	listener := listen(t, "127.0.0.1:0")
	port := portOf(listener.Addr())
	connectFrom(t, fromMesh, "127.0.0.1", listener)
	connectFrom(t, fromMesh, "127.0.0.1", listener).client.Close()
	eventually(t, "the probe is half closed", func() bool {
		conns := lastSample(t, procfs{root: "/proc/net"}, port)
		return slices.ContainsFunc(conns, func(c conn) bool { return c.state == stateCloseWait })
	})
	message := messageFile(t, "")
	if err := wait(waitOptions{
		ports: []uint16{port}, rules: short(modeConnection, 600*time.Millisecond), messagePath: message, log: io.Discard,
	}); err != nil {
		t.Fatal(err)
	}
	if r := readReport(t, message); r.Phase != phaseExpired || r.Open != 1 || r.Idle > 1 || r.Drained != 0 {
		t.Errorf("the report is %+v, want only the client to be open", r)
	}
}

func TestASecondRunResumesTheDrain(t *testing.T) {
	listener := listen(t, "127.0.0.1:0")
	connectFrom(t, fromMesh, "127.0.0.1", listener)
	earlier, _ := report{
		SluiceDrain: reportFormat, Phase: phaseHolding, StartedAt: time.Now().Add(-time.Hour), Drained: 5, Open: 1,
	}.encode()
	message := messageFile(t, string(earlier))
	// The deadline counts from the recorded start of the drain, an hour ago, and not from the start of this process.
	if err := wait(waitOptions{
		ports: []uint16{portOf(listener.Addr())}, rules: short(modeConnection, 30*time.Minute), messagePath: message, log: io.Discard,
	}); err != nil {
		t.Fatal(err)
	}
	if r := readReport(t, message); r.Phase != phaseExpired || r.Drained != 5 || r.Open != 1 || r.Seconds < 3600 {
		t.Errorf("the report is %+v", r)
	}
}

func TestTheAppsOwnMessageIsLeftAlone(t *testing.T) {
	listener := listen(t, "127.0.0.1:0")
	for _, content := range []string{"panic: out of cheese", `{"reason":"json of the app's own"}`} {
		message := messageFile(t, content)
		var log bytes.Buffer
		if err := wait(waitOptions{
			ports: []uint16{portOf(listener.Addr())}, rules: short(modeConnection, time.Minute), messagePath: message, log: &log,
		}); err != nil {
			t.Fatal(err)
		}
		if data, _ := os.ReadFile(message); string(data) != content {
			t.Errorf("%q became %q", content, data)
		}
	}
}

func TestAShorterReportLeavesNothingOfALongerOne(t *testing.T) {
	log := reportFile{messageFile(t, "")}
	long := report{SluiceDrain: reportFormat, Phase: phaseHolding, Mode: modeConnection, Drained: 1 << 40, Source: "netlink"}
	for _, r := range []report{long, {SluiceDrain: reportFormat, Phase: phaseFinished, Drained: 1}} {
		if err := log.write(r); err != nil {
			t.Fatal(err)
		}
		if got := readReport(t, log.path); got.Drained != r.Drained || got.Phase != r.Phase {
			t.Errorf("wrote %+v, read %+v", r, got)
		}
	}
	if data, _ := os.ReadFile(log.path); len(data) != reportLength {
		t.Errorf("%d bytes, want %d", len(data), reportLength)
	}
}

func TestLiveCountsAreServedWhileDraining(t *testing.T) {
	address := listen(t, "127.0.0.1:0")
	free := address.Addr().String()
	address.Close()
	listener := listen(t, "127.0.0.1:0")
	held := connectFrom(t, fromMesh, "127.0.0.1", listener)
	ended := make(chan error, 1)
	go func() {
		ended <- wait(waitOptions{
			ports: []uint16{portOf(listener.Addr())}, rules: short(modeConnection, time.Minute),
			messagePath: messageFile(t, ""), liveAddress: free, podUID: "1-2", log: io.Discard,
		})
	}()
	eventually(t, "one open connection is shown", func() bool {
		answer, err := http.Get("http://" + free + "/1-2")
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		var r report
		return json.NewDecoder(answer.Body).Decode(&r) == nil && r.Open == 1 && answer.StatusCode == http.StatusOK
	})
	held.client.Close()
	held.server.Close()
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
}

func TestOnlyARequestWithThePodsUIDShortensTheDrain(t *testing.T) {
	address := listen(t, "127.0.0.1:0")
	free := address.Addr().String()
	address.Close()
	listener := listen(t, "127.0.0.1:0")
	connectFrom(t, fromMesh, "127.0.0.1", listener)
	message := messageFile(t, "")
	ended := make(chan error, 1)
	go func() {
		ended <- wait(waitOptions{
			ports: []uint16{portOf(listener.Addr())}, rules: short(modeConnection, time.Hour),
			messagePath: message, liveAddress: free, podUID: "1-2", log: io.Discard,
		})
	}()
	for _, path := range []string{"1/wrong", "1/", "0/1-2", "-1/1-2", "9223372036854775807/1-2", "2/1-2"} {
		eventually(t, "the agent responds to "+path, func() bool {
			response, err := http.Post("http://"+free+"/deadline/"+path, "", nil)
			return err == nil && response.Body.Close() == nil
		})
	}
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	if r := readReport(t, message); r.Phase != phaseExpired || r.Open != 1 || r.DeadlineSeconds != 2 {
		t.Errorf("the report is %+v", r)
	}
}

func TestAProlongedDrainWithoutClientsLastsUntilItsDeadline(t *testing.T) {
	address := listen(t, "127.0.0.1:0")
	free := address.Addr().String()
	address.Close()
	listener := listen(t, "127.0.0.1:0")
	held := connectFrom(t, fromMesh, "127.0.0.1", listener)
	message := messageFile(t, "")
	ended := make(chan error, 1)
	go func() {
		ended <- wait(waitOptions{
			ports: []uint16{portOf(listener.Addr())}, rules: short(modeConnection, time.Hour),
			messagePath: message, liveAddress: free, podUID: "1-2", log: io.Discard,
		})
	}()
	request := func(path string) {
		eventually(t, "the agent responds to "+path, func() bool {
			response, err := http.Post("http://"+free+path+"/1-2", "", nil)
			return err == nil && response.Body.Close() == nil
		})
	}
	request("/prolong/3600")
	held.client.Close()
	held.server.Close()
	eventually(t, "the drain continues without clients", func() bool {
		r, _, _ := reportFile{message}.read()
		return r.Phase == phaseHolding && r.Open == 0 && r.Seconds > 1
	})
	request("/deadline/1")
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
}

func TestOnlyARequestWithThePodsUIDReleasesAPort(t *testing.T) {
	address := listen(t, "127.0.0.1:0")
	free := address.Addr().String()
	address.Close()
	pool, stream := listen(t, "127.0.0.1:0"), listen(t, "127.0.0.1:0")
	poolPort, streamPort := portOf(pool.Addr()), portOf(stream.Addr())
	connectFrom(t, fromMesh, "127.0.0.1", pool)
	held := connectFrom(t, fromMesh, "127.0.0.1", stream)
	message := messageFile(t, "")
	limits := short(modeAuto, time.Hour)
	limits.portModes = map[uint16]portMode{poolPort: portConnection, streamPort: portConnection}
	ended := make(chan error, 1)
	go func() {
		ended <- wait(waitOptions{
			ports: []uint16{poolPort, streamPort}, rules: limits,
			messagePath: message, liveAddress: free, podUID: "1-2", log: io.Discard,
		})
	}()
	wrapped := itoa(1<<16 + int(streamPort))
	for _, path := range []string{itoa(int(streamPort)) + "/wrong", wrapped + "/1-2", itoa(int(poolPort)) + "/1-2"} {
		eventually(t, "the agent responds to "+path, func() bool {
			response, err := http.Post("http://"+free+"/release/"+path, "", nil)
			return err == nil && response.Body.Close() == nil
		})
	}
	eventually(t, "only the other port holds the drain", func() bool {
		r, _, _ := reportFile{message}.read()
		return r.Phase == phaseHolding && r.Seconds > 0.6 && len(r.Clients) == 1 && r.Clients[0].Port == streamPort
	})
	held.client.Close()
	held.server.Close()
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	if r := readReport(t, message); r.Phase != phaseHanded || r.Open != 1 {
		t.Errorf("the report is %+v", r)
	}
}

// In this test, the app is a separate process that holds its connections, closes one on request, and then dies.
func TestTheAppsShutdownIsObservedUntilItDies(t *testing.T) {
	for _, ended := range []phase{phaseHanded, phaseExpired} {
		t.Run(string(ended), func(t *testing.T) { observeShutdownAfter(t, ended) })
	}
}

func observeShutdownAfter(t *testing.T, ended phase) {
	app := exec.Command("python3", "-c", `
import socket, sys
s = socket.socket(); s.bind(("127.0.0.1", 0)); s.listen()
print(s.getsockname()[1], flush=True)
held = [s.accept()[0] for _ in range(3)]
print("accepted", flush=True)
sys.stdin.readline()
held.pop().close()
sys.stdin.readline()`)
	in, _ := app.StdinPipe()
	out, _ := app.StdoutPipe()
	if err := app.Start(); err != nil {
		t.Skipf("needs python3 as the app: %v", err)
	}
	defer app.Process.Kill()
	lines := newLines(out)
	port := lines.next(t)
	for range 3 {
		client := dial(t, "127.0.0.1:"+port)
		// The client closes its end when the server does, as browsers and libraries do.
		go func() { _, _ = io.Copy(io.Discard, client); client.Close() }()
	}
	lines.next(t)

	state, _ := report{SluiceDrain: reportFormat, Phase: ended, StartedAt: time.Now(), Drained: 4, Open: 3}.encode()
	message := messageFile(t, string(state))
	agent := exec.Command(os.Args[0], "observe", "--port", port, "--message", message, "--process", itoa(app.Process.Pid))
	agent.Env = append(os.Environ(), "DRAIN_TEST_AS_AGENT=1")
	ready, _ := agent.StdoutPipe()
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}
	_, _ = io.Copy(io.Discard, ready) // closed after the first look
	_, _ = io.WriteString(in, "close one\n")
	eventually(t, "one is closed by the app", func() bool { return readReport(t, message).ClosedByApp == 1 })
	if err := app.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := agent.Wait(); err != nil {
		t.Fatal(err)
	}
	if r := readReport(t, message); r.ClosedByApp != 1 || r.Open != 2 || r.Drained != 4 {
		t.Errorf("a killed app closed its connections, says %+v", r)
	}
}

func TestTheObserverServesTheReportOnlyToRequestsWithThePodsUID(t *testing.T) {
	folder := t.TempDir()
	t.Setenv(podUIDVariable, "1-2")
	if err := install(folder); err != nil {
		t.Fatal(err)
	}
	address := listen(t, "127.0.0.1:0")
	free := address.Addr().String()
	address.Close()
	listener := listen(t, "127.0.0.1:0")
	connectFrom(t, fromMesh, "127.0.0.1", listener)
	state, _ := report{SluiceDrain: reportFormat, Phase: phaseHanded, StartedAt: time.Now(), Open: 1}.encode()
	agent := exec.Command(filepath.Join(folder, "drain"), "observe", "--port", itoa(int(portOf(listener.Addr()))),
		"--message", messageFile(t, string(state)), "--live", free, "--process", itoa(os.Getpid()))
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}
	defer agent.Wait()
	defer agent.Process.Kill()
	showsReport := func(path string) bool {
		answer, err := http.Get("http://" + free + path)
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		var r report
		return json.NewDecoder(answer.Body).Decode(&r) == nil && r.Phase == phaseHanded
	}
	eventually(t, "the end of the drain is shown", func() bool { return showsReport("/1-2") })
	if showsReport("/1-3") || showsReport("/") {
		t.Error("the report is shown without the pod's UID")
	}
}
