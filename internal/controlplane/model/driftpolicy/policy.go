// Package driftpolicy reads what an environment, a resource and a stack say about drift. It does no I/O.
package driftpolicy

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// DefaultInterval and MinInterval apply to the checks of what cannot be watched.
const DefaultInterval, MinInterval = time.Hour, 10 * time.Second

// Policy says what happens to the drift of one resource or stack.
type Policy struct {
	Mode     string
	Interval time.Duration
	Ignore   []Rule
	// Force lets a run take the fields that others have changed.
	Force bool
}

// Rule names fields whose changes are no drift.
type Rule struct {
	// Paths are JSON pointers, in which * matches any segment. The empty pointer is the whole object, and its deletion.
	Paths  []string `json:"paths"`
	Target Target   `json:"target"`
}

// Target is an object. In a [Rule], an empty field matches every object.
type Target struct {
	Group     string `json:"group"`
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

// setting is the property drift of an environment.
type setting struct {
	Mode     string `json:"mode"`
	Interval string `json:"interval"`
	Ignore   []Rule `json:"ignore"`
}

// Of returns the policy for the tags of a resource and the properties of its environment, which may be nil. Values that cannot be
// read count as absent, because an earlier release stored them unchecked.
func Of(environment json.RawMessage, tags map[string]string) Policy {
	var properties struct {
		Drift setting `json:"drift"`
	}
	_ = json.Unmarshal(environment, &properties)
	s := properties.Drift
	p := Policy{Mode: cmp.Or(modeOf(tags[radapp.AnnotationDrift]), modeOf(s.Mode), arm.DriftModeReport), Interval: DefaultInterval}
	if d, err := time.ParseDuration(s.Interval); err == nil {
		p.Interval = max(d, MinInterval)
	}
	p.Ignore = s.Ignore
	return p.With(Write{Force: forces(tags), Ignore: tags[radapp.AnnotationDriftIgnore]})
}

func forces(tags map[string]string) bool {
	return strings.EqualFold(tags[radapp.AnnotationForceConflicts], "true")
}

func modeOf(text string) string {
	if text = strings.ToLower(text); slices.Contains([]string{arm.DriftModeOff, arm.DriftModeReport, arm.DriftModeRepair}, text) {
		return text
	}
	return ""
}

// parseRules reads the value of [radapp.AnnotationDriftIgnore]. With an error, it returns the entries that are valid.
func parseRules(text string) (rules []Rule, err error) {
	for entry := range strings.SplitSeq(text, ",") {
		if entry = strings.TrimSpace(entry); entry == "" {
			continue
		}
		var target Target
		path, valid := entry, true
		if entry[0] != '/' {
			var object string
			object, path, valid = strings.Cut(entry, ":")
			target.Kind, target.Name, _ = strings.Cut(object, "/")
			valid = valid && target.Kind != ""
		}
		if valid && isPointer(path) {
			rules = append(rules, Rule{Paths: []string{path}, Target: target})
		} else {
			err = fmt.Errorf("has the entry %.80q: each must be [KIND[/NAME]:]POINTER, with a JSON pointer such as /spec/replicas", entry)
		}
	}
	return rules, err
}

func isPointer(path string) bool {
	return path == "" || path[0] == '/' && !strings.HasSuffix(path, "/") &&
		strings.Count(path, "~") == strings.Count(path, "~0")+strings.Count(path, "~1")
}

// Ignores reports whether a change at a JSON pointer is no drift. The pointer is empty for a deletion.
func (p Policy) Ignores(object Target, pointer string) bool {
	matches := func(want, got string) bool { return want == "" || strings.EqualFold(want, got) }
	return slices.ContainsFunc(p.Ignore, func(r Rule) bool {
		t := r.Target
		return matches(t.Group, object.Group) && matches(t.Kind, object.Kind) && matches(t.Namespace, object.Namespace) &&
			matches(t.Name, object.Name) && slices.ContainsFunc(r.Paths, func(path string) bool { return covers(path, pointer) })
	})
}

func covers(path, pointer string) bool {
	want, got := strings.Split(path, "/"), strings.Split(pointer, "/")
	return len(want) <= len(got) && slices.EqualFunc(want, got[:len(want)], func(w, g string) bool { return w == "*" || w == g })
}

// CheckTags rejects the tags of a resource or a stack if those about drift cannot be read.
func CheckTags(tags map[string]string) error {
	if mode, ok := tags[radapp.AnnotationDrift]; ok && modeOf(mode) == "" {
		return core.Errorf(core.CodeInvalidContent, "%s is %.40q: it must be off, report or repair", radapp.AnnotationDrift, mode).
			WithTarget("tags")
	}
	if text, ok := tags[radapp.AnnotationForceConflicts]; ok && !forces(tags) && !strings.EqualFold(text, "false") {
		return core.Errorf(core.CodeInvalidContent, "%s is %.40q: it must be true or false", radapp.AnnotationForceConflicts, text).
			WithTarget("tags")
	}
	if _, err := parseRules(tags[radapp.AnnotationDriftIgnore]); err != nil {
		return core.Errorf(core.CodeInvalidContent, "%s %v", radapp.AnnotationDriftIgnore, err).WithTarget("tags")
	}
	return nil
}

// CheckEnvironment rejects what the schema of an environment cannot: an interval or a pointer that is not one.
func CheckEnvironment(properties map[string]any) error {
	var s setting
	raw, _ := json.Marshal(properties["drift"]) // The properties were decoded from JSON, and match the schema.
	_ = json.Unmarshal(raw, &s)
	if d, err := time.ParseDuration(s.Interval); s.Interval != "" && (err != nil || d < MinInterval) {
		const target = "properties.drift.interval"
		return core.Errorf(core.CodeInvalidContent, "%s is %.40q: it must be a duration of at least %s, such as 30m", target, s.Interval,
			MinInterval).WithTarget(target)
	}
	for i, r := range s.Ignore {
		if j := slices.IndexFunc(r.Paths, func(path string) bool { return !isPointer(path) }); j >= 0 {
			target := fmt.Sprintf("properties.drift.ignore[%d].paths[%d]", i, j)
			return core.Errorf(core.CodeInvalidContent, "%s is %.80q: it must be a JSON pointer, such as /spec/replicas", target, r.Paths[j]).
				WithTarget(target)
		}
	}
	return nil
}
