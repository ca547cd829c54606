package preview

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/runtime/redact"
)

func TestEffectOnAResourceIsThatOfItsMostSevereChange(t *testing.T) {
	with := func(actions ...change.Action) (p RefreshPreview) {
		for _, action := range actions {
			p.Changes = append(p.Changes, change.Change{Action: action})
		}
		return p
	}
	spent := RefreshPreview{Changes: []change.Change{{Action: change.Delete, Spent: true}}}
	budget := change.Change{ID: core.KubernetesID("local", "shop", "policy", "PodDisruptionBudget", "db"), Action: change.Delete}
	for name, c := range map[string]struct {
		preview  RefreshPreview
		effect   string
		dataLoss bool
	}{
		"not refreshed":        {RefreshPreview{Skipped: "it is retained"}, arm.EffectSkip, false},
		"same inputs":          {RefreshPreview{Unchanged: true}, arm.EffectNone, false},
		"same objects":         {with(change.None), arm.EffectNone, false},
		"only outputs":         {RefreshPreview{Outputs: []string{"host"}}, arm.EffectUpdate, false},
		"new object":           {with(change.None, change.Create), arm.EffectUpdate, false},
		"changed object":       {with(change.Update), arm.EffectUpdate, false},
		"unknown over changed": {with(change.Update, change.Unknown), arm.EffectUnknown, false},
		"retained object":      {with(change.Unknown, change.Retain), arm.EffectReplace, false},
		"replaced object":      {with(change.Replace, change.Unknown), arm.EffectReplace, true},
		"finished Job":         {spent, arm.EffectUpdate, false},
		"disruption budget":    {RefreshPreview{Changes: []change.Change{budget}}, arm.EffectUpdate, false},
		"budget and more":      {RefreshPreview{Changes: []change.Change{budget, {Action: change.Delete}}}, arm.EffectReplace, true},
		"deleted object":       {with(change.Create, change.Delete), arm.EffectReplace, true},
	} {
		if got := forecast(t.Context(), c.preview); got.Effect != c.effect || got.DataLoss != c.dataLoss {
			t.Errorf("%s: effect %s with data loss %t, want %s and %t", name, got.Effect, got.DataLoss, c.effect, c.dataLoss)
		}
	}
}

func TestSummaryContainsNoSecret(t *testing.T) {
	const secret = "correct-horse-battery"
	ctx, _ := redact.With(t.Context())
	redact.Add(ctx, secret)
	got := forecast(ctx, RefreshPreview{
		Changes: []change.Change{{Address: "user[" + secret + "]", Paths: []string{"data." + secret}, Detail: "it names " + secret}},
		Outputs: []string{secret},
	})
	if text := fmt.Sprint(got); strings.Contains(text, secret) || !strings.Contains(text, "it names") {
		t.Errorf("the summary is %s, want the change without the secret", text)
	}
}

func TestSecondResourceThatCreatesAnObjectFails(t *testing.T) {
	object := func(id string, action change.Action) arm.ResourceForecast {
		return arm.ResourceForecast{Effect: arm.EffectUpdate, Objects: []arm.ObjectForecast{{ID: id, Action: string(action)}}}
	}
	resources := []arm.ResourceForecast{
		object("shared", change.Create), object("own", change.Create), object("shared", change.Update),
		object("", change.Create), object("", change.Create), object("shared", change.Create),
	}
	failCollisions(resources)
	if i := slices.IndexFunc(resources, func(r arm.ResourceForecast) bool { return r.Effect == arm.EffectFail }); i != len(resources)-1 {
		t.Errorf("the first failure is at %d, want it only at the last resource: %v", i, resources)
	}
}
