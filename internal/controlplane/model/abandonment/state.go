package abandonment

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// State is the field "data" in the stored status of a resource. Its fields are private, and its methods return copies, so that only
// [Next] changes it.
type State struct {
	// stores are those that the resource used when it was last looked at. They are nil, not empty, if it never was.
	stores []Store
	// reused means that the resource has received volumes which already held data.
	reused bool
	// origin is set from the write that leaves data outside the resource until the next successful run.
	origin *Origin
	// predecessor is the resource with data that the owner had before this one.
	predecessor core.ID
	// copiedFrom is the resource whose data was last copied into the present stores. After a restore, it is the resource itself.
	copiedFrom core.ID
	// switches are the open ones, the oldest first.
	switches []Switch
	// replaced is when the present data last took the place of other data.
	replaced time.Time
	// heldService names the Service that the last run has held for a restore, until it is known to select its pods.
	heldService string

	// since is when the resource first had data. release and gitOpsRelease are as in [UsageReported].
	since         time.Time
	release       string
	gitOpsRelease string
	// consented means that somebody has consented to the switch that the next run makes.
	consented bool
	// fresh is set by the first run, and ends for good when any of its data comes from elsewhere.
	fresh *Fresh
	// unused means that the resource is that of a Recipe without a Secret, and that no workload has connected to it; see [State.IsUnused].
	unused bool
	// succeedsUnused is set, in place of origin, if the data that the next run leaves is that of such a resource.
	succeedsUnused bool
	// onlyUser is the workload that has ended that, until another one connects.
	onlyUser core.ID
	// replaces is the resource from which a switch to this one was reported, by itself or by a workload.
	replaces core.ID
	// tookOver means that the last run has taken over existing data outside the cluster.
	tookOver bool
	// addresses says how clients reach the data outside the cluster, by the keys of its outputs. It is nil, not empty, until a run has
	// looked for such data.
	addresses map[string]Address
}

// storedState is the JSON form of a [State], which all releases read and write.
type storedState struct {
	Stores         []Store            `json:"stores,omitzero"`
	Reused         bool               `json:"reused,omitempty"`
	Origin         *Origin            `json:"origin,omitempty"`
	Predecessor    core.ID            `json:"predecessor,omitzero"`
	CopiedFrom     core.ID            `json:"copiedFrom,omitzero"`
	Switches       []Switch           `json:"moves,omitempty"`
	Replaced       time.Time          `json:"replaced,omitzero"`
	HeldService    string             `json:"heldService,omitempty"`
	Since          time.Time          `json:"since,omitzero"`
	Release        string             `json:"release,omitempty"`
	Fresh          *Fresh             `json:"fresh,omitempty"`
	Unused         bool               `json:"unused,omitempty"`
	SucceedsUnused bool               `json:"succeedsUnused,omitempty"`
	OnlyUser       core.ID            `json:"onlyUser,omitzero"`
	Replaces       core.ID            `json:"replaces,omitzero"`
	TookOver       bool               `json:"tookOver,omitempty"`
	Addresses      map[string]Address `json:"addresses,omitzero"`
	GitOpsRelease  string             `json:"gitOpsRelease,omitempty"`
	Consented      bool               `json:"consented,omitempty"`
}

// MarshalJSON returns the stored form.
func (s State) MarshalJSON() ([]byte, error) {
	return json.Marshal(storedState{
		Stores: s.stores, Reused: s.reused, Origin: s.origin, Predecessor: s.predecessor, CopiedFrom: s.copiedFrom, Switches: s.switches,
		Replaced: s.replaced, HeldService: s.heldService, Since: s.since, Release: s.release, Fresh: s.fresh, Unused: s.unused,
		SucceedsUnused: s.succeedsUnused, OnlyUser: s.onlyUser, Replaces: s.replaces, TookOver: s.tookOver, Addresses: s.addresses,
		GitOpsRelease: s.gitOpsRelease, Consented: s.consented,
	})
}

// UnmarshalJSON reads the stored form.
func (s *State) UnmarshalJSON(text []byte) error {
	var v storedState
	if err := json.Unmarshal(text, &v); err != nil {
		return err
	}

	*s = State{
		stores: v.Stores, reused: v.Reused, origin: v.Origin, predecessor: v.Predecessor, copiedFrom: v.CopiedFrom, switches: v.Switches,
		replaced: v.Replaced, heldService: v.HeldService, since: v.Since, release: v.Release, fresh: v.Fresh, unused: v.Unused,
		succeedsUnused: v.SucceedsUnused, onlyUser: v.OnlyUser, replaces: v.Replaces, tookOver: v.TookOver, addresses: v.Addresses,
		gitOpsRelease: v.GitOpsRelease, consented: v.Consented,
	}
	return nil
}

