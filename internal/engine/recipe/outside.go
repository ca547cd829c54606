package recipe

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// OutsideData is a part of an inventory that has data outside the cluster, with all that its driver needs to go on with it or to
// destroy it. It is stored, so later releases must still read it.
type OutsideData struct {
	// Outputs begins with the workspace, if there is one, and otherwise with an object that has data.
	Outputs []core.Output `json:"outputs"`
	// State holds its values of the [StateStore], which are secret. A nil value is one that does not exist.
	State   map[string][]byte `json:"state,omitempty"`
	Objects []DataObject      `json:"objects"`
}

// DataObject is an object with data outside the cluster. It contains no secret.
type DataObject struct {
	// Output is the object itself, or its workspace. Address is its name in its module or its template.
	Output  core.ID `json:"output"`
	Address string  `json:"address,omitempty"`
	// Instance tells a workspace from earlier and later ones of its id.
	Instance string `json:"instance,omitempty"`
	// Identity is a hash that is the same wherever the object is managed. Unless it is Global, another server may have it too. It is
	// empty if nothing identifies the object.
	Identity string `json:"identity,omitempty"`
	Global   bool   `json:"global,omitempty"`
}

// IdentityOf returns the [DataObject].Identity for an id.
func IdentityOf(id string) string {
	return fmt.Sprintf("%.12x", sha256.Sum256([]byte(strings.ToLower(id))))
}

// InWorkspace reports whether the object is in the state of a module.
func (o DataObject) InWorkspace() bool { return isWorkspace(o.Output) }

// String returns the name that messages use.
func (o DataObject) String() string {
	switch {
	case o.InWorkspace():
		return o.Address
	case o.Output.Plane.Type == dataloss.SharedPlane:
		return "database " + o.Output.Name()
	}
	return azureid.PublicID(o.Output)
}

// Workspaces gives access to the states in which a [Driver] has its objects. Each state is an output, and is destroyed as a whole.
type Workspaces interface {
	// WorkspaceOf returns the output whose state a run would continue.
	WorkspaceOf(run Run) core.ID
	// ReadWorkspace returns one of the outputs with its Kubernetes objects, and with what a rule covers in it. It changes nothing.
	ReadWorkspace(ctx context.Context, d Deletion, workspace core.Output, rule DataRule) (OutsideData, error)
	// ImportPending adds to the states among the outputs what unfinished runs have created without recording it. It changes nothing else.
	// It precedes a deletion, so that the rule for data covers those objects too.
	ImportPending(ctx context.Context, d Deletion) error
}

func isWorkspace(id core.ID) bool { return strings.EqualFold(id.Plane.Type, dataloss.WorkspacePlane) }

// MayHaveOutsideData reports whether [Engine.OutsideData] may find anything for an output.
func MayHaveOutsideData(o core.Output) bool { return isWorkspace(o.ID) || isOutsideData(o, DataRule{}) }

func isOutsideData(o core.Output, rule DataRule) bool {
	return o.Managed && rule.Covers(o.ID, o.LocalID) && !slices.Contains([]string{KindGrants, KindBuiltIn}, recordedKind(o))
}

// OutsideData returns the parts of [Request].Previous that have data outside the cluster. It asks no cloud, and changes nothing.
func (e *Engine) OutsideData(ctx context.Context, r Request) ([]OutsideData, error) {
	r.Record, r.Progress = nil, nil
	return guarded(ctx, r, func(ctx context.Context, r Request) (all []OutsideData, _ error) {
		groups, _, err := groupByKind(r.Previous, r.Recorded)
		if err != nil {
			return nil, err
		}

		for _, kind := range deletionOrder(groups) {
			driver, unknown := e.deleter(kind, r.Resource.ID.Type())
			if unknown != nil {
				return nil, unknown
			}
			found, err := findOutsideData(ctx, driver, e.deletion(groups[kind], r))
			if err != nil {
				return nil, err
			}
			all = append(all, found...)
		}
		return all, nil
	})
}

// findOutsideData returns a part for each workspace with data among the outputs of a driver, or one for all its other data.
func findOutsideData(ctx context.Context, driver Driver, d Deletion) (all []OutsideData, _ error) {
	workspaces := driver.Workspaces()
	if workspaces == nil {
		return withDependencies(d.Outputs, d.Request.Data), nil
	}

	for _, o := range d.Outputs {
		if !isWorkspace(o.ID) {
			continue
		}
		data, err := workspaces.ReadWorkspace(ctx, d, o, d.Request.Data)
		if err != nil {
			return nil, err
		}
		if len(data.Objects) > 0 {
			all = append(all, data)
		}
	}
	return all, nil
}

// withDependencies returns the outputs with data, what they depend on in their cloud, and the Secrets that may have their passwords.
func withDependencies(outputs []core.Output, rule DataRule) []OutsideData {
	var data OutsideData
	for _, o := range outputs {
		if isOutsideData(o, rule) {
			data.Outputs = append(data.Outputs, o)
			data.Objects = append(data.Objects, ObjectOf(o))
		}
	}
	if len(data.Outputs) == 0 {
		return nil
	}

	for i := 0; i < len(data.Outputs); i++ {
		user := data.Outputs[i]
		for _, o := range outputs {
			_, inCloud := azureid.ARMID(o.ID)
			needed := inCloud && (contains(o.ID, user.ID) || slices.ContainsFunc(user.DependsOn, o.ID.Equal))
			hasPassword := strings.EqualFold(o.ID.Type(), "core/Secret") && o.LocalID != managedSecretSymbol
			if (needed || hasPassword) && !data.Has(o) {
				data.Outputs = append(data.Outputs, o)
			}
		}
	}
	return []OutsideData{data}
}

// ObjectOf describes an output that holds data itself.
func ObjectOf(o core.Output) DataObject {
	return DataObject{Output: o.ID, Address: o.LocalID, Identity: IdentityOf(azureid.PublicID(o.ID)), Global: true}
}

func contains(parent, child core.ID) bool { return strings.HasPrefix(child.Key(), parent.Key()+"/") }

// Has reports whether an output has the id of one of its own.
func (d OutsideData) Has(o core.Output) bool {
	return slices.ContainsFunc(d.Outputs, func(own core.Output) bool { return own.ID.Equal(o.ID) })
}

// Continues reports whether the run of a request would go on with data that has left its inventory, if that were put back.
func (e *Engine) Continues(ctx context.Context, r Request, data OutsideData) (bool, error) {
	r.Progress = nil
	r.Previous = append(slices.DeleteFunc(slices.Clone(r.Previous), data.Has), data.Outputs...)
	return guarded(ctx, r, func(ctx context.Context, r Request) (bool, error) {
		env, err := e.environment(ctx, r)
		if err != nil || env.Simulated {
			return false, err
		}
		driver, run, err := e.prepare(ctx, env, r)
		if err != nil {
			return false, err
		}

		workspaces := driver.Workspaces()
		if first := data.Outputs[0].ID; workspaces != nil || isWorkspace(first) {
			return workspaces != nil && workspaces.WorkspaceOf(run).Equal(first), nil
		}

		if err := run.fetch(ctx, driver); err != nil {
			return false, err
		}
		preview, err := e.previewQuietly(ctx, driver, run)
		return slices.ContainsFunc(preview.Changes, func(c change.Change) bool {
			return slices.ContainsFunc(data.Objects, func(o DataObject) bool { return o.Output.Equal(c.ID) })
		}), err
	})
}
