// Package record stores what is needed to use data again: its request, its passwords, and the names of its PVCs or its cloud resources.
// Once the data is deleted, it forms an entry with its record.
package record

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/records"
)

// These are the types of the rows that recovery stores. Each outlives its resource and that resource's group.
const (
	Type           = "System.Resources/recoveryRecords"
	RemovalType    = "System.Resources/departures"
	KeptSwitchType = "System.Resources/orphanedMoves"
	HeldSwitchType = "System.Resources/heldSwitches"
)

// SecretContent names the only sealed part of a record.
const SecretContent = "content"

// recordIndex finds the records of a resource.
const recordIndex records.Index = "System.Resources/recoveryTargets"

// IsRecord reports whether id is that of a row that recovery stores.
func IsRecord(id core.ID) bool {
	all := []string{Type, store.TypeDeferredDeletion, RemovalType, KeptSwitchType, HeldSwitchType}
	return slices.ContainsFunc(all, func(t string) bool { return strings.EqualFold(id.Type(), t) })
}

// ShortHash returns 16 hexadecimal digits that identify a text. Its results are stored, so it must not change.
func ShortHash(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

// Identity tells a resource or a group from earlier and later ones of the same id.
type Identity struct {
	ID      core.ID   `json:"id,omitzero"`
	Created time.Time `json:"created,omitzero"`
}

func IdentityOf(r core.Resource) Identity { return Identity{r.ID, r.SystemData.CreatedAt} }

func (i Identity) Key() string { return i.ID.Key() + " " + i.Created.UTC().Format(time.RFC3339Nano) }

func (i Identity) Is(r core.Resource) bool {
	return !r.ID.IsZero() && i.ID.Equal(r.ID) && i.Created.Equal(r.SystemData.CreatedAt)
}

// NamespaceID is a namespace of a cluster, whose name is in lower case.
type NamespaceID struct {
	Cluster   string `json:"cluster"`
	Namespace string `json:"namespace"`
}

// NamespaceOf returns the namespace of an owner. It is zero if there is no owner.
func NamespaceOf(o core.Owner) NamespaceID {
	return NamespaceID{strings.ToLower(o.Cluster), o.Namespace}
}

// Ref names an object in a namespace of a cluster. It has no kind, which follows from where the ref is used.
type Ref struct {
	NamespaceID
	Name string `json:"name"`
}

func (r Ref) String() string { return r.Namespace + "/" + r.Name }

// RecordedNamespace is a namespace with its UID and the config ID of its cluster.
type RecordedNamespace struct {
	NamespaceID
	UID      string `json:"uid"`
	ConfigID string `json:"configId,omitempty"`
}

// Claim is a PersistentVolumeClaim.
type Claim struct {
	Ref
	UID string `json:"uid"`
	// Volume is empty if the claim was not bound, or its volume could not be read. Set is the UID of its StatefulSet, if it has one.
	Volume string `json:"volume,omitempty"`
	Set    string `json:"set,omitempty"`
	// Secrets names those that the workloads which mount the claim refer to.
	Secrets []string `json:"secrets,omitempty"`
	// Mounted is set for a claim without a StatefulSet that a workload of the inventory mounts. Releases before 0.7.0 did not record it.
	Mounted bool `json:"mounted,omitempty"`
	// CustomResource is the UID of its [CustomResource], if it has one. Instance is the UID of the main claim among those of one server,
	// because a replacement may get the same names.
	CustomResource string `json:"operand,omitempty"`
	Instance       string `json:"instance,omitempty"`
}

// StatefulSet is a StatefulSet with claim templates.
type StatefulSet struct {
	Ref
	UID       string            `json:"uid"`
	Templates []string          `json:"templates"`
	Labels    map[string]string `json:"labels,omitempty"`
	Secrets   []string          `json:"secrets,omitempty"`
	// Image has written the data, if the recipe says so; see product.Version.
	Image string `json:"image,omitempty"`
	// Eviction is that of a Redis.
	Eviction dataloss.Eviction `json:"eviction,omitzero"`
}

// Ordinal returns the number of the pod for which the StatefulSet uses a claim, and false if it would not use the claim.
func (s StatefulSet) Ordinal(c Ref) (int64, bool) {
	for _, template := range s.Templates {
		number, found := strings.CutPrefix(c.Name, template+"-"+s.Name+"-")
		if n, err := strconv.ParseUint(number, 10, 31); found && err == nil && c.NamespaceID == s.NamespaceID {
			return int64(n), true
		}
	}
	return 0, false
}

// Uses reports whether the StatefulSet would use a claim.
func (s StatefulSet) Uses(c Ref) bool {
	_, found := s.Ordinal(c)
	return found
}

// Summary is the part of a record that has no secrets.
type Summary struct {
	Resource    Identity   `json:"resource"`
	Group       Identity   `json:"group"`
	Environment Identity   `json:"environment,omitzero"`
	Owner       core.Owner `json:"owner,omitzero"`
	// Location is where the recipe put its objects, and Recipe names its template with the version.
	Location string `json:"location,omitempty"`
	Recipe   string `json:"recipe,omitempty"`
	// Home is as in the status of the resource.
	Home core.Namespace `json:"home,omitzero"`
	// Window applies if the environment is deleted.
	Window          time.Duration       `json:"window,omitempty"`
	Namespaces      []RecordedNamespace `json:"sites"`
	Sets            []StatefulSet       `json:"sets,omitempty"`
	Claims          []Claim             `json:"claims,omitempty"`
	CustomResources []CustomResource    `json:"operands,omitempty"`
	// Written orders the records of a resource.
	Written time.Time `json:"written"`
	// OwnerNamespace is the namespace of the owner, if that is not among Namespaces.
	OwnerNamespace RecordedNamespace `json:"ownerSite,omitzero"`
	// Returned orders an undeleted record after those that it has displaced.
	Returned time.Time `json:"returned,omitzero"`
	// Superseded reports that the resource has had later data, whose record is gone.
	Superseded bool `json:"superseded,omitempty"`
	// Displaced reports that the data has made way for an undeletion.
	Displaced bool `json:"displaced,omitempty"`
	// Restarting has the ids of the volumes for which an undeletion has stopped their own pods, until it starts them again.
	Restarting []core.ID `json:"restarting,omitempty"`
	// KeepData is the environment's switch when the record was written, and Parent the resource whose recipe has requested this one.
	KeepData bool    `json:"keepData,omitempty"`
	Parent   core.ID `json:"parent,omitzero"`
	// Root is the first of its parents, which no recipe has requested. Releases before 0.9.0 did not record it.
	Root core.ID `json:"root,omitzero"`
	// ShortLived is the result of [abandonment.State.ShortLived] at the deletion of the resource.
	ShortLived *abandonment.Fresh `json:"shortLived,omitempty"`
	// Deferred is set for data outside the cluster. Written is then the time of its deletion, and Namespaces has only its owner's namespace.
	Deferred *Outside `json:"deferred,omitempty"`
}

// Content is what is needed to use the data.
type Content struct {
	// Request is that of a resource, and StackRequest the body of a stack's PUT.
	Request      *Request `json:"request,omitempty"`
	StackRequest []byte   `json:"stackRequest,omitempty"`
	// Claims and Secrets hold manifests without the fields that the cluster has set.
	Claims  []Manifest `json:"claims,omitempty"`
	Secrets []Manifest `json:"secrets,omitempty"`
	// Generated holds the values that each driver has generated, by the kind of its recipes.
	Generated map[string]map[string][]byte `json:"generated,omitempty"`
	// Deferred is set for data outside the cluster.
	Deferred *OutsideContent `json:"deferred,omitempty"`
}

// Request is the last request for a resource, with its sensitive values in plain text.
type Request struct {
	APIVersion string            `json:"apiVersion"`
	Location   string            `json:"location"`
	Tags       map[string]string `json:"tags,omitempty"`
	Properties map[string]any    `json:"properties"`
	// Secrets are the strings of Properties that were sealed one by one.
	Secrets secrecy.Strings `json:"secrets,omitempty"`
}

// RequestOf returns the last request for a resource.
func RequestOf(r *resource.Opened) *Request {
	return &Request{APIVersion: r.APIVersion, Location: r.Location, Tags: r.Tags, Properties: r.Plaintext, Secrets: r.Strings}
}

type Manifest struct {
	Ref
	// UID is set for the claim of a custom resource.
	UID    string         `json:"uid,omitempty"`
	Object map[string]any `json:"object"`
}

func (saved Content) ManifestOf(c Claim) map[string]any {
	if i := slices.IndexFunc(saved.Claims, func(m Manifest) bool { return m.Ref == c.Ref && (m.UID == "" || m.UID == c.UID) }); i >= 0 {
		return saved.Claims[i].Object
	}
	return nil
}

// Record is one version of a record's row.
type Record struct {
	Summary
	Name string
	Row  records.Row
}

// ClaimWith returns the recorded claim that has a UID, or nil.
func (r *Record) ClaimWith(uid string) *Claim {
	if i := slices.IndexFunc(r.Claims, func(c Claim) bool { return c.UID == uid }); i >= 0 {
		return &r.Claims[i]
	}
	return nil
}

// ClaimOf returns the recorded claim of a volume, or one with only its name.
func (r *Record) ClaimOf(v Volume) Claim {
	for _, c := range r.Claims {
		if c.Ref == v.ClaimRef() && (c.UID == v.ClaimUID || c.Volume == v.Name) {
			return c
		}
	}
	return Claim{Ref: v.ClaimRef()}
}

// CustomResourceWith returns the recorded custom resource that has a UID, or nil.
func (r *Record) CustomResourceWith(uid string) *CustomResource {
	if i := slices.IndexFunc(r.CustomResources, func(o CustomResource) bool { return o.UID == uid }); i >= 0 {
		return &r.CustomResources[i]
	}
	return nil
}

// RecordedNamespace returns a namespace as it was recorded, and false if its UID is not known.
func (r *Record) RecordedNamespace(at NamespaceID) (RecordedNamespace, bool) {
	for _, s := range append([]RecordedNamespace{r.OwnerNamespace}, r.Namespaces...) {
		if s.NamespaceID == at {
			return s, s.UID != ""
		}
	}
	return RecordedNamespace{}, false
}

// RequestedID returns the id that somebody must request again for the data to return.
func (r *Record) RequestedID() core.ID {
	switch {
	case !r.Root.IsZero():
		return r.Root
	case !r.Parent.IsZero():
		return r.Parent
	}
	return r.Resource.ID
}

// RequestingNamespaces returns the namespace of the record's owner. For a resource without one, it returns those of the record, because
// its data returns to a Recipe in no other.
func (r *Record) RequestingNamespaces() []RecordedNamespace {
	if r.Owner.IsZero() {
		return r.Namespaces
	}
	home, _ := r.RecordedNamespace(NamespaceOf(r.Owner))
	home.NamespaceID = NamespaceOf(r.Owner)
	return []RecordedNamespace{home}
}

// SetOf returns the StatefulSet that would use a claim, or nil.
func (r *Record) SetOf(c Ref) *StatefulSet {
	if i := slices.IndexFunc(r.Sets, func(s StatefulSet) bool { return s.Uses(c) }); i >= 0 {
		return &r.Sets[i]
	}
	return nil
}

// AwaitsClaims reports whether a StatefulSet had no claim yet when the record was written.
func (r *Record) AwaitsClaims() bool {
	return slices.ContainsFunc(r.Sets, func(s StatefulSet) bool {
		return !slices.ContainsFunc(r.Claims, func(c Claim) bool { return s.Uses(c.Ref) })
	})
}

// Covers reports whether a live claim holds data for which the record has the passwords.
func (r *Record) Covers(c Claim) bool {
	return slices.ContainsFunc(r.Claims, func(own Claim) bool { return own.UID == c.UID || (c.Volume != "" && own.Volume == c.Volume) }) ||
		slices.ContainsFunc(r.Sets, func(s StatefulSet) bool { return s.UID == c.Set }) || r.CustomResourceWith(c.CustomResource) != nil
}

// SecretsOf returns the Secrets that go with a claim of the record.
func (r *Record) SecretsOf(c Ref) (all []Ref) {
	var names []string
	if i := slices.IndexFunc(r.Claims, func(own Claim) bool { return own.Ref == c }); i >= 0 {
		names = r.Claims[i].Secrets
	} else if s := r.SetOf(c); s != nil {
		names = s.Secrets
	}
	for _, name := range names {
		all = append(all, Ref{c.NamespaceID, name})
	}
	return all
}

func (r *Record) ClusterNames() (names []string) {
	for _, s := range r.Namespaces {
		names = append(names, s.Cluster)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
