package main

import (
	"fmt"
	"net"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// metrics uses the same metric names as node-app, so that one dashboard shows both.
type metrics struct {
	registry        *prometheus.Registry
	openConnections prometheus.Gauge
	openWebSockets  prometheus.Gauge
	requests        *prometheus.CounterVec
	requestSeconds  *prometheus.HistogramVec
}

func newMetrics(version string) *metrics {
	registry := prometheus.NewRegistry()
	registry.MustRegister(
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)
	with := promauto.With(registry)
	with.NewGaugeVec(prometheus.GaugeOpts{
		Name: "app_info", Help: "Version of the app; always 1.",
	}, []string{"version"}).WithLabelValues(version).Set(1)
	return &metrics{
		registry: registry,
		openConnections: with.NewGauge(prometheus.GaugeOpts{
			Name: "app_open_connections", Help: "Open connections, WebSockets included.",
		}),
		openWebSockets: with.NewGauge(prometheus.GaugeOpts{Name: "app_open_websockets", Help: "Open WebSockets."}),
		requests: with.NewCounterVec(prometheus.CounterOpts{
			Name: "http_requests_total", Help: "Finished requests by route and status code.",
		}, []string{"route", "code"}),
		requestSeconds: with.NewHistogramVec(prometheus.HistogramOpts{
			Name: "http_request_duration_seconds", Help: "HTTP request latency in seconds, by route.",
			Buckets: []float64{0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 60},
		}, []string{"route"}),
	}
}

// connection is the server's ConnState hook, which counts connections. It is not called when a hijacked (WebSocket)
// connection closes, so the webSocket method counts those connections instead.
func (m *metrics) connection(_ net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		m.openConnections.Inc()
	case http.StateClosed, http.StateHijacked:
		m.openConnections.Dec()
	}
}

// webSocket counts a newly opened WebSocket. Call the returned function when it closes.
func (m *metrics) webSocket() (closed func()) {
	m.openConnections.Inc()
	m.openWebSockets.Inc()
	return func() {
		m.openWebSockets.Dec()
		m.openConnections.Dec()
	}
}

func (m *metrics) measured(route string, next http.HandlerFunc) http.Handler {
	return promhttp.InstrumentHandlerDuration(m.counted(route, next))
}

// measuredStream records the time until the response headers, because the client decides how long a stream lasts.
func (m *metrics) measuredStream(route string, next http.HandlerFunc) http.Handler {
	return promhttp.InstrumentHandlerTimeToWriteHeader(m.counted(route, next))
}

// counted returns the route's latency histogram, and a handler that counts its requests.
func (m *metrics) counted(route string, next http.HandlerFunc) (prometheus.ObserverVec, http.Handler) {
	labels := prometheus.Labels{"route": route}
	handler := promhttp.InstrumentHandlerCounter(m.requests.MustCurryWith(labels), next)
	return m.requestSeconds.MustCurryWith(labels), handler
}

func (m *metrics) routes() http.Handler {
	mux := http.NewServeMux()
	// Concurrent scrapes share one gathering of the metrics.
	mux.Handle("GET /metrics", promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{CoalesceGather: true}))
	healthy := func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") }
	mux.HandleFunc("GET /healthz", healthy)
	mux.HandleFunc("GET /readyz", healthy)
	return mux
}
