package recipe

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/product"
)

// Volume records how a server stores its data.
type Volume struct {
	// Required means that the server was created under recovery.keepData, so that only its own request can leave it without a volume.
	// That is decided once, because a server can neither gain nor lose a volume while it runs.
	Required bool `json:"required,omitempty"`
	// Missing means that the server has no volume.
	Missing bool `json:"missing,omitempty"`
}

// chooseVolume decides whether a server gets a volume. A cluster without a default StorageClass has its recipes registered with an empty
// storage, which chooseVolume removes from the parameters of a server that requires a volume.
func (r *Request) chooseVolume(def Definition, parameters map[string]any) (v Volume) {
	server := def.server()
	if server == "" || IsChart(def.Kind) {
		return v
	}

	if r.hasServer(server) {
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

// server returns the product whose server a recipe runs, or "".
func (d Definition) server() string { return cmp.Or(d.Product, product.GuessFromPath(d.Path)) }

// hasServer reports whether the last run was one for the same product.
func (r *Request) hasServer(name string) bool {
	if r.Recorded == nil {
		return false
	}
	if recorded := r.Recorded.server(); recorded != "" {
		return recorded == name
	}

	// A renamed copy may have run before it had a declaration.
	return slices.ContainsFunc(r.Previous, func(o core.Output) bool {
		return dataloss.KindOf(o.ID, "") == dataloss.StatefulSet && product.IsServerName(o.ID.Name(), name)
	})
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
	return strings.EqualFold(name, product.ParameterStorage) && value == ""
}
