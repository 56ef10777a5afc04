package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	hookTimeout = 5 * time.Second
	hookPause   = time.Second
	// killMargin covers the 2 seconds that the kubelet adds to a grace period, and its delay in killing the container.
	killMargin = 5 * time.Second
)

// hookDelay returns how long the agent must wait before it calls the hook. The kubelet also runs the agent when a probe
// restarts this container alone, and a proxy in another container would then keep draining for good. That restart kills
// the agent after restartGrace, so an agent that runs for longer knows that the pod is being deleted.
func hookDelay(hook string, restartGrace time.Duration, procRoot string) time.Duration {
	target, err := url.Parse(hook)
	if hook == "" || restartGrace == 0 || (err == nil && listensInContainer(procRoot, target.Port())) {
		return 0
	}
	return restartGrace + killMargin
}

// listensInContainer reports whether a process of this container has a listening socket on the port. The socket table
// is the whole pod's, but only this container's processes are visible.
func listensInContainer(procRoot, port string) bool {
	number, _ := strconv.Atoi(port)
	var listeners []string
	for _, name := range []string{"tcp", "tcp6"} {
		table, _ := os.ReadFile(filepath.Join(procRoot, "net", name))
		for line := range strings.Lines(string(table)) {
			// The fields are the row, the local and the remote address, the state, five others, and the inode.
			fields := strings.Fields(line)
			if len(fields) > 9 && strings.HasSuffix(fields[1], fmt.Sprintf(":%04X", number)) && fields[3] == "0A" {
				listeners = append(listeners, "socket:["+fields[9]+"]")
			}
		}
	}
	descriptors, _ := filepath.Glob(filepath.Join(procRoot, "[0-9]*/fd/*"))
	return slices.ContainsFunc(descriptors, func(path string) bool {
		target, _ := os.Readlink(path)
		return slices.Contains(listeners, target)
	})
}

// notifyApp notifies the app of the drain with a POST to url. Because a busy app may miss the first request, it retries
// until it gets a status below 500 or the drain ends. The drain proceeds whether or not it succeeds.
func notifyApp(ctx context.Context, url string, log io.Writer) {
	client := http.Client{Timeout: hookTimeout}
	for {
		status, err := post(ctx, &client, url)
		if err == nil && status < http.StatusInternalServerError {
			logf(log, "info", "notified the app of the drain: %s responded with status %d", url, status)
			return
		}
		if err == nil {
			err = fmt.Errorf("status %d", status)
		}
		select {
		case <-ctx.Done():
			logf(log, "warn", "failed to notify the app of the drain: %v", err)
			return
		case <-time.After(hookPause):
		}
	}
}

func post(ctx context.Context, client *http.Client, url string) (int, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, nil)
	if err != nil {
		return 0, err
	}
	response, err := client.Do(request)
	if err != nil {
		return 0, err
	}
	return response.StatusCode, response.Body.Close()
}
