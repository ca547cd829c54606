package abandonment

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
)

var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func database(name string) core.ID { return core.GroupID("shop").Resource("My.Data/databases", name) }

// stores parses "data=ab logs=c!", in which each letter is a claim, and "!" marks a store that came with data.
func stores(text string) (all []Store) {
	for _, field := range strings.Fields(text) {
		field, filled := strings.CutSuffix(field, "!")
		name, members, _ := strings.Cut(field, "=")
		all = append(all, Store{Name: name, Members: strings.Split(members, ""), Filled: filled})
	}
	return all
}

func TestSwitchesOfAResource(t *testing.T) {
	for name, c := range map[string]struct {
		origin  *Origin
		history string
		want    int
	}{
		"a first run":                     {history: "data=a"},
		"a first claim appears late":      {history: "data= > data=a"},
		"a store is added":                {history: "data=a > data=a logs=b"},
		"a store is dropped":              {history: "data=a logs=b > data=a"},
		"replicas are rebuilt in turn":    {history: "data=ab > data=cb > data=cd"},
		"a backup is restored":            {history: "data=a > data=b!"},
		"all replicas are replaced":       {history: "data=ab > data=cd", want: 1},
		"the claim is missing for a time": {history: "data=a > data= > data=b", want: 1},
		"one of two stores is replaced":   {history: "data=a logs=b > data=c logs=b", want: 1},
		"a rename outlasts later runs":    {history: "data=a > store=b > store=b", want: 1},
		"a retained claim returns":        {history: "data=a > store=b > data=a"},
		"only the name returns":           {history: "data=a > store=b > data=c", want: 1},
		"the name returns, then the data": {history: "data=a > store=b > data=c > data=a!"},
		"one of two switches is undone":   {history: "data=a logs=b > data=c logs=b > data=c logs=d > data=a! logs=d", want: 1},
		"a server is left for a claim":    {origin: &Origin{}, history: "data=a", want: 1},
		"a server's claim is taken over":  {origin: &Origin{}, history: "data=a!"},
		"a server is left for no volume":  {origin: &Origin{}, history: " > data=a"},
		"a predecessor is left":           {origin: &Origin{Resource: database("old")}, history: "data= > data=a", want: 1},
		"its successor is undeleted":      {origin: &Origin{Resource: database("old")}, history: "data=a > data=b!"},
	} {
		s := State{origin: c.origin}
		for _, step := range strings.Split(c.history, ">") {
			s = Next(s, RunSucceeded{Time: start, Stores: stores(step)})
			status, _ := json.Marshal(map[string]State{"data": s})
			s = peerOf(core.Resource{Status: status}).Data
		}
		if len(s.switches) != c.want {
			t.Errorf("%s: got %+v, want %d switches", name, s.switches, c.want)
		}
	}
}

func TestAnAcknowledgementCoversOneSwitch(t *testing.T) {
	s, id := State{stores: stores("data=a")}, database("db")
	s = Next(s, RunSucceeded{Time: start, Stores: stores("data=b")})
	first := s.switches[0].Name(id)
	s = Next(s, Acknowledged{Resource: id, Name: first})
	if len(s.switches) > 0 {
		t.Fatalf("the switch remains: %+v", s.switches)
	}

	s = Next(s, RunSucceeded{Time: start.Add(time.Hour), Stores: stores("data=c")})
	s = Next(s, Acknowledged{Resource: id, Name: first})
	if len(s.switches) != 1 {
		t.Errorf("got %+v, want the second switch", s.switches)
	}
}

