//go:build integration && slow

package adoption

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/radapp"
)

func TestAdoptionWaitsForMissingEnvironment(t *testing.T) {
	t.Parallel()
	s := start(t)
	d := s.deployment(set(radapp.AnnotationEnabled, "true"), set(radapp.AnnotationEnvironment, "staging"))
	s.create(t, d)
	d = s.awaitReason(t, d, radapp.ReasonEnvironmentNotFound)
	if c := parseStatus(d).ready(); !strings.Contains(c.Message, "staging") || !strings.Contains(c.Message, "radial env create staging") {
		t.Errorf("message = %q, want the environment's name and the command to create it", c.Message)
	}
	if delay := s.reconcile(t, d); delay != 0 {
		t.Errorf("the controller asks the control plane again after %s, want it to wait for the environment", delay)
	}
	s.environment(t, "staging", "*")
	s.awaitReady(t, d)
	if n := countReason(s.events(t, "web"), radapp.ReasonEnvironmentNotFound); n != 1 {
		t.Errorf("%d events about the environment, want 1: %q", n, s.events(t, "web"))
	}
}

func TestAdoptionWaitsUntilEnvironmentAllowsNamespace(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.environment(t, "closed", "somewhere-else")
	d := s.deployment(set(radapp.AnnotationEnvironment, "closed"), connect("redis", "db"))
	s.create(t, s.recipe("db"), d)
	d = s.awaitReason(t, d, radapp.ReasonEnvironmentRefused)
	if observe(d).pause != pausedByHold || len(observe(d).injected) > 0 {
		t.Errorf("got pause %s and variables %v, want a hold and no variables", observe(d).pause, observe(d).injected)
	}
	s.environment(t, "closed", "somewhere-else", s.ns)
	s.awaitReady(t, d)
}
