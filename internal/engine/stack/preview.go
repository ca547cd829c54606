package stack

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deploy"
)

// These are the values of Change.Certainty.
const (
	Definite  = "definite"
	Potential = "potential"
)

// Change is the predicted change to one resource of a stack.
type Change struct {
	deploy.Change
	// Certainty is Potential if the change depends on values that are known only during deployment, and
	// Definite otherwise.
	Certainty string `json:"changeCertainty"`
	// Management is the new management status, "managed" or "unmanaged", or "" if it is unchanged.
	Management string `json:"managementStatusChange,omitempty"`
	// Deny is the new setDenyStatus, or "" if it is unchanged.
	Deny string `json:"denyStatusChange,omitempty"`
}

// These are the change kinds of stacks, which differ from those of deployments.
const (
	ChangeCreate = "create"
	ChangeModify = "modify"
	ChangeNone   = "noChange"
	ChangeDelete = "delete"
	ChangeDetach = "detach"
	ChangeOther  = "unsupported"
)

// Preview predicts an update without applying it. It returns the deployment's changes and the managed resources
// that would be deleted or detached.
func (m *Manager) Preview(ctx context.Context, record Record, journal []core.Output, u Update) ([]Change, error) {
	if err := u.Deny.Check(); err != nil {
		return nil, err
	}
	q := u.Request
	q.Owner, q.Previous = record.ID, journal
	found, err := m.o.Engine.Preview(ctx, q)
	if err != nil {
		return nil, err
	}
	managed := knownResources(record, journal)
	have := setOf(managed, fromManaged)
	deny := string(u.Deny.Mode)
	if !u.Deny.denies() {
		deny = string(DenyNone)
	}
	var out []Change
	declared := resourceSet{}
	uncertain := false
	for _, c := range found {
		kind, certainty := kindOf(c.Kind), Definite
		if c.Kind == "Ignore" || kind == ChangeDelete { // The template does not deploy this resource.
			continue
		}
		if kind == ChangeOther {
			certainty, uncertain = Potential, true
		}
		declared.add(c.Affected, 0)
		change := Change{Change: c, Certainty: certainty}
		change.Kind = kind
		i, wasManaged := have.find(c.Affected)
		if !wasManaged {
			change.Management = "managed"
		}
		if status := denyStatusOf(c.Affected, deny); !wasManaged && u.Deny.denies() ||
			wasManaged && managed[i].DenyStatus != "" && managed[i].DenyStatus != status {
			change.Deny = status
		}
		out = append(out, change)
	}
	for _, g := range managed {
		if _, ok := declared.find(g.Affected); ok {
			continue
		}
		change := Change{Change: deploy.Change{Affected: g.Affected, Kind: ChangeDelete}, Certainty: Definite, Management: "unmanaged"}
		if u.Unmanage == Detach {
			change.Kind = ChangeDetach
		}
		if uncertain { // A resource whose id is not known yet may be this one.
			change.Certainty = Potential
		}
		change.Error = nil
		out = append(out, change)
	}
	slices.SortStableFunc(out, func(a, b Change) int { return compare(a.Affected, b.Affected) })
	return out, nil
}

func denyStatusOf(a deploy.Affected, mode string) string {
	if mode != string(DenyNone) && (a.Scope == nil || !strings.EqualFold(a.Extension, kubernetes)) {
		return "notSupported"
	}
	return mode
}

func kindOf(deployment string) string {
	switch deployment {
	case "Create":
		return ChangeCreate
	case "Modify", "Deploy":
		return ChangeModify
	case "NoChange":
		return ChangeNone
	case "Delete":
		return ChangeDelete
	default:
		return ChangeOther
	}
}
