package main

import (
	"testing"

	"github.com/hashicorp/raft"
)

func startLeader(t *testing.T) *testMember {
	t.Helper()
	m, _ := startFollower(t, t.TempDir())
	_, err := m.do(adminRequest{Do: "bootstrap"})
	must(t, err)
	eventually(t, "the member leads", func() bool { return m.raft.Barrier(0).Error() == nil })
	return m
}

func serverOf(m *testMember) raft.Server {
	return raft.Server{ID: raft.ServerID(m.identity.Member), Address: m.address}
}

func TestMembersOfDifferentLogsExchangeNoRequest(t *testing.T) {
	one, other := startLeader(t), startLeader(t)
	if one.transport.ping(serverOf(other)) == nil {
		t.Error("a member of another log responded")
	}
	must(t, other.logID.set(one.logID.get()))
	must(t, one.transport.ping(serverOf(other)))
}

func TestEmptyMemberStoresTheLogIDOfItsLeader(t *testing.T) {
	leader := startLeader(t)
	empty, _ := startFollower(t, t.TempDir())
	must(t, leader.transport.ping(serverOf(empty)))
	empty.crash()
	restarted, _ := startFollower(t, empty.folder)
	if id := restarted.logID.get(); id == "" || id != leader.logID.get() {
		t.Errorf("the member has log %q, and its leader %q", id, leader.logID.get())
	}
}

func TestLogWithoutIDTakesNoneFromACaller(t *testing.T) {
	unidentified, scripted := startFollower(t, t.TempDir())
	accepted(t, scripted.appendUpTo(position{}, 5, 1, 5))
	must(t, startLeader(t).transport.ping(serverOf(unidentified)))
	if id := unidentified.logID.get(); id != "" {
		t.Errorf("the member has log %q", id)
	}
}
