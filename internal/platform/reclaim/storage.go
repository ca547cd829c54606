package reclaim

import (
	"cmp"
	"path"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core"
)

// Some provisioners name a volume's folder after its claim. A kept volume and its successor then have the same files, and deleting
// either of them deletes the data of both.

// storageOf returns the place of a volume's data as a path that ends with a slash, or "". It ignores the node of a folder, because
// nodes can mount the same disk: at worst, a purge waits without need.
func storageOf(volume map[string]any) string {
	field := func(source, name string) string { return core.StringAt(volume, "spec", source, name) }
	join := func(parts ...string) string { return path.Join(parts...) + "/" }

	attributes := map[string]string{}
	given, _, _ := unstructured.NestedStringMap(volume, "spec", "csi", "volumeAttributes")
	for name, value := range given {
		attributes[strings.ToLower(name)] = value
	}

	switch folder := cmp.Or(field("hostPath", "path"), field("local", "path")); {
	case folder != "":
		return join("node", folder)
	case field("nfs", "path") != "":
		return join("share", field("nfs", "server"), field("nfs", "path"))
	case attributes["subdir"] != "": // The drivers for NFS and SMB give each volume its own handle, also for the same folder.
		return join("share", attributes["server"], cmp.Or(attributes["share"], attributes["source"]), attributes["subdir"])
	case field("csi", "volumeHandle") != "":
		return join("csi", field("csi", "driver"), field("csi", "volumeHandle"))
	}
	return ""
}

// SharedWith returns the name of a volume of the same cluster whose data would be deleted with that of v, or "" if there is none.
// A volume whose own purge is due does not count, so volumes with the same storage go together.
func (v Volume) SharedWith(cluster []Volume) string {
	if v.Storage == "" || !v.Expires() {
		return ""
	}

	for i := range cluster {
		other := &cluster[i]
		if other.Name == v.Name || !strings.HasPrefix(other.Storage, v.Storage) {
			continue
		}

		awaitsPurge := other.Marks.Due && other.Recoverable() && other.Expires() && other.Marks.Hold == ""
		if !awaitsPurge && !other.Reclaimed {
			return other.Name
		}
	}
	return ""
}
