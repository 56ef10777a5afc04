// Command agent provides the pod network and the volumes of the cluster that is built without a registry. It stands in
// for kindnetd and local-path-provisioner, which no distribution packages. It uses only the standard library, because
// compiling the Kubernetes client takes minutes.
package main

import (
	"log"
	"os"
)

func main() {
	api, err := inCluster()
	if err != nil {
		log.Fatal(err)
	}
	node := os.Getenv("NODE_NAME")
	switch os.Args[len(os.Args)-1] {
	case "network":
		n := &network{node: node, podSubnet: os.Getenv("POD_SUBNET")}
		watch(api, "/api/v1/nodes", n.reconcile)
	case "volumes":
		p := &provisioner{api: api, node: node}
		go watch(api, "/api/v1/persistentvolumes", p.reclaim)
		watch(api, "/api/v1/persistentvolumeclaims", p.provision)
	default:
		log.Fatal("usage: agent network|volumes")
	}
}
