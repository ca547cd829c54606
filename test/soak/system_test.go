//go:build integration && slow

package soak

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/test/promises"
	"github.com/radial-project/radial/test/replicated"
)

const apiVersion = "2023-10-01-preview"

// system is the installation under test.
type system struct {
	*promises.Suite
	t *testing.T
	// survivor is the replica that is never killed or frozen.
	survivor *replicated.Program
	kube     kube.Client
	// temp is the temporary directory of all servers.
	temp   string
	faults map[string]int
}

func startSystem(t *testing.T) *system {
	// The users of the sandbox cannot pass through the directories of t.TempDir.
	temp, err := os.MkdirTemp("", "soak")
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(temp) })
	must(t, os.Chmod(temp, 0o711))
	s := &system{t: t, temp: temp, faults: map[string]int{}, Suite: promises.Start(t, promises.Options{
		Replicas: 3, Terraform: true, Patience: patience,
		Env: []string{"TMPDIR=" + temp, "GODEBUG=memprofilerate=32768"}, Flags: []string{"--pprof"},
	})}
	s.survivor = s.Replicas()[0]
	config := rest.CopyConfig(s.Cluster.Config)
	config.WarningHandler = rest.NoWarnings{}
	log.SetLogger(logr.Discard())
	s.kube, err = kube.New(config, kube.Options{})
	must(t, err)
	return s
}

// user is a caller of the API.
type user struct {
	*client.Client
	name      string
	transport http.RoundTripper
}

// at returns the user as a client of an address.
func (u user) at(url string) user {
	u.Client = client.New(url, client.Options{Transport: u.transport, Timeout: patience})
	return u
}

// facts describe rows, objects or resources by their names.
type facts map[string]string

// equal returns an error that lists how the facts differ from the wanted ones.
func (f facts) equal(want facts) error {
	var found []string
	for key, value := range want {
		if got, ok := f[key]; !ok {
			found = append(found, key+" is missing")
		} else if got != value {
			found = append(found, fmt.Sprintf("%s is %q, want %q", key, got, value))
		}
	}
	for key, value := range f {
		if _, ok := want[key]; !ok {
			found = append(found, fmt.Sprintf("%s (%s) should not exist", key, value))
		}
	}
	if slices.Sort(found); len(found) > 0 {
		return errors.New(strings.Join(found, "; "))
	}
	return nil
}
