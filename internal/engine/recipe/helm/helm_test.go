package helm

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
	"github.com/radial-project/radial/internal/testenv/sharetest"
)

func TestGreedyTenantLeavesRenderings(t *testing.T) {
	// The work fails soon after it has got its slot, because there can be no directory below a device.
	d := New(Options{Program: "sh", Dir: "/dev/null/runs"})
	sharetest.Greedy(t, d.renderings, func(ctx context.Context) { _, _ = d.call(ctx, wire.Request{}, nil) })
}

func TestGreedyTenantLeavesDownloadsOfCharts(t *testing.T) {
	d := New(Options{})
	sharetest.Greedy(t, d.downloads, func(ctx context.Context) { _, _ = d.Classify(ctx, recipe.Definition{Path: "file:///refused"}) })
}

func TestMissingProgramIsNamed(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	_, err := New(Options{}).call(t.Context(), wire.Request{}, nil)
	if !core.IsCode(err, core.CodeRecipeInvalid) || !strings.Contains(err.Error(), "go install") {
		t.Errorf("got %v (%s), want a final error with the way to get radial-helm", err, core.CodeOf(err))
	}
}

func TestOutputsAreReferencesOrTexts(t *testing.T) {
	for text, want := range map[string]string{
		"Service:metadata.name":                          "[Service||metadata.name]",
		"ClusterRole/a:b:metadata.name":                  "[ClusterRole|a:b|metadata.name]",
		"redis://:{{ Secret/*-a:data.p }}@{{context.a}}": "redis://:[Secret|*-a|data.p]@{{context.a}}",
		"admin":                  "admin",
		"Service.metadata.name":  "error",
		"Service/a":              "error",
		"a{{Service}}":           "error",
		"service:metadata.name":  "error",
		"a{{svc/*-a:spec.type}}": "error",
		"{{release.namespace}}":  "error",
		"{{values.a | b64enc}}":  "error",
		"{{value.a}}":            "error",
		"{{values.a}":            "error",
		"{{ .Values.a }}":        "error",
		"{{user.name}}":          "{{user.name}}",
		"db:5432":                "db:5432",
	} {
		parts, err := parseOutput(text)
		got := ""
		for _, p := range parts {
			if got += p.text; p.kind != "" {
				got = strings.TrimSuffix(got, p.text) + fmt.Sprintf("[%s|%s|%s]", p.kind, p.name, p.field)
			}
		}
		if err != nil {
			got = "error"
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func checkParts(t *testing.T, text string) {
	parts, err := parseOutput(text)
	joined := ""
	for _, p := range parts {
		joined += p.text
	}
	if err == nil && joined != text {
		t.Errorf("the parts of %q are %q", text, joined)
	}
}

func TestPartsOfAnOutputAreItsText(t *testing.T) {
	pieces := []string{"{{", "}}", "Secret", "/", ":", "a.b", " ", "{{Secret:a}}", "*", "{{values.a}}"}
	numbers := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		text := ""
		for range numbers.IntN(7) {
			text += pieces[numbers.IntN(len(pieces))]
		}
		checkParts(t, text)
	}
}

func FuzzParseOutput(f *testing.F) {
	f.Add("a{{Secret/b:data.c}}d")
	f.Fuzz(checkParts)
}

func TestDefaultNameIsValidForEveryResource(t *testing.T) {
	seen := map[string]bool{}
	for _, name := range []string{"db", "DB_1", "1db", "123", "a.b", "a-b", strings.Repeat("abcdefghi-", 9)} {
		got := defaultName(core.GroupID("g").Resource("A.B/c", name))
		if !releaseName().MatchString(got) || got[0] < 'a' || len(got) > 29 || seen[got] {
			t.Errorf("%s: got %s, want a short name of its own that starts with a letter", name, got)
		}
		seen[got] = true
	}
}

func TestRevisionBeginsWhenItsInputsChange(t *testing.T) {
	now := time.Date(2030, time.January, 1, 0, 0, 0, 0, time.UTC)
	s := state{Generated: map[string]wire.Generated{"password": {}, "due": {Renew: now.Add(time.Hour)}}}
	for i, c := range []struct {
		name, values, want string
		succeeds           bool
	}{
		{"a", "1", "1 false 2", false}, {"a", "1", "1 false 2", false}, {"a", "2", "2 false 1", true}, {"a", "2", "2 false 1", true},
		{"a", "3", "3 true 1", false}, {"a", "2", "4 true 1", true}, {"b", "2", "1 false 1", true},
	} {
		s.begin(c.name, "digest", []byte(c.values), now.AddDate(0, 0, i))
		if got := fmt.Sprint(s.Revision, s.Upgrade, len(s.Generated)); got != c.want {
			t.Errorf("run %d: got the revision, upgrade and generated values %s, want %s", i, got, c.want)
		}
		s.Complete = s.Complete || c.succeeds
	}
}

func TestDeleteHooksRunOnlyWhenTheWholeReleaseEnds(t *testing.T) {
	a, b := core.KubernetesID("local", "n", "", "Secret", "a"), core.KubernetesID("local", "n", "", "Secret", "b")
	one, both := []core.Output{{ID: a}}, []core.Output{{ID: a}, {ID: b}}
	for name, c := range map[string]struct {
		q    recipe.Deletion
		want bool
	}{
		"the resource is deleted":     {recipe.Deletion{Cause: deletion.OwnerDeleted, Outputs: both}, true},
		"its deletion is resumed":     {recipe.Deletion{Cause: deletion.OwnerDeleted, Outputs: one}, true},
		"another recipe replaces it":  {recipe.Deletion{Cause: deletion.Removed, Outputs: both}, true},
		"another recipe takes over b": {recipe.Deletion{Cause: deletion.Removed, Outputs: one}, false},
		"nobody asked":                {recipe.Deletion{Outputs: both}, false},
		"an object is kept on purpose": {
			recipe.Deletion{Cause: deletion.Removed, Outputs: both, Keep: map[string]deletion.Keep{a.Key(): deletion.Listed}}, false,
		},
	} {
		if got := endsRelease(c.q, &state{Objects: []string{a.Key(), b.Key()}}); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestParametersCannotHaveThePlaceholdersOfOutputs(t *testing.T) {
	for text, refused := range map[string]bool{
		"{{release.name}}-a": true, "{{values.user}}": true, "{{Secret:data.password}}": true,
		"{{values.cluster}}": false, "{{ .Release.Name }}": false, `{{"{{"}}release.name}}`: false,
	} {
		run := recipe.Run{Parameters: map[string]any{"user": "app", "p": []any{text}}}
		if _, err := mergedValues(run); (err != nil) != refused {
			t.Errorf("%s: got %v, want a refusal: %t", text, err, refused)
		}

		run.Supplied = []string{"p"}
		if _, err := mergedValues(run); err != nil {
			t.Errorf("%s: got %v, want the text of a resource to stay text", text, err)
		}
	}
}
