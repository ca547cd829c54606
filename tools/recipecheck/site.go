package main

import (
	"context"
	_ "embed"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/api/arm"
)

// anyEnvironment lets a command change the site although radial env switch has selected another environment.
const anyEnvironment = "--all-environments"

// site is where the test runs: a namespace, and an environment and a resource group of the same name.
type site struct {
	radialPath, context, name string
	// serverEnv has the variable that selects the server, if that would otherwise follow a change of the current context.
	serverEnv []string

	// earlierVolumes are the volumes that existed before the test, which it never deletes.
	earlierVolumes []corev1.PersistentVolume
	// ownsNamespace and ownsEnvironment say what the test has created.
	ownsNamespace, ownsEnvironment bool
}

// check changes nothing. It refuses the server of another cluster, and a name that anything has.
func (s *site) check(ctx context.Context) error {
	if len(validation.IsDNS1123Label(s.name)) > 0 {
		return fmt.Errorf("%q is not a valid namespace", s.name)
	}
	if err := s.pinServer(ctx); err != nil {
		return err
	}
	if err := s.checkServer(ctx); err != nil {
		return err
	}

	taken, err := s.existing(ctx)
	if err != nil {
		return err
	}
	if len(taken) > 0 {
		return fmt.Errorf("the name is taken by %s: choose another with NAMESPACE=NAME", strings.Join(taken, ", "))
	}
	return nil
}

// pinServer keeps a radial login or a radial context use in another terminal from redirecting the test.
func (s *site) pinServer(ctx context.Context) error {
	if os.Getenv("RADIAL_SERVER")+os.Getenv("RADIAL_CONTEXT")+os.Getenv("RADIAL_DIR") != "" {
		return nil
	}
	var contexts []struct {
		Name    string
		Current bool
	}
	if err := s.radial("context", "list").decode(ctx, &contexts); err != nil {
		return err
	}
	for _, c := range contexts {
		if c.Current {
			s.serverEnv = []string{"RADIAL_CONTEXT=" + c.Name}
			return nil
		}
	}

	home, err := os.UserHomeDir()
	s.serverEnv = []string{"RADIAL_DIR=" + filepath.Join(home, ".radial")}
	return err
}

//go:embed probe.bicep
var probe []byte

// checkServer compares the UID of the namespace kube-system, as the context and as the server read it.
func (s *site) checkServer(ctx context.Context) error {
	var system corev1.Namespace
	if err := s.kubectl("get", "namespace", "kube-system").decode(ctx, &system); err != nil {
		return err
	}

	dir, err := os.MkdirTemp("", "recipecheck")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	file := filepath.Join(dir, "probe.bicep")
	if err := os.WriteFile(file, probe, 0o600); err != nil {
		return err
	}

	preview, err := s.radial("deploy", file, "--what-if", "--group=default", "--output=json").output(ctx)
	if err != nil {
		return fmt.Errorf("cannot tell in which cluster Radial's server runs: %w", err)
	}
	if !strings.Contains(preview, string(system.UID)) {
		return fmt.Errorf("radial is signed in to the server of another cluster than %s: select that cluster's server with "+
			"radial context use or RADIAL_CONTEXT", s.context)
	}
	return nil
}

// existing describes all that has the site's name, or is left from a namespace of that name.
func (s *site) existing(ctx context.Context) (taken []string, err error) {
	namespace, err := s.kubectl("get", "namespace", s.name, "--ignore-not-found", "--output=name").output(ctx)
	if err != nil {
		return nil, err
	}
	if namespace != "" {
		taken = append(taken, "the namespace "+s.name)
	}

	for _, kind := range []struct{ noun, title string }{{"env", "environment"}, {"group", "resource group"}} {
		var all []struct{ Name string }
		if err := s.radial(kind.noun, "list").decode(ctx, &all); err != nil {
			return nil, err
		}
		for _, one := range all {
			if strings.EqualFold(one.Name, s.name) {
				taken = append(taken, "the "+kind.title+" "+one.Name)
			}
		}
	}

	entries, err := s.recoveryEntries(ctx)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		taken = append(taken, "the entry "+e.Name+" of radial recovery list")
	}

	if s.earlierVolumes, err = s.volumes(ctx); err != nil {
		return nil, err
	}
	for _, v := range s.earlierVolumes {
		if s.hasClaimed(v) {
			taken = append(taken, "the claim of the volume "+v.Name)
		}
	}
	return taken, nil
}

