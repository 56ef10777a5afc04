package main

import (
	"time"

	"github.com/hashicorp/raft"
)

// A leader that hangs, or whose node is gone, only falls silent. The library looks at the clock at random times, and so misses it after one to
// three times the silence that it was told. And nobody is elected before a majority has missed it. Here the followers have the library look
// when the time is up. Who stands and who wins is still for the library to say.

// turnOfSilence keeps two followers from standing at once, which would share the votes. Without orders, one has heard the leader up to two
// commitTimeouts later than the other.
const turnOfSilence = 3 * commitTimeout

// missLeader has a follower miss its leader as soon as that one was silent for too long, in an order that all members know.
func (m *member) missLeader() {
	for wait := m.silence; ; {
		select {
		case <-m.done:
			return
		case <-time.After(wait):
		}
		if wait = m.silence - time.Since(m.raft.LastContact()); wait > 0 {
			continue
		}
		// A leader that is heard from now on cannot be silent for too long before that.
		wait = m.silence
		_, leader := m.raft.LeaderWithID()
		if leader == "" || m.raft.State() != raft.Follower {
			continue
		}
		if turn := m.turnAfter(leader); turn >= 0 {
			// From now on, and not from the last contact: when all stood still together, the leader is heard meanwhile.
			time.Sleep(time.Duration(turn) * turnOfSilence)
			m.lookAtClock()
			wait = turnOfSilence
		}
	}
}

// lookAtClock has the library ask itself now how long the leader was silent. It does so whenever its timeout gets shorter.
func (m *member) lookAtClock() {
	usual := m.raft.ReloadableConfig()
	longer := usual
	longer.HeartbeatTimeout++
	longer.ElectionTimeout++
	for _, config := range []raft.ReloadableConfig{longer, usual} {
		if err := m.raft.ReloadConfig(config); err != nil {
			m.log.Warn("a silent leader may be missed late", "error", err)
		}
	}
}

// askTwice asks for a pre-vote again when it is refused. Whoever misses the leader first is refused by those who still have one. If they then
// lack entries that it has, nobody else can win, and the library would have all wait for another election timeout.
func askTwice(answer *raft.RequestPreVoteResponse, ask func() error) error {
	if err := ask(); err != nil || answer.Granted {
		return err
	}
	time.Sleep(turnOfSuccessor)
	return ask()
}
