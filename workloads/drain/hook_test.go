package main

import (
	"bytes"
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestNotifyAppRetriesUntilItResponds(t *testing.T) {
	asked := 0
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked++
		if r.Method != http.MethodPost || r.URL.Path != "/drain" {
			t.Errorf("%s %s", r.Method, r.URL)
		}
		if asked == 1 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer app.Close()
	var log bytes.Buffer
	notifyApp(context.Background(), app.URL+"/drain", &log)
	if asked != 2 || !strings.Contains(log.String(), "responded with status 200") {
		t.Errorf("asked %d times: %s", asked, log.String())
	}
}

func TestNotifyAppStopsWhenTheDrainEnds(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	var log bytes.Buffer
	notifyApp(ctx, "http://127.0.0.1:1/drain", &log)
	if !strings.Contains(log.String(), "failed to notify the app") {
		t.Error(log.String())
	}
}

func TestAFailedLivenessProbeDoesNotDrainAProxyInAnotherContainer(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	// Another container of the pod has the same socket table, but does not see the server's process.
	otherContainer := t.TempDir()
	if err := os.Symlink("/proc/net", filepath.Join(otherContainer, "net")); err != nil {
		t.Fatal(err)
	}
	const grace = 10 * time.Second
	if delay := hookDelay(server.URL, grace, otherContainer); delay <= grace+2*time.Second {
		t.Errorf("the proxy is notified after %v, which a restarting container can outlive", delay)
	}
	if delay := hookDelay(server.URL, grace, "/proc"); delay != 0 {
		t.Errorf("the container's own hook is delayed by %v", delay)
	}
	if delay := hookDelay(server.URL, 0, otherContainer); delay != 0 {
		t.Errorf("without a restarting probe, the hook is delayed by %v", delay)
	}
}
