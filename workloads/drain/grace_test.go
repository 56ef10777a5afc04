package main

import (
	"io"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// The app is PID 1 of a new PID namespace, has no handler for SIGTERM, and starts the observer there.
const stubbornApp = `
import socket, subprocess, sys
s = socket.socket(); s.bind(("127.0.0.1", 0)); s.listen()
port = str(s.getsockname()[1])
print(port, flush=True)
sys.stdin.readline()
subprocess.Popen([sys.argv[1], "observe", "--port", port, "--message", sys.argv[2], "--grace", "300ms"], stdout=subprocess.DEVNULL)
held = [s.accept()[0]]
print("accepted", flush=True)
held[0].recv(1)
held.pop().close()
while True: s.accept()[0].close()`

func TestAnAppThatIgnoresSigtermIsKilledAfterItsGracePeriodAndItsLastClient(t *testing.T) {
	namespace := []string{"--user", "--map-root-user", "--pid", "--fork", "--mount-proc", "--kill-child"}
	if output, err := exec.Command("unshare", append(namespace, "python3", "-V")...).CombinedOutput(); err != nil {
		t.Skipf("needs python3 in a PID namespace: %v: %s", err, output)
	}
	state, _ := report{SluiceDrain: reportFormat, Phase: phaseHanded, StartedAt: time.Now(), Open: 1}.encode()
	app := exec.Command("unshare", append(namespace, "python3", "-c", stubbornApp, os.Args[0], messageFile(t, string(state)))...)
	app.Env = append(os.Environ(), "DRAIN_TEST_AS_AGENT=1")
	in, _ := app.StdinPipe()
	out, _ := app.StdoutPipe()
	if err := app.Start(); err != nil {
		t.Fatal(err)
	}
	defer app.Process.Signal(syscall.SIGKILL)
	lines := newLines(out)
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(fromMesh)}}
	client, err := dialer.Dial("tcp", "127.0.0.1:"+lines.next(t))
	if err != nil {
		t.Fatal(err)
	}
	_, _ = io.WriteString(in, "the drain has ended\n")
	lines.next(t)
	exited := make(chan error, 1)
	go func() { exited <- app.Wait() }()
	select {
	case err := <-exited:
		t.Fatalf("the app was killed with a client connected: %v", err)
	case <-time.After(1500 * time.Millisecond):
	}
	client.Close()
	select {
	case err := <-exited:
		if err == nil {
			t.Error("the app exited by itself")
		}
	case <-time.After(time.Minute):
		t.Fatal("the app is still running")
	}
}
