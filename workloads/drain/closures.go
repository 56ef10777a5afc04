package main

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	// The netlink groups SKNLGRP_INET_TCP_DESTROY (1) and SKNLGRP_INET6_TCP_DESTROY (3), as a bitmask.
	destroyGroups = 1<<0 | 1<<2
	// maxClosures bounds the memory between two samples. More than these are evidence enough of traffic.
	maxClosures = 4096
)

// A closure is a connection that has closed, with the number of bytes that its peer sent.
type closure struct {
	key      connKey
	received uint64
	at       time.Duration
}

// A closureFeed receives a message from the kernel for every TCP socket that is destroyed in the pod's network
// namespace, so it sees the connections that open and close between two samples. It needs no privileges.
type closureFeed struct {
	mutex      sync.Mutex
	pending    []closure
	overflowed bool
}

// watchClosures reports the connections that `wanted` selects until the process exits. `now` returns the drain's time.
func watchClosures(wanted func(conn) bool, now func() time.Duration) (*closureFeed, error) {
	socket, err := syscall.Socket(syscall.AF_NETLINK, syscall.SOCK_DGRAM|syscall.SOCK_CLOEXEC, netlinkSockDiag)
	if err != nil {
		return nil, fmt.Errorf("open netlink sock_diag: %w", err)
	}
	if err := syscall.Bind(socket, &syscall.SockaddrNetlink{Family: syscall.AF_NETLINK, Groups: destroyGroups}); err != nil {
		syscall.Close(socket)
		return nil, fmt.Errorf("subscribe to closed sockets: %w", err)
	}
	feed := &closureFeed{}
	go feed.receive(socket, wanted, now)
	return feed, nil
}

func (f *closureFeed) receive(socket int, wanted func(conn) bool, now func() time.Duration) {
	defer syscall.Close(socket)
	buffer := make([]byte, 8<<10)
	for {
		length, _, err := syscall.Recvfrom(socket, buffer, 0)
		if errors.Is(err, syscall.EINTR) {
			continue
		}
		if errors.Is(err, syscall.ENOBUFS) {
			f.add(nil)
			continue
		}
		if err != nil {
			return
		}
		messages, _ := syscall.ParseNetlinkMessage(buffer[:length])
		for _, message := range messages {
			if len(message.Data) < messageLength {
				continue
			}
			_, received, _ := tcpBytes(message.Data[messageLength:])
			if c := diagConn(message.Data); wanted(c) {
				f.add(&closure{key: c.key(), received: received, at: now()})
			}
		}
	}
}

// add records a closure, or with nil, that some were lost.
func (f *closureFeed) add(c *closure) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if c == nil || len(f.pending) >= maxClosures {
		f.overflowed = true
		return
	}
	f.pending = append(f.pending, *c)
}

// take returns the closures since the last call, and whether any were lost. A nil feed has none.
func (f *closureFeed) take() (closures []closure, overflowed bool) {
	if f == nil {
		return nil, false
	}
	f.mutex.Lock()
	defer f.mutex.Unlock()
	closures, overflowed = slices.Clone(f.pending), f.overflowed
	f.pending, f.overflowed = f.pending[:0], false
	return closures, overflowed
}
