package abandonment

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

var releaseDay = time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)

func databaseID(name string) core.ID {
	return core.GroupID("production-shop").Resource("Radius.Data/postgreSqlDatabases", name)
}

// recipeResource returns the resource of a Recipe in namespace shop, which was written a day before the release.
func recipeResource(name string, edits ...func(*core.Resource, *State)) core.Resource {
	written := releaseDay.Add(-24 * time.Hour)
	r := core.Resource{
		ID: databaseID(name), State: core.StateSucceeded, Tags: map[string]string{},
		Owner:      core.Owner{Cluster: "local", Namespace: "shop", Kind: "Recipe", Name: name, UID: name},
		SystemData: core.SystemData{CreatedAt: written, LastModifiedAt: written},
	}
	data := State{stores: []Store{{Name: name, Members: []string{name}}}, since: written}
	for _, edit := range edits {
		edit(&r, &data)
	}
	r.Status, _ = json.Marshal(map[string]State{"data": data})
	return r
}

func TestVacated(t *testing.T) {
	type edit = func(*core.Resource, *State)
	left := func(ago time.Duration) edit {
		return func(r *core.Resource, _ *State) {
			r.Tags[radapp.TagRetained] = releaseDay.Add(-ago).Format(time.RFC3339)
		}
	}
	of := func(release string) edit { return func(_ *core.Resource, s *State) { s.release = release } }
	successor := func(after time.Duration) edit {
		return func(r *core.Resource, s *State) {
			r.SystemData.CreatedAt, s.predecessor = releaseDay.Add(after), databaseID("db")
		}
	}
	justLeft, own := left(time.Second), of("shop")
	inUse := func(r *core.Resource, _ *State) { r.Tags[radapp.TagUsedBy] = "Deployment shop/web" }
	unused := func(_ *core.Resource, s *State) { s.unused, s.since = true, releaseDay.Add(-time.Minute) }
	elsewhere := func(r *core.Resource, _ *State) { r.Owner.Namespace = "billing" }
	inOtherCluster := func(r *core.Resource, _ *State) { r.Owner.Cluster = "west" }
	takenBack := func(r *core.Resource, _ *State) { r.SystemData.LastModifiedAt = releaseDay.Add(-time.Minute) }
	db := func(edits ...edit) []core.Resource { return []core.Resource{recipeResource("db", edits...)} }
	dropped := arm.Arrival{Dropped: []string{"db"}}

	for name, c := range map[string]struct {
		peers        []core.Resource
		arrival      arm.Arrival
		hasItsSecret bool
		withoutHelm  bool
		want         string
	}{
		"an added Recipe":                        {peers: db(own)},
		"dropped by the same upgrade":            {peers: db(own), arrival: dropped, want: "db"},
		"deleted by the same upgrade":            {peers: db(own, justLeft), want: "db"},
		"deleted by an earlier upgrade":          {peers: db(own, left(time.Hour))},
		"left by an earlier installation":        {peers: db(own, justLeft), arrival: arm.Arrival{Installs: true}},
		"left by another release":                {peers: db(of("blog"), justLeft)},
		"the Secret of another release":          {peers: db(of("blog"), justLeft), hasItsSecret: true},
		"the Secret of another release's pods":   {peers: db(of("blog"), justLeft, inUse), hasItsSecret: true, want: "db"},
		"the same Secret, long after":            {peers: db(own, left(time.Hour)), hasItsSecret: true, want: "db"},
		"two commands of kubectl":                {peers: db(justLeft), withoutHelm: true},
		"two commands of kubectl under its pods": {peers: db(justLeft, inUse), withoutHelm: true, want: "db"},
		"about to return":                        {peers: db(own, justLeft), arrival: arm.Arrival{Declared: []string{"db"}}},
		"continued by another":                   {peers: db(own), arrival: arm.Arrival{Dropped: []string{"db"}, Declared: []string{"db"}}},
		"unused data":                            {peers: db(own, justLeft, unused), hasItsSecret: true},
		"its own resource":                       {peers: []core.Resource{recipeResource("store-orders", own, justLeft)}},
		"another namespace":                      {peers: db(own, justLeft, elsewhere), arrival: dropped, hasItsSecret: true},
		"another cluster":                        {peers: db(own, justLeft, inOtherCluster), arrival: dropped, hasItsSecret: true},
		"a place that is taken":                  {peers: append(db(own, justLeft), recipeResource("new", successor(-time.Hour)))},
		"a place taken in the same upgrade":      {peers: append(db(own, justLeft), recipeResource("new", successor(time.Second))), want: "db"},
		"data taken back from its successor": {
			peers: append(db(own, takenBack), recipeResource("new", successor(-time.Hour))), arrival: dropped, want: "db",
		},
		"two renamed Recipes": {
			peers: []core.Resource{recipeResource("shop-users", own, justLeft), recipeResource("shop-orders", own, justLeft)},
			want:  "shop-orders shop-users",
		},
	} {
		t.Run(name, func(t *testing.T) {
			next, predecessor := recipeResource("store-orders", own), core.ID{}
			if c.withoutHelm {
				next = recipeResource("store-orders")
			}
			if c.hasItsSecret {
				predecessor = databaseID("db")
			}
			var peers []Peer
			for _, r := range c.peers {
				peers = append(peers, peerOf(r))
			}

			c.arrival.Created = releaseDay
			var got []string
			for _, p := range Vacated(peerOf(next), c.arrival, predecessor, peers, releaseDay) {
				got = append(got, p.Resource.Name())
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("got %v, want %s", got, c.want)
			}
		})
	}
}

