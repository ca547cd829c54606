//go:build integration

package promises

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/test/promises/oracle"
)

// One tenant types the addresses of another's objects, which then come to exist. No answer may change for the first, for whom
// they stay unresolved.
func TestFoundEdgeRevealsNothingToAnotherTenant(t *testing.T) {
	r := Start(t, Options{SQLite: true}).newRun()
	result := r.guard(func() {
		planTeams(place{model: r.model})
		red, blue := r.sites["a"], r.sites["b"]
		r.create(red)
		r.apply(red, serviceObject("alias", object{"type": "ExternalName", "externalName": "vault." + blue.name + ".svc.cluster.local"}))
		r.adoptServer(red, "front", nil)
		probe := r.adoptServer(red, "probe", object{"radapp.io/uses-vault": "workload:" + blue.name + "/vault"},
			"front", "alias", "ledger."+blue.name, "ledger."+blue.name+".svc", "rds."+blue.name, "back."+blue.name,
			"idle."+blue.name+".svc", "back."+blue.name+".svc", "loop."+blue.name+".svc", "ledger."+blue.name+".svc.cluster.local:80")
		before := r.answersFor(red, probe)

		r.create(blue)
		r.apply(blue, serviceObject("rds", object{"type": "ExternalName", "externalName": "hidden.example"}),
			serviceObject("back", object{"type": "ExternalName", "externalName": "front." + red.name + ".svc.cluster.local"}),
			serviceObject("loop", object{"type": "ExternalName", "externalName": "probe." + red.name + ".svc.cluster.local"}),
			serviceObject("idle", object{"ports": []object{{"port": 80}}}))
		r.adoptServer(blue, "vault", nil)
		r.adoptServer(blue, "ledger", nil, "probe."+red.name)
		r.eventually("the administrator's view of the addresses", func() string {
			var g arm.Graph
			r.check(json.Unmarshal([]byte(r.must(r.radial(Root, "graph", "-o", "json"))), &g))
			text := r.must(r.radial(Root, "show", probe))
			for _, n := range g.Resources {
				for _, c := range n.Connections {
					text += when(c.Direction == "Outbound", n.Name+" -> "+path.Base(c.ID)+"\n")
				}
			}
			for _, want := range []string{"probe -> ledger", "probe -> vault", "ledger -> probe", "hidden.example"} {
				if !strings.Contains(text, want) {
					return "it lacks " + want + " in " + text
				}
			}
			return ""
		})

		for question, after := range r.answersFor(red, probe) {
			if after != before[question] {
				r.end(oracle.Violation{Promise: oracle.Separation, Text: fmt.Sprintf("%s was %s, and is now %s", question, before[question], after)})
			}
		}
		if shown := before["show"]; !strings.Contains(shown, "/front") || !strings.Contains(shown, `"rds.`+blue.name) {
			r.check(fmt.Errorf("the tenant sees %s, want its own edge and what it has typed as an external host", shown))
		}
		r.checkUnresolved(before["show"], "alias", "ledger."+blue.name+".svc", "idle."+blue.name+".svc", "back."+blue.name+".svc",
			"loop."+blue.name+".svc", "ledger."+blue.name+".svc.cluster.local", "workload:"+blue.name+"/vault")
		r.checkUnresolved(r.must(r.radial(Root, "show", probe, "-o", "json")), "idle."+blue.name+".svc")
	})
	if result.Failed() {
		t.Error(result)
	}
}

// checkUnresolved fails unless the JSON of radial show has exactly some unresolved hosts.
func (r *run) checkUnresolved(shown string, want ...string) {
	var list arm.AddressList
	r.check(json.Unmarshal([]byte(shown), &list))

	var got []string
	for _, a := range list.Unresolved {
		got = append(got, a.Host)
	}
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		r.check(fmt.Errorf("the unresolved addresses are %q, want %q", got, want))
	}
}

func serviceObject(name string, spec object) object {
	return object{"apiVersion": "v1", "kind": "Service", "metadata": object{"name": name}, "spec": spec}
}

// adoptServer runs an adopted Deployment with a Service, and with a variable for each of some hosts. It returns the id of its resource.
func (r *run) adoptServer(s *site, name string, more object, hosts ...string) (id string) {
	annotations := object{"radapp.io/enabled": "true"}
	maps.Copy(annotations, more)
	env := []object{}
	for i, host := range hosts {
		env = append(env, object{"name": fmt.Sprint("URL_", i), "value": "http://" + host})
	}

	labels := object{"app": name}
	r.apply(s, serviceObject(name, object{"selector": labels, "ports": []object{{"port": 80}}}), object{
		"apiVersion": "apps/v1", "kind": "Deployment", "metadata": object{"name": name, "annotations": annotations},
		"spec": object{"selector": object{"matchLabels": labels}, "template": object{
			"metadata": object{"labels": labels}, "spec": object{"containers": []object{{"name": "main", "image": "web", "env": env}}},
		}},
	})
	r.eventually("the adoption of "+name, func() string {
		var g arm.Graph
		r.check(json.Unmarshal([]byte(r.must(r.radial(Root, "graph", "-e", s.environment, "-o", "json"))), &g))
		for _, n := range g.Resources {
			if n.Name == name && n.Health == arm.HealthProvisioned {
				id = n.ID
			}
		}
		return when(id == "", "the graph is "+toJSON(g))
	})
	return id
}

// answersFor returns what the tenant of a site learns about one of its workloads, by question.
func (r *run) answersFor(s *site, probe string) map[string]string {
	answers := map[string]string{
		"graph":                r.must(r.radial(s.user, "graph", "-o", "json")),
		"graph of environment": r.must(r.radial(s.user, "graph", "-e", s.environment, "-o", "json")),
		"show":                 r.must(r.radial(s.user, "show", probe, "-o", "json")),
		"why":                  r.must(r.radial(s.user, "why", probe)),
	}
	_, answers["getGraph"] = r.request(s.user, http.MethodPost, s.environment+"/getGraph", object{})
	for _, path := range []string{arm.GraphStreamPath, arm.TopologyPath} {
		answers[path] = r.snapshotOf(s.user, path+"?found=true")
	}
	return answers
}

// snapshotOf returns the first snapshot of a stream, without the revisions of its nodes, which change with every event of Kubernetes.
func (r *run) snapshotOf(user, path string) (text string) {
	request, err := http.NewRequestWithContext(r.t.Context(), http.MethodGet, r.URL+path, nil)
	r.check(err)
	response, err := r.Transports[user].RoundTrip(request)
	r.check(err)
	defer response.Body.Close()

	for events := json.NewDecoder(response.Body); ; {
		var e struct {
			arm.TopologyEvent
			Resources []arm.GraphResource
		}
		r.check(events.Decode(&e))
		for i := range e.Nodes {
			e.Nodes[i].Revision = ""
		}

		text += toJSON(e)
		if e.Synced {
			return text
		}
	}
}
