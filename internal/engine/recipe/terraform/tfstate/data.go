package tfstate

import (
	"cmp"
	"context"
	"encoding/json"
	"path"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// This file tells which resources of a state hold data outside the cluster.

// WorkspaceOf returns the output whose state a run continues.
func WorkspaceOf(run recipe.Run) core.ID { return (&Session{name: workspaceName(run)}).ID() }

// ReadWorkspace is as in [recipe.Workspaces]. The addresses are those of the root module.
func (m *Manager) ReadWorkspace(
	ctx context.Context, d recipe.Deletion, workspace core.Output, rule recipe.DataRule,
) (data recipe.OutsideData, err error) {
	run := recipe.Run{Execution: d.Execution, Owner: d.Owner, Previous: d.Outputs, State: d.State, Request: d.Request}
	s := m.newSession(workspace.ID.Name(), run)
	if err := s.resetOnRequest(ctx, s.load(ctx, func() error { return s.reissue(ctx, d) })); err != nil {
		return data, err
	}

	data.Outputs, data.Objects = []core.Output{workspace}, s.DataObjects(rule)
	for _, o := range d.Outputs {
		if s.objects[o.ID.Key()] != nil {
			data.Outputs = append(data.Outputs, o)
		}
	}
	if len(data.Objects) == 0 {
		return data, nil
	}

	data.State = s.withoutVersions()
	keys := []string{s.recordKey(), s.configurationKey(), s.generatedKey(), s.restoredKey(), s.lossesKey(), s.versionKey(s.record.Version)}
	for _, key := range keys {
		if data.State[key], err = s.read(ctx, key); err != nil {
			return data, err
		}
	}
	return data, nil
}

// DataObjects returns the resources of the stored state that a rule covers.
func (s *Session) DataObjects(rule recipe.DataRule) (all []recipe.DataObject) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, i := range instancesOf(s.state, cmp.Or(s.run.Scope.Cluster, s.record.Scope.Cluster)) {
		if !rule.Covers(i.id, i.address) {
			continue
		}
		o := recipe.DataObject{Output: s.ID(), Address: i.address, Instance: s.record.Lineage}
		if id, global := i.identity(); id != "" {
			o.Identity, o.Global = recipe.IdentityOf(id), global
		}
		all = append(all, o)
	}
	return all
}

// identity returns the id of a resource, and whether no other cloud or server has it too. It is empty for a file in the run's
// directory, which no other run can reach.
func (i instance) identity() (id string, global bool) {
	var a struct {
		cloudAttributes
		Filename string
	}
	_ = json.Unmarshal(i.attributes, &a) // An attribute of another type is skipped.

	switch inCloud := cloudID(i.resourceType, a.cloudAttributes); {
	case !i.id.IsZero():
		return i.id.String(), true
	case inCloud != "":
		return inCloud, true
	case !strings.HasPrefix(i.resourceType, "local_"):
		return i.resourceType + " " + cmp.Or(a.ID, a.Name, string(i.attributes)), false
	case path.IsAbs(a.Filename):
		return a.Filename, false
	}
	return "", false
}

// losses counts the runs that have given up data outside the cluster. It is apart from the record, which 0.5.0 would write without it.
type losses struct {
	Count   int    `json:"count"`
	LastRun string `json:"lastRun"`
}

func (s *Session) lossesKey() string { return s.recordKey() + "/losses" }

// Generation counts the earlier runs that have given up data. It tells a resource from its replacement, which may have the same id.
func (s *Session) Generation(ctx context.Context) (int, error) {
	var stored losses
	raw, err := s.read(ctx, s.lossesKey())
	_ = json.Unmarshal(raw, &stored) // There may be none.

	if stored.LastRun != "" && stored.LastRun == s.run.RunID {
		stored.Count--
	}
	return stored.Count, err
}

// EndGeneration uses up the consent for a generation, before anything is destroyed.
func (s *Session) EndGeneration(ctx context.Context, generation int) error {
	return s.run.State.Write(ctx, map[string][]byte{s.lossesKey(): jsonvalue.MustEncode(losses{generation + 1, s.run.RunID})})
}

// CheckUnrecorded refuses to create data for a resource whose state a restored store lacks, unless the user has accepted that loss.
func (s *Session) CheckUnrecorded(created []string) error {
	if len(created) == 0 || s.resetRequested {
		return nil
	}
	return core.Errorf(CodeMissing, "the resource was provisioned after the backup of Radial's database, which lacks its Terraform state. "+
		"Nothing was changed, because the recipe would create an empty %s and replace the passwords. Restore a newer backup, or save the "+
		"Secrets and use the existing server with valuesFrom. To start empty, run `radial resource reset-state %s --token %s`",
		core.Truncate(strings.Join(created, ", "), 500), s.run.Owner, s.token).WithTarget(s.run.Owner.String())
}
