// Package rotation defines how the operator tells a cloud provider which storage
// credentials running pods still use. It is an optional addition to the
// protocol: either side works with a counterpart that does not know it.
package rotation

import (
	"strconv"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// AnnotationInUse holds the oldest generation of the credential that an instance may still use.
//
//radial:annotation on requests for a bucket credential; by the operator
const AnnotationInUse = v1alpha1.Group + "/credential-generation-in-use"

// InUse returns the value of [AnnotationInUse], or 0 if it is absent or invalid.
func InUse(request *v1alpha1.CloudResource) int64 {
	n, err := strconv.ParseInt(request.Annotations[AnnotationInUse], 10, 64)
	if err != nil {
		return 0
	}
	return max(n, 0)
}
