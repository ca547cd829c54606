package adoption

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
)

func TestRecipeLacksAChangeOnlyWhileHelmIsGoingToWriteIt(t *testing.T) {
	spec := func(parameters string) specFields {
		manifest := "---\nkind: ConfigMap\n---\n{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: db}, " +
			"spec: {type: A.B/c, parameters: " + parameters + "}}"
		return helmRecord{Namespace: "shop", Manifest: manifest}.recipes()[kube.ObjectKey{Namespace: "shop", Name: "db"}]
	}
	for name, c := range map[string]struct {
		// earlier has the parameters of the preceding revisions, from the newest, separated by |.
		earlier, desired, live string
		serverSide, want       bool
	}{
		"unchanged":                           {"{a: 1}", "{a: 1}", "{a: 1}", true, false},
		"a changed field":                     {"{a: 1}", "{a: 2}", "{a: 1}", false, true},
		"a changed field that is written":     {"{a: 1}", "{a: 2}", "{a: 2}", false, false},
		"a new field":                         {"{}", "{a: {b: [1]}}", "null", false, true},
		"a removed field":                     {"{a: 1}", "{}", "{a: 1}", true, true},
		"a removed field that leaves null":    {"{a: {b: 1}}", "{a: {}}", "{a: null}", true, false},
		"a field of someone else":             {"{a: 1}", "{a: 2}", "{a: 2, b: 3}", true, false},
		"a value that a webhook has changed":  {"{a: 1}", "{a: 100}", "{a: 10}", true, false},
		"after a failed revision":             {"{a: 2}|{a: 1}", "{a: 3}", "{a: 2}", false, true},
		"a server-side return after failure":  {"{a: 2}|{a: 1}", "{a: 1}", "{a: 2}", true, true},
		"a return that Helm 3 does not write": {"{a: 2}|{a: 1}", "{a: 1}", "{a: 2}", false, false},
	} {
		change := recipeChange{desired: spec(c.desired), serverSide: c.serverSide}
		for parameters := range strings.SplitSeq(c.earlier, "|") {
			change.earlier = append(change.earlier, spec(parameters))
		}
		if got := change.missingFrom(spec(c.live)); got != c.want {
			t.Errorf("%s: missingFrom = %t, want %t", name, got, c.want)
		}
	}
}

// storedRevisions serves the Secrets of the release app in the namespace flux, which have the given statuses.
type storedRevisions struct {
	kube.Reader
	statuses map[int]string
	requests int
}

func (s *storedRevisions) Get(_ context.Context, key kube.ObjectKey, o kube.Object, _ ...kube.GetOption) error {
	s.requests++
	for number, status := range s.statuses {
		if key.String() == fmt.Sprint("flux/sh.helm.release.v1.app.v", number) {
			o.SetLabels(map[string]string{"status": status})
			return nil
		}
	}
	return apierrors.NewNotFound(schema.GroupResource{}, key.Name)
}

func TestNewestRevisionIsFoundWithoutListing(t *testing.T) {
	stored := &storedRevisions{}
	history := &helmHistory{reader: stored, id: helmReleaseID{"shop", "app", "flux"}}
	for _, step := range []struct {
		name              string
		statuses          map[int]string
		want, maxRequests int
	}{
		{"a pruned history", map[int]string{299: "superseded", 300: "deployed", 301: "pending-upgrade"}, 301, 700},
		{"the next upgrade", map[int]string{301: "deployed", 302: "pending-upgrade"}, 302, 6},
		{"pruned failures", map[int]string{302: "deployed", 308: "failed", 309: "pending-upgrade"}, 309, 20},
		{"a new installation", map[int]string{1: "pending-install"}, 1, 30},
		{"no Secrets", nil, 0, 3 * maxPrunedRevisions},
		{"no Secrets again", nil, 0, 2},
		{"an installation soon after", map[int]string{1: "pending-install"}, 1, 30},
	} {
		stored.statuses, stored.requests = step.statuses, 0
		v, err := history.latest(t.Context(), time.Unix(0, 0))
		must(t, err)
		got := 0
		if v != nil {
			got = v.number
		}
		if got != step.want || stored.requests > step.maxRequests {
			t.Errorf("%s: found %d with %d requests, want %d with at most %d", step.name, got, stored.requests, step.want, step.maxRequests)
		}
	}
}
