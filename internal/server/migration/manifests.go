package migration

import (
	"bytes"
	"encoding/json"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// The releases up to 0.8.0 stored what Radial knows about an API version as keywords of its schema.
const (
	markPrefix = `"x-radial-`
	// activeKeyword marks the rules that refuse requests. Those that a release up to 0.2.0 stored had no effect.
	activeKeyword = "x-radial-rules-active"
	formerKeyword = "x-radial-former-defaults"
)

// moveMarks turns the keywords of a manifest's schemas into its facts.
func moveMarks(stored *store.ManifestRecord) (bool, error) {
	var converted struct{ Facts json.RawMessage }
	if err := json.Unmarshal(stored.Manifest, &converted); err != nil {
		return false, err
	}
	if converted.Facts != nil {
		return false, nil
	}

	m, err := manifest.Load(stored.Manifest)
	if err != nil {
		return false, err
	}

	changed := false
	for _, t := range m.Types {
		for _, a := range t.APIVersions {
			if !a.HasRules() && !bytes.Contains(a.Schema, []byte(markPrefix)) {
				continue
			}
			if err := takeMarks(a); err != nil {
				return false, err
			}
			changed = true
		}
	}
	if !changed {
		return false, nil
	}

	stored.Manifest, err = manifest.Encode(m)
	return true, err
}

func takeMarks(a *manifest.APIVersion) error {
	object, err := jsonvalue.Decode(a.Schema)
	if err != nil {
		return err
	}

	a.RulesInactive = a.HasRules() && object[activeKeyword] == nil
	if former, ok := object[formerKeyword].(map[string]any); ok {
		a.FormerDefaults = schema.FormerDefaults{}
		for path, values := range former {
			a.FormerDefaults[path], _ = values.([]any)
		}
	}
	if !bytes.Contains(a.Schema, []byte(markPrefix)) {
		return nil // Its properties keep their order.
	}

	delete(object, activeKeyword)
	delete(object, formerKeyword)
	a.Schema, err = jsonvalue.Encode(object)
	return err
}
