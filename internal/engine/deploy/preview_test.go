package deploy

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// previewKinds returns the symbol and the kind of each change, with a question mark if it has no ID.
func (s *fixture) previewKinds(text string) string {
	s.Helper()
	predicted, err := s.e.Preview(s.Context(), s.request(text))
	if err != nil {
		s.Fatal(err)
	}
	var found []string
	for _, c := range predicted.Changes {
		found = append(found, c.Affected.Symbol+" "+c.ChangeType()+map[bool]string{true: "?"}[c.Affected.ID == ""])
	}
	slices.Sort(found)
	return strings.Join(found, ", ")
}

func TestPreviewReadsOtherResourcesThroughModules(t *testing.T) {
	inner := templateJSON(`"parameters":{"p":{"type":"string"}},
		"outputs":{"name":{"type":"string","value":"[reference('c').metadata.name]"}},
		"resources":{"c":{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"[concat('in-', parameters('p'))]"}}}}`)
	template := func(value, property string) string {
		return templateJSON(`"resources":{` + cm("a", `{"v":"`+value+`"}`, "") + "," +
			module("m", `{"p":{"value":"[reference('a').`+property+`]"}}`, inner, "") + "," +
			cm("z", `{"v":"[reference('m').outputs.name.value]"}`, "") + `}`)
	}
	for name, c := range map[string]struct{ deployed, previewed, want string }{
		"a stated name is known at once": {"", template("1", "metadata.name"), "a Create, m/c Create, z Create"},
		"a generated value is not":       {"", template("1", "metadata.uid"), "a Create, m/c Unsupported?, z Create"},
		"all of an unchanged object is known": {template("1", "metadata.uid"), template("1", "metadata.uid"),
			"a NoChange, m/c NoChange, z NoChange"},
		"a changed value is read as it will be": {template("1", "data.v"), template("2", "data.v"),
			"a Modify, m/c Create, m/c Ignore, z Modify"},
		"an unknown name may be that of an earlier object": {template("1", "data.v"), template("1", "status.later"),
			"a NoChange, m/c Unsupported?, z Deploy"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			if c.deployed != "" {
				s.mustDeploy(c.deployed)
			}
			if got := s.previewKinds(c.previewed); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestPreviewRedactsWhatItReadsFromAnExistingSecret(t *testing.T) {
	s := newFixture(t)
	const secret = `"s":{"import":"k","type":"core/Secret@v1",%s"properties":{"metadata":{"name":"s"}%s}}`
	s.mustDeploy(templateJSON(`"resources":{` + fmt.Sprintf(secret, "", `,"data":{"p":"Y2FuYXJ5LXBhc3N3b3Jk"}`) + `}`))
	predicted, err := s.e.Preview(t.Context(), s.request(templateJSON(`"resources":{`+fmt.Sprintf(secret, `"existing":true,`, "")+","+
		cm("c", `{"whole":"[reference('s').data]","part":"[toUpper(take(base64ToString(reference('s').data.p), 6))]"}`, "")+`}`)))
	got := strings.ToLower(string(mustJSON(predicted.Changes)))
	if err != nil || !strings.Contains(got, `"part":"[secret]"`) || strings.Contains(got, "canary") || strings.Contains(got, "y2fu") {
		t.Errorf("got %s, %v; want both values known and redacted", got, err)
	}
}
