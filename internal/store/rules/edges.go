package rules

import (
	"encoding/json"
	"fmt"

	"github.com/radial-project/radial/internal/core"
)

// ParseEdgesAndOutputs decodes the edges and outputs of a resource, which the database has aggregated into
// JSON. Edges have the form [[to, kind, name], …] and outputs [[id, localID, state, managed, dependsOn,
// handle, claimed], …], where dependsOn and handle are strings that contain JSON.
func ParseEdgesAndOutputs(from core.ID, edges, outputs string) ([]core.Edge, []core.Output, error) {
	var es [][3]string
	if err := json.Unmarshal([]byte(edges), &es); err != nil {
		return nil, nil, fmt.Errorf("decode the edges of %s: %w", from, err)
	}
	var out []core.Edge
	for _, e := range es {
		to, err := core.ParseID(e[0])
		if err != nil {
			return nil, nil, fmt.Errorf("decode the edges of %s: %w", from, err)
		}
		out = append(out, core.Edge{From: from, To: to, Kind: core.EdgeKind(e[1]), Name: e[2]})
	}
	inventory, err := ParseOutputs(outputs)
	if err != nil {
		return nil, nil, fmt.Errorf("decode the outputs of %s: %w", from, err)
	}
	return out, inventory, nil
}

// ParseOutputs decodes aggregated outputs. See [ParseEdgesAndOutputs] for the format.
func ParseOutputs(outputs string) ([]core.Output, error) {
	var rows [][7]json.RawMessage
	if err := json.Unmarshal([]byte(outputs), &rows); err != nil {
		return nil, err
	}
	var out []core.Output
	for _, row := range rows {
		var o core.Output
		var managed, claimed any
		var depends, handle *string
		for i, into := range []any{&o.ID, &o.LocalID, &o.State, &managed, &depends, &handle, &claimed} {
			if err := json.Unmarshal(row[i], into); err != nil {
				return nil, err
			}
		}
		o.Managed, o.Claimed = managed == true || managed == 1.0, claimed == true || claimed == 1.0
		if depends != nil {
			if err := json.Unmarshal([]byte(*depends), &o.DependsOn); err != nil {
				return nil, err
			}
		}
		if handle != nil {
			o.Handle = json.RawMessage(*handle)
		}
		out = append(out, o)
	}
	return out, nil
}
