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

// Raft detects that the leader's process has exited only after an election timeout or more. But the leader's
// connections close immediately and its port refuses new ones, so the followers can start an election without waiting.

// probeDelays holds the delay before each probe of the leader's port. An exiting process closes its sockets one by one,
// so its port may stay open briefly after a connection has closed.
var probeDelays = []time.Duration{10 * time.Millisecond, 100 * time.Millisecond}

const (
	// probeTimeout is the dial timeout of a probe. It exceeds the delay that a busy CPU or a dropped packet causes.
	probeTimeout = 250 * time.Millisecond
	// campaignStagger is the time after which the next member campaigns if no leader has been elected, for example
	// because the first candidate lacks entries. Two simultaneous candidates would split the vote.
	campaignStagger = 400 * time.Millisecond
	// voteDecisionTime is the time within which a member grants or denies its vote after it learns of an election.
	voteDecisionTime = 50 * time.Millisecond
)

// monitoredConn is an incoming connection from a peer. It reports on `ended` when the peer closes it.
type monitoredConn struct {
	net.Conn
	// pod is the name of the peer's pod. It is empty without TLS.
	pod string
	// lastRead is the time of the last successful read, in Unix nanoseconds.
	lastRead atomic.Int64
	ended    chan<- closedConnection
}

// closedConnection reports that a connection that `pod` opened from the address `from` has closed.
type closedConnection struct {
	pod  string
	from net.IP
	// lastRead is the time at which data last arrived on the connection.
	lastRead time.Time
}

// Read implements net.Conn.
func (c *monitoredConn) Read(into []byte) (int, error) {
	n, err := c.Conn.Read(into)
	if err == nil {
		c.lastRead.Store(time.Now().UnixNano())
		return n, nil
	}
	if from, isTCP := c.RemoteAddr().(*net.TCPAddr); isTCP && !errors.Is(err, net.ErrClosed) {
		select {
		case c.ended <- closedConnection{c.pod, from.IP, time.Unix(0, c.lastRead.Load())}:
		default:
		}
	}
	return n, err
}

// watchLeaderExit starts an election when the leader's process has exited. Members take turns, in an order that all of them
// know.
func (m *member) watchLeaderExit(ended <-chan closedConnection) {
	for {
		select {
		case <-m.done:
			return
		case last := <-ended:
			missed := time.Now().Add(probeDelays[0])
			// Read the term before the leader, so that an election that starts in between is detected.
			term := m.raft.CurrentTerm()
			address, leader := m.raft.LeaderWithID()
			isLeader := leader != "" && (last.pod == "" || strings.HasPrefix(string(leader), last.pod+"."))
			// A leader sends continuously, so a connection that has long been idle predates the leader's last restart.
			if !isLeader || time.Since(last.lastRead) > m.electionTimeout() || !isPortClosed(address, last.from, m.roundTrips.extend(probeTimeout, 1)) {
				continue
			}
			// Check for recent contact from the leader, because the probe of its port can time out, for example on a
			// busy machine, while the leader still sends over its existing connections.
			if !m.lastLeaderContact().After(missed) {
				m.campaignInTurn(leader, term)
			}
		}
	}
}

// campaignInTurn starts an election in this member's turn, unless the member votes for another candidate first. `leader` is
// the leader of `term`.
func (m *member) campaignInTurn(leader raft.ServerID, term uint64) {
	turn := m.turnAfter(leader)
	if turn < 0 {
		return
	}
	for until := time.Now().Add(time.Duration(turn) * m.roundTrips.extend(campaignStagger, 2)); time.Now().Before(until); time.Sleep(voteDecisionTime / 5) {
		if m.raft.CurrentTerm() == term {
			continue
		}
		// Another member is campaigning. If it lacks entries, this member denies its vote and is the better candidate.
		time.Sleep(voteDecisionTime)
		break
	}
	if voted, err := m.store.GetUint64(lastVoteTerm); err != nil || voted > term || m.raft.State() != raft.Follower {
		return
	}
	m.log.Info("the leader's process exited; starting an election", "leader", leader)
	m.startElection()
}

// isPortClosed reports whether the leader's port is unreachable at the IP address that the leader connected from. A hung
// process still accepts connections. DNS is not used, because it may still return a pod's previous address.
func isPortClosed(leader raft.ServerAddress, from net.IP, timeout time.Duration) bool {
	_, hostAndPort, _ := strings.Cut(string(leader), "@")
	_, port, err := net.SplitHostPort(hostAndPort)
	if err != nil {
		return false
	}
	for _, wait := range probeDelays {
		time.Sleep(wait)
		conn, err := net.DialTimeout("tcp", net.JoinHostPort(from.String(), port), timeout)
		if err != nil {
			return true
		}
		conn.Close()
	}
	return false
}

// turnAfter returns how many members campaign before this one when `leader` fails, or -1 if this member does not
// campaign.
func (m *member) turnAfter(leader raft.ServerID) int {
	return slices.Index(m.votersExcept(leader), m.identity.Member)
}

// votersExcept returns the IDs of all voters except `one`, sorted so that all members get the same order.
func (m *member) votersExcept(one raft.ServerID) []string {
	voters := []string{}
	for _, server := range m.raft.GetConfiguration().Configuration().Servers {
		if server.Suffrage == raft.Voter && server.ID != one {
			voters = append(voters, string(server.ID))
		}
	}
	slices.Sort(voters)
	return voters
}

// startElection starts an election immediately, as in a leadership transfer: the other members vote even if they know a leader.
func (m *member) startElection() {
	request := &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}
	select {
	case m.transport.incoming <- withoutResponse(request):
	case <-m.done:
	}
}

// electIfAlone makes the only voter the leader without waiting for the election timeout.
func (m *member) electIfAlone() {
	if voters := m.votersExcept(""); len(voters) == 1 && voters[0] == m.identity.Member && m.raft.State() == raft.Follower {
		m.startElection()
	}
}
