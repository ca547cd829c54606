package recipe

import (
	"maps"
	"strings"

	"github.com/radial-project/radial/recipes"
)

// Volume records how a bundled server stores its data.
type Volume struct {
	// Required means that the server was created under recovery.keepData, so that only its own request can leave it without a volume.
	// That is decided once, because a server can neither gain nor lose a volume while it runs.
	Required bool `json:"required,omitempty"`
	// Missing means that the server has no volume.
	Missing bool `json:"missing,omitempty"`
}

// chooseVolume decides whether a bundled server gets a volume. A cluster without a default StorageClass has its recipes registered
// with an empty storage, which chooseVolume removes from the parameters of a server that requires a volume.
func (r *Request) chooseVolume(def Definition, parameters map[string]any) (v Volume) {
	server := recipes.ServerAt(def.Path)
	if server == "" || IsChart(def.Kind) {
		return v
	}

	if r.Recorded != nil && recipes.ServerAt(r.Recorded.Path) == server {
		v.Required = r.Recorded.Volume.Required
	} else {
		var props struct{ Recovery struct{ KeepData bool } }
		_ = decode(r.Environment, &props) // The run has read the environment before.
		v.Required = props.Recovery.KeepData
	}

	if v.Required && !hasEmptyStorage(r.selection().Parameters) {
		maps.DeleteFunc(parameters, isEmptyStorage)
	}
	v.Missing = hasEmptyStorage(parameters)
	return v
}

func hasEmptyStorage(parameters map[string]any) bool {
	for name, value := range parameters {
		if isEmptyStorage(name, value) {
			return true
		}
	}
	return false
}

func isEmptyStorage(name string, value any) bool {
	return strings.EqualFold(name, recipes.ParameterStorage) && value == ""
}
