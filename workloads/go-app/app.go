package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strconv"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
)

const (
	defaultDelay = 200 * time.Millisecond
	maxDelay     = 10 * time.Second
	maxSlow      = 10 * time.Minute
	tickInterval = time.Second
)

type app struct {
	version, pod string
	metrics      *metrics
}

// answer is the JSON body of every HTTP response, every periodic stream message (tick) and every WebSocket echo.
type answer struct {
	App     string `json:"app"`
	Version string `json:"version"`
	Pod     string `json:"pod"`
	Tick    int    `json:"tick,omitempty"`
	Echo    string `json:"echo,omitempty"`
	DelayMs int64  `json:"delayMs,omitempty"`
}

func newApp(version, pod string) *app { return &app{version, pod, newMetrics(version)} }

func (a *app) answer() answer { return answer{App: "go-app", Version: a.version, Pod: a.pod} }

func (a *app) routes() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /{$}", a.metrics.measured("/", a.root))
	mux.Handle("GET /slow", a.metrics.measured("/slow", a.slow))
	mux.Handle("GET /events", a.metrics.measuredStream("/events", a.events))
	mux.HandleFunc("GET /ws", a.ws)
	return mux
}

// root responds after a random delay of at most ?maxDelayMs (0 to 10000, default 200).
func (a *app) root(w http.ResponseWriter, r *http.Request) {
	limit, ok := boundedQuery(w, r, "maxDelayMs", time.Millisecond, defaultDelay, maxDelay)
	if !ok {
		return
	}
	a.respondAfter(w, r, rand.N(limit+1))
}

// slow sends the headers, which include the version and pod, immediately. It sends the body after ?seconds (0 to 600,
// default 10).
func (a *app) slow(w http.ResponseWriter, r *http.Request) {
	delay, ok := boundedQuery(w, r, "seconds", time.Second, 10*time.Second, maxSlow)
	if !ok {
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-App-Version", a.version)
	w.Header().Set("X-App-Pod", a.pod)
	if err := http.NewResponseController(w).Flush(); err != nil {
		return
	}
	a.respondAfter(w, r, delay)
}

func (a *app) respondAfter(w http.ResponseWriter, r *http.Request, delay time.Duration) {
	select {
	case <-time.After(delay):
	case <-r.Context().Done():
		return
	}
	allowWrite(w, 0)
	body := a.answer()
	body.DelayMs = delay.Milliseconds()
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(body)
}

// events streams one server-sent event per second until the client disconnects.
func (a *app) events(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	stream := http.NewResponseController(w)
	ticks := time.NewTicker(tickInterval)
	defer ticks.Stop()
	for tick := 1; ; tick++ {
		body := a.answer()
		body.Tick = tick
		data, _ := json.Marshal(body)
		allowWrite(w, 0)
		if _, err := fmt.Fprintf(w, "id: %d\ndata: %s\n\n", tick, data); err != nil {
			return
		}
		if err := stream.Flush(); err != nil {
			return
		}
		select {
		case <-ticks.C:
		case <-r.Context().Done():
			return
		}
	}
}

// ws echoes every message and sends a tick each second.
func (a *app) ws(w http.ResponseWriter, r *http.Request) {
	socket, err := websocket.Accept(w, r, nil)
	if err != nil {
		return // Accept has already sent an error response.
	}
	defer socket.CloseNow()
	defer a.metrics.webSocket()()
	messages := make(chan string)
	requestContext := r.Context()
	go func() {
		defer close(messages)
		for {
			_, data, err := socket.Read(requestContext)
			if err != nil {
				return
			}
			select {
			case messages <- string(data):
			case <-requestContext.Done():
				return
			}
		}
	}()
	ticks := time.NewTicker(tickInterval)
	defer ticks.Stop()
	for tick := 1; ; {
		body := a.answer()
		select {
		case message, ok := <-messages:
			if !ok {
				return
			}
			body.Echo = message
		case <-ticks.C:
			body.Tick = tick
			tick++
		}
		// Close the connection if the client stops reading.
		limit, release := context.WithTimeout(requestContext, writeTimeout)
		err := wsjson.Write(limit, socket, body)
		release()
		if err != nil {
			return
		}
	}
}

// boundedQuery parses a query parameter as a whole number of `unit`. If the value is invalid or exceeds limit, it
// responds with 400 and returns false.
func boundedQuery(
	w http.ResponseWriter, r *http.Request, name string, unit, otherwise, limit time.Duration,
) (time.Duration, bool) {
	text := r.URL.Query().Get(name)
	if text == "" {
		return otherwise, true
	}
	number, err := strconv.ParseUint(text, 10, 32)
	if err != nil || time.Duration(number)*unit > limit {
		http.Error(w, fmt.Sprintf("%s must be a whole number from 0 to %d", name, limit/unit), http.StatusBadRequest)
		return 0, false
	}
	return time.Duration(number) * unit, true
}
