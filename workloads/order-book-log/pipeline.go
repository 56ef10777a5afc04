package main

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// pipelineGap exceeds the interval between the requests of a healthy pipeline, which also sends while the log is idle.
	pipelineGap = 2*commitTimeout + 10*time.Millisecond
	// maxHeartbeatDelay keeps followerLags current, which reads the responses to heartbeats.
	maxHeartbeatDelay = 400 * time.Millisecond
)

// AppendEntriesPipeline implements raft.Transport.
func (t transport) AppendEntriesPipeline(id raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := t.NetworkTransport.AppendEntriesPipeline(id, to)
	if err != nil {
		return nil, err
	}
	p := newPipeline(inner)
	p.unregister = func() { t.pipelines.CompareAndDelete(id, p) }
	t.pipelines.Store(id, p)
	return p, nil
}

// delayHeartbeat delays a heartbeat for as long as the follower receives the requests of a pipeline, which count as contact too.
// It returns at once for other requests, which have a previous entry or are sent without a pipeline.
func (t transport) delayHeartbeat(id raft.ServerID, request *raft.AppendEntriesRequest) {
	if found, exists := t.pipelines.Load(id); exists && request.PrevLogEntry == 0 {
		found.(*pipeline).awaitStall()
	}
}

// pipeline shuts down when the follower rejects entries. The library stops reading responses at that point, but may
// keep sending and would block forever. The follower would then receive heartbeats but no more entries
// (hashicorp/raft#612).
type pipeline struct {
	raft.AppendPipeline
	last, beforeLast raft.AppendFuture
	// stalled fires when nothing has been sent for pipelineGap, because the follower or its disk is slow.
	stalled    *time.Timer
	lastSent   atomic.Pointer[time.Time]
	unregister func()
}

func newPipeline(inner raft.AppendPipeline) *pipeline {
	return &pipeline{AppendPipeline: inner, stalled: time.NewTimer(0)}
}

// AppendEntries implements raft.AppendPipeline. At most two requests are in flight, so the second-to-last one already
// has its response.
func (p *pipeline) AppendEntries(request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if sent := p.beforeLast; sent != nil && (sent.Error() != nil || !sent.Response().Success) {
		return nil, raft.ErrPipelineShutdown
	}
	// This call returns only after the response to the last request.
	sent, err := p.AppendPipeline.AppendEntries(request, response)
	p.lastSent.Store(new(time.Now()))
	p.stalled.Reset(pipelineGap)
	p.beforeLast, p.last = p.last, sent
	return sent, err
}

// Close implements raft.AppendPipeline.
func (p *pipeline) Close() error {
	p.unregister()
	return p.AppendPipeline.Close()
}

// awaitStall returns when the pipeline has sent nothing for pipelineGap, or after maxHeartbeatDelay.
func (p *pipeline) awaitStall() {
	if sent := p.lastSent.Load(); sent == nil || time.Since(*sent) >= pipelineGap {
		return
	}
	select {
	case <-p.stalled.C:
	case <-time.After(maxHeartbeatDelay):
	}
}
