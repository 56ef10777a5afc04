package main

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func TestTheRoundTripFollowsTheNetworkAndIgnoresStalls(t *testing.T) {
	var trips roundTrips
	expect := func(situation string, expected time.Duration) {
		t.Helper()
		if found := trips.longest(); found != expected {
			t.Errorf("%s: the round trip is %v, expected %v", situation, found, expected)
		}
	}
	expect("before a measurement", 0)
	trips.record("near", time.Millisecond)
	trips.record("near", time.Second)
	expect("after a stall", time.Millisecond)
	trips.record("far", 250*time.Millisecond)
	expect("with a distant member", 250*time.Millisecond)
	trips.retain([]raft.Server{{ID: "near"}})
	expect("after that member has left", time.Millisecond)
	for range roundTripSamples {
		trips.record("near", time.Second)
	}
	expect("when every measurement is slow", maxRoundTrip)
}
