package main

import (
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestWebhookPassesOnlyWithStatus2xx(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch {
		case r.URL.Path == "/moved":
			http.Redirect(w, r, "/", http.StatusTemporaryRedirect)
		case r.Method == http.MethodPost && r.Header.Get("Authorization") == "Bearer a:b" && string(body) == `{"v":1}`:
			w.WriteHeader(http.StatusNoContent)
		default:
			http.Error(w, "checkout is broken", http.StatusUnprocessableEntity)
		}
	}))
	defer server.Close()
	call := func(body, path string) error {
		return run([]string{"webhook", "--header", "Authorization: Bearer a:b\n", "--body", body, server.URL + path}, io.Discard)
	}
	if err := call(`{"v":1}`, "/"); err != nil {
		t.Error(err)
	}
	if err := call(`{"v":2}`, "/"); err == nil || err.Error() != "the webhook responded with status 422: checkout is broken" {
		t.Errorf("a rejection gave %v", err)
	}
	if err := call(`{"v":1}`, "/moved"); err == nil || !strings.Contains(err.Error(), "status 307") {
		t.Errorf("a redirect gave %v", err)
	}
}

// onWrite calls a function for each line of the log.
type onWrite func(string)

func (f onWrite) Write(data []byte) (int, error) {
	f(string(data))
	return len(data), nil
}

func TestWebhookRetriesUntilItConnectsAndDoesNotLogTheURL(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	address := server.Listener.Addr().String()
	server.Listener.Close()
	defer server.Close()
	var log strings.Builder
	err := run([]string{"webhook", "http://" + address + "/?token=secret"}, onWrite(func(line string) {
		if log.Len() == 0 {
			listener, err := net.Listen("tcp", address)
			if err != nil {
				t.Fatal(err)
			}
			server.Listener = listener
			server.Start()
		}
		log.WriteString(line)
	}))
	if err != nil || !strings.Contains(log.String(), "retrying") || strings.Contains(log.String(), "secret") {
		t.Errorf("got %v with the log %q", err, log.String())
	}
}

func TestAWebhookInAnImageWithoutCertificatesUsesFallbackRoots(t *testing.T) {
	if trustedRoots(x509.NewCertPool()).Equal(x509.NewCertPool()) {
		t.Error("no root is trusted")
	}
	own := x509.NewCertPool()
	own.AddCert(&x509.Certificate{Raw: []byte("a private CA")})
	if trustedRoots(own) != own {
		t.Error("the image's own roots were replaced")
	}
}
