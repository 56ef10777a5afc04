package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"syscall"
	"time"
	"unsafe"
)

// Constants from linux/inet_diag.h and linux/sock_diag.h. Fields in host byte order are read with `native`; ports and
// addresses are big-endian.
const (
	netlinkSockDiag  = 4
	sockDiagByFamily = 20
	inetDiagInfo     = 2 // attribute with struct tcp_info

	requestLength = 56 // struct inet_diag_req_v2
	messageLength = 72 // struct inet_diag_msg

	// Offsets in struct tcp_info, fixed since Linux 4.1.
	tcpInfoBytesAcked    = 120
	tcpInfoBytesReceived = 128

	// If the kernel does not respond within this time, netlink is treated as unavailable.
	diagTimeout = 2 * time.Second
)

var native = binary.NativeEndian

// diag queries the kernel for sockets over netlink sock_diag. It needs no privileges, because any process may list the
// sockets of its own network namespace.
type diag struct {
	socket   int
	sequence uint32
	buffer   []byte
}

func openDiag() (*diag, error) {
	socket, err := syscall.Socket(syscall.AF_NETLINK, syscall.SOCK_DGRAM|syscall.SOCK_CLOEXEC, netlinkSockDiag)
	if err != nil {
		return nil, fmt.Errorf("open netlink sock_diag: %w", err)
	}
	timeout := syscall.NsecToTimeval(diagTimeout.Nanoseconds())
	if err := syscall.SetsockoptTimeval(socket, syscall.SOL_SOCKET, syscall.SO_RCVTIMEO, &timeout); err != nil {
		syscall.Close(socket)
		return nil, fmt.Errorf("set netlink timeout: %w", err)
	}
	return &diag{socket: socket, buffer: make([]byte, 32<<10)}, nil
}

func (d *diag) close() { syscall.Close(d.socket) }

func (d *diag) name() string { return "netlink" }

// sample requests all ports and filters them in user space, because a kernel-side filter would save copying only if
// most connections were on other ports.
func (d *diag) sample(ports []uint16) ([]conn, error) {
	var found []conn
	err := d.each(countedStates, func(socket []byte) {
		if c, ok := parseDiag(socket); ok && hasPort(ports, c.local.Port()) {
			found = append(found, c)
		}
	})
	return found, err
}

// listening is cheap because the kernel keeps listening sockets in a separate table.
func (d *diag) listening() ([]uint16, error) {
	var found []uint16
	err := d.each(1<<stateListen, func(socket []byte) {
		if len(socket) >= messageLength && socket[1] == stateListen {
			found = append(found, binary.BigEndian.Uint16(socket[4:]))
		}
	})
	return found, err
}

// each calls visit for every IPv4 and IPv6 socket whose state is in the states bitmask.
func (d *diag) each(states uint32, visit func(socket []byte)) error {
	if err := d.dump(syscall.AF_INET, states, visit); err != nil {
		return err
	}
	return d.dump(syscall.AF_INET6, states, visit)
}

func (d *diag) dump(family uint8, states uint32, visit func(socket []byte)) error {
	d.sequence++
	if err := d.send(d.request(family, syscall.NLM_F_DUMP, states)); err != nil {
		return err
	}
	for {
		messages, err := d.receive()
		if err != nil {
			return err
		}
		for _, message := range messages {
			switch message.Header.Type {
			case syscall.NLMSG_DONE:
				return nil
			case syscall.NLMSG_ERROR:
				return diagError(message.Data)
			}
			visit(message.Data)
		}
	}
}

// stillOpen returns how many of the connections are still open, querying each one individually. A dump walks the
// machine's whole hash table and takes milliseconds, whereas a single query takes microseconds.
func (d *diag) stillOpen(keys []connKey) (int, error) {
	count := 0
	for _, key := range keys {
		open, err := d.isOpen(key)
		if err != nil {
			return 0, err
		}
		if open {
			count++
		}
	}
	return count, nil
}

func (d *diag) isOpen(key connKey) (bool, error) {
	d.sequence++
	family := uint8(syscall.AF_INET6)
	if key.local.Addr().Is4() {
		family = syscall.AF_INET
	}
	message := d.request(family, 0, countedStates)
	id := message[syscall.NLMSG_HDRLEN+8:] // struct inet_diag_sockid
	binary.BigEndian.PutUint16(id[0:], key.local.Port())
	binary.BigEndian.PutUint16(id[2:], key.remote.Port())
	copy(id[4:20], key.local.Addr().AsSlice())
	copy(id[20:36], key.remote.Addr().AsSlice())
	native.PutUint64(id[40:], ^uint64(0)) // any cookie
	if err := d.send(message); err != nil {
		return false, err
	}
	for {
		messages, err := d.receive()
		if err != nil {
			return false, err
		}
		for _, response := range messages {
			if response.Header.Type == syscall.NLMSG_ERROR {
				err := diagError(response.Data)
				if errors.Is(err, syscall.ENOENT) {
					err = nil
				}
				return false, err
			}
			_, open := parseDiag(response.Data)
			return open, nil
		}
	}
}

