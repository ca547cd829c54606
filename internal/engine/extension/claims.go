package extension

import (
	"strconv"
	"strings"
)

// Claims describes the PVCs of a StatefulSet.
type Claims struct {
	// Templates holds the names of its claim templates.
	Templates []string `json:"templates"`
	// Labels are those of its selector, which Kubernetes gives to the PVCs that it creates.
	Labels map[string]string `json:"labels,omitempty"`
	// First is the ordinal of its first replica.
	First    int64 `json:"first,omitempty"`
	Replicas int64 `json:"replicas"`
}

// Ordinal returns the replica of a StatefulSet that would use the PVC of a name.
func (c Claims) Ordinal(set, claim string) (_ int64, found bool) {
	for _, template := range c.Templates {
		suffix, named := strings.CutPrefix(claim, template+"-"+set+"-")
		ordinal, err := strconv.ParseUint(suffix, 10, 32)
		if err != nil {
			continue
		}
		if named {
			return int64(ordinal), true
		}
	}
	return 0, false
}

// Include reports whether a StatefulSet has created a PVC, or uses one that existed before.
func (c Claims) Include(set, claim string, labels map[string]string) bool {
	ordinal, named := c.Ordinal(set, claim)
	created := len(c.Labels) > 0
	for key, value := range c.Labels {
		created = created && labels[key] == value
	}
	return named && (created || (c.First <= ordinal && ordinal < c.First+c.Replicas))
}
