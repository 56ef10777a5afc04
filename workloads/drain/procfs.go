package main

import (
	"bufio"
	"encoding/hex"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// procfs is a sampler that reads /proc/net/tcp and tcp6, for sandboxes that block netlink. It has no byte counters.
type procfs struct{ root string }

func (procfs) name() string { return "procfs" }

func (p procfs) sample(ports []uint16) ([]conn, error) {
	var found []conn
	err := p.each(func(c conn, queued uint32) {
		if counted(c.state, queued) && hasPort(ports, c.local.Port()) {
			found = append(found, c)
		}
	})
	return found, err
}

func (p procfs) listening() ([]uint16, error) {
	var found []uint16
	err := p.each(func(c conn, _ uint32) {
		if c.state == stateListen {
			found = append(found, c.local.Port())
		}
	})
	return found, err
}

// each calls visit for every IPv4 and IPv6 socket. A kernel without IPv6 has no second table.
func (p procfs) each(visit func(c conn, queued uint32)) error {
	if err := eachSocket(filepath.Join(p.root, "tcp"), visit); err != nil {
		return err
	}
	if err := eachSocket(filepath.Join(p.root, "tcp6"), visit); !os.IsNotExist(err) {
		return err
	}
	return nil
}

// eachSocket calls visit for every socket in a procfs table, with the number of bytes in its send queue.
func eachSocket(path string, visit func(c conn, queued uint32)) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Scan() // column titles
	for lines.Scan() {
		c, queued, err := parseLine(lines.Text())
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		visit(c, queued)
	}
	return lines.Err()
}

// parseLine parses a table row of the form "sl local remote st tx_queue:rx_queue …".
func parseLine(line string) (conn, uint32, error) {
	fields := strings.Fields(line)
	if len(fields) < 5 {
		return conn{}, 0, fmt.Errorf("too few fields in line %q", line)
	}
	state, err := strconv.ParseUint(fields[3], 16, 8)
	if err != nil {
		return conn{}, 0, fmt.Errorf("invalid socket state in %q: %w", line, err)
	}
	transmit, _, _ := strings.Cut(fields[4], ":")
	queued, err := strconv.ParseUint(transmit, 16, 32)
	if err != nil {
		return conn{}, 0, fmt.Errorf("invalid send queue size in %q: %w", line, err)
	}
	c := conn{state: uint8(state)}
	if c.local, err = parseAddress(fields[1]); err != nil {
		return conn{}, 0, err
	}
	if c.remote, err = parseAddress(fields[2]); err != nil {
		return conn{}, 0, err
	}
	return c, uint32(queued), nil
}

// parseAddress parses a hex address and port such as "0100007F:1F90". Each 32-bit word of the address is in host byte
// order.
func parseAddress(text string) (netip.AddrPort, error) {
	word, port, _ := strings.Cut(text, ":")
	raw, err := hex.DecodeString(word)
	if err != nil || (len(raw) != 4 && len(raw) != 16) {
		return netip.AddrPort{}, fmt.Errorf("invalid address %q", text)
	}
	number, err := strconv.ParseUint(port, 16, 16)
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("invalid port in %q: %w", text, err)
	}
	if native.Uint16([]byte{1, 0}) == 1 { // little-endian machine
		for i := 0; i < len(raw); i += 4 {
			slices.Reverse(raw[i : i+4])
		}
	}
	address, _ := netip.AddrFromSlice(raw)
	return plain(address, uint16(number)), nil
}
