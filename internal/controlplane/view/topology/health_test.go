package topology

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

var (
	testEnvironment = core.GroupID("shop").Resource("Applications.Core/environments", "prod")
	testApplication = core.GroupID("shop").Resource("Applications.Core/applications", "shop")
)

func thing(name string) core.ID { return core.GroupID("shop").Resource("My.Types/things", name) }

// bench is a model without a store, whose watches never start. Tests set its records and objects.
type bench struct {
	*model
	stopped context.Context
}

func newBench(maxNodes int) bench {
	stopped, stop := context.WithCancel(context.Background())
	stop()
	return bench{newModel(New(Options{MaxNodes: maxNodes}).o), stopped}
}

// stored describes a resource for a test.
type stored struct {
	core.Resource
	outputs []core.Output
	edges   []core.Edge
}

func (b bench) put(s stored) {
	b.update(func() { b.setRecord(s.ID.Key(), newRecord(s.Resource, s.outputs, s.edges, false)) })
}

// member returns a resource of the test's application.
func member(name string, state core.State, uses ...core.ID) stored {
	s := stored{Resource: core.Resource{ID: thing(name), State: state, Application: testApplication, Environment: testEnvironment}}
	for _, to := range uses {
		s.edges = append(s.edges, core.Edge{To: to, Kind: core.EdgeConnection})
	}
	return s
}

func (s stored) outside() stored {
	s.Application, s.Environment = core.ID{}, core.ID{}
	return s
}

func (s stored) with(o core.Output) stored {
	if s.outputs = append(s.outputs, o); !o.Managed {
		s.edges = append(s.edges, core.Edge{To: o.ID, Kind: core.EdgeReference})
	}
	return s
}

