package deploymenttemplate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// The server hands a resource over to a stack that waits for it. One commit can take a resource from one template and give it to
// another, and their reconciles have no order. Before a template removes anything, it therefore declares its peers to the server
// itself. Its peers are the other templates of its namespace, those that its configuration lists for its group, and those whose
// manifests in its source another tool is about to apply.

const (
	// successorGrace is how long a deleted template keeps its resources. Argo CD prunes a renamed object before it creates the new one.
	successorGrace = 3 * time.Second
	// newPeerPatience is how long a new template that cannot be read yet holds the removals of its peers.
	newPeerPatience = 10 * time.Minute
	// manifestAttempts is how often a template waits for a peer whose manifest is in its source, which takes about a minute. That
	// manifest may be meant for another cluster.
	manifestAttempts = 6
	// ownerRetry is the longest delay of a template that waits for a resource. The controller may not see the changes of its owner.
	ownerRetry = time.Minute
)

// declare makes the stack wait for the resources of other stacks that its request declares.
func (p *pass) declare(ctx context.Context) (arm.StackDeclaration, error) {
	return p.r.Server.DeclareStack(ctx, p.id, p.request.body(p.request.hash(), p.owner(), p.describe()))
}

// isWaitingForOwner reports whether the last attempt with these inputs has failed on a resource of another stack.
func (p *pass) isWaitingForOwner() bool {
	f := p.template.Status.Failure
	return f != nil && f.Hash == p.inputs && f.Code == radapp.ReasonWaitingForOwner
}

// awaitOwner stops a template that waits for resources until their stacks have handed them over.
func (p *pass) awaitOwner(ctx context.Context) error {
	if !p.isWaitingForOwner() {
		return nil
	}
	d, err := p.declare(ctx)
	if err != nil {
		return p.refused(err)
	}
	if len(d.Awaited) == 0 {
		p.template.Status.Failure = nil
		return nil
	}
	s := &stop{reason: radapp.ReasonWaitingForOwner, message: p.template.Status.Failure.Message, state: retrying, retryOn: d.Awaited[0].Stack}
	defer p.track(p.id)
	return p.fail(s)
}

// awaitsOwner reports whether an error says that its stack waits for the resources of others.
func awaitsOwner(e *arm.Error) bool {
	return slices.ContainsFunc(e.AdditionalInfo, func(info arm.ErrorInfo) bool { return info.Type == arm.InfoAwaited })
}

// deletesResources reports whether the stack has resources that it would delete if it no longer managed them.
func (p *pass) deletesResources() bool {
	return p.stack != nil && len(p.stack.Properties.Resources) > 0 && p.action() != detach
}

// awaitNewPeers gives the successor of a deleted template a moment to appear. One that waits itself must stop waiting at once, in
// case its resource's owner is deleted with it.
func (p *pass) awaitNewPeers() error {
	t := p.template
	if f := t.Status.Failure; t.DeletionTimestamp.IsZero() || !p.deletesResources() || f != nil && f.Code == radapp.ReasonWaitingForOwner {
		return nil
	}
	s := p.progress()
	if s.after = t.DeletionTimestamp.Add(successorGrace).Sub(p.r.Now()); s.after <= 0 {
		return nil
	}
	return s
}

// declarePeers precedes a request that may remove resources. It returns a stop while a peer that may declare one cannot be read.
func (p *pass) declarePeers(ctx context.Context) error {
	if !p.deletesResources() {
		return nil
	}
	peers, err := p.unsettledPeers(ctx)
	if err != nil {
		return err
	}
	unlisted, err := p.misplacedPeer(ctx)
	if err != nil || (len(peers) == 0 && unlisted == "") {
		return err
	}
	if p.request != nil {
		if d, err := p.declare(ctx); err == nil && !d.Removes {
			return nil
		}
	}

	if unlisted != "" {
		return p.fail(&stop{reason: radapp.ReasonWaitingForSuccessor, state: retrying, message: fmt.Sprintf(
			"nothing is changed or deleted yet, because %s may declare a resource that this template gives up, and %s: "+
				"move it into the list, or remove it", unlisted, misplaced)})
	}
	for _, peer := range peers {
		err := peer.declareAsPeer(ctx)
		s, unread := errors.AsType[*stop](err)
		if unread && p.waitsFor(peer.template, s) {
			return p.fail(&stop{reason: radapp.ReasonWaitingForSuccessor, state: retrying, message: fmt.Sprintf(
				"nothing is changed or deleted yet, because %s %s may declare a resource that this one gives up, and cannot be read (%s): "+
					"create, correct or suspend that template", Kind, kube.ObjectKeyFromObject(peer.template), s.reason)})
		}
		if err != nil && !unread {
			return err
		}
	}
	return nil
}

// misplacedPeer returns the [misplacedTemplate] of the configuration that the template comes from, or "".
func (p *pass) misplacedPeer(ctx context.Context) (string, error) {
	if !isListed(p.template) || p.source == nil {
		return "", nil
	}
	files, err := p.r.download(ctx, p.source)
	if err != nil {
		return "", p.fail(err)
	}
	return misplacedTemplate(files), nil
}