// Of returns the state of a stored resource. A damaged one is an error, because an empty state would keep no data and hold no client.
func Of(r core.Resource) (State, error) {
	var status struct {
		Data State `json:"data"`
	}
	if len(r.Status) == 0 {
		return State{}, nil
	}
	if err := json.Unmarshal(r.Status, &status); err != nil {
		return State{}, core.Errorf(core.CodeInternal, "cannot read the stored status of %s: %w", r.ID, err)
	}
	return status.Data, nil
}

// Stores returns those that the resource used when it was last looked at. They are nil, not empty, if it never was.
func (s State) Stores() []Store { return cloneStores(s.stores) }

// Switches returns the open switches and the [Switch].Consented ones, the oldest first.
func (s State) Switches() []Switch {
	all := slices.Clone(s.switches)
	for i, sw := range all {
		all[i].Left = cloneStores(sw.Left)
		all[i].To = slices.Clone(sw.To)
	}
	return all
}

// Origin returns where the data is that the next run leaves if it creates volumes. It is nil unless that is outside the resource.
func (s State) Origin() *Origin {
	if s.origin == nil {
		return nil
	}
	return new(*s.origin)
}

// Addresses says how clients reach the data outside the cluster, by the keys of its outputs. It is nil, not empty, until a run has looked
// for such data.
func (s State) Addresses() map[string]Address {
	all := maps.Clone(s.addresses)
	for key, a := range all {
		all[key] = Address{Recipe: a.Recipe, Hosts: slices.Clone(a.Hosts), Names: slices.Clone(a.Names)}
	}
	return all
}

// Predecessor returns the resource with data that the owner had before this one, or zero.
func (s State) Predecessor() core.ID { return s.predecessor }

// CopiedFrom returns the resource whose data was last copied into the present stores, or zero. After a restore, it is the resource itself.
func (s State) CopiedFrom() core.ID { return s.copiedFrom }

// Since returns when the resource first had data, or zero.
func (s State) Since() time.Time { return s.since }

// Replaced returns when the present data last took the place of other data, or zero. No earlier backup has it.
func (s State) Replaced() time.Time { return s.replaced }

// HeldService names the Service that the last run has held for a restore, until it is known to select its pods.
func (s State) HeldService() string { return s.heldService }

// TookOver reports whether the last run has taken over existing data outside the cluster.
func (s State) TookOver() bool { return s.tookOver }

// cloneStores copies what is stored of some stores.
func cloneStores(stores []Store) []Store {
	all := slices.Clone(stores)
	for i, s := range all {
		all[i] = Store{Name: s.Name, Members: slices.Clone(s.Members), Outside: s.Outside}
	}
	return all
}

// Origin is another resource with its environment. The zero value is a server that Radial has not provisioned.
type Origin struct {
	Resource    core.ID `json:"resource,omitzero"`
	Environment core.ID `json:"environment,omitzero"`
}

// Switch is a change from existing data to an empty database that has been neither undone nor acknowledged.
type Switch struct {
	Time time.Time `json:"time"`
	// Summary is a predicate, whose subject is the resource. It is a part of [Switch.Name], so its words never change.
	Summary    string `json:"summary"`
	Connection string `json:"connection,omitempty"`
	// From is the other resource that had the data, and Left has the stores that the resource itself had. At most one is set.
	From core.ID `json:"from,omitzero"`
	Left []Store `json:"left,omitempty"`
	// To names the new stores.
	To []string `json:"to,omitempty"`
	// Database is the name that clients had before, if only that has changed.
	Database string `json:"database,omitempty"`
	// Lost means that the earlier data no longer exists. Displaced means that it has made way for data that has returned.
	Lost      bool `json:"lost,omitempty"`
	Displaced bool `json:"displaced,omitempty"`
	// Held means that the clients of the resource wait until it is restored.
	Held bool `json:"held,omitempty"`
	// LastBackup is that of the data for whose restore they wait, as far as it is known. The bucket may have a later one.
	LastBackup time.Time `json:"lastBackup,omitzero"`
	// Approved means that the run which has made the switch had an approved plan.
	Approved bool `json:"approved,omitempty"`
	// Consented means that the switch was wanted, and so is not open. That of a connection is remembered until the next write, for its plan
	// and its target, and that to another Database for good, because the way back must not be held.
	Consented bool `json:"consented,omitempty"`
}

// maxSwitches limits the size of a status. The first switches are kept, because they lead back to the original data.
const maxSwitches = 20

func (s *State) add(sw Switch) {
	s.switches = append(s.switches[:min(len(s.switches), maxSwitches-1)], sw)
}

// end ends the switches that match.
func (s *State) end(matches func(Switch) bool) { s.switches = slices.DeleteFunc(s.switches, matches) }
