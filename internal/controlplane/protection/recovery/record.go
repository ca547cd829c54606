package recovery

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/records"
	"github.com/radial-project/radial/internal/text/document"
)

// A record outlives its resource and that resource's group. Its content is its only sealed part.
const (
	recordType    = "System.Resources/recoveryRecords"
	secretContent = "content"
)

// recordIndex finds the records of a resource.
const recordIndex records.Index = "System.Resources/recoveryTargets"

// IsRecord reports whether id is that of one of this package's rows.
func IsRecord(id core.ID) bool {
	all := []string{recordType, store.TypeDeferredDeletion, departureType, orphanType}
	return slices.ContainsFunc(all, func(t string) bool { return strings.EqualFold(id.Type(), t) })
}

// shortHash returns 16 hexadecimal digits that identify a text. Its results are stored, so it must not change.
func shortHash(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

// identity tells a resource or a group from earlier and later ones of the same id.
type identity struct {
	ID      core.ID   `json:"id,omitzero"`
	Created time.Time `json:"created,omitzero"`
}

func identityOf(r core.Resource) identity { return identity{r.ID, r.SystemData.CreatedAt} }

func (i identity) key() string { return i.ID.Key() + " " + i.Created.UTC().Format(time.RFC3339Nano) }

func (i identity) is(r core.Resource) bool {
	return !r.ID.IsZero() && i.ID.Equal(r.ID) && i.Created.Equal(r.SystemData.CreatedAt)
}

// namespaceID is a namespace of a cluster, whose name is in lower case.
type namespaceID struct {
	Cluster   string `json:"cluster"`
	Namespace string `json:"namespace"`
}

// namespaceOf returns the namespace of an owner. It is zero if there is no owner.
func namespaceOf(o core.Owner) namespaceID {
	return namespaceID{strings.ToLower(o.Cluster), o.Namespace}
}

// ref names an object in a namespace of a cluster. It has no kind, which follows from where the ref is used.
type ref struct {
	namespaceID
	Name string `json:"name"`
}

func (r ref) String() string { return r.Namespace + "/" + r.Name }

// site is a namespace with its UID and the config ID of its cluster.
type site struct {
	namespaceID
	UID      string `json:"uid"`
	ConfigID string `json:"configId,omitempty"`
}

// claim is a PersistentVolumeClaim.
type claim struct {
	ref
	UID string `json:"uid"`
	// Volume is empty if the claim was not bound, or its volume could not be read. Set is the UID of its StatefulSet, if it has one.
	Volume string `json:"volume,omitempty"`
	Set    string `json:"set,omitempty"`
	// Secrets names those that the workloads which mount the claim refer to.
	Secrets []string `json:"secrets,omitempty"`
	// Operand is the UID of its [operand], if it has one. Instance is the UID of the main claim among those of one server, because a
	// replacement may get the same names.
	Operand  string `json:"operand,omitempty"`
	Instance string `json:"instance,omitempty"`
}

// set is a StatefulSet with claim templates.
type set struct {
	ref
	UID       string            `json:"uid"`
	Templates []string          `json:"templates"`
	Labels    map[string]string `json:"labels,omitempty"`
	Secrets   []string          `json:"secrets,omitempty"`
	// Image has written the data, if the recipe says so; see [dataloss.VersionSuffix].
	Image string `json:"image,omitempty"`
	// Eviction is that of a Redis.
	Eviction dataloss.Eviction `json:"eviction,omitzero"`
}

// ordinal returns the number of the pod for which the StatefulSet uses a claim, and false if it would not use the claim.
func (s set) ordinal(c ref) (int64, bool) {
	for _, template := range s.Templates {
		number, found := strings.CutPrefix(c.Name, template+"-"+s.Name+"-")
		if n, err := strconv.ParseUint(number, 10, 31); found && err == nil && c.namespaceID == s.namespaceID {
			return int64(n), true
		}
	}
	return 0, false
}

// uses reports whether the StatefulSet would use a claim.
func (s set) uses(c ref) bool {
	_, found := s.ordinal(c)
	return found
}

// summary is the part of a record that has no secrets.
type summary struct {
	Resource    identity   `json:"resource"`
	Group       identity   `json:"group"`
	Environment identity   `json:"environment,omitzero"`
	Owner       core.Owner `json:"owner,omitzero"`
	// Location is where the recipe put its objects, and Recipe names its template with the version.
	Location string `json:"location,omitempty"`
	Recipe   string `json:"recipe,omitempty"`
	// Home is as in the status of the resource.
	Home core.Namespace `json:"home,omitzero"`
	// Window applies if the environment is deleted.
	Window   time.Duration `json:"window,omitempty"`
	Sites    []site        `json:"sites"`
	Sets     []set         `json:"sets,omitempty"`
	Claims   []claim       `json:"claims,omitempty"`
	Operands []operand     `json:"operands,omitempty"`
	// Written orders the records of a resource.
	Written time.Time `json:"written"`
	// OwnerSite is the namespace of the owner, if that is not among Sites.
	OwnerSite site `json:"ownerSite,omitzero"`
	// Returned orders an undeleted record after those that it has displaced.
	Returned time.Time `json:"returned,omitzero"`
	// Superseded reports that the resource has had later data, whose record is gone.
	Superseded bool `json:"superseded,omitempty"`
	// Displaced reports that the data has made way for an undeletion.
	Displaced bool `json:"displaced,omitempty"`
	// KeepData is the environment's switch when the record was written, and Parent the resource whose recipe has requested this one.
	KeepData bool    `json:"keepData,omitempty"`
	Parent   core.ID `json:"parent,omitzero"`
	// Deferred is set for data outside the cluster. Written is then the time of its deletion, and Sites has only its owner's namespace.
	Deferred *deferredDeletion `json:"deferred,omitempty"`
}

// content is what is needed to use the data.
type content struct {
	// Request is that of a resource, and StackRequest the body of a stack's PUT.
	Request      *request `json:"request,omitempty"`
	StackRequest []byte   `json:"stackRequest,omitempty"`
	// Claims and Secrets hold manifests without the fields that the cluster has set.
	Claims  []manifest `json:"claims,omitempty"`
	Secrets []manifest `json:"secrets,omitempty"`
	// Generated holds the values that each driver has generated, by the kind of its recipes.
	Generated map[string]map[string][]byte `json:"generated,omitempty"`
	// Deferred is set for data outside the cluster.
	Deferred *deferredContent `json:"deferred,omitempty"`
}

// request is the last request for a resource, with its sensitive values in plain text.
type request struct {
	APIVersion string            `json:"apiVersion"`
	Location   string            `json:"location"`
	Tags       map[string]string `json:"tags,omitempty"`
	Properties map[string]any    `json:"properties"`
}

type manifest struct {
	ref
	// UID is set for the claim of an operand.
	UID    string         `json:"uid,omitempty"`
	Object map[string]any `json:"object"`
}

func (saved content) manifestOf(c claim) map[string]any {
	if i := slices.IndexFunc(saved.Claims, func(m manifest) bool { return m.ref == c.ref && (m.UID == "" || m.UID == c.UID) }); i >= 0 {
		return saved.Claims[i].Object
	}
	return nil
}

// record is one version of a record's row.
type record struct {
	summary
	name string
	row  records.Row
}

// claimWith returns the recorded claim that has a UID, or nil.
func (r *record) claimWith(uid string) *claim {
	if i := slices.IndexFunc(r.Claims, func(c claim) bool { return c.UID == uid }); i >= 0 {
		return &r.Claims[i]
	}
	return nil
}

// claimOf returns the recorded claim of a volume, or one with only its name.
func (r *record) claimOf(v placedVolume) claim {
	for _, c := range r.Claims {
		if c.ref == v.claimRef() && (c.UID == v.ClaimUID || c.Volume == v.Name) {
			return c
		}
	}
	return claim{ref: v.claimRef()}
}

// operandWith returns the recorded operand that has a UID, or nil.
func (r *record) operandWith(uid string) *operand {
	if i := slices.IndexFunc(r.Operands, func(o operand) bool { return o.UID == uid }); i >= 0 {
		return &r.Operands[i]
	}
	return nil
}

// siteAt returns a namespace as it was recorded, and false if its UID is not known.
func (r *record) siteAt(at namespaceID) (site, bool) {
	for _, s := range append([]site{r.OwnerSite}, r.Sites...) {
		if s.namespaceID == at {
			return s, s.UID != ""
		}
	}
	return site{}, false
}

// setOf returns the StatefulSet that would use a claim, or nil.
func (r *record) setOf(c ref) *set {
	if i := slices.IndexFunc(r.Sets, func(s set) bool { return s.uses(c) }); i >= 0 {
		return &r.Sets[i]
	}
	return nil
}

// awaitsClaims reports whether a StatefulSet had no claim yet when the record was written.
func (r *record) awaitsClaims() bool {
	return slices.ContainsFunc(r.Sets, func(s set) bool {
		return !slices.ContainsFunc(r.Claims, func(c claim) bool { return s.uses(c.ref) })
	})
}

// covers reports whether a live claim holds data for which the record has the passwords.
func (r *record) covers(c claim) bool {
	return slices.ContainsFunc(r.Claims, func(own claim) bool { return own.UID == c.UID || c.Volume != "" && own.Volume == c.Volume }) ||
		slices.ContainsFunc(r.Sets, func(s set) bool { return s.UID == c.Set }) || r.operandWith(c.Operand) != nil
}

// secretsOf returns the Secrets that go with a claim of the record.
func (r *record) secretsOf(c ref) (all []ref) {
	var names []string
	if i := slices.IndexFunc(r.Claims, func(own claim) bool { return own.ref == c }); i >= 0 {
		names = r.Claims[i].Secrets
	} else if s := r.setOf(c); s != nil {
		names = s.Secrets
	}
	for _, name := range names {
		all = append(all, ref{c.namespaceID, name})
	}
	return all
}

func (r *record) clusterNames() (names []string) {
	for _, s := range r.Sites {
		names = append(names, s.Cluster)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func recordOf(stored records.Record[summary]) *record {
	return &record{summary: stored.Summary, name: stored.Row.ID.Name(), row: stored.Row}
}

// read returns a record, or nil if there is none.
func (s *Service) read(ctx context.Context, name string) (*record, error) {
	stored, err := s.table.Get(ctx, name)
	if core.IsCode(err, core.CodeNotFound) {
		stored, err = s.deferredTable.Get(ctx, name)
	}
	if err != nil {
		return nil, ignoreNotFound(err)
	}
	return recordOf(stored), nil
}

func newestFirst(a, b *record) int { return b.Written.Compare(a.Written) }

// recordsOf returns the records of all resources that have had an id, the newest first.
func (s *Service) recordsOf(ctx context.Context, id core.ID) (all []*record, _ error) {
	found, err := s.table.Find(ctx, recordIndex.Key(id))
	for _, stored := range found {
		all = append(all, recordOf(stored))
	}
	slices.SortFunc(all, newestFirst)
	return all, err
}

// HasDataOf reports whether a record names an environment. Its data may be in use or deleted.
func (s *Service) HasDataOf(ctx context.Context, environment core.ID) (bool, error) {
	all, err := s.records.Get(ctx)
	if err != nil {
		return false, err
	}

	for _, r := range all {
		if r.Environment.ID.Equal(environment) {
			return true, nil
		}
	}

	deferred, err := s.deferredOf(ctx, environment)
	return len(deferred) > 0, err
}

func (s *Service) open(r *record) (c content, _ error) {
	text, err := s.table.Open(r.row, secretContent)
	if err != nil || document.Unmarshal([]byte(text), &c) != nil {
		return c, core.Errorf(core.CodeConflict, "cannot open the recovery record %s: it is damaged, or its key is lost", r.name)
	}
	return c, nil
}

// save stores a record as the newest of its resource, unless the newest already says the same. known holds the resource's records.
// It fails with [store.CodeChanged] if the record has been written since they were read.
func (s *Service) save(ctx context.Context, r *record, c content, known []*record) (err error) {
	text, err := json.Marshal(c)
	if err != nil {
		return core.Errorf(core.CodeInternal, "cannot encode the recovery record of %s", r.Resource.ID)
	}

	now := s.o.Now().UTC()
	r.Written = now
	if len(known) > 0 {
		newest := known[0]
		if s.saysTheSame(newest, r, string(text)) {
			r.Written = newest.Written
			return nil
		}
		if !now.After(newest.Written) {
			r.Written = newest.Written.Add(time.Microsecond)
		}
	}

	row := s.table.NewRow(r.name, store.RecordOwner{Resource: r.Resource.ID, Namespace: r.Owner.ClusterNamespace(), Time: now})
	if i := slices.IndexFunc(known, func(k *record) bool { return k.name == r.name }); i >= 0 {
		row.ETag = known[i].row.ETag
	}
	if err := s.table.Seal(&row, secretContent, string(text)); err != nil {
		return err
	}

	r.row, err = s.table.Put(admission.WithoutQuota(ctx), row, r.summary, recordIndex.Key(r.Resource.ID))
	return err
}

// saysTheSame reports whether a stored record differs from next and its encoded content only in the time at which it was written.
func (s *Service) saysTheSame(stored, next *record, nextContent string) bool {
	nextSummary := next.summary
	nextSummary.Written = stored.Written
	before, _ := json.Marshal(stored.summary) // Its fields always encode.
	after, _ := json.Marshal(nextSummary)
	if stored.name != next.name || !bytes.Equal(before, after) {
		return false
	}

	storedContent, err := s.table.Open(stored.row, secretContent)
	return err == nil && storedContent == nextContent
}
