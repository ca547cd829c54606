package plan

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/plancheck"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/extensionid"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/document"
)

// Preview is what a request would do.
type Preview struct {
	Changes []change.Change
	preview.Whole
	// Environments lists those that the request is for, besides the environments of its rows.
	Environments []core.ID
	// Recipe is set for a rollout.
	Recipe arm.RecipeRef
	// Destruction says why the request is destructive apart from its changes, if it is.
	Destruction string
	// Abandonment describes a move to empty storage that no row shows, if there is one.
	Abandonment string
	// Replaces is the resource whose place the request gives to another with consent, if there is one.
	Replaces core.ID
}

// Start holds the values from which a template derives newGuid() and utcNow(). They are the same in the previews and the run of
// a plan.
type Start struct {
	Seed []byte
	Time time.Time
	// Links is the plan check of a preview, which records its linked templates for the plan.
	Links plancheck.Checker
}

// hashes holds keyed hashes by the names of what was hashed.
type hashes map[string]string

// content is the part of a plan that never changes.
type content struct {
	// Key is random, so that a plan's name and hashes reveal nothing, and no other plan has its name.
	Key     []byte    `json:"key"`
	Time    time.Time `json:"time"`
	Subject string    `json:"subject"`
	Request hashes    `json:"request"`
	// Links holds the digests of the linked templates. Inputs holds the fields of the environments, applications, recipe packs
	// and settings that the plan does not write, by id.
	Links   map[string][]string `json:"links,omitempty"`
	Inputs  map[string]hashes   `json:"inputs,omitempty"`
	Changes []entry             `json:"changes"`
	// Rows and Forecasts are keyed by [core.ID.Key].
	Rows      map[string]row                  `json:"rows,omitempty"`
	Forecasts map[string]arm.ResourceForecast `json:"forecasts,omitempty"`
	Recipe    arm.RecipeRef                   `json:"recipe,omitzero"`
	// Created holds the times of creation of what the plan is for, in microseconds by key.
	Created map[string]int64 `json:"created"`
	// Destruction, Abandonment and Replaces are those of the [Preview], and Writers those of the [Proposal].
	Destruction string   `json:"harm,omitempty"`
	Abandonment string   `json:"abandonment,omitempty"`
	Replaces    core.ID  `json:"replaces,omitzero"`
	Writers     []string `json:"writers,omitempty"`
	// DuringOutage means that the preview is incomplete, and that a cluster has not answered in it.
	DuringOutage bool `json:"duringOutage,omitempty"`
	// Secret is set if the target has a Recipe that writes one.
	Secret *recipeSecret `json:"recipeSecret,omitempty"`

	// concerned lists the ids whose policies apply.
	concerned []core.ID
	// unfinished says why the preview knows less than another might, or is nil.
	unfinished error
}

// row is what happens to a resource of the control plane.
type row struct {
	ID core.ID `json:"id"`
	// Before is nil for a new resource. After is nil if the resource is deleted, or if its values are not known.
	Before  hashes `json:"before,omitempty"`
	After   hashes `json:"after,omitempty"`
	Deleted bool   `json:"deleted,omitempty"`
	// Estimated means that an input of its recipe is not known exactly.
	Estimated bool `json:"estimated,omitempty"`
	// Destruction says why the change of the row itself is destructive, if it is.
	Destruction string `json:"harm,omitempty"`
	// Abandonment describes a connection that moves to empty volumes. That is destructive too, but a plan that does not know all values
	// of the row cannot list it.
	Abandonment string `json:"abandonment,omitempty"`
	// Protects means that the row is an environment that begins to demand approval, or may do so.
	Protects bool `json:"protects,omitempty"`
	// Foreign means that the row only follows from the request, in an environment that the request does not concern. Its refresh
	// waits for the approval of that environment by itself.
	Foreign bool `json:"foreign,omitempty"`
	// Stateless is what its driver has declared. The name in JSON is that of saved plans.
	Stateless bool `json:"rendered,omitempty"`
	// Unprovisioned means that the resource exists, but has as little to lose as a new one; see [Service.isUnprovisioned].
	Unprovisioned bool `json:"unprovisioned,omitempty"`

	// application is not stored, because the summary of a plan has what follows from it.
	application core.ID
	// next is the resource after the change. It is not stored either.
	next core.Resource
}

