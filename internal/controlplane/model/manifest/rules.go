package manifest

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/text/document"
)

// Earlier releases stored the rules of a schema without effect. Rules therefore refuse requests only in the API versions that have
// been registered since. The stored schema of such a version has activeKeyword, which those releases ignore, whereas they
// could not read a manifest with a new field.
const activeKeyword = "x-radial-rules-active"

// HasRules reports whether the schema may have rules. It compiles nothing.
func (a *APIVersion) HasRules() bool {
	return bytes.Contains(a.Schema, []byte(`"`+schema.RulesKeyword+`"`))
}

// RulesInactive reports whether the schema has rules that only warn, because an earlier release stored them.
func (a *APIVersion) RulesInactive() bool { return !a.rulesActive && a.HasRules() }

// ActivateRules gives effect to the rules of the API versions that a draft does not share with old, which may be nil. It fails
// if check refuses one of their schemas, and leaves those that do not compile to [Revise].
func (m *Manifest) ActivateRules(old *Manifest, check func(*schema.Schema) error) error {
	for _, name := range slices.Sorted(maps.Keys(m.Types)) {
		var before map[string]*APIVersion
		if old != nil && old.Types[name] != nil {
			before = old.Types[name].APIVersions
		}
		versions := m.Types[name].APIVersions
		for _, v := range slices.Sorted(maps.Keys(versions)) {
			a := versions[v]
			if a == before[v] || !a.HasRules() {
				continue
			}
			a.rulesActive = true
			compiled, err := Compile(a.Schema)
			if err != nil {
				continue
			}
			if err := check(compiled); err != nil {
				return core.Errorf(core.CodeInvalidContent, "the rules of %s/%s@%s are not valid and nothing was changed: %w",
					m.Namespace, name, v, err).WithDetails(core.AsError(err).Details...)
			}
		}
	}
	return nil
}

// withMarks returns m, or a copy of it, with activeKeyword in the schemas whose rules are active.
func (m *Manifest) withMarks() *Manifest {
	marked := m
	for name, t := range m.Types {
		for v, a := range t.APIVersions {
			if !a.rulesActive {
				continue
			}
			if marked == m {
				marked = m.Draft()
			}
			marked.Types[name].APIVersions[v] = &APIVersion{Schema: setMark(a.Schema, true), Capabilities: a.Capabilities}
		}
	}
	return marked
}

// readMarks undoes [Manifest.withMarks] in a manifest that has just been read.
func (m *Manifest) readMarks() {
	for _, t := range m.Types {
		for _, a := range t.APIVersions {
			if bytes.Contains(a.Schema, []byte(`"`+activeKeyword+`"`)) {
				a.Schema, a.rulesActive = setMark(a.Schema, false), true
			}
		}
	}
}

// setMark adds or removes activeKeyword.
func setMark(raw json.RawMessage, active bool) json.RawMessage {
	object, err := document.UnmarshalObject(raw)
	if err != nil || object == nil {
		return raw
	}
	if delete(object, activeKeyword); active {
		object[activeKeyword] = true
	}
	marked, _ := document.Marshal(object) // It was decoded from JSON.
	return marked
}
