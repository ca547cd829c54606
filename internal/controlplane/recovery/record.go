package recovery

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/controlplane/admission"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/text/document"
)

// A record is a row of the plane, so that it outlives its resource and that resource's group. Its properties are its summary, and its
// content is sealed. An edge to an id that stands for no resource indexes it by its resource.
const (
	recordType    = "System.Resources/recoveryRecords"
	recordIndex   = "System.Resources/recoveryTargets"
	secretContent = "content"
)

// IsRecord reports whether id is that of a record.
func IsRecord(id core.ID) bool { return strings.EqualFold(id.Type(), recordType) }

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

// place is a namespace of a cluster, whose name is in lower case.
type place struct {
	Cluster   string `json:"cluster"`
	Namespace string `json:"namespace"`
}

// ref names an object in a namespace of a cluster. It has no kind, which follows from where the ref is used.
type ref struct {
	place
	Name string `json:"name"`
}

func (r ref) String() string { return r.Namespace + "/" + r.Name }

// site is a namespace with its UID and the config ID of its cluster.
type site struct {
	place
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
}

// set is a StatefulSet with claim templates.
type set struct {
	ref
	UID       string            `json:"uid"`
	Templates []string          `json:"templates"`
	Labels    map[string]string `json:"labels,omitempty"`
	Secrets   []string          `json:"secrets,omitempty"`
}

// ordinal returns the number of the pod for which the StatefulSet uses a claim, and false if it would not use the claim.
func (s set) ordinal(c ref) (int64, bool) {
	for _, template := range s.Templates {
		number, found := strings.CutPrefix(c.Name, template+"-"+s.Name+"-")
		if n, err := strconv.ParseUint(number, 10, 31); found && err == nil && c.place == s.place {
			return int64(n), true
		}
	}
	return 0, false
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
	// Window applies if the environment is deleted.
	Window time.Duration `json:"window,omitempty"`
	Sites  []site        `json:"sites"`
	Sets   []set         `json:"sets,omitempty"`
	Claims []claim       `json:"claims,omitempty"`
	// Written orders the records of a resource.
	Written time.Time `json:"written"`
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
	Object map[string]any `json:"object"`
}

func manifestOf(all []manifest, r ref) map[string]any {
	if i := slices.IndexFunc(all, func(m manifest) bool { return m.ref == r }); i >= 0 {
		return all[i].Object
	}
	return nil
}

// record is one version of a record's row.
type record struct {
	summary
	name string
	row  core.Resource
}

func recordID(name string) core.ID { return localPlane.Resource(recordType, name) }

func indexID(resource core.ID) core.ID {
	return localPlane.Resource(recordIndex, fmt.Sprintf("%.16x", sha256.Sum256([]byte(resource.Key()))))
}

// claimWith returns the recorded claim that has a UID, or nil.
func (r *record) claimWith(uid string) *claim {
	if i := slices.IndexFunc(r.Claims, func(c claim) bool { return c.UID == uid }); i >= 0 {
		return &r.Claims[i]
	}
	return nil
}

// setOf returns the StatefulSet that would use a claim, or nil.
func (r *record) setOf(c ref) *set {
	if i := slices.IndexFunc(r.Sets, func(s set) bool { _, uses := s.ordinal(c); return uses }); i >= 0 {
		return &r.Sets[i]
	}
	return nil
}

// awaitsClaims reports whether a StatefulSet had no claim yet when the record was written.
func (r *record) awaitsClaims() bool {
	return slices.ContainsFunc(r.Sets, func(s set) bool {
		return !slices.ContainsFunc(r.Claims, func(c claim) bool { _, uses := s.ordinal(c.ref); return uses })
	})
}