func TestSwitchesOfConnections(t *testing.T) {
	younger := start.Add(time.Minute)
	targets := map[string]Target{
		"old":       {Created: start, HasOwnData: true},
		"external":  {Created: start, External: true},
		"plain":     {Created: start},
		"new":       {Created: younger, HasOwnData: true},
		"newer":     {Created: younger.Add(time.Minute), HasOwnData: true},
		"shared":    {Created: younger, HasOwnData: true, InUse: true},
		"undeleted": {Created: younger, HasOwnData: true, Data: State{reused: true}},
		"successor": {Created: younger, HasOwnData: true, Data: State{predecessor: database("old"), stores: stores("data=a")}},
	}

	target := func(id core.ID) Target {
		found := targets[id.Name()]
		found.Resource = id
		return found
	}

	for history, want := range map[string]int{
		"db=old > db=new":                     1,
		"db=external > db=new":                1,
		"db=deleted > db=new":                 1,
		"db=old > orders=new":                 1,
		"db=old > db=new legacy=old":          1,
		"db=old > db=new > orders=new":        1,
		"db=old > db=new > db=newer > db=new": 1,
		"db=old > db=new > db=newer > db=old": 0,
		"db=old > orders=new > db=old":        0,
		"db=old > db=new > ":                  0,
		"db=old > orders=old":                 0,
		"db=old > db=old second=new":          0,
		"db=new > db=old":                     0,
		"db=plain > db=new":                   0,
		"db=old > db=external":                0,
		"db=old > db=shared":                  0,
		"db=old > db=undeleted":               0,
		"db=old > db=successor":               0,
	} {
		var s State
		var before []core.Edge
		for _, step := range strings.Split(history, ">") {
			var edges []core.Edge
			e := Written{Time: start.Add(time.Hour)}
			for _, field := range strings.Fields(step) {
				name, target, _ := strings.Cut(field, "=")
				edges = append(edges, core.Edge{Kind: core.EdgeConnection, Name: name, To: database(target)})
				e.Connections = append(e.Connections, name)
			}
			for _, c := range ChangedConnections(before, edges) {
				c.From, c.To = target(c.From.Resource), target(c.To.Resource)
				e.Changes = append(e.Changes, c)
			}
			s = Next(s, e)
			before = edges
		}
		if len(s.switches) != want {
			t.Errorf("%s: got %+v, want %d switches", history, s.switches, want)
		}
	}
}

func TestPredictions(t *testing.T) {
	claim := func(action change.Action) change.Change {
		return change.Change{ID: core.KubernetesID("local", "shop", "", "PersistentVolumeClaim", "data"), Action: action}
	}
	created := claim(change.Create)
	cluster := change.Change{ID: core.KubernetesID("local", "shop", "postgresql.cnpg.io", "Cluster", "db"), Action: change.Create}
	remounted := change.Change{Action: change.Update, Paths: []string{"spec.template.spec.volumes[0].persistentVolumeClaim.claimName"}}

	for name, c := range map[string]struct {
		state   State
		changes []change.Change
		want    bool
	}{
		"a claim is added":         {changes: []change.Change{created}},
		"a claim is deleted":       {changes: []change.Change{claim(change.Delete)}},
		"a claim is replaced":      {changes: []change.Change{claim(change.Replace)}, want: true},
		"the old one is retained":  {changes: []change.Change{created, claim(change.Retain)}, want: true},
		"the old one is unmounted": {changes: []change.Change{created, remounted}, want: true},
		"an operator takes over":   {changes: []change.Change{cluster, claim(change.Retain)}, want: true},
		"a server is left":         {state: State{origin: &Origin{}}, changes: []change.Change{created}, want: true},
		"its claim exists already": {state: State{origin: &Origin{}}, changes: []change.Change{claim(change.None)}},
	} {
		if got := c.state.Predict(c.changes); (len(got) > 0) != c.want {
			t.Errorf("%s: got %q, want a switch: %t", name, got, c.want)
		}
	}
}

func TestPredictedReturnCallsOnlyTheOtherVolumesEmpty(t *testing.T) {
	server := func(name string, action change.Action) change.Change {
		return change.Change{ID: core.KubernetesID("local", "shop", "apps", "StatefulSet", name), Action: action}
	}
	changes := []change.Change{server("present", change.Delete), server("a", change.Create), server("b", change.Create)}

	for returning, want := range map[string]string{
		"":    "switches from its present data to new, empty volumes (a, b)",
		"a":   "switches back to its earlier data, and away from its present data, but b starts empty",
		"a b": "switches back to its earlier data, and away from its present data",
	} {
		got := State{}.PredictReturn(changes, func(c change.Change) bool { return strings.Contains(returning, c.ID.Name()) })
		if len(got) != 1 || got[0] != want {
			t.Errorf("got %q if %q returns, want %q", got, returning, want)
		}
	}
}
