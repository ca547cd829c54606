package realnode

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const containerLogs = "var/log/containers"

// fixedDirs are the directories that kubelet and containerd write to regardless of their configuration. Each
// maps to an entry that only a regular installation of that program creates.
var fixedDirs = map[string]string{"var/lib/kubelet": "pods", "run/containerd": "containerd.sock"}

func isMissing(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, os.ErrNotExist)
}

// missingDirs lists the fixedDirs that do not exist below root.
func missingDirs(root string) (dirs []string) {
	for dir := range fixedDirs {
		if isMissing(filepath.Join(root, dir)) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// removeLeftovers removes, below root, the links to the node's logs and the directories that the node created. A
// directory that another kubelet or containerd has begun to use stays.
func (r restoreRecord) removeLeftovers(root string) error {
	var errs []error
	for dir, foreign := range fixedDirs {
		if slices.Contains(r.MissingDirs, dir) && isMissing(filepath.Join(root, dir, foreign)) {
			errs = append(errs, os.RemoveAll(filepath.Join(root, dir)))
		}
	}
	links, err := filepath.Glob(filepath.Join(root, containerLogs, "*.log"))
	for _, link := range links {
		if target, _ := os.Readlink(link); r.Data != "" && strings.HasPrefix(target, r.Data+"/") {
			errs = append(errs, os.Remove(link))
		}
	}
	return errors.Join(append(errs, err)...)
}
