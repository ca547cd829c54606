package recovery

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/platform/reclaim"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/seal"
)

// maxSecretBytes limits the Secrets in one record.
const maxSecretBytes = 4 << 20

// protection is the work on the volumes of one resource or stack.
type protection struct {
	*Service
	resource core.Resource
	outputs  []core.Output
	// stackRequest is as in [content]. With keepsRequest, it is that of the newest record.
	stackRequest []byte
	keepsRequest bool
	clusters     *clusters
	// known holds the records of the resource's id, the newest first.
	known []*record
	// unchanged, if set, returns an error unless the resource is still as it was read. Work under a lease needs none.
	unchanged func(context.Context) error

	// inspect sets the remaining fields.
	environment core.Resource
	settings    recoverywindow.Settings
	survey      *survey
}

func (s *Service) newProtection(r core.Resource, outputs []core.Output) *protection {
	return &protection{Service: s, resource: r, outputs: outputs, clusters: s.newClusters()}
}

func (p *protection) readSettings(ctx context.Context) (err error) {
	if p.environment, err = p.get(ctx, deployment.EnvironmentOf(p.resource)); err == nil {
		p.settings, err = p.settingsOf(ctx, p.environment)
	}
	return err
}

// inspect reads the settings, the records and the objects.
func (p *protection) inspect(ctx context.Context) (err error) {
	if err := p.readSettings(ctx); err != nil {
		return err
	}
	if p.known, err = p.recordsOf(ctx, p.resource.ID); err != nil {
		return err
	}
	p.survey, err = p.clusters.survey(ctx, p.resource.ID, p.outputs)
	return err
}

// renew records the state after a successful run, and makes its volumes name that record. It returns nil if there are no claims.
func (p *protection) renew(ctx context.Context) (r *record, err error) {
	err = store.Retry(ctx, "recovery record of", p.resource.ID, func() (err error) {
		if err := p.inspect(ctx); err != nil || p.survey.isEmpty() {
			return err
		}
		r, err = p.write(ctx)
		return err
	})
	if err != nil || r == nil {
		return nil, err
	}
	for i, c := range p.survey.claims {
		if !c.leaving {
			err = cmp.Or(err, p.mark(ctx, &p.survey.claims[i], r))
		}
	}
	return r, err
}

// ensure protects the volumes that are not protected yet. It removes nothing from a record, because outside a successful run the
// objects may lack a password that their data still needs.
func (p *protection) ensure(ctx context.Context) error {
	return store.Retry(ctx, "recovery record of", p.resource.ID, func() error {
		if err := p.inspect(ctx); err != nil {
			return err
		}
		if len(p.known) == 0 && len(p.survey.sets) > 0 { // Its claims may not exist yet.
			if _, err := p.write(ctx); err != nil {
				return err
			}
		}
		if err := p.ensureOperands(ctx); err != nil {
			return err
		}
		for i := range p.survey.claims {
			if err := p.ensureClaim(ctx, &p.survey.claims[i]); err != nil {
				return err
			}
		}
		return nil
	})
}

func (p *protection) ensureClaim(ctx context.Context, c *liveClaim) (err error) {
	r := p.covering(c.claim)
	// Velero gives a restored volume the label of the saved one, whose record may be gone.
	mislabeled := r != nil && isRestored(c.live) && r.name != c.volume.Marks.Record
	elsewhere := c.volume.Protected() && !mislabeled && (r == nil || r.name != c.volume.Marks.Record)
	returning := c.Volume == "" && c.live.GetAnnotations()[radapp.AnnotationRecovered] != ""
	switch {
	case elsewhere, returning:
		return nil
	case r == nil:
		r, err = p.write(ctx)
	case r.claimWith(c.UID) == nil && !c.leaving: // The claim is younger than the last run, and may outlive its StatefulSet.
		var saved content
		if saved, err = p.open(r); err == nil {
			extended := &record{name: r.name, summary: r.summary}
			extended.Claims = append(slices.Clone(r.Claims), c.claim)
			r, err = p.store(ctx, extended, saved)
		}
	}
	if err != nil || (c.volume.Protected() && !mislabeled) {
		return err
	}
	return p.mark(ctx, c, r)
}

