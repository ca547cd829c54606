//go:build integration && slow

package deployment_test

import (
	"fmt"
	"strings"
	"testing"
)

// Templates that could grow without limit are rejected, and those exactly at a limit are accepted.
func TestTemplateLimitsAreEnforced(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	laughs := []string{`"v0":"aaaaaaaaaaaaaaaa"`}
	for i := 1; i < 60; i++ {
		laughs = append(laughs, fmt.Sprintf(`"v%d":"[concat(variables('v%d'),variables('v%d'))]"`, i, i-1, i-1))
	}
	deep := `{` + head + `,"metadata":` + strings.Repeat(`{"a":`, 200_000) + `1` + strings.Repeat(`}`, 200_000) + `,"resources":{}}`
	for name, c := range map[string]struct {
		template string
		status   int
	}{
		"range": {`{` + head + `,"resources":{},"outputs":{"a":{"type":"array","value":"[range(0,100000000)]"}}}`, 400},
		"pad":   {`{` + head + `,"resources":{},"outputs":{"a":{"type":"string","value":"[padLeft('',2000000000)]"}}}`, 400},
		"laughs": {`{` + head + `,"variables":{` + strings.Join(laughs, ",") +
			`},"resources":{},"outputs":{"a":{"type":"string","value":"[variables('v59')]"}}}`, 400},
		"copies": {`{` + head + `,"resources":{},"outputs":{"a":{"type":"array","copy":{"count":100000000,"input":"x"}}}}`, 400},
		"deep":   {deep, 400},
		"nested": {`{` + head + `,"resources":{},"outputs":{"a":{"type":"string","value":"[` + strings.Repeat("concat(", 20_000) + "'a'" +
			strings.Repeat(")", 20_000) + `]"}}}`, 400},
	} {
		a := p.send("PUT", deployments+"/limit-"+name+version, body(c.template))
		if a.status == 201 { // This expression is evaluated only during the run.
			if end := p.await(a.header.Get("Azure-AsyncOperation")); end.body["status"] == "Failed" {
				a.status, a.raw = 400, end.raw
			}
		}
		if a.status != c.status || len(a.raw) > 8<<10 {
			t.Errorf("%s: status %d, want %d: %.300s", name, a.status, c.status, a.raw)
		}
	}
	// This is the maximum number of resources. TestInvalidRequestsAreRejected tries one more.
	wide := make([]string, 800)
	for i := range wide {
		wide[i] = strings.Replace(app, `"a"`, fmt.Sprintf(`"a%d"`, i), 2)
	}
	p.must(200, "POST", deployments+"/limit/validate"+version, body(templateWith(strings.Join(wide, ","))))
	// A template of the maximum size is accepted, and one more byte is rejected.
	fit := func(size int) string {
		empty := `{` + head + `,"metadata":{"x":""},"resources":{}}`
		return strings.Replace(empty, `"x":""`, `"x":"`+strings.Repeat("x", size-len(empty))+`"`, 1)
	}
	p.must(200, "POST", deployments+"/limit/validate"+version, body(fit(4<<20)))
	p.must(413, "POST", deployments+"/limit/validate"+version, body(fit(4<<20+1)))
}