func (c *content) sum(purpose string, data []byte) []byte {
	h := hmac.New(sha256.New, c.Key)
	h.Write([]byte(purpose + "\x00"))
	h.Write(data)
	return h.Sum(nil)
}

// name returns the name of the plan whose encoded content is text.
func (c *content) name(text string) string {
	return hex.EncodeToString(c.sum("name", []byte(text))[:nameBytes])
}

func (c *content) start() Start { return Start{Seed: c.sum("seed", nil), Time: c.Time} }

func (c *content) hash(values map[string]any) hashes {
	out := make(hashes, len(values))
	for name, v := range values {
		raw, err := json.Marshal(v)
		if err != nil {
			raw = fmt.Append(nil, v)
		}
		out[name] = hex.EncodeToString(c.sum("value", raw)[:16])
	}
	return out
}

// differing returns the sorted names whose hashes differ.
func (h hashes) differing(other hashes) (names []string) {
	for _, name := range unionOfKeys(h, other) {
		if h[name] != other[name] {
			names = append(names, name)
		}
	}
	return names
}

func unionOfKeys[V any](a, b map[string]V) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(keys)
	return slices.Compact(keys)
}

// linkRecorder is the plan check of a preview. It allows everything, and remembers the linked templates.
type linkRecorder struct {
	mu    sync.Mutex
	links map[string][]string
}

func (*linkRecorder) CheckDeletion(plancheck.Object) error                      { return nil }
func (*linkRecorder) CheckWrite(string, func() (plancheck.Object, error)) error { return nil }

func (r *linkRecorder) CheckContent(subject, digest string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if subject != plancheck.Recipe && !slices.Contains(r.links[subject], digest) {
		r.links[subject] = append(r.links[subject], digest)
		slices.Sort(r.links[subject])
	}
	return nil
}

// preview returns the content of a plan for a proposal, with the given key and time.
func (s *Service) preview(ctx context.Context, p Proposal, key []byte, at time.Time) (*content, error) {
	links := &linkRecorder{links: map[string][]string{}}
	c := &content{Key: key, Time: at, Links: links.links, Inputs: map[string]hashes{}, Rows: map[string]row{}}
	ctx, secrets := redact.With(ctx)
	ctx, outage := store.WatchOutages(ctx)
	ctx, hadClusterOutage := kubernetes.WatchOutages(ctx)
	start := c.start()
	start.Links = links
	v, err := p.Preview(ctx, start)
	if err = cmp.Or(outage(), err); err != nil {
		return nil, secrets.Error(err)
	}
	c.Request, c.Recipe, c.concerned, c.unfinished = c.hash(p.Parts), v.Recipe, v.Environments, secrets.Error(v.Unfinished)
	c.Destruction, c.Abandonment = v.Destruction, v.Abandonment
	c.Replaces = v.Replaces
	c.Writers, c.Forecasts = p.Writers, map[string]arm.ResourceForecast{}
	for _, f := range v.Forecasts {
		c.Forecasts[keyOf(f.ID)] = f
	}
	var entries []entry
	for _, found := range v.Changes {
		if found.Reason != change.Existing {
			entries = append(entries, entryOf(ctx, found, v.Effects))
		}
	}
	// The changes get the form that they have when they are read from the store, in which they are compared.
	raw, err := json.Marshal(entries)
	if err == nil {
		err = document.Unmarshal(raw, &c.Changes)
	}
	if err == nil {
		err = s.addRows(ctx, c, v)
	}
	if err == nil {
		err = s.addIdentities(ctx, c, p)
	}
	c.DuringOutage = hadClusterOutage() && c.isIncomplete()
	if c.DuringOutage {
		c.unfinished = core.Errorf(core.CodeUnavailable, "a cluster does not answer")
	}
	return c, secrets.Error(cmp.Or(outage(), err))
}

