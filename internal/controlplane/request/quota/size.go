package quota

import (
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// contentBytes returns the size of the parts of a resource that its writer controls. It omits small inputs of
// an operation: a write has them and a resource at rest does not, so they would make an unchanged resource look
// larger.
func contentBytes(r core.Resource) int64 {
	const punctuation = 6 // per field of a JSON object
	n := len(r.Location) + len(r.Properties) + len(r.Status) + len(r.Owner.Kind) + len(r.Owner.Name) + len(r.Owner.UID)
	for name, value := range r.Tags {
		n += punctuation + len(name) + len(value)
	}
	for name, value := range r.Secrets {
		if name != store.InputsSecret || len(value) > smallGrowth {
			n += punctuation + len(name) + len(value)
		}
	}
	return int64(n)
}

// rowBytes estimates the size of an empty resource or operation, whose id the store repeats in columns and
// indexes.
func rowBytes(id core.ID) int64 { return int64(store.RowOverhead + 4*len(id.String())) }

func resourceBytes(r core.Resource) int64 { return rowBytes(r.ID) + contentBytes(r) }

// writeBytes estimates what a write adds to the store if it replaces nothing.
func writeBytes(w store.Write) int64 {
	n := resourceBytes(w.Resource)
	if w.Operation != nil {
		n += rowBytes(w.Resource.ID)
	}
	for _, parent := range w.Parents {
		n += resourceBytes(parent)
	}
	for _, e := range w.Edges {
		n += int64(store.DetailOverhead + 5*len(e.To.String()) + len(e.Name))
	}
	return n
}

func errorBytes(e *core.Error) int64 {
	if e == nil {
		return 0
	}
	n := int64(len(e.Code) + len(e.Message) + len(e.Target))
	for i := range e.Details {
		n += errorBytes(&e.Details[i])
	}
	return n
}
