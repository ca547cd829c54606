package record

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/product"
)

// ExpectedClaims returns the claims of a record, with the first of each StatefulSet, which may be younger than the record.
func (r *Record) ExpectedClaims() (all []Ref) {
	for _, c := range r.Claims {
		all = append(all, c.Ref)
	}
	for _, s := range r.Sets {
		for _, template := range s.Templates {
			if first := (Ref{s.NamespaceID, template + "-" + s.Name + "-0"}); !slices.Contains(all, first) {
				all = append(all, first)
			}
		}
	}
	return all
}

// FirstClaims returns the claims in which one of [Record.Objects] looks for its data: those of a StatefulSet's first pod, all those of a
// custom resource, or the claim itself.
func (r *Record) FirstClaims(object core.ID) (all []Ref) {
	for _, s := range r.Sets {
		if SetID(s.Ref).Equal(object) {
			return slices.DeleteFunc(r.ExpectedClaims(), func(at Ref) bool { return !s.Uses(at) || r.hasEarlierClaim(s, at) })
		}
	}
	for _, c := range r.Claims {
		o := r.CustomResourceWith(c.CustomResource)
		if ClaimID(c.Ref).Equal(object) || (o != nil && o.ID().Equal(object)) {
			all = append(all, c.Ref)
		}
	}
	return all
}

// ClaimKind is the kind of a PVC.
const ClaimKind = "PersistentVolumeClaim"

// HasUnboundClaims reports whether a claim had no volume when the record was written.
func (r *Record) HasUnboundClaims() bool {
	return slices.ContainsFunc(r.Claims, func(c Claim) bool { return c.Volume == "" })
}

// Objects returns all that the recipe of a record has declared for its volumes.
func (r *Record) Objects() (all []core.ID) {
	for _, o := range r.CustomResources {
		all = append(all, o.ID())
	}
	for _, s := range r.Sets {
		all = append(all, SetID(s.Ref))
	}
	for _, c := range r.Claims {
		if c.Set == "" && c.CustomResource == "" {
			all = append(all, ClaimID(c.Ref))
		}
	}
	return all
}

// RefOf returns the name of the object that a [core.KubernetesID] identifies.
func RefOf(id core.ID) (r Ref) {
	r.Cluster, r.Name = strings.ToLower(id.Plane.Name), id.Name()
	if len(id.Scopes) > 0 {
		r.Namespace = id.Scopes[0].Name
	}
	return r
}

func ClaimID(c Ref) core.ID {
	return core.KubernetesID(c.Cluster, c.Namespace, "", ClaimKind, c.Name)
}

func SetID(s Ref) core.ID {
	return core.KubernetesID(s.Cluster, s.Namespace, "apps", "StatefulSet", s.Name)
}

func (s StatefulSet) VersionRef() Ref { return Ref{s.NamespaceID, product.Version.NameFor(s.Name)} }

func (s StatefulSet) VersionData() map[string]any {
	return map[string]any{product.VersionKey: s.Image}
}
