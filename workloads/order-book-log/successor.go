package main

import (
	"errors"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// A leader whose process ends is missed after an election timeout or more. But its connections end at once, and then nobody listens at its
// port: the others need not wait.

// A process that ends closes one thing after another: its port may outlive the connection that was missed.
var processEnds = []time.Duration{10 * time.Millisecond, 100 * time.Millisecond}

const (
	// A processor that is busy, or a switch that drops a packet, takes less.
	lookForLeader = 250 * time.Millisecond
	// The next member stands after so long when nobody leads by then, such as when the first one lacks entries. Two at once would share the votes.
	turnOfSuccessor = 400 * time.Millisecond
	// From the moment on at which a member learns of an election, it has given its vote, or refused it, within this.
	voteGiven = 50 * time.Millisecond
)

// lastVoteTerm is where the library keeps the term that this member last gave its vote in.
var lastVoteTerm = []byte("LastVoteTerm")

// heardConn is a connection that a peer has made. It tells when the peer ends it.
type heardConn struct {
	net.Conn
	// Pod of the peer; empty without TLS.
	pod string
	// Nanoseconds since 1970.
	lastHeard atomic.Int64
	ended     chan<- farewell
}

// farewell is the end of a connection that `pod` had made from the address `from`.
type farewell struct {
	pod  string
	from net.IP
	// When something came last.
	heard time.Time
}

// Read implements net.Conn.
func (c *heardConn) Read(into []byte) (int, error) {
	n, err := c.Conn.Read(into)
	if err == nil {
		c.lastHeard.Store(time.Now().UnixNano())
		return n, nil
	}
	if from, isTCP := c.RemoteAddr().(*net.TCPAddr); isTCP && !errors.Is(err, net.ErrClosed) {
		select {
		case c.ended <- farewell{c.pod, from.IP, time.Unix(0, c.lastHeard.Load())}:
		default:
		}
	}
	return n, err
}

// succeed stands for election when the leader has gone, in an order that all members know.
func (m *member) succeed(ended <-chan farewell) {
	for {
		select {
		case <-m.done:
			return
		case last := <-ended:
			missed := time.Now().Add(processEnds[0])
			// Before the leader: an election that begins meanwhile is seen.
			term := m.raft.CurrentTerm()
			address, leader := m.raft.LeaderWithID()
			isLeader := leader != "" && (last.pod == "" || strings.HasPrefix(string(leader), last.pod+"."))
			// A leader is heard all the time. A connection that was long silent is from before it started again.
			if !isLeader || time.Since(last.heard) > m.silence || !hasGone(address, last.from) {
				continue
			}
			// Where new connections take long, as on a busy machine, the leader still speaks over those that it has.
			if !m.raft.LastContact().After(missed) {
				m.standAfter(leader, term)
			}
		}
	}
}

// standAfter stands unless somebody else gets the vote of this member first. `leader` is the one of `term`.
func (m *member) standAfter(leader raft.ServerID, term uint64) {
	turn := m.turnAfter(leader)
	if turn < 0 {
		return
	}
	for until := time.Now().Add(time.Duration(turn) * turnOfSuccessor); time.Now().Before(until); time.Sleep(voteGiven / 5) {
		if m.raft.CurrentTerm() == term {
			continue
		}
		// Somebody stands. One that lacks entries gets no vote here, and then this member is the better one.
		time.Sleep(voteGiven)
		break
	}
	if voted, err := m.store.GetUint64(lastVoteTerm); err != nil || voted > term || m.raft.State() != raft.Follower {
		return
	}
	m.log.Info("the leader has gone: this member stands for election", "leader", leader)
	m.stand()
}

// hasGone is whether nobody listens any more where the leader spoke from. A process that hangs still does. The DNS is not asked: it may still
// have the address that a pod had before.
func hasGone(leader raft.ServerAddress, from net.IP) bool {
	_, hostAndPort, _ := strings.Cut(string(leader), "@")
	_, port, err := net.SplitHostPort(hostAndPort)
	if err != nil {
		return false
	}
	for _, wait := range processEnds {
		time.Sleep(wait)
		conn, err := net.DialTimeout("tcp", net.JoinHostPort(from.String(), port), lookForLeader)
		if err != nil {
			return true
		}
		conn.Close()
	}
	return false
}

// turnAfter is how many members stand before this one when `leader` is missed; -1 when this one does not stand.
func (m *member) turnAfter(leader raft.ServerID) int {
	return slices.Index(m.votersBut(leader), m.identity.Member)
}

// votersBut is who votes, in an order that all members know.
func (m *member) votersBut(one raft.ServerID) []string {
	voters := []string{}
	for _, server := range m.raft.GetConfiguration().Configuration().Servers {
		if server.Suffrage == raft.Voter && server.ID != one {
			voters = append(voters, string(server.ID))
		}
	}
	slices.Sort(voters)
	return voters
}

// stand begins an election at once, as if a leader that hands over had asked for it: the others vote although they know a leader.
func (m *member) stand() {
	ask := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
	select {
	case m.transport.asked <- raft.RPC{Command: ask, RespChan: make(chan raft.RPCResponse, 1)}:
	case <-m.done:
	}
}

// handOver has another member lead. On a busy machine the first try may take longer than the library waits.
func (m *member) handOver() error {
	for until := time.Now().Add(3 * m.silence); ; time.Sleep(10 * time.Millisecond) {
		err := m.raft.LeadershipTransfer().Error()
		isAlone := len(m.votersBut(raft.ServerID(m.identity.Member))) == 0
		if err == nil || isAlone || m.raft.State() != raft.Leader || time.Now().After(until) {
			return err
		}
	}
}

// awaitLeader waits a moment for the next leader. Who ended before it is there would be taken for a leader that has died, and the others
// would begin another election.
func (m *member) awaitLeader() {
	for until := time.Now().Add(m.silence); time.Now().Before(until); time.Sleep(5 * time.Millisecond) {
		if _, leader := m.raft.LeaderWithID(); leader != "" && string(leader) != m.identity.Member {
			return
		}
	}
}
