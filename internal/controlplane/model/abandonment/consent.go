package abandonment

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
)

// Evidence says how a [HeldSwitch] is known to leave data.
type Evidence int

// These are the kinds of evidence.
const (
	// OwnData means that the run of the resource would leave the data that it has. The detail names its present database.
	OwnData Evidence = iota
	// ExistingServer means that the resource has represented a server which Radial has not provisioned.
	ExistingServer
	// OtherResource means that the resource would take the place of another; see [Vacated].
	OtherResource
	// Connection means that a connection would pass from another resource to this one. The detail names it.
	Connection
	// DeletedNamespace means that the resource had data in an earlier namespace of the same name. The detail is its entry.
	DeletedNamespace
	// RestoredVolumes means that the namespace has the volumes of a namesake from another namespace. The detail names their object.
	RestoredVolumes
)

// HeldSwitch is a switch to an empty database that needs consent.
type HeldSwitch struct {
	Evidence Evidence
	Detail   string
	// Empty is the resource whose database would be empty, and which takes the consent. From has the data.
	Empty core.Resource
	From  Peer
}

// Token names the switch. It differs for other data of the same name, as in another environment, and after the data has been replaced.
func (h HeldSwitch) Token() string {
	from := fmt.Sprint(h.From.Resource.Key(), h.From.Created.UnixMicro(), h.From.Data.replaced.UnixMicro())
	if h.Evidence == OwnData {
		from += " " + h.Detail
	}
	return fmt.Sprintf("%.6x", sha256.Sum256(fmt.Appendf(nil, "switch %q %q", from, h.Empty.ID.Key())))
}

// Summary says what the resource with an id would do, in a sentence without a full stop.
func (h HeldSwitch) Summary(id core.ID) string {
	name, from := id.Name(), h.From.Resource.Name()
	if !h.From.Resource.Scope().Equal(h.Empty.ID.Scope()) {
		from = describe(h.From.Resource)
	}

	switch h.Evidence {
	case OwnData:
		return name + " would switch from its data to an empty database"
	case ExistingServer:
		return name + " would switch from an existing server to an empty database"
	case Connection:
		return fmt.Sprintf("%s would switch its connection %.63s from %s to the empty database %s", name, h.Detail, from, h.Empty.ID.Name())
	case DeletedNamespace:
		return name + " would start empty, although it had data before its namespace was deleted"
	case RestoredVolumes:
		return fmt.Sprintf("%s would start empty beside %s, which was restored from another namespace", name, h.Detail)
	}
	return name + " would start empty in the place of " + from
}

// Message says what would be empty, what still runs, and the ways on. id is the resource whose change is held, and requested the one
// that a user has requested, and whose recipe creates the empty one. That may be the empty one itself.
func (h HeldSwitch) Message(id core.ID, requested core.Resource) string {
	token := h.Token()
	return fmt.Sprintf("%s, so it is held. %s. To consent to the switch, which destroys no data, %s, or run `radial recovery acknowledge %s`",
		h.Summary(id), h.howToKeep(), dataloss.ConsentStep(requested, token), token)
}

// howToKeep says where the data is, and how the author of the change goes on with it.
func (h HeldSwitch) howToKeep() string {
	const undo = "To keep using that data, roll back or revert the change"
	switch h.Evidence {
	case OwnData:
		return "Its database keeps running. " + undo
	case ExistingServer:
		return "Radial has not touched that server. " + undo
	case DeletedNamespace:
		return "To get that data back, have an Owner of the environment run `radial recovery undelete " + h.Detail + "`"
	case RestoredVolumes:
		return "To use that data, restore the namespace under its earlier name, or give this Recipe the values of the restored server"
	}

	from := h.From.Resource.Name()
	keep := from + " keeps running. " + undo
	if h.From.Stored.ID.IsZero() {
		keep = "The data of " + from + " is in the recovery window. " + undo
	}
	if h.mayContinue() {
		keep += fmt.Sprintf(", or add continues: %s to the spec of Recipe %s", from, h.Empty.Owner.Name)
	}
	return keep
}

// mayContinue reports whether the empty resource's Recipe could take the data over. It must never be told to take another application's.
func (h HeldSwitch) mayContinue() bool {
	from, empty := h.From, h.Empty
	sameApplication := from.Resource.Scope().Equal(empty.ID.Scope())
	if !from.Stored.ID.IsZero() {
		sameApplication = sameApplication && from.Stored.Application.Equal(empty.Application)
	}
	return empty.Owner.Kind == "Recipe" && from.Namespace == empty.Owner.ClusterNamespace() && sameApplication &&
		sameType(from.Resource, empty.ID)
}

// SwitchedConnections returns the switches of connections that the last write of a resource makes.
func (s State) SwitchedConnections(r core.Resource) []Switch {
	return slices.DeleteFunc(s.Switches(), func(sw Switch) bool {
		return sw.Connection == "" || !sw.Time.Equal(r.SystemData.LastModifiedAt)
	})
}

// MayLeaveOwnData reports whether a run that leaves the stores of the resource would leave used data, and nothing else.
func (s State) MayLeaveOwnData(now time.Time) bool {
	return len(s.stores) > 0 && s.origin == nil && !s.consented && !s.IsUnused(now)
}

// ConsentedOrigin returns the resource whose place the next run has the consent to take, or zero.
func (s State) ConsentedOrigin() core.ID {
	if !s.consented || s.origin == nil {
		return core.ID{}
	}
	return s.origin.Resource
}

func (s *State) switchesConsented(e SwitchesConsented) {
	s.consented = e.ByRun
	for i, sw := range s.switches {
		if sw.Connection != "" && sw.Time.Equal(e.Time) {
			s.switches[i].Consented = true
		}
	}
}

// acceptSwitchesOfRun opens none of the switches that a run has made with consent, so the data that it has left keeps only its window.
func (s *State) acceptSwitchesOfRun(at time.Time) {
	s.consented = false
	s.end(func(sw Switch) bool { return sw.Time.Equal(at) && sw.Database == "" && !sw.Displaced })
	for i, sw := range s.switches {
		if sw.Time.Equal(at) && sw.Database != "" {
			s.switches[i].Consented = true
		}
	}
}
