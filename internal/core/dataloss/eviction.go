package dataloss

import (
	"strconv"
	"strings"
)

// EvictionSetting is the setting with which the bundled Redis deletes keys when its memory is full.
const EvictionSetting = "maxmemory-policy"

// EvictionScope says which keys a Redis may evict.
type EvictionScope int

// Each scope includes the keys of the smaller ones. The values are stored.
const (
	NoKeys EvictionScope = iota
	ExpiringKeys
	AllKeys
)

// ScopeOfPolicy returns the scope of a value of [EvictionSetting].
func ScopeOfPolicy(policy string) EvictionScope {
	switch prefix, _, _ := strings.Cut(strings.ToLower(strings.TrimSpace(policy)), "-"); prefix {
	case "volatile":
		return ExpiringKeys
	case "allkeys":
		return AllKeys
	}
	return NoKeys
}

// Eviction says which keys a Redis evicts above how many bytes. The zero value evicts none.
type Eviction struct {
	Scope EvictionScope `json:"scope"`
	Limit int64         `json:"limit"`
}

// EvictionOf reads the settings that the bundled recipe repeats in the pod template of its StatefulSet.
func EvictionOf(set map[string]any) (e Eviction) {
	for _, variable := range objectsAt(set, "/spec/template/spec/containers/0/env") {
		if variable["name"] != "ROLLOUT_SETTINGS" {
			continue
		}
		for word := range strings.FieldsSeq(text(variable, "/value")) {
			switch name, value, _ := strings.Cut(word, "="); name {
			case "maxmemory":
				e.Limit, _ = strconv.ParseInt(value, 10, 64) // The recipe has checked it.
			case EvictionSetting:
				e.Scope = ScopeOfPolicy(value)
			}
		}
	}
	return e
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
