package discovery

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

var fiveServices = []string{"a", "b", "c", "d", "e"}

// holder adds a workload of the namespace shop that mounts its own copy of a file with some hosts.
func (w *world) holder(name, container string, hosts ...string) {
	w.add("shop", name, "{apiVersion: v1, kind: ConfigMap, data: {app.conf: 'http://"+strings.Join(hosts, " http://")+"'}}")
	w.workload("shop", name, fmt.Sprintf("%s}], volumes: [{configMap: {name: %s}", container, name))
}

// sharingWorld returns a world in which a, b and c have a file with the Services a to e, their own among them.
func sharingWorld(t *testing.T, containerOfA string, moreOfA ...string) *world {
	w := &world{t: t}
	w.holder("a", containerOfA, slices.Concat(fiveServices, moreOfA)...)
	w.holder("b", "image: b", fiveServices...)
	w.holder("c", "image: c", fiveServices...)
	w.workload("shop", "d", "")
	w.workload("shop", "e", "")
	return w
}

// moveToGroup gives the resource of a workload another group in the same namespace.
func (w *world) moveToGroup(name, group string) {
	r := &w.resources[slices.IndexFunc(w.resources, func(r Resource) bool { return r.ID.Name() == name })]
	r.ID = new(core.GroupID(group).Resource("Applications.Core/containers", name))
	r.Key = r.ID.Key()
}

// marked lists the targets and the hosts of a sight. A tilde marks those of shared settings.
func marked(s Sight) string {
	var parts []string
	add := func(name string, shared arm.SharedSettings) {
		if !shared.IsZero() {
			name = "~" + name
		}
		parts = append(parts, name)
	}
	for _, e := range s.Edges {
		add(core.MustParseID(e.To).Name(), e.Shared)
	}
	for _, h := range s.ExternalHosts {
		add(h.Host, h.Shared)
	}
	return strings.Join(parts, " ")
}

func TestSettingsAreSharedFromThreeWorkloadsAndFiveServices(t *testing.T) {
	for name, c := range map[string]struct {
		container string
		more      []string
		change    func(*world)
		want      string
	}{
		"equal copies":                         {want: "~b ~c ~d ~e"},
		"an address that it also has itself":   {container: urls("d"), want: "d ~b ~c ~e"},
		"a host that only its copy has":        {more: []string{"pay.example"}, want: "~b ~c ~d ~e pay.example"},
		"a database beside other technologies": {container: "image: 'mongo:7', " + urls("d"), want: "d"},
		"a holder of another group":            {change: func(w *world) { w.moveToGroup("c", "other") }, want: "b c d e"},
		"a Service of another group":           {change: func(w *world) { w.moveToGroup("e", "other") }, want: "b c d e"},
		"a Service without a target":           {change: func(w *world) { w.resources = w.resources[:4] }, want: "b c d"},
		"another holder's finding is off":      {change: func(w *world) { w.resources[1].State.FindingOff = true }, want: "~b ~c ~d ~e"},
		"its own finding is off":               {container: urls("d"), change: func(w *world) { w.resources[0].State.FindingOff = true }},
		"a copy with another Service": {
			more: []string{"f"}, change: func(w *world) { w.workload("shop", "f", "") }, want: "b c d e f",
		},
	} {
		w := sharingWorld(t, c.container, c.more...)
		if c.change != nil {
			c.change(w)
		}
		if got := marked(w.find()["shop/a"].For(everything)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestVariablesOfAConfigMapAreTheSameSettingsAsAnEqualFile(t *testing.T) {
	w := sharingWorld(t, "")
	w.add("shop", "common", "{apiVersion: v1, kind: ConfigMap, data: {A_HOST: a, B_HOST: b, C_HOST: c, D_HOST: d, E_HOST: e}}")
	w.workload("shop", "web", "envFrom: [{configMapRef: {name: common}}]")

	all := w.find()
	file, variables := all["shop/a"].For(everything).Edges[0].Shared, all["shop/web"].For(everything).Edges[0].Shared
	if file.ID == "" || file.ID != variables.ID || file.Name != "file app.conf" || variables.Name != "ConfigMap common" {
		t.Errorf("got %+v and %+v, want one id with the names of the file and of the ConfigMap", file, variables)
	}
}

func TestServersOfOneTechnologyKeepTheAddressesOfTheirList(t *testing.T) {
	w := &world{t: t}
	w.holder("primary", "image: redis", "primary")
	w.holder("replica", "image: redis", "primary")
	if got := marked(w.find()["shop/replica"].For(everything)); got != "primary" {
		t.Errorf("got %q, want primary", got)
	}
}
