package manifest

import (
	"bytes"
	"encoding/json"

	"github.com/radial-project/radial/internal/text/document"
)

// What Radial knows about an API version is stored as keywords of its schema. Earlier releases ignore those, whereas they could not read
// a manifest with a new field.
const (
	// activeKeyword marks the versions whose rules refuse requests. Earlier releases stored the rules of a schema without effect.
	activeKeyword = "x-radial-rules-active"
	// formerKeyword has [APIVersion].FormerDefaults.
	formerKeyword = "x-radial-former-defaults"
)

// withMarks returns m, or a copy of it, with the marks in its schemas.
func (m *Manifest) withMarks() *Manifest {
	marked := m
	for name, t := range m.Types {
		for v, a := range t.APIVersions {
			if !a.rulesActive && len(a.FormerDefaults) == 0 {
				continue
			}
			if marked == m {
				marked = m.Draft()
			}
			withMarks := editSchema(a.Schema, func(object map[string]any) {
				if a.rulesActive {
					object[activeKeyword] = true
				}
				if len(a.FormerDefaults) > 0 {
					object[formerKeyword] = a.FormerDefaults
				}
			})
			marked.Types[name].APIVersions[v] = &APIVersion{Schema: withMarks, Capabilities: a.Capabilities}
		}
	}
	return marked
}

// readMarks undoes [Manifest.withMarks] in a manifest that has just been read.
func (m *Manifest) readMarks() {
	for _, t := range m.Types {
		for _, a := range t.APIVersions {
			if bytes.Contains(a.Schema, []byte(`"x-radial-`)) {
				a.Schema = editSchema(a.Schema, a.takeMarks)
			}
		}
	}
}

func (a *APIVersion) takeMarks(object map[string]any) {
	a.rulesActive = object[activeKeyword] != nil
	if former, ok := object[formerKeyword].(map[string]any); ok {
		a.FormerDefaults = map[string][]any{}
		for path, values := range former {
			a.FormerDefaults[path], _ = values.([]any)
		}
	}
	delete(object, activeKeyword)
	delete(object, formerKeyword)
}

// editSchema returns a schema with an edit of its root. It leaves one that is no object.
func editSchema(raw json.RawMessage, edit func(map[string]any)) json.RawMessage {
	object, err := document.UnmarshalObject(raw)
	if err != nil {
		return raw
	}
	if object == nil {
		return raw
	}
	edit(object)
	edited, _ := document.Marshal(object) // It was decoded from JSON.
	return edited
}
