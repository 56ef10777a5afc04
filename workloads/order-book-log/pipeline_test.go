package main

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

type discardingPipeline struct{ raft.AppendPipeline }

func (discardingPipeline) AppendEntries(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	return nil, nil
}

func TestHeartbeatWaitsOnlyWhileThePipelineSends(t *testing.T) {
	const interval = 2 * commitTimeout
	for requests, expected := range map[int]time.Duration{0: 0, 1: pipelineGap, 3: 2*interval + pipelineGap, 20: maxHeartbeatDelay} {
		synctest.Test(t, func(t *testing.T) {
			p := newPipeline(discardingPipeline{})
			go func() {
				for range requests {
					p.AppendEntries(nil, nil)
					time.Sleep(interval)
				}
			}()
			synctest.Wait()
			delay := func() time.Duration {
				start := time.Now()
				p.awaitStall()
				return time.Since(start)
			}
			if found := delay(); found != expected {
				t.Errorf("with %d requests, the heartbeat waited %v instead of %v", requests, found, expected)
			}
			time.Sleep(time.Minute)
			if found := delay() + delay(); found != 0 {
				t.Errorf("heartbeats waited %v for a stalled pipeline", found)
			}
		})
	}
}
