package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
)

// The name and the directory are those of kind's provisioner, so a StorageClass works in both build modes.
const (
	provisionerName = "rancher.io/local-path"
	volumesFolder   = "/var/local-path-provisioner"
	selectedNode    = "volume.kubernetes.io/selected-node"
)

const volumeTemplate = `{"metadata":{"name":%[1]q,"annotations":{"pv.kubernetes.io/provisioned-by":%[2]q,%[3]q:%[4]q}},
"spec":{"accessModes":[%[5]q],"capacity":{"storage":%[6]q},"storageClassName":%[7]q,"persistentVolumeReclaimPolicy":%[8]q,
"claimRef":{"apiVersion":"v1","kind":"PersistentVolumeClaim","namespace":%[9]q,"name":%[10]q,"uid":%[11]q},
"hostPath":{"path":%[12]q,"type":"DirectoryOrCreate"},"nodeAffinity":{"required":{"nodeSelectorTerms":[
{"matchExpressions":[{"key":"kubernetes.io/hostname","operator":"In","values":[%[4]q]}]}]}}}}`

type claim struct {
	Metadata metadata
	Spec     struct {
		AccessModes      []string
		StorageClassName string
		VolumeName       string
		Resources        struct{ Requests struct{ Storage string } }
	}
}

type volume struct {
	Metadata metadata
	Spec     struct{ PersistentVolumeReclaimPolicy string }
	Status   struct{ Phase string }
}

// provisioner manages the volumes of one node. Each is a directory on the node's disk, and has no size limit.
type provisioner struct {
	api  *apiServer
	node string
}

// provision creates the volume of an unbound claim for which the scheduler has selected this node.
func (p *provisioner) provision(c claim) error {
	if c.Spec.VolumeName != "" || c.Metadata.Annotations[selectedNode] != p.node {
		return nil
	}
	var class struct{ Provisioner, ReclaimPolicy string }
	err := p.api.call(http.MethodGet, "/apis/storage.k8s.io/v1/storageclasses/"+c.Spec.StorageClassName, nil, &class)
	if err != nil || class.Provisioner != provisionerName {
		return err
	}
	name := "pvc-" + c.Metadata.UID
	path := filepath.Join(volumesFolder, name)
	if err := os.MkdirAll(path, 0o777); err != nil {
		return err
	}
	// The kubelet does not apply fsGroup to a host path, so every user needs write access regardless of the umask.
	if err := os.Chmod(path, 0o777); err != nil {
		return err
	}
	body := fmt.Appendf(nil, volumeTemplate, name, provisionerName, selectedNode, p.node,
		c.Spec.AccessModes[0], c.Spec.Resources.Requests.Storage, c.Spec.StorageClassName, class.ReclaimPolicy,
		c.Metadata.Namespace, c.Metadata.Name, c.Metadata.UID, path)
	return p.api.call(http.MethodPost, "/api/v1/persistentvolumes", body, &volume{})
}

// reclaim deletes a volume of this node after its claim, unless its reclaim policy is Retain.
func (p *provisioner) reclaim(v volume) error {
	isReleased := v.Status.Phase == "Released" && v.Spec.PersistentVolumeReclaimPolicy == "Delete"
	if !isReleased || v.Metadata.Annotations[selectedNode] != p.node {
		return nil
	}
	if err := os.RemoveAll(filepath.Join(volumesFolder, v.Metadata.Name)); err != nil {
		return err
	}
	return p.api.call(http.MethodDelete, "/api/v1/persistentvolumes/"+v.Metadata.Name, nil, &volume{})
}
