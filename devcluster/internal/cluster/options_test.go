package cluster

import (
	"strings"
	"testing"
)

func TestValidateRejectsInvalidOptions(t *testing.T) {
	good := func() Options { return Options{State: "d", Node: NodeFake, FakeNodes: 1} }
	for name, c := range map[string]struct {
		reason string
		change func(*Options)
		want   string // substring of the error; empty if the options are valid
	}{
		"defaults":           {"The defaults are valid.", func(*Options) {}, ""},
		"no nodes":           {"API-only clusters need no nodes.", func(o *Options) { o.FakeNodes = 0 }, ""},
		"no directory":       {"The state directory is required.", func(o *Options) { o.State = "" }, "--state"},
		"port":               {"A port has 16 bits.", func(o *Options) { o.Port = 70000 }, "70000"},
		"nodes":              {"The count cannot be negative.", func(o *Options) { o.FakeNodes = -1 }, "--fake-nodes"},
		"kind":               {"A typo must not select the default.", func(o *Options) { o.Node = "reel" }, `"reel"`},
		"real, no scheduler": {"No pod would be scheduled.", func(o *Options) { o.Node, o.NoScheduler = NodeReal, true }, "scheduler"},
		"real, no controller": {"The node would remain tainted.", func(o *Options) { o.Node, o.NoController = NodeReal, true },
			"controller manager"},
	} {
		t.Run(name, func(t *testing.T) {
			o := good()
			c.change(&o)
			err := o.Validate()
			if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("%s Got %v, want an error with %q.", c.reason, err, c.want)
			}
		})
	}
}
