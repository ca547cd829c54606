package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"

	"github.com/radial-project/radial/devcluster/internal/state"
	"github.com/radial-project/radial/internal/platform/atomicfile"
)

// Release is a build of Kubernetes.
type Release struct {
	// Dir is the absolute path of the directory with its kube-* programs. It is empty if they are compiled into this one.
	Dir string
	// Version is empty if the user has chosen the programs with --kubernetes-dir.
	Version string
}

// unrecordedRelease is the Kubernetes of every devcluster that did not record its release.
const unrecordedRelease = "v1.37.2"

// recordRelease stores the version of the Kubernetes that is about to run on a directory. It refuses data of a newer
// minor release, because an older API server drops the fields that it does not know.
func recordRelease(dir *state.Dir, release Release) error {
	running, err := version.ParseSemantic(release.Version)
	if err != nil {
		return nil // The user has chosen the programs, or they were built without build.sh.
	}
	stored, err := storedRelease(dir)
	if err != nil {
		return err
	}
	if stored != nil && stored.Minor() > running.Minor() {
		return fmt.Errorf("%s has the data of Kubernetes v%s, which the older v%s could damage: "+
			"use the programs of make build, or choose another directory", dir.Path(), stored, running)
	}
	if err := os.MkdirAll(dir.Data(), 0o700); err != nil {
		return err
	}
	return atomicfile.Write(dir.Release(), []byte(release.Version+"\n"), 0o600)
}

// storedRelease returns the version that last ran on a directory, or nil if the directory has no data.
func storedRelease(dir *state.Dir) (*version.Version, error) {
	text, err := os.ReadFile(dir.Release())
	if errors.Is(err, fs.ErrNotExist) {
		if entries, _ := os.ReadDir(dir.Data()); len(entries) == 0 {
			return nil, nil
		}
		return version.MustParseSemantic(unrecordedRelease), nil
	}
	if err != nil {
		return nil, err
	}
	stored, err := version.ParseSemantic(strings.TrimSpace(string(text)))
	if err != nil {
		return nil, fmt.Errorf("%s does not name a Kubernetes release: %w", dir.Release(), err)
	}
	return stored, nil
}
