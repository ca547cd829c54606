package terraform

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// readDrift returns the resources that the refresh of a plan has found deleted, and those that the plan changes. A change that the
// module does not care about is thus no drift.
func readDrift(raw []byte, cluster string) (all []recipe.Drifted) {
	var plan struct {
		Drift   []resourceChange `json:"resource_drift"`
		Changes []resourceChange `json:"resource_changes"`
	}
	if json.Unmarshal(raw, &plan) != nil {
		return nil // readPlan reports it.
	}
	refreshed := map[string]resourceChange{}
	for _, found := range plan.Drift {
		refreshed[found.Address] = found
	}
	for _, planned := range plan.Changes {
		found, ok := refreshed[planned.Address]
		if !ok {
			found = planned
			found.Change.After, found.Change.AfterSensitive = planned.Change.Before, nil
		}
		if found.Mode != "managed" || found.Change.Before == nil || planned.Change.After == nil && found.Change.After != nil ||
			slices.Equal(planned.Change.Actions, []string{"no-op"}) {
			continue
		}
		d := recipe.Drifted{ID: found.id(cluster), Address: strings.TrimPrefix(found.Address, modulePrefix), Type: found.Type}
		if d.Deleted = found.Change.After == nil; !d.Deleted {
			found.compare(planned, &d)
		}
		if !d.Deleted || !dataloss.IsDisposable(found.Type) {
			all = append(all, d)
		}
	}
	return all
}

// compare sorts the differences between the resource that a refresh has found and the known values of a planned change.
func (r resourceChange) compare(planned resourceChange, into *recipe.Drifted) {
	c := comparison{inCluster: !into.ID.IsZero()}
	c.compare("", planned.Change.After, r.Change.After, planned.Change.AfterUnknown)
	into.Added = c.added
	for _, d := range c.differences {
		d.Secret = strings.Contains(r.Type, "secret") || isFlagged(r.Change.BeforeSensitive, d.Path) ||
			isFlagged(r.Change.AfterSensitive, d.Path) || isFlagged(planned.Change.AfterSensitive, d.Path)
		if stored, _, _ := core.LookupPointer(r.Change.Before, d.Path); len(applier.Differences("", stored, d.Actual)) > 0 {
			into.Differences = append(into.Differences, d)
		} else {
			into.Pending = append(into.Pending, d)
		}
	}
}

// comparison finds the declared values that a resource lacks, and notes whether it has others.
type comparison struct {
	// inCluster is true for a Kubernetes object, in which a list is one field unless its items have names.
	inCluster   bool
	differences []extension.Difference
	added       bool
}

// compare compares the values at a JSON pointer. unknown is the plan's tree of flags for them.
func (c *comparison) compare(at string, declared, actual, unknown any) {
	want, isObject := declared.(object)
	got, _ := actual.(object)
	wantItems, _ := declared.([]any)
	gotItems, _ := actual.([]any)
	switch {
	case unknown == true, isUnset(declared) && isUnset(actual):
	case isUnset(declared):
		c.added = c.added || !isFlagged(unknown, "")
	case isObject && got != nil:
		flags, _ := unknown.(object)
		for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(want)), maps.Keys(got))))) {
			c.compare(at+"/"+core.EscapePointer(name), want[name], got[name], flags[name])
		}
	case len(gotItems) > 0 && c.compareItems(at, wantItems, gotItems, unknown):
	case !isFlagged(unknown, "") && len(applier.Differences("", declared, actual)) > 0:
		c.differences = append(c.differences, extension.Difference{Path: at, Expected: declared, Actual: actual})
	}
}

// compareItems compares two lists item by item, which is how the state has blocks. It reports false if the items cannot be paired.
func (c *comparison) compareItems(at string, want, got []any, unknown any) bool {
	flags, _ := unknown.([]any)
	pairs := make([]int, len(want))
	for i, item := range want {
		if pairs[i] = indexOf(got, want, item); pairs[i] < 0 && len(want) == len(got) && !slices.Contains(pairs[:i], i) {
			pairs[i] = i
		}
		if pairs[i] < 0 || c.inCluster && len(want) != len(got) && nameOf(item) == "" {
			return false
		}
	}
	for i, item := range want {
		c.compare(at+"/"+strconv.Itoa(pairs[i]), item, got[pairs[i]], append(flags, make([]any, len(want))...)[i])
	}
	c.added = c.added || len(got) > len(want)
	return true
}

// indexOf returns the index of the item that has the name of a declared one or, if the lists differ in length, its value. It returns -1
// if there is none.
func indexOf(got, want []any, item any) int {
	name := nameOf(item)
	named := func(other any) bool { return nameOf(other) == name }
	switch first := slices.IndexFunc(want, named); {
	case name != "" && !slices.ContainsFunc(want[first+1:], named):
		return slices.IndexFunc(got, named)
	case len(got) == len(want):
		return -1
	}
	return slices.IndexFunc(got, func(other any) bool { return len(applier.Differences("", item, other)) == 0 })
}

func nameOf(item any) string {
	fields, _ := item.(object)
	return core.StringAt(fields, "name")
}

// isUnset reports whether a value is one that a provider has for an attribute that the module does not set.
func isUnset(v any) bool {
	switch v := v.(type) {
	case object:
		return len(v) == 0
	case []any:
		return len(v) == 0
	}
	return v == nil || v == ""
}

// isFlagged reports whether a plan's tree of flags has one at, above or below a JSON pointer.
func isFlagged(flags any, pointer string) bool {
	if pointer == "" || flags == true {
		text, _ := json.Marshal(flags) // It was decoded from JSON.
		return strings.Contains(string(text), "true")
	}
	step, rest := pointer, ""
	if i := strings.IndexByte(pointer[1:], '/'); i >= 0 {
		step, rest = pointer[:i+1], pointer[i+1:]
	}
	part, _, ok := core.LookupPointer(flags, step)
	return ok && isFlagged(part, rest)
}
