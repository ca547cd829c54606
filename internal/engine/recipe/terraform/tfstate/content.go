package tfstate

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
)

// formatVersion is the format of the states that OpenTofu and Terraform write.
const formatVersion = 4

// Content is what the driver reads from a state. Values stay encoded, because few of them are needed.
type Content struct {
	Version   int
	Outputs   map[string]struct{ Value json.RawMessage }
	Resources []struct {
		Mode, Type, Provider string
		Instances            []struct {
			// Provider is set if the instances of a resource have different configurations of their provider.
			Provider   string
			Attributes json.RawMessage
			// SensitivePaths holds the steps that lead to each sensitive attribute.
			SensitivePaths [][]struct{ Value any } `json:"sensitive_attributes"`
		}
	}
}

// Parse reads a state. It skips the fields of resources that have an unexpected type.
func Parse(state []byte) (c Content, err error) {
	err = json.Unmarshal(state, &c)
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && strings.HasPrefix(strings.ToLower(mismatch.Field), "resources") {
		err = nil
	}
	return c, err
}

// Providers returns the sorted addresses of the provider configurations that the resources need. It reports false if the
// state has another format.
func (c Content) Providers() (addresses []string, known bool) {
	found := map[string]bool{}
	for _, r := range c.Resources {
		found[r.Provider] = true
		for _, i := range r.Instances {
			found[i.Provider] = true
		}
	}
	delete(found, "")
	return slices.Sorted(maps.Keys(found)), c.Version == formatVersion
}
