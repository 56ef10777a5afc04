package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"math/big"
	mathrand "math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// newKey writes a member's key and certificate, and returns their paths and the key's pin.
func newKey(t *testing.T, folder, pins string) (keyFiles, string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	private, _ := x509.MarshalPKCS8PrivateKey(key)
	public, _ := x509.MarshalPKIXPublicKey(&key.PublicKey)
	files := keyFiles{filepath.Join(folder, "cert"), filepath.Join(folder, "key"), pins}
	for path, block := range map[string]*pem.Block{
		files.certificate: {Type: "CERTIFICATE", Bytes: certificate}, files.key: {Type: "PRIVATE KEY", Bytes: private},
	} {
		if err := os.WriteFile(path, pem.EncodeToMemory(block), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	sum := sha256.Sum256(public)
	return files, base64.RawURLEncoding.EncodeToString(sum[:])
}

func listenAs(t *testing.T, member string, keys keyFiles) *peers {
	t.Helper()
	p, err := listenForPeers(identity{Book: "uid", Member: member}, &logIdentity{}, "127.0.0.1:0", "unused:1", keys)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Close() })
	return p
}

// A new member can have the address of the member that it replaces. Requests addressed to the old member, such as vote
// requests, must not reach the new one.
func TestConnectionReachesOnlyTheAddressedMember(t *testing.T) {
	old, other := listenAs(t, "book-1.old", keyFiles{}), listenAs(t, "book-2.x", keyFiles{})
	at := old.listener.Addr().String()
	if _, err := other.Dial(addressOf("book-1.new", at), handshakeTimeout); err == nil {
		t.Error("another member answered")
	}
	stranger := &peers{identity: identity{Book: "another"}}
	if _, err := stranger.Dial(addressOf("book-1.old", at), handshakeTimeout); err == nil {
		t.Error("a member of another book was accepted")
	}
	if _, err := other.Dial(addressOf("book-1.old", at), handshakeTimeout); err != nil {
		t.Error(err)
	}
}

func TestOnlyPinnedKeysConnect(t *testing.T) {
	pins := filepath.Join(t.TempDir(), "pins")
	keys, pin := newKey(t, t.TempDir(), pins)
	clientKeys, clientPin := newKey(t, t.TempDir(), pins)
	server, client := listenAs(t, "server", keys), listenAs(t, "client", clientKeys)
	address := raft.ServerAddress("server@" + server.listener.Addr().String())
	for _, test := range []struct {
		pins  string
		isIn  bool
		about string
	}{
		{pin, false, "the client is unknown"},
		{clientPin, false, "the server is unknown"},
		{pin + "\n" + clientPin + "\n", true, "both are known"},
		{"", false, "nobody is known any more"},
	} {
		if err := os.WriteFile(pins, []byte(test.pins), 0o600); err != nil {
			t.Fatal(err)
		}
		conn, err := client.Dial(address, handshakeTimeout)
		if (err == nil) != test.isIn {
			t.Errorf("%s: %v", test.about, err)
		}
		if conn != nil {
			conn.Close()
		}
	}
}

// A client that holds idle connections open must not prevent a member from connecting.
func TestIdleConnectionsDoNotBlockHandshakes(t *testing.T) {
	member, other := listenAs(t, "member", keyFiles{}), listenAs(t, "other", keyFiles{})
	at := member.listener.Addr().String()
	for range 2 * maxHandshakes {
		conn, err := net.Dial("tcp", at)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
	}
	if _, err := other.Dial(addressOf("member", at), handshakeTimeout/2); err != nil {
		t.Error(err)
	}
}

// The Raft library parses everything that a peer sends after the greeting. Arbitrary bytes must not crash the member.
func TestMalformedPeerInputDoesNotCrashTheMember(t *testing.T) {
	other := listenAs(t, "other", keyFiles{})
	member, err := listenForPeers(identity{Book: "uid", Member: "member"}, &logIdentity{}, "127.0.0.1:0", "unused:1", keyFiles{})
	if err != nil {
		t.Fatal(err)
	}
	transport := raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: member, MaxPool: 1, Timeout: time.Second, Logger: hclog.NewNullLogger(),
	})
	defer transport.Close()
	address := addressOf("member", member.listener.Addr().String())
	random := mathrand.New(mathrand.NewPCG(1, 2))
	for range 500 {
		conn, err := other.Dial(address, handshakeTimeout)
		if err != nil {
			t.Fatal(err)
		}
		bytes := make([]byte, 1+random.IntN(64))
		for i := range bytes {
			bytes[i] = byte(random.Uint32())
		}
		bytes[0] %= 6 // mostly a kind of request that there is
		conn.Write(bytes)
		conn.Close()
	}
	if _, err := other.Dial(address, handshakeTimeout); err != nil {
		t.Error(err)
	}
}

func TestPlaintextIsAllowedOnlyOnLoopback(t *testing.T) {
	if _, err := listenForPeers(identity{}, &logIdentity{}, "0.0.0.0:0", "unused:1", keyFiles{}); err == nil {
		t.Error("the member listens without TLS on a non-loopback address")
	}
}

// Dial connects to a restarting member as soon as it listens, without waiting for the Raft library's next retry.
func TestDialRetriesWhileAMemberStarts(t *testing.T) {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	at := free.Addr().String()
	free.Close()
	found := make(chan error, 1)
	go func() {
		_, err := listenAs(t, "other", keyFiles{}).Dial(addressOf("late", at), handshakeTimeout)
		found <- err
	}()
	time.Sleep(2 * dialRetryInterval)
	late, err := listenForPeers(identity{Book: "uid", Member: "late"}, &logIdentity{}, at, "unused:1", keyFiles{})
	if err != nil {
		t.Fatal(err)
	}
	defer late.Close()
	if err := <-found; err != nil {
		t.Error(err)
	}
}