// keyOf returns the [core.ID.Key] of an id in text form.
func keyOf(text string) string {
	if id, err := core.ParseID(text); err == nil {
		return id.Key()
	}
	return strings.ToLower(text)
}

// addRows records the resources of a preview as they are stored and as they will be, and what their recipes read.
func (s *Service) addRows(ctx context.Context, c *content, v Preview) error {
	inexact := map[string]bool{}
	for _, r := range v.Rows {
		inexact[r.Resource.ID.Key()] = r.Unknown || r.Estimated
	}
	// A recipe may generate other values in each run, and a template may pass them on.
	generated := len(c.Changes) > 1 && slices.ContainsFunc(v.Forecasts, func(f arm.ResourceForecast) bool { return len(f.Outputs) > 0 })
	partial := map[string]bool{}
	for _, e := range c.Changes {
		if !e.Resource.IsZero() {
			partial[e.Resource.Key()] = e.Partial || e.action() == change.Unknown
		}
	}
	foreign, err := s.addConcerned(ctx, c, v.Rows)
	if err != nil {
		return err
	}
	inputs := slices.Clone(v.Environments)
	for _, drafted := range v.Rows {
		next, key := drafted.Resource, drafted.Resource.ID.Key()
		stored, _, err := s.o.Store.Get(ctx, next.ID)
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return err
		}
		r, err := s.rowOf(ctx, c, stored, drafted)
		if err != nil {
			return err
		}
		r.Estimated = slices.ContainsFunc(drafted.Uses, func(id core.ID) bool { return inexact[id.Key()] })
		isPartial, named := partial[key]
		unwritten := drafted.Unknown && (!named || maps.Equal(r.Before, r.After))
		if isPartial || unwritten || generated || next.Tags[resource.OwnerTag] != "" && !named {
			r.After = nil
		}
		if isPartial && core.IsEnvironment(next.ID.Type()) {
			if r.Protects = levelOf(stored) == none; !r.Protects {
				r.Destruction = "may weaken the approval of environment " + next.ID.Name()
			}
		}
		r.Foreign = foreign[key]
		if c.Rows[key] = r; !r.Foreign {
			inputs = append(inputs, next.Environment, next.Application)
		}
		if core.IsEnvironment(next.ID.Type()) {
			inputs = append(inputs, drafted.Uses...)
		}
	}
	return s.addInputs(ctx, c, inputs)
}

// addConcerned records whose policies apply to the rows that a request writes, and returns the keys of the [row].Foreign ones.
func (s *Service) addConcerned(ctx context.Context, c *content, rows []preview.Row) (foreign map[string]bool, _ error) {
	follows := followers(rows, c.Changes)
	for _, drafted := range rows {
		next := drafted.Resource
		if follows[next.ID.Key()] {
			continue
		}
		stored, _, err := s.o.Store.Get(ctx, next.ID)
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return nil, err
		}
		environments, err := s.EnvironmentsOf(ctx, stored, next)
		if err != nil {
			return nil, err
		}
		c.concerned = append(append(c.concerned, next.ID), environments...)
	}
	policies, err := s.Policies(ctx)
	concerned := map[string]bool{}
	for _, id := range c.concerned {
		concerned[id.Key()] = true
	}
	for _, p := range policies.of(c.concerned...) {
		concerned[p.environment.Key()] = true
	}
	for _, drafted := range rows {
		if r := drafted.Resource; concerned[r.Environment.Key()] {
			delete(follows, r.ID.Key())
		}
	}
	return follows, err
}

// followers returns the keys of the rows that the request does not write: refreshes, and what their recipes write.
func followers(rows []preview.Row, changes []entry) map[string]bool {
	named, follows := map[string]bool{}, map[string]bool{}
	for _, e := range changes {
		named[e.Resource.Key()] = true
	}
	for grown := true; grown; {
		grown = false
		for _, row := range rows {
			key, writer := row.Resource.ID.Key(), keyOf(row.Resource.SystemData.LastModifiedBy)
			if !named[key] && !follows[key] && (isRefresh(row.Kind) || follows[writer]) {
				follows[key], grown = true, true
			}
		}
	}
	return follows
}