// waitsFor reports whether a peer that cannot be read holds this template's removals: if it has the same commit, or is new.
func (p *pass) waitsFor(peer *radapp.DeploymentTemplate, why *stop) bool {
	sameCommit := peer.Spec.SourceRef != nil && sourceOf(peer) == sourceOf(p.template) && why.reason != radapp.ReasonSourceNotFound
	return peer.UID == "" || sameCommit || peer.Status.Stack == "" && p.r.Now().Sub(peer.CreationTimestamp.Time) < newPeerPatience
}

// unsettledPeers returns a pass for each peer whose present inputs the server may not have seen.
func (p *pass) unsettledPeers(ctx context.Context) (peers []*pass, _ error) {
	templates, err := p.peers(ctx)
	if err != nil {
		return nil, err
	}
	for _, t := range templates {
		if t.UID == p.template.UID || t.Spec.Suspend || !t.DeletionTimestamp.IsZero() || isOfRadius(&t.Status) {
			continue
		}
		peer := &pass{r: p.r, log: p.log, template: &t, stored: *t.Status.DeepCopy(), redactor: p.redactor}
		err := peer.readAsPeer(ctx)
		if err != nil || t.Status.InputHash != peer.inputs || !meta.IsStatusConditionTrue(t.Status.Conditions, radapp.ConditionReady) {
			peers = append(peers, peer)
		}
	}
	return peers, nil
}

// peers reads the peers. One that the source announces, and that does not exist yet, has no UID.
func (p *pass) peers(ctx context.Context) ([]radapp.DeploymentTemplate, error) {
	var list radapp.DeploymentTemplateList
	if err := p.r.live.List(ctx, &list, kube.InNamespace(p.template.Namespace)); err != nil || p.source == nil {
		return list.Items, err
	}
	files, err := p.r.download(ctx, p.source)
	if err != nil {
		return nil, p.fail(err)
	}
	if f := p.template.Status.Failure; f == nil || f.Hash != p.inputs || f.Count < manifestAttempts {
		for _, name := range templatesIn(files.All(), p.template.Namespace) {
			if !slices.ContainsFunc(list.Items, func(t radapp.DeploymentTemplate) bool { return t.Name == name }) {
				announced := radapp.DeploymentTemplate{}
				announced.Namespace, announced.Name = p.template.Namespace, name
				list.Items = append(list.Items, announced)
			}
		}
	}
	if !isListed(p.template) {
		return list.Items, nil
	}
	entries, err := entriesOf(files, p.source.Ref)
	if err != nil {
		return nil, p.fail(err)
	}
	for _, e := range entries {
		known := func(t radapp.DeploymentTemplate) bool { return kube.ObjectKeyFromObject(&t) == e.key() }
		if e.Namespace != p.template.Namespace && !core.GroupID(e.ResourceGroup).Equal(p.id.Scope()) || slices.ContainsFunc(list.Items, known) {
			continue
		}
		t := new(radapp.DeploymentTemplate)
		if err := p.r.live.Get(ctx, e.key(), t); apierrors.IsNotFound(err) {
			t = e.newTemplate(sourceOf(p.template))
		} else if err != nil {
			return nil, err
		}
		list.Items = append(list.Items, *t)
	}
	return list.Items, nil
}

// readAsPeer reads the inputs of a template on behalf of another. It changes nothing, not even what the template's own reconcile tracks.
func (p *pass) readAsPeer(ctx context.Context) (err error) {
	if p.inputs != "" {
		return nil
	}
	if p.template.UID == "" {
		return stall(string(core.CodeNotFound), "it has not been created yet")
	}
	if p.id, err = stackID(p.r.Cluster, p.template); err != nil {
		return stall(radapp.ReasonInvalidSpec, "%v", err)
	}
	p.secrets = nil
	if err := p.loadSecrets(ctx, map[string]string{}); err != nil {
		return err
	}
	if err := p.readSource(ctx); err != nil {
		return err
	}
	return p.hashInputs(ctx)
}

// declareAsPeer builds a template on behalf of another, and declares it with the rights of its own namespace.
func (p *pass) declareAsPeer(ctx context.Context) error {
	if unlisted, err := p.hasNoEntry(ctx); unlisted || err != nil {
		return err
	}
	if err := p.readAsPeer(ctx); err != nil {
		return err
	}
	if err := p.buildRequest(ctx); err != nil {
		return err
	}
	if _, err := p.declare(client.WithNamespace(ctx, core.Namespace{Cluster: p.r.Cluster, Name: p.template.Namespace})); err != nil {
		return refusalOf(err)
	}
	return nil
}

// hasNoEntry reports whether the template came from a configuration that no longer lists it. It then declares nothing.
func (p *pass) hasNoEntry(ctx context.Context) (bool, error) {
	if !isListed(p.template) {
		return false, nil
	}
	if err := p.readSource(ctx); err != nil {
		return false, err
	}
	entries, err := p.readEntries(ctx)
	return err == nil && !slices.ContainsFunc(entries, func(e entry) bool { return e.key() == kube.ObjectKeyFromObject(p.template) }), err
}
