package main

import (
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"
	"unsafe"
)

// wakeLimit is how long the agent tries to make the main process run, so that the kernel applies its CPU limit.
const wakeLimit = 3 * time.Second

// enforceGrace kills the app once `end` has passed, unless it has exited. The kubelet would wait for the rest of the
// pod's grace period, which includes the unused part of the drain deadline and cannot be shortened. If `keepsClients` is
// set, an app that still has client connections gets that time.
func enforceGrace(o observeOptions, end time.Time, keepsClients bool) error {
	sockets, own := openSampler(), ownAddresses()
	for ; ; time.Sleep(pollInterval) {
		if exiting, err := o.app.isExiting(); err != nil || exiting {
			return err
		}
		if time.Now().Before(end) {
			continue
		}
		conns, err := sampleClients(sockets, o.ports, own)
		if err != nil {
			return err
		}
		if len(conns) == 0 || !keepsClients {
			o.app.kill(o.ports, own)
			return nil
		}
	}
}

// isOwnContainer reports whether the process runs in the agent's container. With hostPID or a shared process namespace,
// PID 1 is not the app, and the app does not ignore signals that it has no handler for.
func (p process) isOwnContainer() bool {
	own, ownErr := os.Readlink(filepath.Join(p.root, "self/ns/mnt"))
	other, otherErr := os.Readlink(filepath.Join(p.root, strconv.Itoa(p.id), "ns/mnt"))
	return ownErr == nil && otherErr == nil && own == other
}

// kill terminates the process and its descendants as SIGKILL from the kubelet would. If that fails, the kubelet still does.
func (p process) kill(ports []uint16, own []netip.Addr) {
	for _, id := range append(p.descendants(), p.id) {
		if id != os.Getpid() {
			_ = syscall.Kill(id, syscall.SIGKILL)
		}
	}
	// PID 1 is immune to signals from its own namespace, but not to the kernel's SIGKILL for exceeding RLIMIT_CPU. The
	// kernel checks that limit only while the process runs, which accepting connections makes it do.
	var noCPU syscall.Rlimit
	if _, _, errno := syscall.RawSyscall6(syscall.SYS_PRLIMIT64, uintptr(p.id), syscall.RLIMIT_CPU, uintptr(unsafe.Pointer(&noCPU)), 0, 0, 0); errno != 0 {
		return
	}
	for end := time.Now().Add(wakeLimit); time.Now().Before(end); time.Sleep(time.Millisecond) {
		if exiting, err := p.isExiting(); err != nil || exiting {
			return
		}
		for _, port := range ports {
			wake(own, port)
		}
	}
}

// wake connects to the port at the first of the pod's own addresses that accepts.
func wake(own []netip.Addr, port uint16) {
	for _, address := range own {
		if peer, err := net.DialTimeout("tcp", netip.AddrPortFrom(address, port).String(), pollInterval); err == nil {
			_ = peer.Close()
			return
		}
	}
}

func (p process) descendants() []int {
	children := map[int][]int{}
	entries, _ := os.ReadDir(p.root)
	for _, entry := range entries {
		id, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		stat, _ := os.ReadFile(filepath.Join(p.root, entry.Name(), "stat"))
		if fields := statFields(string(stat)); len(fields) > 1 {
			parent, _ := strconv.Atoi(fields[1])
			children[parent] = append(children[parent], id)
		}
	}
	found := slices.Clone(children[p.id])
	for index := 0; index < len(found); index++ {
		found = append(found, children[found[index]]...)
	}
	return found
}
