package template

import "testing"

func TestClassicDependsOnFindsChildren(t *testing.T) {
	for name, want := range map[string]string{
		"A.B/nets/v0/subnets/a":             "A.B/nets/subnets/v0/a",
		"/a.b/NETS/v0/subnets/a/":           "A.B/nets/subnets/v0/a",
		"v0/a":                              "A.B/nets/subnets/v0/a",
		"a":                                 "A.B/nets/subnets/v1/a",
		"A.B/nets/v0/providers/C.D/locks/l": "C.D/locks/l",
	} {
		p, err := planOf(t, `{"contentVersion":"1","resources":[{"type":"C.D/locks","name":"l","scope":"A.B/nets/v0"},
		 {"type":"A.B/nets","name":"[concat('v',copyIndex())]","copy":{"name":"nets","count":2},"resources":[
		  {"type":"subnets","name":"a"},{"type":"subnets","name":"b","dependsOn":["`+name+`"]}]}]}`,
			Options{At: "/subscriptions/s/resourceGroups/g"})
		if err != nil {
			t.Errorf("%s: unexpected error: %v", name, err)
		} else if got := edges(p)["A.B/nets/subnets/v1/b"]; got != want {
			t.Errorf("%s resolves to %q, want %q", name, got, want)
		}
	}
}