// rowOf describes the change of one resource.
func (s *Service) rowOf(ctx context.Context, c *content, stored core.Resource, drafted preview.Row) (row, error) {
	next := drafted.Resource
	r := row{ID: next.ID, Deleted: drafted.Deleted, Stateless: s.o.Provider.DriverOf(next.ID).Stateless, next: next}
	if r.application = next.Application; !stored.Application.IsZero() {
		r.application = stored.Application
	}
	if !stored.ID.IsZero() {
		r.Before = c.hash(s.o.Provider.Fields(ctx, stored))
	}
	if !drafted.Deleted && next.State != "" {
		r.After = c.hash(s.o.Provider.Fields(ctx, next))
	}
	r.Protects = levelOf(stored) == none && levelOf(next) != none
	r.Unprovisioned = s.isUnprovisioned(ctx, stored)
	data, err := abandonment.Of(next)
	if err != nil {
		return r, err
	}
	if moves := data.MadeBy(stored, next); len(moves) > 0 {
		r.Abandonment = r.describeAbandonment(moves[0])
	}

	switch weakened := s.weakenedBy(ctx, stored, next); {
	case drafted.Deleted && r.Unprovisioned:
	case drafted.Deleted:
		r.Destruction = "deletes " + nameOf(next.ID)
	case weakened != "":
		r.Destruction = "weakens the " + weakened
	case !stored.Environment.IsZero() && !stored.Environment.Equal(next.Environment):
		r.Destruction = fmt.Sprintf("moves %s out of environment %s", nameOf(next.ID), stored.Environment.Name())
	}
	return r, nil
}

// addInputs records the resources with the given ids, and what the environments among them use. An implicit application has
// nothing to record, and another request may create it at any time.
func (s *Service) addInputs(ctx context.Context, c *content, ids []core.ID) error {
	for seen := map[string]bool{}; len(ids) > 0; ids = ids[1:] {
		key := ids[0].Key()
		if _, written := c.Rows[key]; written || seen[key] || ids[0].IsZero() {
			continue
		}
		seen[key] = true
		r, _, err := s.o.Store.Get(ctx, ids[0])
		if core.IsCode(err, core.CodeNotFound) || r.Implicit {
			continue
		} else if err != nil {
			return err
		}
		fields := s.o.Provider.Fields(ctx, r)
		fields["its time of creation"] = r.SystemData.CreatedAt.UnixMicro()
		if c.Inputs[r.ID.String()] = c.hash(fields); core.IsEnvironment(r.ID.Type()) {
			ids = append(ids, usesOf(s.o, r)...)
		}
	}
	return nil
}

// nameOf abbreviates the id of a resource or an object for a message.
func nameOf(id core.ID) string {
	if !id.IsResource() {
		return id.String()
	}
	return id.Type() + " " + id.Name()
}

// objectName names an object of a recipe.
func objectName(o arm.ObjectForecast) string {
	switch id := idOf(o); {
	case id.IsZero():
		return cmp.Or(o.ID, o.Address)
	case id.IsResource() && strings.EqualFold(id.Plane.Type, "kubernetes"):
		return path.Base(id.Type()) + " " + id.Name()
	default:
		return nameOf(id)
	}
}

// name names the resource of a change.
func (e entry) name() string {
	if !e.Resource.IsZero() {
		return nameOf(e.Resource)
	}
	return cmp.Or(readable(e.ResourceID), e.SymbolicName, e.ResourceType)
}

// readable abbreviates the id of a Kubernetes object of a template. It returns any other text as it is.
func readable(text string) string {
	id, err := extensionid.Parse(text)
	if name := id.Get(extensionid.KeyName); err == nil && name != "" {
		namespace := cmp.Or(id.Get("properties.metadata.namespace"), id.Get(extensionid.KeyNamespace))
		return id.Get(extensionid.KeyType) + " " + path.Join(namespace, name)
	}
	return text
}
