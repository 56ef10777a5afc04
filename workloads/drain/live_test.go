package main

import (
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestIdleConnectionsDoNotLockOutReaders(t *testing.T) {
	l, err := serveLive("127.0.0.1:0", "1-2")
	if err != nil {
		t.Fatal(err)
	}
	defer l.listener.Close()
	report := []byte(`{"open":3}`)
	l.publish(report)
	for range 10 * liveReaders {
		stranger, err := net.Dial("tcp", l.listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer stranger.Close()
	}
	reader, err := net.Dial("tcp", l.listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	// The response must arrive before the idle connections time out.
	_ = reader.SetDeadline(time.Now().Add(liveTimeout / 2))
	if _, err := io.WriteString(reader, "GET /1-2 HTTP/1.0\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	answer, err := io.ReadAll(reader)
	if err != nil || !strings.HasSuffix(string(answer), string(report)) {
		t.Fatalf("got %q, %v", answer, err)
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if len(l.readers) > liveReaders {
		t.Fatalf("%d connections are open", len(l.readers))
	}
}

func TestReadingNeedsThePodsUID(t *testing.T) {
	l, err := serveLive("127.0.0.1:0", "1-2")
	if err != nil {
		t.Fatal(err)
	}
	defer l.listener.Close()
	l.publish([]byte(`{"clients":"secret"}`))
	for path, allowed := range map[string]bool{"/": false, "/1-3": false, "/1-2/": false, "/1-2": true} {
		response, err := http.Get("http://" + l.listener.Addr().String() + path)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(response.Body)
		response.Body.Close()
		if strings.Contains(string(body), "secret") != allowed {
			t.Errorf("the response to %s is %q", path, body)
		}
	}
}

// The operator passes an address without a host, and polls the pod's IP address, which may be IPv6.
func TestLiveCountsAreServedOverIPv6(t *testing.T) {
	l, err := serveLive(":0", "1-2")
	if err != nil {
		t.Fatal(err)
	}
	defer l.listener.Close()
	l.publish([]byte(`{"open":3}`))
	response, err := http.Get("http://[::1]:" + itoa(int(portOf(l.listener.Addr()))) + "/1-2")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if body, _ := io.ReadAll(response.Body); string(body) != `{"open":3}` {
		t.Errorf("the response is %q", body)
	}
}
