package driftpolicy

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/api/radapp"
)

func TestTagsOverrideTheModeAndAddToTheIgnoredFields(t *testing.T) {
	environment := json.RawMessage(`{"drift":{"mode":"repair","interval":"5m",
		"ignore":[{"paths":["/spec/containers/*/image"],"target":{"group":"apps","kind":"Deployment"}}]}}`)
	if p := Of(nil, map[string]string{radapp.AnnotationDrift: "sometimes"}); p.Mode != "report" || p.Interval != DefaultInterval {
		t.Errorf("got %+v without readable settings, want the defaults", p)
	}
	if p := Of(environment, nil); p.Mode != "repair" || p.Interval != 5*time.Minute {
		t.Errorf("got %+v, want the environment's settings", p)
	}
	p := Of(environment, map[string]string{radapp.AnnotationDrift: "Off", radapp.AnnotationDriftIgnore: "/data/a, Service:,ConfigMap/x:/data"})
	if p.Mode != "off" {
		t.Errorf("got the mode %s, want that of the tag", p.Mode)
	}
	deployment := Target{Group: "apps", Kind: "Deployment", Name: "web"}
	for _, c := range []struct {
		object  Target
		pointer string
		want    bool
	}{
		{deployment, "/spec/containers/3/image", true},
		{deployment, "/spec/containers/3", false},
		{Target{Group: "other", Kind: "Deployment"}, "/spec/containers/3/image", false},
		{deployment, "/data/a/b", true},
		{deployment, "/data/ab", false},
		{deployment, "", false},
		{Target{Kind: "Service"}, "", true},
		{Target{Kind: "Service"}, "/spec/type", true},
		{Target{Kind: "ConfigMap", Name: "x"}, "/data/z", true},
		{Target{Kind: "ConfigMap", Name: "y"}, "/data/z", false},
	} {
		if got := p.Ignores(c.object, c.pointer); got != c.want {
			t.Errorf("Ignores(%+v, %q) = %v, want %v", c.object, c.pointer, got, c.want)
		}
	}
}

func TestSettingsThatCannotBeReadAreRefused(t *testing.T) {
	for _, value := range []string{"spec.replicas", "Deployment", ":/spec", "Deployment:spec", "/a~b", "/spec/"} {
		err := CheckTags(map[string]string{radapp.AnnotationDriftIgnore: "/ok," + value})
		if err == nil || !strings.Contains(err.Error(), value) {
			t.Errorf("got %v for the entry %q, want an error that quotes it", err, value)
		}
	}
	if CheckTags(map[string]string{radapp.AnnotationDrift: "enabled"}) == nil {
		t.Error("the mode enabled was accepted, want an error")
	}
	for text, target := range map[string]string{
		`{"interval":"often"}`: "interval", `{"interval":"1s"}`: "interval", `{"ignore":[{"paths":["/a","spec"]}]}`: "ignore[0].paths[1]",
	} {
		if err := CheckEnvironment(map[string]any{"drift": json.RawMessage(text)}); err == nil || !strings.Contains(err.Error(), target) {
			t.Errorf("got %v for %s, want an error about %s", err, text, target)
		}
	}
}

func checkRules(t *testing.T, text string) {
	rules, _ := parseRules(text)
	for _, r := range rules {
		if path := r.Paths[0]; !(Policy{Ignore: rules}).Ignores(r.Target, path) || path == "" && r.Target.Kind == "" {
			t.Errorf("%q has the rule %+v, want one that covers its own path and less than everything", text, r)
		}
	}
}

func TestEveryParsedRuleCoversItsOwnPath(t *testing.T) {
	random, parts := rand.New(rand.NewPCG(1, 2)), []string{"/", ":", ",", "~", "0", "*", "a", " "}
	for range 2000 {
		text := ""
		for range random.IntN(10) {
			text += parts[random.IntN(len(parts))]
		}
		checkRules(t, text)
	}
}

func FuzzRules(f *testing.F) {
	f.Add("Deployment/web:/spec/replicas,/metadata/annotations/a~1b")
	f.Fuzz(checkRules)
}
