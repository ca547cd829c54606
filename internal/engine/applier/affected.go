package applier

import (
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/text/document"
)

// JournalAffected converts journal entries to the resources that a [Result] would list, for callers that stored
// the journal but lost the result. It returns one element per entry; an unreadable entry has an empty ID.
func JournalAffected(cloud extension.Cloud, journal []core.Output) []Affected {
	list := make([]Affected, len(journal))
	keys := map[string]string{} // resource keys by entry ID
	for i, o := range journal {
		h, err := ReadHandle(o)
		if err != nil {
			continue
		}
		a := Affected{
			ID: h.ID, Type: h.Ref.Type, APIVersion: h.Ref.APIVersion, Identifiers: h.Ref.Identifiers, Output: o.ID.String(), Symbol: o.LocalID,
		}
		if !h.Ref.ID.IsZero() {
			a.Output = h.Ref.ID.String()
		}
		if h.isControlPlane() || cloud.IsScope(h.Scope) {
			a.ID, a.Identifiers = cloud.PublicID(h.Ref.ID), nil
		} else {
			a.Scope = toResultScope(h.Scope)
			a.Extension = h.Scope.Extension
			a.Version = h.Scope.Version
			a.Config = configOf(h)
			if h.Ref.UID != "" || h.Ref.ConfigID != "" {
				a.Identity = &Identity{ConfigID: h.Ref.ConfigID, UID: h.Ref.UID}
			}
		}
		if a.ID == "" {
			continue
		}
		list[i] = a
		keys[o.ID.Key()] = a.Key()
	}

	for i, o := range journal {
		for _, id := range o.DependsOn {
			if key := keys[id.Key()]; key != "" {
				list[i].DependsOn = append(list[i].DependsOn, key)
			}
		}
	}
	return list
}

// configOf recovers an import's configuration from the scope stored in a handle.
func configOf(h Handle) map[string]any {
	config := map[string]any{}
	if h.Scope.Config != "" {
		_ = document.Unmarshal([]byte(h.Scope.Config), &config) // This package wrote it, so it is valid.
	}

	if h.Scope.Namespace != "" {
		config["namespace"] = h.Scope.Namespace
	}
	if h.Scope.CredentialType != "" {
		config["credentialType"] = h.Scope.CredentialType
	}

	if len(config) == 0 {
		return nil
	}
	return config
}
