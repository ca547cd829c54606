package provider

import (
	"slices"
	"time"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// journal lists the credentials that have not been revoked.
type journal []entry

func find(j []entry, id string) *entry {
	for i := range j {
		if j[i].ID == id {
			return &j[i]
		}
	}
	return nil
}

// isOffer reports whether e was issued for this request and is not known to have reached the Secret. An older request's
// credentials are also journalled as Offered, but without a generation.
func isOffer(e entry) bool {
	return e.State == v1alpha1.CredentialOffered && e.Generation > 0
}

// inPlace returns the newest InPlace entry, which is the one in the Secret. There are two such entries until
// the cloud accepts the newer credential.
func (j journal) inPlace() *entry {
	var newest *entry
	for i := range j {
		if e := &j[i]; e.State == v1alpha1.CredentialInPlace && (newest == nil || e.Generation >= newest.Generation) {
			newest = e
		}
	}
	return newest
}

// reinstate records that the Secret unexpectedly contains the credential id. The previous InPlace credential
// was also in the Secret, so it is retired with a grace period.
func (j journal) reinstate(id string, at time.Time) journal {
	for i := range j {
		switch e := &j[i]; {
		case e.ID == id:
			e.State, e.Since = v1alpha1.CredentialInPlace, v1alpha1.ReportTime(at)
		case e.State == v1alpha1.CredentialInPlace:
			e.State, e.Since = v1alpha1.CredentialRetiring, v1alpha1.ReportTime(at)
		}
	}
	return j
}

func (j journal) without(id string) journal {
	return slices.DeleteFunc(slices.Clone(j), func(e entry) bool { return e.ID == id })
}

// markInPlace records that the Secret now contains the credential id. Earlier offers for this request never
// reached the Secret and become unused.
func (j journal) markInPlace(id string, at time.Time) {
	for i := range j {
		switch e := &j[i]; {
		case e.ID == id:
			e.State, e.Since = v1alpha1.CredentialInPlace, v1alpha1.ReportTime(at)
		case isOffer(*e):
			e.State, e.Since = v1alpha1.CredentialUnused, v1alpha1.ReportTime(at)
		}
	}
}