// covering returns the newest record that has the passwords for a claim, or nil.
func (p *protection) covering(c claim) *record {
	if i := slices.IndexFunc(p.known, func(r *record) bool { return r.Resource.is(p.resource) && r.covers(c) }); i >= 0 {
		return p.known[i]
	}
	return nil
}

// mark protects the volume of a claim if it was provisioned dynamically and the recovery window is on. If the server lacks the permission,
// mark notes that in the survey and returns no error.
func (p *protection) mark(ctx context.Context, c *liveClaim, r *record) (err error) {
	if !c.volume.Dynamic || p.settings.Window == 0 {
		return nil
	}
	in := p.clusters.open[c.Cluster]
	c.volume, err = in.volumes.Update(ctx, c.volume, func(v reclaim.Volume) reclaim.Volume {
		if v.ClaimUID != c.UID || v.Released {
			return v
		}
		return v.Protect(in.configID, r.name, p.resource.ID)
	})
	if apierrors.IsForbidden(err) {
		p.survey.unpermitted[c.Cluster], err = true, nil
	}
	return in.failed(err, "protect the volume of PVC %s", c.ref)
}

// write stores the record of what the survey has found.
func (p *protection) write(ctx context.Context) (*record, error) {
	r, err := p.summarize(ctx)
	if err != nil {
		return nil, err
	}
	c, err := p.collectContent(ctx)
	if err == nil {
		err = p.carryOperands(ctx, r, &c)
	}
	if err != nil {
		return nil, err
	}
	return p.store(ctx, r, c)
}

// store saves a record, and makes it the first of the known ones.
func (p *protection) store(ctx context.Context, r *record, c content) (*record, error) {
	if p.unchanged != nil {
		if err := p.unchanged(ctx); err != nil {
			return nil, err
		}
	}
	if err := p.save(ctx, r, c, p.known); err != nil {
		return nil, err
	}
	if r.row.ID.IsZero() { // It was up to date.
		r = p.known[0]
	}
	p.known = slices.Insert(slices.DeleteFunc(p.known, func(k *record) bool { return k.name == r.name }), 0, r)
	return r, nil
}

func (p *protection) summarize(ctx context.Context) (*record, error) {
	group, err := p.get(ctx, p.resource.ID.Scope())
	if err != nil {
		return nil, err
	}
	r := &record{name: p.survey.recordName(), summary: summary{
		Resource: identityOf(p.resource), Group: identityOf(group), Environment: identityOf(p.environment), Owner: p.resource.Owner,
		Window: p.settings.Window, Sets: p.survey.sets, Location: locationOf(p.resource), Recipe: recipeOf(p.resource),
		Home: statusOf(p.resource).Home, KeepData: p.settings.KeepData, Parent: parentOf(p.resource),
	}}
	var namespaces []namespaceID
	for _, c := range p.survey.current() {
		r.Claims, namespaces = append(r.Claims, c.claim), append(namespaces, c.namespaceID)
	}
	for _, s := range r.Sets {
		namespaces = append(namespaces, s.namespaceID)
	}
	for _, o := range p.survey.operands {
		r.Operands, namespaces = append(r.Operands, o.operand), append(namespaces, o.namespaceID)
	}
	for _, at := range namespaces {
		if slices.ContainsFunc(r.Sites, func(s site) bool { return s.namespaceID == at }) {
			continue
		}
		c := p.clusters.open[at.Cluster]
		uid, err := c.namespaceUID(ctx, at.Namespace)
		if err != nil {
			return nil, err
		}
		r.Sites = append(r.Sites, site{at, uid, c.configID})
	}

	if home := namespaceOf(r.Owner); !r.Owner.IsZero() && !slices.Contains(namespaces, home) {
		r.OwnerSite.namespaceID = home
		if c, err := p.clusters.get(ctx, home.Cluster); err == nil {
			r.OwnerSite.UID, _ = c.namespaceUID(ctx, home.Namespace) // Without it, only a person can undelete the data.
		}
	}
	return r, nil
}

