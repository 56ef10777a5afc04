package main

import (
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sys/unix"
)

const (
	// Time limit for a new connection to authenticate and name the member that it wants to reach.
	handshakeTimeout = 5 * time.Second
	maxHandshakes    = 64
	// Interval and total duration of dial retries while a member restarts. Each failure that the Raft library sees
	// doubles its backoff, up to ten seconds.
	dialRetryInterval = 50 * time.Millisecond
	dialRetryDuration = time.Second
	maxNameBytes      = 255
)

// keepAlive detects a deleted pod that did not close its connections. The Raft library pools connections, and would
// otherwise wait peerTimeout for a response on a dead one.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 2 * time.Second, Interval: time.Second, Count: 2}

// setTCPUserTimeout makes a connection fail when sent data stays unacknowledged for writeLimit, which is also the time
// limit of a disk write.
func setTCPUserTimeout(_, _ string, conn syscall.RawConn) error {
	var failed error
	err := conn.Control(func(handle uintptr) {
		failed = unix.SetsockoptInt(int(handle), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(writeLimit.Milliseconds()))
	})
	return errors.Join(err, failed)
}

// keyFiles holds the paths of this member's PEM files and of a file with the pins of all members, one per line. A pin
// is the SHA-256 of the public key (SPKI, DER) in base64url. The files are read for each handshake, so changes apply to
// the next one.
type keyFiles struct{ certificate, key, pins string }

func (f keyFiles) areSet() bool { return f.certificate != "" }

func (f keyFiles) config() *tls.Config {
	load := func() (*tls.Certificate, error) {
		pair, err := tls.LoadX509KeyPair(f.certificate, f.key)
		return &pair, err
	}
	return &tls.Config{
		MinVersion:           tls.VersionTLS13,
		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return load() },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return load() },
		ClientAuth:           tls.RequireAnyClientCert,
		// There is no CA: the handshake proves that the peer holds the key, and the pin identifies the key as a member's.
		InsecureSkipVerify: true,
		VerifyConnection:   f.verify,
	}
}

func (f keyFiles) verify(state tls.ConnectionState) error {
	text, err := os.ReadFile(f.pins)
	if err != nil {
		return err
	}
	sum := sha256.Sum256(state.PeerCertificates[0].RawSubjectPublicKeyInfo)
	pin := base64.RawURLEncoding.EncodeToString(sum[:])
	if !slices.Contains(strings.Fields(string(text)), pin) {
		return fmt.Errorf("the peer's key pin %s is not in the --pins file", pin)
	}
	return nil
}

// peerAddress is a member's address prefixed with its ID: "book-1.0f3c9a2e@book-1.book:7000". Each connection names the
// member that it wants to reach, so a new member at an old member's address receives nothing meant for the old one, in
// particular no vote requests.
type peerAddress string

func (a peerAddress) Network() string { return "tcp" }
func (a peerAddress) String() string  { return string(a) }

func addressOf(member, hostAndPort string) raft.ServerAddress {
	return raft.ServerAddress(member + "@" + hostAndPort)
}

// peers connects the members. It implements raft.StreamLayer.
type peers struct {
	identity identity
	logID    *logIdentity
	address  peerAddress
	listener net.Listener
	tls      *tls.Config // nil: plain TCP
	accepted chan net.Conn
	closed   chan struct{}
	// ended receives a notification for each connection that a peer has closed.
	ended chan closedConnection
}

func listenForPeers(id identity, logID *logIdentity, listen, advertise string, keys keyFiles) (*peers, error) {
	listener, err := net.Listen("tcp", listen)
	if err != nil {
		return nil, err
	}
	p := &peers{
		identity: id, logID: logID, address: peerAddress(addressOf(id.Member, advertise)), listener: listener,
		accepted: make(chan net.Conn), closed: make(chan struct{}), ended: make(chan closedConnection, maxHandshakes),
	}
	if keys.areSet() {
		p.tls = keys.config()
	} else if address := listener.Addr().(*net.TCPAddr); !address.IP.IsLoopback() {
		return nil, errors.Join(errors.New("listening on a non-loopback address requires TLS: set --cert, --key and --pins"), listener.Close())
	}
	go p.acceptConnections()
	return p, nil
}

// handshake is a connection that has not completed its handshake yet.
type handshake struct {
	conn   net.Conn
	isOver atomic.Bool
}