// covers reports whether a live claim holds data for which the record has the passwords.
func (r *record) covers(c claim) bool {
	return slices.ContainsFunc(r.Claims, func(own claim) bool { return own.UID == c.UID || c.Volume != "" && own.Volume == c.Volume }) ||
		slices.ContainsFunc(r.Sets, func(s set) bool { return s.UID == c.Set })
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
		all = append(all, ref{c.place, name})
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

func recordOf(row core.Resource) (*record, error) {
	r := &record{name: row.ID.Name(), row: row}
	if err := json.Unmarshal(row.Properties, &r.summary); err != nil {
		return nil, core.Errorf(core.CodeInternal, "cannot decode the recovery record %s", r.name)
	}
	return r, nil
}

// read returns a record, or nil if there is none.
func (s *Service) read(ctx context.Context, name string) (*record, error) {
	row, err := s.get(ctx, recordID(name))
	if err != nil || row.ID.IsZero() {
		return nil, err
	}
	return recordOf(row)
}

func newestFirst(a, b *record) int { return b.Written.Compare(a.Written) }

// recordsOf returns the records of all resources that have had an id, the newest first.
func (s *Service) recordsOf(ctx context.Context, id core.ID) (all []*record, _ error) {
	found, err := s.o.Store.Dependents(ctx, store.DependentsQuery{Of: indexID(id)})
	if err != nil {
		return nil, err
	}
	for _, id := range found.IDs {
		if !IsRecord(id) { // Any resource can have an edge to any id.
			continue
		}
		r, err := s.read(ctx, id.Name())
		if err != nil {
			return nil, err
		}
		if r != nil {
			all = append(all, r)
		}
	}
	slices.SortFunc(all, newestFirst)
	return all, nil
}

func (s *Service) unseal(r *record) ([]byte, error) {
	v, err := s.o.Sealer.Open(r.row.ID, seal.SecretPath(secretContent), r.row.Secrets[secretContent])
	text, _ := v.(string)
	return []byte(text), err
}

func (s *Service) open(r *record) (c content, _ error) {
	text, err := s.unseal(r)
	if err != nil || document.Unmarshal(text, &c) != nil {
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
	id, now := recordID(r.name), s.o.Now().UTC()
	row := core.Resource{ID: id, APIVersion: "2023-10-01-preview", Location: "global", State: core.StateSucceeded}
	row.SystemData.CreatedAt, r.Written = now, now
	if len(known) > 0 {
		newest := known[0]
		r.Written = newest.Written
		properties, _ := json.Marshal(r.summary) // Its fields always encode.
		stored, _ := json.Marshal(newest.summary)
		if before, _ := s.unseal(newest); newest.name == r.name && bytes.Equal(properties, stored) && bytes.Equal(before, text) {
			return nil
		}
		if r.Written = now; !now.After(newest.Written) {
			r.Written = newest.Written.Add(time.Microsecond)
		}
	}
	if i := slices.IndexFunc(known, func(k *record) bool { return k.name == r.name }); i >= 0 {
		row.ETag = known[i].row.ETag
	}
	row.Status = store.RecordOwner{Resource: r.Resource.ID, Namespace: r.Owner.ClusterNamespace(), Time: now}.Status()
	row.Properties, _ = json.Marshal(r.summary)
	sealed, err := s.o.Sealer.Seal(id, seal.SecretPath(secretContent), string(text))
	if err != nil {
		return err
	}
	row.Secrets = map[string]json.RawMessage{secretContent: sealed}
	s.o.Sealer.Stamp(&row)
	r.row, err = s.o.Sealer.Accept(admission.WithoutQuota(ctx), s.o.Store, store.Write{
		Resource: row, Expect: row.ETag, Now: now, Edges: []core.Edge{{From: id, To: indexID(r.Resource.ID), Kind: core.EdgeReference}},
	})
	s.records.note(id)
	return err
}

// recordCache follows the change feed, so that matching a volume with its record reads nothing.
type recordCache struct {
	store store.Store

	mu   sync.Mutex
	feed *changefeed.Subscription
	// byName is replaced, never changed. Its records have no content.
	byName map[string]*record
	// stale means that everything must be read again, and changed holds the records that must.
	stale   bool
	changed map[string]bool
}

// note records a write of this process, which the feed of a shared store reports only later.
func (c *recordCache) note(id core.ID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.noteLocked(id)
}

func (c *recordCache) noteLocked(id core.ID) {
	if IsRecord(id) && !c.stale {
		c.changed[id.Name()] = true
	}
}

// all returns the records by name. Nobody may change them.
func (c *recordCache) all(ctx context.Context) (map[string]*record, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	done, cancel := context.WithCancel(ctx)
	cancel()
	for batch, err := c.feed.Next(done); err == nil; batch, err = c.feed.Next(done) { // Next does not block.
		c.stale = c.stale || batch.Reset
		for _, change := range batch.Changes {
			c.noteLocked(change.ID)
		}
	}
	if !c.stale && len(c.changed) == 0 {
		return c.byName, nil
	}
	next := map[string]*record{}
	add := func(row core.Resource, _ []core.Output) error {
		if r, err := recordOf(row); err == nil { // The volumes of an unreadable record count as having none.
			r.row = core.Resource{ID: row.ID, ETag: row.ETag}
			next[r.name] = r
		}
		return nil
	}
	if c.stale {
		if err := each(ctx, c.store, store.Query{Type: recordType}, add); err != nil {
			return nil, err
		}
	} else {
		maps.Copy(next, c.byName)
		for name := range c.changed {
			delete(next, name)
			if row, _, err := c.store.Get(ctx, recordID(name)); err == nil {
				_ = add(row, nil)
			} else if !core.IsCode(err, core.CodeNotFound) {
				return nil, err
			}
		}
	}
	c.byName, c.stale, c.changed = next, false, map[string]bool{}
	return next, nil
}