func TestHealthFollowsFromStatesObjectsConnectionsAndMembers(t *testing.T) {
	const ok, broken = core.StateSucceeded, core.StateFailed
	settings := core.KubernetesID(core.LocalCluster, "shop", "", "ConfigMap", "settings")
	managed := core.Output{ID: settings, Managed: true, State: core.OutputCreated}
	cases := map[string]struct {
		resources []stored
		// object is the own health of the ConfigMap. Without it, the cluster has not been read.
		object *health
		hidden string
		// want maps the name of a node to the beginning of "health: reason".
		want map[string]string
	}{
		"provisioned resources are ready, with their application and environment": {
			resources: []stored{member("web", ok, thing("db"), testApplication, core.GroupID("shop")), member("db", "")},
			want:      map[string]string{"web": "Ready", "db": "Ready", "shop": "Ready", "prod": "Ready"},
		},
		"the provisioning state decides first": {
			resources: []stored{
				member("a", broken), member("b", core.StateCanceled), member("c", core.StateUpdating), member("d", core.StateDeleting),
			},
			want: map[string]string{
				"a": "Failed: Its last operation failed.", "b": "Failed: Its last operation was canceled.",
				"c": "Progressing: It is being provisioned.", "d": "Progressing: It is being deleted.",
			},
		},
		"a failure degrades its users, also in a cycle, but not what it uses": {
			resources: []stored{
				member("web", ok, thing("API"), thing("gone")), member("api", ok, thing("web"), thing("db")),
				member("db", broken, thing("disk")), member("disk", ok),
			},
			want: map[string]string{
				"web": "Degraded: It uses db (My.Types/things), which has failed: Its last operation failed.", "api": "Degraded: It uses db ",
				"disk": "Ready", "shop": "Failed: db is Failed: Its last operation failed.", "prod": "Failed: db is Failed: Its last",
			},
		},
		"the reason names the nearest failure, and a failed user stays failed": {
			resources: []stored{
				member("web", ok, thing("api"), thing("z")), member("api", ok, thing("a")), member("a", broken), member("z", broken, thing("a")),
			},
			want: map[string]string{"web": "Degraded: It uses z ", "api": "Degraded: It uses a ", "z": "Failed: Its last"},
		},
		"a running operation stops a failure from spreading": {
			resources: []stored{member("web", ok, thing("api")), member("api", core.StateUpdating, thing("db")), member("db", broken).outside()},
			want:      map[string]string{"web": "Ready", "api": "Progressing", "shop": "Progressing: api is Progressing"},
		},
		"a failure outside an application degrades it": {
			resources: []stored{member("web", ok, thing("db")), member("job", core.StateUpdating), member("db", broken).outside()},
			want:      map[string]string{"shop": "Degraded: web is Degraded: It uses db ", "prod": "Degraded: "},
		},
		"a missing resource makes only its direct user unknown": {
			resources: []stored{member("web", ok, thing("api")), member("api", ok, thing("Gone"))},
			want: map[string]string{
				"web": "Ready", "api": "Unknown: It uses Gone (My.Types/things), which does not exist or which you may not read.",
				"shop": "Unknown: api is Unknown",
			},
		},
		"a hidden failure looks like a missing resource": {
			resources: []stored{member("web", ok, thing("db")), member("db", broken)}, hidden: "db",
			want: map[string]string{"web": "Unknown: It uses db (My.Types/things), which does not exist", "shop": "Unknown: web is Unknown"},
		},
		"a failed object degrades its resource and fails the application": {
			resources: []stored{member("web", ok, thing("db")), member("db", ok).with(managed)}, object: new(failed("It crashes.")),
			want: map[string]string{
				"db": "Degraded: It uses settings (core/ConfigMap), which has failed: It crashes.", "web": "Degraded: It uses settings ",
				"shop": "Failed: settings is Failed: It crashes.",
			},
		},
		"an object that is not ready yet holds back the application": {
			resources: []stored{member("db", ok).with(managed)}, object: new(progressing("It starts.")),
			want: map[string]string{"db": "Ready", "settings": "Progressing: It starts.", "shop": "Progressing: settings is"},
		},
		"an object whose state cannot be read makes the application unknown": {
			resources: []stored{member("db", ok).with(managed)},
			want:      map[string]string{"settings": "Unknown", "shop": "Unknown: settings is Unknown"},
		},
		"an unknown object that is only listed does not": {
			resources: []stored{member("db", ok).with(core.Output{ID: settings}).with(core.Output{ID: thing("gone")})},
			want:      map[string]string{"settings": "Unknown", "db": "Ready", "shop": "Ready"},
		},
		"listing a failed object does not reveal its state below the plane": {
			resources: []stored{member("db", ok).with(core.Output{ID: settings})}, object: new(failed("It crashes.")), hidden: "nothing",
			want: map[string]string{"settings": "Unknown: Radial does not manage it", "db": "Ready", "shop": "Ready"},
		},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			b := newBench(0)
			b.put(stored{Resource: core.Resource{ID: testEnvironment}})
			b.put(stored{Resource: core.Resource{ID: testApplication, Environment: testEnvironment}})
			for _, s := range c.resources {
				b.put(s)
			}
			b.publish(b.stopped)
			if s, _ := watchKeyOf(settings); c.object != nil {
				b.update(func() {
					b.setObject(b.watches[s], settings.Key(), &object{health: *c.object})
					b.setState(b.watches[s], synced)
				})
				b.publish(b.stopped)
			}
			r := rights{plane: c.hidden == "", mayRead: func(id core.ID) bool { return id.Name() != c.hidden }}
			others := map[string]core.ID{"shop": testApplication, "prod": testEnvironment, "settings": settings}
			for name, want := range c.want {
				h := b.healthOf(r, []string{cmp.Or(others[name].Key(), thing(name).Key())})[0]
				if got := h.Value + ": " + h.Reason; !strings.HasPrefix(got, want) || (h.Reason == "") != (h.Value == arm.HealthReady) {
					t.Errorf("%s is %q, want %q", name, got, want)
				}
			}
		})
	}
}

func TestMissingWorkloadIsAFailureUnlessItIsAJob(t *testing.T) {
	for key, want := range map[watchKey]string{
		{group: "apps", kind: "deployment"}: arm.HealthFailed,
		{group: "batch", kind: "cronjob"}:   arm.HealthFailed,
		{group: "batch", kind: "job"}:       arm.HealthProgressing,
	} {
		if got := missingOwnerHealth(&record{state: core.StateSucceeded}, key).value; got != want {
			t.Errorf("%s: got %s, want %s", key.kind, got, want)
		}
	}
}

func TestFailureSpreadsAlongALongChain(t *testing.T) {
	b := newBench(0)
	const length = 3000
	for i := range length {
		b.put(member(fmt.Sprint(i), core.StateSucceeded, thing(fmt.Sprint(i+1))))
	}
	b.put(member(fmt.Sprint(length), core.StateFailed))
	b.publish(b.stopped)
	if got := b.nodes[thing("0").Key()].overall; got.Value != arm.HealthDegraded {
		t.Errorf("the first resource is %+v, want Degraded", got)
	}
}
