package ui

import (
	"strings"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// StorageText formats the status of a bucket with the provider's detail. It never mentions the underlying cloud
// request, which is internal to the platform.
func StorageText(o *v1alpha1.ObjectStorageStatus, what string) string {
	if o == nil {
		return ""
	}
	out := map[string]string{
		"Waiting": "waiting", "Provisioned": "provisioned", "Recovered": "recovered existing bucket", "Supplied": "supplied",
		"Failed": what + " provisioning failed",
	}[string(o.Phase)]
	if out == "" {
		out = strings.ToLower(string(o.Phase))
	}
	if o.Bucket != "" {
		out += " (" + o.Bucket + ")"
	}
	if o.Detail != "" {
		out += ": " + o.Detail
	}
	return out
}
