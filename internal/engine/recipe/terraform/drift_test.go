package terraform

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
)

func TestDriftIsWhatARefreshFindsAndThePlanUndoes(t *testing.T) {
	const plan = `{"resource_drift":[
		{"address":"a.changed","mode":"managed","change":{"before":{"b":[{"size":1}],"key":"k1","seen":1,"later":1},
			"after":{"b":[{"size":2}],"key":"k2","seen":2,"later":2},"before_sensitive":{"key":true,"b":[{}]}}},
		{"address":"a.gone","mode":"managed","change":{"before":{"size":1}}},
		{"address":"a.ignored","mode":"managed","change":{"before":{"size":1},"after":{"size":2}}}],
	"resource_changes":[
		{"address":"a.changed","change":{"actions":["update"],"after":{"b":[{"size":1}],"key":"k1","seen":2},"after_unknown":{"later":true}}},
		{"address":"a.gone","change":{"actions":["create"]}},
		{"address":"a.ignored","change":{"actions":["no-op"],"after":{"size":2}}},
		{"address":"a.perpetual","change":{"actions":["update"],"before":{"at":1},"after":{"at":2}}}]}`
	got := ""
	for _, d := range readDrift([]byte(plan), "local") {
		got += fmt.Sprintf("%s deleted=%v;", d.Address, d.Deleted)
		for _, field := range d.Differences {
			got += fmt.Sprintf("%s secret=%v;", field.Path, field.Secret)
		}
	}
	if want := "a.changed deleted=false;/b/0/size secret=false;/key secret=true;a.gone deleted=true;"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestWhatOthersHaveAddedToAResourceIsNoDrift(t *testing.T) {
	const a, b, x = `{"name":"a","v":"1"}`, `{"name":"b","v":"1"}`, `{"name":"x","v":"1"}`
	for name, c := range map[string]struct{ kind, stored, live, planned, want string }{
		"a key":                {"", `{"k":"1"}`, `{"k":"1","x":"2"}`, `{"k":"1"}`, "added"},
		"a map":                {"", `{}`, `{"x":"2"}`, `null`, "added"},
		"an item with a name":  {"", `[` + a + `]`, `[` + x + `,` + a + `]`, `[` + a + `]`, "added"},
		"a key of last time":   {"", `{"k":"1","x":"2"}`, `{"k":"3","x":"3"}`, `{"k":"1"}`, "/v/k added"},
		"a changed item":       {"", `[` + a + `]`, `[` + x + `,{"name":"a","v":"2"}]`, `[` + a + `]`, "/v/1/v added"},
		"a removed item":       {"", `[` + a + `,` + b + `]`, `[` + b + `]`, `[` + a + `,` + b + `]`, "/v"},
		"a removed key":        {"", `{"k":"1","l":"1"}`, `{"l":"1"}`, `{"k":"1","l":"1"}`, "/v/k"},
		"an argument":          {"", `["-a"]`, `["-a","-x"]`, `["-a"]`, "/v"},
		"a rule in a cloud":    {"aws_security_group", `[{"p":1}]`, `[{"p":2},{"p":1}]`, `[{"p":1}]`, "added"},
		"a value in each plan": {"", `"1"`, `"1"`, `"2"`, "pending"},
	} {
		state := func(v string) string { return `{"metadata":[{"name":"m"}],"v":` + v + `}` }
		head := `"address":"r","mode":"managed","type":"` + cmp.Or(c.kind, "kubernetes_config_map_v1") + `"`
		plan := fmt.Sprintf(`{"resource_drift":[{%s,"change":{"before":%s,"after":%s}}],
			"resource_changes":[{%[1]s,"change":{"actions":["update"],"before":%[3]s,"after":%s}}]}`,
			head, state(c.stored), state(c.live), state(c.planned))
		var got []string
		d := readDrift([]byte(plan), "local")[0]
		for _, field := range d.Differences {
			got = append(got, field.Path)
		}
		if d.Added {
			got = append(got, "added")
		}
		if len(d.Pending) > 0 {
			got = append(got, "pending")
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %s", name, got, c.want)
		}
	}
}
