//go:build integration && slow

package adoption

import (
	"strconv"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestFailedWriteIsReportedAndRetried(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		kind, resource, rules, wantErr string
		inStatus                       bool
	}{
		"the Secret is refused": {"Validating", "secrets",
			`validations: [{expression: "false", messageExpression: "'over quota: ' + string(object.data.CONNECTION_REDIS_URL)"}]`,
			"over quota", true},
		"every patch is refused": {"Validating", "deployments", `validations: [{expression: "false", message: frozen}]`, "frozen", false},
		"the release is refused": {"Validating", "deployments", `validations: [{expression: "has(object.spec.paused)", message: frozen}]`,
			"frozen", true},
		"the variables are removed": {"Mutating", "deployments",
			mutation(`op: 'remove', path: '/spec/template/spec/containers/0/env'`), "mutating admission", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := start(t)
			remove := s.installPolicy(t, c.kind, c.resource, c.rules)
			d := s.deployment(connect("redis", "db"))
			s.create(t, s.recipe("db"), d)
			wait.Until(t, "an event with the cause", func() bool { return strings.Contains(strings.Join(s.events(t, "web"), " "), c.wantErr) })
			if c.inStatus {
				d = s.awaitReason(t, d, radapp.ReasonWriteFailed)
				const encodedURL = "cmVkaXM6Ly86Zmlyc3RA" // redis://:first@
				if m := parseStatus(d).ready().Message; observe(d).pause != pausedByHold || !strings.Contains(m, c.wantErr) ||
					strings.Contains(m, encodedURL) {
					t.Errorf("want a hold that names its cause and no secret: %s", show(d))
				}
			}
			remove()
			s.awaitReady(t, d)
		})
	}
}

func TestRolloutStartsWhenTheStatusDoesNotFit(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.create(t, s.recipe("db"))
	for free, phrase := range map[int]radapp.Phrase{700: radapp.PhraseReady, 250: ""} {
		d := s.deployment(connect("redis", "db"), set("notes", strings.Repeat("x", 256<<10-free)))
		d.Name = "web-" + strconv.Itoa(free)
		s.create(t, d)
		s.awaitRolledOut(t, d)
		s.awaitDeployment(t, d, "the status that fits", func(d *appsv1.Deployment) bool { return parseStatus(d).Phrase == phrase })
		wait.Until(t, "an event", func() bool { return countReason(s.events(t, d.Name), reasonStatusTruncated) > 0 })
	}
}
