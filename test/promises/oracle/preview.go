package oracle

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Preview is what a what-if has predicted.
type Preview struct {
	// Actions has the predicted action for each object that changes.
	Actions map[string]Action
	// Unknown has the resources and objects for which the preview admits that it cannot tell.
	Unknown Excuses
	// Resources has the names of the control plane's resources that change.
	Resources []string
	// hooks has the objects that it calls hooks. Their chart may have them deleted as soon as they have run.
	hooks []string
}

// entry is a change of a deployment or a stack, the effect on a resource, or that on one of its objects.
type entry struct {
	ID, ResourceID, SymbolicName, Address string
	ChangeType, Effect, Action            string
	Note, Reason, UnsupportedReason       string
	Effects, Objects, Dependents          []entry
}

// ParsePreview reads the JSON of the what-if of a deployment, a stack or a recipe.
func ParsePreview(text []byte) (*Preview, error) {
	var document any
	if err := json.Unmarshal(text, &document); err != nil {
		return nil, fmt.Errorf("the preview is not JSON: %w", err)
	}
	for _, name := range []string{"properties", "changes", "resourceChanges", "resources"} {
		if fields, ok := document.(map[string]any); ok {
			if inner, exists := fields[name]; exists {
				document = inner
			}
		}
	}
	var entries []entry
	list, _ := json.Marshal(document) // It was JSON.
	if err := json.Unmarshal(list, &entries); err != nil {
		return nil, fmt.Errorf("the preview has no list of changes: %w", err)
	}
	p := &Preview{Actions: map[string]Action{}, Unknown: Excuses{}}
	p.add(entries, "")
	return p, nil
}

// predictions has the actions by the words of previews, in lower case.
var predictions = map[string]Action{
	"create": Created, "modify": Modified, "update": Modified, "deploy": Modified, "replace": Replaced, "delete": Deleted,
}

// deletedClaims finds the claims that go with a StatefulSet, which a preview names only in a sentence. Up to 0.5.0, it says "claim".
var deletedClaims = regexp.MustCompile(`the (?:PVC|claim)s? ([\w, -]+?) and (?:its|their) data (?:is|are) deleted`)

// add records entries that belong to the named resource, if any.
func (p *Preview) add(entries []entry, resource string) {
	for _, e := range entries {
		id, word := cmp.Or(e.ResourceID, e.ID), strings.ToLower(cmp.Or(e.ChangeType, e.Effect, e.Action))
		key, name := objectKey(id), resource
		if key == "" && id != "" && e.Action == "" {
			name = path.Base(id)
		}
		switch action := predictions[word]; {
		case word == "unknown" || word == "unsupported" || word == "fail":
			p.Unknown[cmp.Or(key, name, e.SymbolicName)] = Unpredictable
		case action != "" && key != "":
			p.Actions[key] = action
			if strings.HasSuffix(e.Reason, " hook") {
				p.hooks = append(p.hooks, key)
			}
		case action != "":
			p.Resources = append(p.Resources, name)
		}
		if claims := deletedClaims.FindStringSubmatch(e.Note + " " + e.Reason + " " + e.UnsupportedReason); claims != nil {
			for claim := range strings.SplitSeq(claims[1], ", ") {
				p.Actions["PersistentVolumeClaim/"+claim] = Deleted
			}
		}
		p.add(slices.Concat(e.Effects, e.Objects, e.Dependents), name)
	}
}

// objectID matches both forms of the id of a Kubernetes object, and captures its kind and its name.
var objectID = regexp.MustCompile(`(?i)^/planes/kubernetes/.*/(\w+)/(?:properties\.metadata\.name/)?([^/]+)$`)

// objectKey returns the key of an object or a cloud resource, or an empty string for any other id.
func objectKey(id string) string {
	if strings.HasPrefix(id, "/subscriptions/") {
		return CloudKey(id)
	}
	id, _ = url.PathUnescape(id)
	if match := objectID.FindStringSubmatch(strings.Replace(id, "/properties.metadata.name/", "/", 1)); match != nil {
		return match[1] + "/" + match[2]
	}
	return ""
}

// destroys reports whether the preview allows that an object is lost.
func (p *Preview) destroys(key string, o Object) bool {
	return p.Actions[key].destroys() || p.Unknown.Of(key) != "" || p.coversChild(key, o, Deleted)
}

// CheckOutcome returns where the preview differs from what its request did when it succeeded.
func (p *Preview) CheckOutcome(before, after Snapshot) (found []Violation) {
	happened := actions(before, after)
	keys := slices.AppendSeq(slices.Collect(maps.Keys(happened)), maps.Keys(p.Actions))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		got, want := happened[key], p.Actions[key]
		was, existed := before.Objects[key]
		switch {
		case got == want || p.Unknown.excuse(key) != "":
		case got == "" && !existed && !observed(key):
		case got == "" && want == Modified: // Snapshots leave out some labels and annotations.
		case got == "" && want == Deleted && !existed:
		case got == "" && want == Created && !existed && slices.Contains(p.hooks, key):
		case got == Created && want == "" && after.Objects[key].Derived:
		case want == "" && (p.coversChild(key, was, got) || p.coversChild(key, after.Objects[key], got)):
		default:
			found = append(found, Violation{Truth, key, fmt.Sprintf("was %s, but the preview said %s", describe(got), describe(want))})
		}
	}
	return found
}

// coversChild reports whether the preview of a cloud resource covers what has happened to a child. It does if the parent lists the
// child, or if an extension resource that nobody manages, such as a role assignment, goes with it ([AzureChildren]).
func (p *Preview) coversChild(key string, child Object, happened Action) bool {
	if scope, _, isExtension := strings.Cut(key, "/providers/"); isExtension {
		return child.Unmanaged && happened == Deleted && p.Actions[scope] == Deleted
	}
	if child.ListedIn == "" {
		return false
	}

	action := p.Actions[child.ListedIn]
	return action == happened || (action == Modified && !happened.destroys()) || p.Unknown.Of(child.ListedIn) != ""
}

// observed reports whether all snapshots have objects of a key's kind.
func observed(key string) bool {
	kind, _, _ := strings.Cut(key, "/")
	return kind == "Azure" && !isSetting(key) ||
		slices.ContainsFunc(collections, func(c struct{ kind, path string }) bool { return c.kind == kind })
}

func describe(a Action) string { return cmp.Or(string(a), "unchanged") }

// CheckEmpty returns a violation for each change in the preview of a request that has just succeeded.
func (p *Preview) CheckEmpty() (found []Violation) {
	for _, key := range slices.Sorted(maps.Keys(p.Actions)) {
		if !transient.MatchString(key) {
			found = append(found, Violation{Repetition, key, fmt.Sprintf("would be %s by the same request, says its preview", p.Actions[key])})
		}
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(p.Resources))) {
		found = append(found, Violation{Repetition, "Resource/" + name, "would be changed by the same request, says its preview"})
	}
	return found
}