// namespaceUID returns "" for a namespace that does not exist, is being deleted, or may not be read.
func (c *cluster) namespaceUID(ctx context.Context, name string) (string, error) {
	u, err := c.in("", namespaceResource).Get(ctx, name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err), apierrors.IsForbidden(err), err == nil && u.GetDeletionTimestamp() != nil:
		return "", nil
	case err != nil:
		return "", c.failed(err, "read namespace %s", name)
	}
	return string(u.GetUID()), nil
}

// statusOf returns the status of a resource. It is empty for a stack.
func statusOf(r core.Resource) (status resource.Status) {
	if !deployment.IsStack(r.ID) {
		status, _ = resource.ReadStatus(r) // The resource's operations report an unreadable one.
	}
	return status
}

func parentOf(r core.Resource) core.ID {
	parent, _ := core.ParseID(r.Tags[resource.OwnerTag]) // It is zero if there is none.
	return parent
}

func locationOf(r core.Resource) string {
	if inputs := statusOf(r).Inputs; inputs != nil {
		return inputs.Location
	}
	return ""
}

func recipeOf(r core.Resource) string {
	d := statusOf(r).Recipe
	if d == nil {
		return ""
	}
	return strings.Join(slices.DeleteFunc([]string{d.Path, d.Version, d.Digest}, func(part string) bool {
		return part == "" || part != d.Path && strings.HasSuffix(d.Path, part)
	}), " ")
}

func (p *protection) state(leased *core.Operation) recipe.StateStore {
	state := seal.Attachments{Sealer: p.o.Sealer, Store: p.o.Store, Resource: p.resource.ID}
	if leased != nil {
		state.Operation, state.Fence = leased.ID, leased.Fence
	}
	return state
}

func (p *protection) collectContent(ctx context.Context) (c content, _ error) {
	if c.StackRequest = p.stackRequest; p.keepsRequest && len(p.known) > 0 {
		earlier, _ := p.open(p.known[0]) // An unreadable record has nothing to pass on.
		c.StackRequest = earlier.StackRequest
	}
	if !deployment.IsStack(p.resource.ID) {
		// The data is still worth keeping if its request cannot be read.
		if r, _ := p.o.Provider.Open(ctx, p.resource); r != nil {
			c.Request = &request{r.APIVersion, r.Location, r.Tags, r.Plaintext}
		}

		generated, err := p.drivers.SaveGenerated(ctx, p.resource.ID, p.state(nil), p.outputs)
		if err != nil {
			return c, err
		}
		c.Generated = generated
	}

	for _, claim := range p.survey.current() {
		c.Claims = append(c.Claims, claim.manifest())
	}
	c.Secrets = p.collectSecrets()
	return c, nil
}

// collectSecrets returns the Secrets of the inventory. One that is missing is taken from the last record of the same data.
func (p *protection) collectSecrets() (all []manifest) {
	for _, secret := range p.survey.secrets {
		all = append(all, manifestFrom(secret.ref, secret.Unstructured))
	}
	for _, claim := range p.survey.claims {
		if r := p.covering(claim.claim); r != nil && len(p.survey.missing) > 0 {
			earlier, _ := p.open(r) // An unreadable record has nothing to pass on.
			all = append(all, slices.DeleteFunc(earlier.Secrets, func(m manifest) bool { return !slices.Contains(p.survey.missing, m.ref) })...)
			break
		}
	}
	return limitSecrets(all)
}

// limitSecrets sorts Secrets by size. If they do not all fit into a record, the smallest do, as passwords are.
func limitSecrets(all []manifest) []manifest {
	size := func(m manifest) (n int) {
		data, _ := m.Object["data"].(map[string]any)
		for _, value := range data {
			text, _ := value.(string)
			n += len(text)
		}
		return n
	}
	slices.SortFunc(all, func(a, b manifest) int { return cmp.Or(size(a)-size(b), strings.Compare(a.String(), b.String())) })
	total := 0
	return slices.DeleteFunc(all, func(m manifest) bool { total += size(m); return total > maxSecretBytes })
}

