package change

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// EvictionSetting is the setting with which the bundled Redis deletes keys when its memory is full.
const EvictionSetting = "maxmemory-policy"

// evictionScope says which keys a Redis may evict. Each value includes the keys of the smaller ones.
type evictionScope int

const (
	noKeys evictionScope = iota
	expiringKeys
	allKeys
)

// eviction says which keys a Redis evicts above how many bytes.
type eviction struct {
	scope evictionScope
	limit int64
}

// evictionOf reads the settings that the bundled recipe repeats in the pod template of its StatefulSet.
func evictionOf(set map[string]any) (e eviction) {
	value, _, _ := core.LookupPointer(set, "/spec/template/spec/containers/0/env")
	variables, _ := value.([]any)
	for _, variable := range variables {
		if core.StringAt(variable, "name") != "ROLLOUT_SETTINGS" {
			continue
		}
		for word := range strings.FieldsSeq(core.StringAt(variable, "value")) {
			switch name, text, _ := strings.Cut(word, "="); {
			case name == "maxmemory":
				e.limit, _ = strconv.ParseInt(text, 10, 64) // The recipe has checked it.
			case name == EvictionSetting && strings.HasPrefix(text, "volatile-"):
				e.scope = expiringKeys
			case name == EvictionSetting && strings.HasPrefix(text, "allkeys-"):
				e.scope = allKeys
			}
		}
	}
	return e
}

// newEviction returns the value for [Change].Eviction.
func newEviction(before, after map[string]any) string {
	to := evictionOf(after)
	if to.scope == noKeys {
		return ""
	}
	if from := evictionOf(before); to.scope <= from.scope && to.limit >= from.limit {
		return ""
	}

	generation, _, _ := core.LookupPointer(before, "/metadata/generation")
	return fmt.Sprintf("%s %v %d %d", core.StringAt(before, "metadata", "uid"), generation, to.scope, to.limit)
}
