package main

import (
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
)

const configFile = "/etc/cni/net.d/10-kindnet.conflist"

// Each pod gets a veth pair and an address from the node's range. iptables implements host ports.
const configTemplate = `{"cniVersion":"0.3.1","name":"kindnet","plugins":[
{"type":"ptp","ipMasq":false,"mtu":1500,"ipam":{"type":"host-local","dataDir":"/run/cni-ipam-state",
"routes":[{"dst":"0.0.0.0/0"}],"ranges":[[{"subnet":%q}]]}},
{"type":"portmap","capabilities":{"portMappings":true}}]}
`

type node struct {
	Metadata metadata
	Spec     struct{ PodCIDR string }
	Status   struct {
		Addresses []struct{ Type, Address string }
	}
}

// network maintains one node's part of an IPv4 pod network: its CNI configuration, a route to the pods of every other
// node, and masquerading. It enforces no NetworkPolicy. It runs as a DaemonSet, because a restarted node has lost its
// routes and rules.
type network struct {
	node         string
	podSubnet    string
	isConfigured bool
}

func (n *network) reconcile(node node) error {
	if node.Spec.PodCIDR == "" {
		return nil
	}
	if node.Metadata.Name == n.node {
		return n.configure(node.Spec.PodCIDR)
	}
	for _, address := range node.Status.Addresses {
		if address.Type == "InternalIP" {
			return run("ip", "route", "replace", node.Spec.PodCIDR, "via", address.Address)
		}
	}
	return nil
}

func (n *network) configure(podCIDR string) error {
	if n.isConfigured {
		return nil
	}
	if err := masquerade(podCIDR, n.podSubnet); err != nil {
		return err
	}
	temporary := filepath.Join(filepath.Dir(configFile), ".tmp-kindnet")
	if err := os.WriteFile(temporary, fmt.Appendf(nil, configTemplate, podCIDR), 0o644); err != nil {
		return err
	}
	if err := os.Rename(temporary, configFile); err != nil {
		return err
	}
	n.isConfigured = true
	log.Printf("the pod CIDR of this node is %s", podCIDR)
	return nil
}

// masquerade gives packets that leave the pod network the node's own address, so that responses reach the pod.
func masquerade(podCIDR, podSubnet string) error {
	rule := func(verb string) error {
		return run("iptables", "-w", "-t", "nat", verb, "POSTROUTING", "-s", podCIDR, "!", "-d", podSubnet,
			"-m", "addrtype", "!", "--dst-type", "LOCAL", "-j", "MASQUERADE")
	}
	if rule("--check") == nil {
		return nil
	}
	return rule("--append")
}

func run(command string, args ...string) error {
	if output, err := exec.Command(command, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %v: %w: %s", command, args, err, output)
	}
	return nil
}
