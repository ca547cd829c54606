package provider

import (
	"slices"
	"time"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// journal is the credentials that have not ended.
type journal []entry

func find(j []entry, id string) *entry {
	for i := range j {
		if j[i].ID == id {
			return &j[i]
		}
	}
	return nil
}

// inPlace is the newest that is in place: there are two while the cloud does not
// yet take the newer, which is the one that the Secret holds.
func (j journal) inPlace() *entry {
	var newest *entry
	for i := range j {
		if e := &j[i]; e.State == v1alpha1.CredentialInPlace && (newest == nil || e.Generation >= newest.Generation) {
			newest = e
		}
	}
	return newest
}

// standing is the journal once the Secret turned out to hold the credential of this
// id: what was in place has been in the Secret too, and ends with its grace.
func (j journal) standing(id string, at time.Time) journal {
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

// settle notes that the Secret holds the credential of this id now: what was
// offered before it for this request came into no Secret.
func (j journal) settle(id string, at time.Time) {
	for i := range j {
		switch e := &j[i]; {
		case e.ID == id:
			e.State, e.Since = v1alpha1.CredentialInPlace, v1alpha1.ReportTime(at)
		case e.State == v1alpha1.CredentialOffered && e.Generation > 0:
			e.State, e.Since = v1alpha1.CredentialUnused, v1alpha1.ReportTime(at)
		}
	}
}