func (s *site) recoveryEntries(ctx context.Context) (entries []arm.DeletedResource, err error) {
	err = s.radial("recovery", "list", "--namespace="+s.name).decode(ctx, &entries)
	return entries, err
}

func (s *site) volumes(ctx context.Context) ([]corev1.PersistentVolume, error) {
	var list corev1.PersistentVolumeList
	err := s.kubectl("get", "persistentvolumes").decode(ctx, &list)
	return list.Items, err
}

func (s *site) hasClaimed(v corev1.PersistentVolume) bool {
	return v.Spec.ClaimRef != nil && v.Spec.ClaimRef.Namespace == s.name
}

// create begins with the namespace, which only one of two simultaneous tests gets.
func (s *site) create(ctx context.Context) error {
	log.Printf("Creating the namespace and the environment %s in %s.", s.name, s.context)
	ctx = context.WithoutCancel(ctx) // The test must learn what it has created.
	if err := s.kubectl("create", "namespace", s.name).run(ctx); err != nil {
		return err
	}
	s.ownsNamespace = true

	var environment struct{ Created bool }
	create := s.radialInCluster("env", "create", s.name, "--namespace="+s.name, "--default-group="+s.name, anyEnvironment)
	if err := create.decode(ctx, &environment); err != nil {
		return err
	}
	if !environment.Created {
		return fmt.Errorf("somebody has just created the environment %s", s.name)
	}
	s.ownsEnvironment = true
	return nil
}

// remove deletes what create and the trials have made.
func (s *site) remove(ctx context.Context) error {
	if !s.ownsNamespace {
		return nil
	}

	log.Printf("Removing %s and its volumes.", s.name)
	if err := s.deleteDatabases(ctx); err != nil {
		return err
	}
	if err := s.kubectl("delete", "namespace", s.name, waitFlag).run(ctx); err != nil {
		return err
	}
	if err := s.deleteVolumes(ctx); err != nil {
		return err
	}

	if !s.ownsEnvironment {
		return nil
	}
	return runAll(ctx,
		s.radial("env", "delete", s.name, "--yes", anyEnvironment), s.radial("group", "delete", s.name, "--yes", anyEnvironment))
}

// deleteDatabases frees the nodes. The pods of Jobs would keep the PVC of the backups.
func (s *site) deleteDatabases(ctx context.Context) error {
	return runAll(ctx,
		s.kubectl("delete", "jobs", "--all", "--cascade=foreground", waitFlag),
		s.kubectl("delete", "recipes.radapp.io", "--all", waitFlag))
}

// deleteVolumes deletes the volumes that Radial or their StorageClass has kept. One that an administrator had prepared stays.
func (s *site) deleteVolumes(ctx context.Context) error {
	entries, err := s.recoveryEntries(ctx)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := s.radial("recovery", "purge", e.Name, "--yes", anyEnvironment).run(ctx); err != nil {
			return err
		}
	}

	volumes, err := s.volumes(ctx)
	if err != nil {
		return err
	}
	for _, v := range volumes {
		if !s.hasClaimed(v) {
			continue
		}
		if slices.ContainsFunc(s.earlierVolumes, func(earlier corev1.PersistentVolume) bool { return earlier.Name == v.Name }) {
			log.Printf("The volume %s existed before the test, so its own reclaim policy applies.", v.Name)
			continue
		}

		if v.Spec.PersistentVolumeReclaimPolicy != corev1.PersistentVolumeReclaimDelete {
			patch := s.kubectl("patch", "persistentvolume", v.Name, `--patch={"spec": {"persistentVolumeReclaimPolicy": "Delete"}}`)
			if err := patch.run(ctx); err != nil {
				return err
			}
		}
		if err := s.kubectl("wait", "persistentvolume", v.Name, "--for=delete", waitFlag).run(ctx); err != nil {
			return err
		}
	}
	return nil
}