func TestPredictDatabase(t *testing.T) {
	used := peerOf(recipeResource("db")).Data
	moved, unused := used, used
	moved.switches = []Switch{{Time: releaseDay.Add(-time.Hour), Database: "orders"}}
	unused.unused, unused.since = true, releaseDay

	for name, c := range map[string]struct {
		data          State
		earlier, next string
		moves         bool
	}{
		"another database":           {used, "orders", "shop", true},
		"the same database":          {used, "orders", "orders", false},
		"a value that is unknown":    {used, "orders", "", false},
		"unused data":                {unused, "orders", "shop", false},
		"a resource without data":    {State{}, "orders", "shop", false},
		"the way back":               {moved, "shop", "orders", false},
		"a third one after a switch": {moved, "shop", "third", true},
	} {
		if got := c.data.PredictDatabase(c.earlier, c.next, releaseDay); (len(got) > 0) != c.moves {
			t.Errorf("%s: got %q, want a switch: %t", name, got, c.moves)
		}
	}
}

func TestAReturnToEarlierDataIsNoEmptyStart(t *testing.T) {
	for summary, want := range map[string]bool{
		summarize("its present data", []Store{{Name: "db"}}):           true,
		predicted(summarizeReturn("its present data")):                 false,
		summarizeReturn("its present data"):                            false,
		summarizeReturn("its present data") + ", but db" + startsEmpty: true,
	} {
		if got := StartsEmpty(summary); got != want {
			t.Errorf("%s: got %t, want %t", summary, got, want)
		}
	}
}

func TestOnlyARecentUnapprovedLossIsReversed(t *testing.T) {
	left, recently := []Store{{Name: "db", Members: []string{"volume"}}}, releaseDay.Add(-23*time.Hour)
	for name, c := range map[string]struct {
		moves []Switch
		want  bool
	}{
		"a loss of the last day": {[]Switch{{Time: recently, Left: left}}, true},
		"an acknowledged loss":   {nil, false},
		"an older loss":          {[]Switch{{Time: releaseDay.Add(-25 * time.Hour), Left: left}}, false},
		"an approved loss":       {[]Switch{{Time: recently, Left: left, Approved: true}}, false},
		"displaced data":         {[]Switch{{Time: recently, Left: left, Displaced: true}}, false},
		"the loss of other data": {[]Switch{{Time: recently, Left: []Store{{Name: "db", Members: []string{"other"}}}}}, false},
	} {
		if got := (State{switches: c.moves}).IsReversedBy([]string{"volume"}, releaseDay); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestAHoldNamesOnlyWaysThatWork(t *testing.T) {
	orders, db := recipeResource("orders"), peerOf(recipeResource("db"))
	deleted := db
	deleted.Stored = core.Resource{}
	foreign := peerOf(recipeResource("db", func(r *core.Resource, _ *State) { r.Application = databaseID("blog") }))

	for name, c := range map[string]struct {
		held          HeldSwitch
		want, without string
	}{
		"a rename":              {HeldSwitch{Evidence: OtherResource, From: db}, "or add continues: db to the spec of Recipe orders", "Owner"},
		"after a deletion":      {HeldSwitch{Evidence: OtherResource, From: deleted}, "is in the recovery window", "keeps running"},
		"another application":   {HeldSwitch{Evidence: OtherResource, From: foreign}, "revert the change", "continues"},
		"a recreated namespace": {HeldSwitch{Evidence: DeletedNamespace, Detail: "3a5e"}, "`radial recovery undelete 3a5e`", "continues"},
		"another database":      {HeldSwitch{Evidence: OwnData, From: peerOf(orders)}, "revert the change", "continues"},
	} {
		c.held.Empty = orders
		got := c.held.Message(orders.ID, orders)
		if !strings.Contains(got, c.want) || strings.Contains(got, c.without) || !strings.Contains(got, c.held.Token()) {
			t.Errorf("%s: got %q, want %q and the token, without %q", name, got, c.want, c.without)
		}
	}
}

func TestATokenNamesOneSwitchOfOneDatabase(t *testing.T) {
	tokens := map[string]string{}
	for name, edit := range map[string]func(*HeldSwitch){
		"the switch": func(*HeldSwitch) {},
		"another environment": func(h *HeldSwitch) {
			h.From.Resource = core.GroupID("staging-shop").Resource(h.From.Resource.Type(), "db")
		},
		"a later namesake": func(h *HeldSwitch) { h.From.Created = releaseDay },
		"replaced data":    func(h *HeldSwitch) { h.From.Data.replaced = releaseDay },
		"another target":   func(h *HeldSwitch) { h.Empty = recipeResource("users") },
	} {
		h := HeldSwitch{Empty: recipeResource("orders"), From: peerOf(recipeResource("db"))}
		edit(&h)
		if other, taken := tokens[h.Token()]; taken {
			t.Errorf("%s has the token of %s", name, other)
		}
		tokens[h.Token()] = name
	}
}

func peerOf(r core.Resource) Peer {
	data, err := Of(r)
	if err != nil {
		panic(err)
	}
	return PeerOf(r, data)
}

func TestOnlyAnAbsentStateIsEmpty(t *testing.T) {
	for status, isDamaged := range map[string]bool{
		``: false, `{}`: false, `{"warning": "a"}`: false, `{"data": {"moves": 1}}`: true, `{"data": []}`: true, `{"data": {`: true,
	} {
		if _, err := Of(core.Resource{Status: json.RawMessage(status)}); (err != nil) != isDamaged {
			t.Errorf("%s: got the error %v, want one: %t", status, err, isDamaged)
		}
	}
}
