package main

import (
	"crypto/subtle"
	"fmt"
	"math"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// live serves the current report as an HTTP/1.0 response to every authorized request, and then closes the
// connection. It avoids the net/http server because the agent counts toward the memory limit of the app that it drains.
type live struct {
	podUID string
	// shortened is the lowest deadline that has been requested, in seconds, or zero.
	shortened atomic.Int64
	listener  net.Listener
	current   atomic.Pointer[[]byte]
	mutex     sync.Mutex
	readers   []net.Conn // the oldest first
	released  []uint16
	// prolonged is the time until which the drain continues even without clients.
	prolonged time.Time
}

const (
	liveTimeout = 2 * time.Second
	// liveReaders limits concurrent connections. The expected clients are the operator and perhaps a user. At the limit,
	// a new connection evicts the oldest, so idle connections cannot lock other clients out.
	liveReaders = 32
)

func serveLive(address, podUID string) (*live, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	l := &live{listener: listener, podUID: podUID}
	go l.serve()
	return l, nil
}

// port returns the port that l listens on, or 0 if l is nil.
func (l *live) port() uint16 {
	if l == nil {
		return 0
	}
	return l.listener.Addr().(*net.TCPAddr).AddrPort().Port()
}

func (l *live) publish(data []byte) { l.current.Store(&data) }

func (l *live) serve() {
	for {
		peer, err := l.listener.Accept()
		if err != nil {
			return
		}
		l.admit(peer)
		go l.respond(peer)
	}
}

func (l *live) admit(peer net.Conn) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if len(l.readers) >= liveReaders {
		_ = l.readers[0].Close()
		l.readers = slices.Delete(l.readers, 0, 1)
	}
	l.readers = append(l.readers, peer)
}

func (l *live) leave(peer net.Conn) {
	_ = peer.Close()
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.readers = slices.DeleteFunc(l.readers, func(reader net.Conn) bool { return reader == peer })
}

func (l *live) respond(peer net.Conn) {
	defer l.leave(peer)
	_ = peer.SetDeadline(time.Now().Add(liveTimeout))
	// Closing with the request unread would reset the connection and lose the response.
	request := make([]byte, 4096)
	length, err := peer.Read(request)
	if err != nil {
		return
	}
	action, ok := l.authorize(string(request[:length]))
	if !ok {
		fmt.Fprint(peer, "HTTP/1.0 403 Forbidden\r\n\r\nThe path must end with the UID of the pod.\n")
		return
	}
	l.obey(action)
	body := l.current.Load()
	if body == nil {
		return
	}
	fmt.Fprintf(peer, "HTTP/1.0 200 OK\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", len(*body), *body)
}

// authorize reports whether the last segment of the request's path is the pod's UID, and returns the method and the rest
// of the path. The UID shows that the client may read the pod from the API server, which a client that can merely reach
// this port may not.
func (l *live) authorize(request string) (action string, ok bool) {
	line, _, _ := strings.Cut(request, " HTTP/")
	slash := strings.LastIndexByte(line, '/') + 1
	return line[:slash], l.podUID != "" && subtle.ConstantTimeCompare([]byte(line[slash:]), []byte(l.podUID)) == 1
}

// obey handles the actions `POST /deadline/<seconds>/`, `POST /prolong/<seconds>/` and `POST /release/<port>/`, and
// ignores all others.
func (l *live) obey(action string) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if seconds, ok := argument(action, "deadline"); ok {
		if before := l.shortened.Load(); before == 0 || seconds < before {
			l.shortened.Store(seconds)
		}
	}
	if seconds, ok := argument(action, "prolong"); ok {
		l.prolonged = time.Now().Add(time.Duration(seconds) * time.Second)
	}
	if port, ok := argument(action, "release"); ok && port <= math.MaxUint16 && !hasPort(l.released, uint16(port)) {
		l.released = append(l.released, uint16(port))
	}
}

// argument returns the positive number in an action with the given name.
func argument(action, name string) (number int64, ok bool) {
	_, err := fmt.Sscanf(action, "POST /"+name+"/%d/", &number)
	return number, err == nil && number > 0
}

// releasedPorts returns the ports whose open connections no longer hold the drain.
func (l *live) releasedPorts() []uint16 {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return slices.Clone(l.released)
}

func (l *live) isProlonged() bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return time.Now().Before(l.prolonged)
}

// deadline returns the `configured` deadline, unless a shorter one has been requested.
func (l *live) deadline(configured time.Duration) time.Duration {
	if seconds := l.shortened.Load(); seconds > 0 && float64(seconds) < configured.Seconds() {
		return time.Duration(seconds) * time.Second
	}
	return configured
}
