package dataloss

import (
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/product"
)

// EvictionScope says which keys a server may evict.
type EvictionScope int

// Each scope includes the keys of the smaller ones. The values are stored.
const (
	NoKeys EvictionScope = iota
	ExpiringKeys
	AllKeys
)

// ScopeOfPolicy returns the scope of a value of a product's setting for the policy.
func ScopeOfPolicy(settings product.Eviction, policy string) EvictionScope {
	switch prefix, _, _ := strings.Cut(strings.ToLower(strings.TrimSpace(policy)), "-"); prefix {
	case "":
	case settings.ExpiringKeys:
		return ExpiringKeys
	case settings.AllKeys:
		return AllKeys
	}
	return NoKeys
}

// Eviction says which keys a server evicts above how many bytes. The zero value evicts none.
type Eviction struct {
	Scope EvictionScope `json:"scope"`
	Limit int64         `json:"limit"`
}

// EvictionOf reads the settings that a server's recipe repeats in the pod template of its StatefulSet.
func EvictionOf(set map[string]any) (e Eviction) {
	values := settingsOf(set)
	for _, settings := range product.Evictions() {
		found := Eviction{Scope: ScopeOfPolicy(settings, values[settings.Policy])}
		found.Limit, _ = strconv.ParseInt(values[settings.Limit], 10, 64) // The recipe has checked it.
		if e == (Eviction{}) || found.Scope > e.Scope {
			e = found
		}
	}
	return e
}

// settingsOf reads every container, so that neither a sidecar nor a label can hide the settings.
func settingsOf(set map[string]any) map[string]string {
	values := map[string]string{}
	for _, container := range objectsAt(set, "/spec/template/spec/containers") {
		for _, variable := range objectsAt(container, "/env") {
			if variable["name"] != product.SettingsVariable {
				continue
			}
			for word := range strings.FieldsSeq(text(variable, "/value")) {
				name, value, _ := strings.Cut(word, "=")
				values[name] = value
			}
		}
	}
	return values
}

// Exceeds reports whether e may evict keys that an earlier eviction has kept.
func (e Eviction) Exceeds(earlier Eviction) bool {
	return e.Scope != NoKeys && (e.Scope > earlier.Scope || e.Limit < earlier.Limit)
}

// EvictionChange describes what a run does to the eviction of a StatefulSet.
type EvictionChange struct {
	From, To Eviction
	// Instance distinguishes the StatefulSet before the run from its earlier and later states.
	Instance string
}

// EvictionChangeOf compares two states of an object. It returns zero unless the second one is known to evict keys.
func EvictionChangeOf(before, after map[string]any) EvictionChange {
	to := EvictionOf(after)
	if to.Scope == NoKeys {
		return EvictionChange{}
	}
	instance := text(before, "/metadata/uid") + " " + text(before, "/metadata/generation")
	return EvictionChange{From: EvictionOf(before), To: to, Instance: instance}
}