// finish marks the handshake as over, and reports whether this call was the first to do so.
func (g *handshake) finish() bool { return g != nil && g.isOver.CompareAndSwap(false, true) }

// acceptConnections accepts connections and runs their handshakes concurrently, so that an unresponsive peer blocks no others. If
// too many are pending, it closes the oldest: a real member needs only milliseconds.
func (p *peers) acceptConnections() {
	var handshakes [maxHandshakes]*handshake
	for next := 0; ; next = (next + 1) % maxHandshakes {
		conn, err := p.listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // such as too many open files
			time.Sleep(100 * time.Millisecond)
			continue
		}
		if oldest := handshakes[next]; oldest.finish() {
			oldest.conn.Close()
		}
		current := &handshake{conn: conn}
		handshakes[next] = current
		go func() {
			established, err := p.acceptHandshake(conn)
			if !current.finish() || err != nil {
				conn.Close()
				return
			}
			select {
			case p.accepted <- established:
			case <-p.closed:
				conn.Close()
			}
		}()
	}
}

func (p *peers) acceptHandshake(conn net.Conn) (net.Conn, error) {
	conn.SetDeadline(time.Now().Add(handshakeTimeout))
	if p.tls != nil {
		conn = tls.Server(conn, p.tls)
	}
	for _, expected := range []string{p.identity.Book, p.identity.Member} {
		name, err := readName(conn)
		if err != nil {
			return nil, err
		}
		if name != expected {
			return nil, errors.New("the connection is addressed to a different member or order book")
		}
	}
	if _, err := conn.Write([]byte{acceptsLogID}); err != nil {
		return nil, err
	}
	admitted, err := p.logID.admit(conn)
	if err != nil {
		return nil, err
	}
	return &monitoredConn{Conn: admitted, pod: podOf(conn), ended: p.ended}, conn.SetDeadline(time.Time{})
}

// podOf returns the common name in the certificate of a verified peer, or "" without TLS.
func podOf(conn net.Conn) string {
	secured, is := conn.(*tls.Conn)
	if !is {
		return ""
	}
	return secured.ConnectionState().PeerCertificates[0].Subject.CommonName
}

// Dial implements raft.StreamLayer. It retries briefly if the member is unreachable.
func (p *peers) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	for until := time.Now().Add(min(dialRetryDuration, timeout)); ; time.Sleep(dialRetryInterval) {
		conn, err := p.dialOnce(address, timeout)
		if err == nil || time.Now().After(until) {
			return conn, err
		}
	}
}

func (p *peers) dialOnce(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	member, hostAndPort, _ := strings.Cut(string(address), "@")
	// Resolve the host name on every dial, because a recreated pod has a new IP address.
	dialer := net.Dialer{Timeout: min(dialRetryDuration, timeout), KeepAliveConfig: keepAlive, Control: setTCPUserTimeout}
	conn, err := dialer.Dial("tcp", hostAndPort)
	if err != nil {
		return nil, err
	}
	conn.SetDeadline(time.Now().Add(timeout))
	if p.tls != nil {
		conn = tls.Client(conn, p.tls)
	}
	handshake := append(encodeName(p.identity.Book), encodeName(member)...)
	_, err = conn.Write(handshake)
	response := make([]byte, 1)
	if err == nil {
		_, err = io.ReadFull(conn, response)
	}
	if err == nil && response[0] == acceptsLogID {
		_, err = conn.Write(append([]byte{logIDMarker}, encodeName(p.logID.get())...))
	}
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("handshake with %s failed; expected member %s at that address: %w", hostAndPort, member, err)
	}
	return conn, conn.SetDeadline(time.Time{})
}

// Accept implements net.Listener.
func (p *peers) Accept() (net.Conn, error) {
	select {
	case conn := <-p.accepted:
		return conn, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (p *peers) Close() error {
	close(p.closed)
	return p.listener.Close()
}

// Addr implements net.Listener.
func (p *peers) Addr() net.Addr { return p.address }

func encodeName(name string) []byte { return append([]byte{byte(len(name))}, name...) }

func readName(in io.Reader) (string, error) {
	length := make([]byte, 1)
	if _, err := io.ReadFull(in, length); err != nil {
		return "", err
	}
	name := make([]byte, length[0])
	_, err := io.ReadFull(in, name)
	return string(name), err
}