func (d *diag) send(message []byte) error {
	if err := syscall.Sendto(d.socket, message, 0, &syscall.SockaddrNetlink{Family: syscall.AF_NETLINK}); err != nil {
		return fmt.Errorf("send netlink sock_diag request: %w", err)
	}
	return nil
}

// receive reads one datagram and returns the messages that respond to the latest request. It discards responses to
// earlier requests that timed out.
func (d *diag) receive() ([]syscall.NetlinkMessage, error) {
	for {
		length, _, err := syscall.Recvfrom(d.socket, d.buffer, 0)
		if errors.Is(err, syscall.EINTR) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("read netlink sock_diag: %w", err)
		}
		messages, err := syscall.ParseNetlinkMessage(d.buffer[:length])
		if err != nil {
			return nil, fmt.Errorf("parse netlink message: %w", err)
		}
		return slices.DeleteFunc(messages, func(m syscall.NetlinkMessage) bool { return m.Header.Seq != d.sequence }), nil
	}
}

const countedStates = 1<<stateEstablished | 1<<stateSynReceived | 1<<stateFinWait1 | 1<<stateCloseWait | 1<<stateLastAck

func (d *diag) request(family uint8, flags uint16, states uint32) []byte {
	message := make([]byte, syscall.NLMSG_HDRLEN+requestLength)
	native.PutUint32(message[0:], uint32(len(message)))
	native.PutUint16(message[4:], sockDiagByFamily)
	native.PutUint16(message[6:], syscall.NLM_F_REQUEST|flags)
	native.PutUint32(message[8:], d.sequence)
	body := message[syscall.NLMSG_HDRLEN:]
	body[0] = family
	body[1] = syscall.IPPROTO_TCP
	body[2] = 1 << (inetDiagInfo - 1)
	native.PutUint32(body[4:], states)
	return message
}

func diagError(data []byte) error {
	if len(data) < 4 {
		return errors.New("netlink sock_diag: truncated error message")
	}
	return fmt.Errorf("netlink sock_diag: %w", syscall.Errno(-int32(native.Uint32(data))))
}

// parseDiag reads one struct inet_diag_msg with its attributes. It returns false unless the socket is a connection that
// would be interrupted if the app exited.
func parseDiag(data []byte) (conn, bool) {
	if len(data) < messageLength {
		return conn{}, false
	}
	queued := native.Uint32(data[60:]) // idiag_wqueue
	if !counted(data[1], queued) {
		return conn{}, false
	}
	c := diagConn(data)
	acked, received, measured := tcpBytes(data[messageLength:])
	c.bytes, c.measured = acked+received, measured
	return c, true
}

// diagConn reads the state and the addresses from a struct inet_diag_msg.
func diagConn(data []byte) conn {
	family := data[0]
	return conn{
		state:  data[1],
		local:  plain(diagAddress(family, data[8:24]), binary.BigEndian.Uint16(data[4:])),
		remote: plain(diagAddress(family, data[24:40]), binary.BigEndian.Uint16(data[6:])),
	}
}

func diagAddress(family uint8, raw []byte) netip.Addr {
	if family == syscall.AF_INET {
		return netip.AddrFrom4([4]byte(raw[:4]))
	}
	return netip.AddrFrom16([16]byte(raw[:16]))
}

// tcpBytes returns the bytes acknowledged and received, from the tcp_info attribute. Sockets that have not completed
// the handshake have no such attribute.
func tcpBytes(attributes []byte) (acked, received uint64, ok bool) {
	const header = int(unsafe.Sizeof(syscall.RtAttr{}))
	for len(attributes) >= header {
		length := int(native.Uint16(attributes))
		if length < header || length > len(attributes) {
			return 0, 0, false
		}
		info := attributes[header:length]
		if native.Uint16(attributes[2:]) == inetDiagInfo && len(info) >= tcpInfoBytesReceived+8 {
			return native.Uint64(info[tcpInfoBytesAcked:]), native.Uint64(info[tcpInfoBytesReceived:]), true
		}
		attributes = attributes[min((length+3)&^3, len(attributes)):]
	}
	return 0, 0, false
}