// placedVolume is a volume with its cluster.
type placedVolume struct {
	reclaim.Volume
	cluster string
}

func (v placedVolume) claimRef() ref {
	return ref{namespaceID{v.cluster, v.Claim.Namespace}, v.Claim.Name}
}

func (v placedVolume) isHeldBy(operation string) bool {
	return operation != "" && v.Marks.Hold == operation
}

// volumesOf returns the protected volumes that name a record.
func (cs *clusters) volumesOf(ctx context.Context, name string, in []string) (all []placedVolume, _ error) {
	for _, clusterName := range in {
		c, err := cs.get(ctx, clusterName)
		if err != nil {
			return nil, err
		}
		found, _, err := c.volumes.Select(ctx, reclaim.RecordLabel+"="+name)
		if err != nil {
			return nil, c.failed(err, "list volumes")
		}
		for _, v := range found {
			if v.Protected() {
				all = append(all, placedVolume{v, clusterName})
			}
		}
	}
	return all, nil
}

// survives reports whether a recorded claim still exists.
func (cs *clusters) survives(ctx context.Context, c claim) (bool, error) {
	in, err := cs.get(ctx, c.Cluster)
	if err != nil {
		return false, err
	}
	u, err := in.find(ctx, claimResource, c.ref)
	if u == nil || string(u.GetUID()) != c.UID {
		return false, err
	}
	owners := u.GetOwnerReferences()
	if len(owners) != 1 || owners[0].APIVersion == "v1" {
		return true, nil
	}
	return in.isAlive(ctx, operandNamed(c.namespaceID, owners[0])) // Without it, the garbage collector is about to delete the claim.
}

// collect deletes the records of an id that no data needs any more. current is the one that its resource uses, or nil.
func (s *Service) collect(ctx context.Context, cs *clusters, known []*record, current *record) (failure error) {
	remaining := slices.DeleteFunc(slices.Clone(known), func(r *record) bool { return r == current })
	for i, r := range known {
		if r == current {
			continue
		}
		needed, err := cs.needs(ctx, r, known[:i])
		if err == nil && !needed && !slices.ContainsFunc(known[:i], r.isContinuedBy) {
			err = s.supersede(ctx, remaining, r)
		}
		if err == nil && !needed {
			remaining = slices.DeleteFunc(remaining, func(other *record) bool { return other == r })
			err = s.table.Remove(ctx, r.row)
		}
		// A cluster that is not registered may return.
		if !core.IsCode(err, core.CodeNotFound) && !core.IsCode(err, store.CodeChanged) &&
			!errors.Is(err, extension.ErrUnknownCluster) {
			failure = cmp.Or(failure, err)
		}
	}
	return failure
}

// needs reports whether a volume names a record, or a claim exists for which no newer record has the passwords.
func (cs *clusters) needs(ctx context.Context, r *record, newer []*record) (bool, error) {
	for _, s := range r.Sites {
		if c, err := cs.get(ctx, s.Cluster); err != nil || c.configID != s.ConfigID {
			return true, err
		}
	}
	// The claims come first, because a volume gets its marks only while its claim exists.
	for _, c := range r.Claims {
		if slices.ContainsFunc(newer, func(n *record) bool { return n.claimWith(c.UID) != nil }) {
			continue
		}
		if exists, err := cs.survives(ctx, c); exists || err != nil {
			return true, err
		}
	}
	volumes, err := cs.volumesOf(ctx, r.name, r.clusterNames())
	if apierrors.IsForbidden(err) { // Its volumes may have been protected before the permission was withdrawn.
		return slices.ContainsFunc(r.Claims, func(c claim) bool { return c.Volume != "" }), nil
	}
	return len(volumes) > 0, err
}
