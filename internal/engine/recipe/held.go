package recipe

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/radial-project/radial/internal/core"
)

// HeldPack is the version of a shared recipe pack that an environment goes on with until a later one is approved for it.
type HeldPack struct {
	ID core.ID `json:"id"`
	// ETag is the pack's entity tag when it was copied.
	ETag string `json:"etag"`
	// Properties has null for each sealed value, until the parameters of the environment are opened.
	Properties json.RawMessage `json:"properties"`
	// Status and SystemData say who wrote this version, which decides the rights of its recipes. Status also has its [Askers] and
	// [Versions].
	Status     json.RawMessage `json:"status,omitempty"`
	SystemData core.SystemData `json:"systemData"`
}

// HeldPacks returns the packs that the status of an environment holds.
func HeldPacks(environment core.Resource) []HeldPack {
	var status struct {
		HeldPacks []HeldPack `json:"heldPacks"`
	}
	if bytes.Contains(environment.Status, []byte(`"heldPacks"`)) {
		_ = json.Unmarshal(environment.Status, &status) // Whoever reads the whole status reports an unreadable one.
	}
	return status.HeldPacks
}

// HoldsPack reports whether an environment holds a version of a pack.
func HoldsPack(environment core.Resource, pack core.ID) bool {
	return slices.ContainsFunc(HeldPacks(environment), func(h HeldPack) bool { return h.ID.Equal(pack) })
}

// In returns a pack with the content of the held version.
func (h HeldPack) In(pack core.Resource) core.Resource {
	pack.Properties, pack.Status, pack.SystemData = h.Properties, h.Status, h.SystemData
	return pack
}
