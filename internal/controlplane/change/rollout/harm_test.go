package rollout

import (
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

func TestAnUpgradeChangesOnlyWhatRestartsNothing(t *testing.T) {
	object := func(action, group, kind string, paths ...string) arm.ResourceForecast {
		id := core.KubernetesID("local", "shop", group, kind, "db").String()
		return arm.ResourceForecast{Effect: arm.EffectUpdate, Objects: []arm.ObjectForecast{{ID: id, Action: action, Paths: paths}}}
	}
	inCloud := func(action string) arm.ResourceForecast {
		return arm.ResourceForecast{Effect: arm.EffectUpdate, Objects: []arm.ObjectForecast{{Address: "aws_db_instance.db", Action: action}}}
	}

	for name, c := range map[string]struct {
		forecast arm.ResourceForecast
		want     string
	}{
		"nothing":                  {forecast: arm.ResourceForecast{Effect: arm.EffectNone}},
		"new scripts":              {forecast: object("Create", "", "ConfigMap")},
		"the pod of a backup":      {forecast: object("Update", "batch", "CronJob", "spec.jobTemplate.spec.template.spec.containers.0.command")},
		"the retention of PVCs":    {forecast: object("Update", "apps", "StatefulSet", "spec.persistentVolumeClaimRetentionPolicy.whenScaled")},
		"an operator's annotation": {forecast: object("Update", "postgresql.cnpg.io", "Cluster", "metadata.annotations.a")},
		"an equal cloud resource":  {forecast: inCloud("NoChange")},

		"a pod template":      {object("Update", "apps", "StatefulSet", "metadata.labels.a", "spec.template.spec.containers.0.env"), "restart"},
		"a pod's annotation":  {object("Update", "apps", "Deployment", "spec.template.metadata.annotations.a"), "restart"},
		"a stopped server":    {object("Update", "apps", "StatefulSet", "spec.replicas"), "number of pods"},
		"a missing server":    {object("Create", "apps", "StatefulSet"), "StatefulSet would change"},
		"an operator's spec":  {object("Update", "postgresql.cnpg.io", "Cluster", "spec.imageName"), "Cluster would change"},
		"a deletion":          {object("Delete", "", "ConfigMap"), "deleted"},
		"a cloud resource":    {inCloud("Update"), "outside the cluster"},
		"connection data":     {arm.ResourceForecast{Effect: arm.EffectUpdate, Outputs: []string{"url"}}, "clients"},
		"a switch of data":    {arm.ResourceForecast{Effect: arm.EffectReplace}, "replaced"},
		"an unknown effect":   {arm.ResourceForecast{Effect: arm.EffectUnknown, Reason: "secret"}, "cannot be predicted"},
		"a predicted failure": {arm.ResourceForecast{Effect: arm.EffectFail, Reason: "secret"}, "would fail"},
		"a retained resource": {arm.ResourceForecast{Effect: arm.EffectSkip, Reason: "secret"}, "cannot be refreshed"},
	} {
		if got := harmOf(c.forecast); (got == "") != (c.want == "") || !strings.Contains(got, c.want) || strings.Contains(got, "secret") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAnUpgradeStartsUnlessAPersonOrALaterServerHasDecided(t *testing.T) {
	started := time.Now()
	for name, c := range map[string]struct {
		state, from, to string
		since           time.Duration
		want            bool
	}{
		"the first rollout":                  {want: true},
		"after an earlier upgrade":           {state: arm.RolloutSucceeded, from: "1", to: "2", want: true},
		"for kept resources":                 {state: arm.RolloutSucceeded, from: "own", to: "own", since: time.Minute, want: true},
		"after the undo of another":          {state: arm.RolloutUndone, from: "1", to: "2", want: true},
		"after a return to this release":     {state: arm.RolloutSucceeded, from: "own", to: "4", since: -time.Minute, want: true},
		"beside a server of a later release": {state: arm.RolloutSucceeded, from: "own", to: "4", since: time.Minute},
		"after its undo":                     {state: arm.RolloutUndone, from: "2", to: "own"},
		"while one has stopped":              {state: arm.RolloutStopped, from: "1", to: "2"},
		"during an undo":                     {state: arm.RolloutUndoing, from: "1", to: "2"},
	} {
		last := inState(c.state)
		last.From, last.To = c.from, c.to
		last.IsUpgrade, last.Started = c.state != "", started.Add(c.since)
		if got := mayUpgrade(last, "own", started); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
