package topology

// This file finds the workloads and Recipes that name an application, but that its health does not reflect yet. A client
// that waits for a chart must not take a part of it for the whole.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/platform/listwatch"
)

// maxConfirmed limits the namespaces, and maxConfirmedObjects the objects of each kind in one, that a confirmation reads.
const maxConfirmed, maxConfirmedObjects = 10, 500

// pendingHidden is all that a caller below the plane learns about the pending objects outside the namespaces of its teams.
const pendingHidden = "a workload or a Recipe names the application but is not registered yet; radial doctor lists those with a problem"

// readerHidden is all that such a caller learns about the readers there.
const readerHidden = "a workload that reads the Secret of one of its Recipes is not ready; its team can see why"

// declaration identifies an application by its group and its name, in lower case, because the type is not always known.
type declaration struct{ group, name string }

func declarationOf(application core.ID) declaration {
	return declaration{strings.ToLower(application.Group()), strings.ToLower(application.Name())}
}

// statement has the settings of an object in a namespace, which may be empty.
type statement struct {
	namespace                core.Namespace
	application, environment string
}

// with returns the application to which the controller assigns an object whose namespace supplies some defaults.
func (s statement) with(defaults radapp.NamespaceDefaults) declaration {
	application := cmp.Or(s.application, defaults.Application, s.namespace.Name)
	if id, err := core.ParseID(application); err == nil && id.IsResource() {
		return declarationOf(id)
	}

	name, environment := strings.ToLower(application), cmp.Or(s.environment, defaults.Environment, "default")
	return declaration{core.ImplicitGroup(s.namespace.Cluster, path.Base(environment), name), name}
}

// declare records the application of an object with the given settings and status.
func (r *registration) declare(namespace, application, environment string, d radapp.NamespaceDefaults, reported []metav1.Condition) {
	if max(len(application), len(environment), len(d.Application), len(d.Environment)) > core.MaxIDBytes {
		return
	}

	s := statement{core.Namespace{Cluster: strings.ToLower(r.id.Plane.Name), Name: namespace}, application, environment}
	r.defaults = d.In(namespace)
	r.declared = s.with(r.defaults)
	if len(reported) == 0 {
		r.stated = &s
	}
}

// supplied has the defaults that namespaces have given to the members of an application. Namespaces are not watched, so a new object is
// expected to get the same.
type supplied map[core.Namespace]radapp.NamespaceDefaults

// expect returns the application that an object has or is about to get.
func (s supplied) expect(r *registration) declaration {
	if r.stated == nil || len(s) == 0 {
		return r.declared
	}
	return r.stated.with(s[r.stated.namespace])
}

// suppliedTo returns the defaults of an application's members. The caller holds the lock.
func (m *model) suppliedTo(application string, nodes []*node) supplied {
	all, key := supplied{}, strings.ToLower(application)
	for _, n := range nodes {
		if key == "" || n.record == nil || n.record.owner.IsZero() || n.full.subject.memberOf.Value().application != key {
			continue
		}

		id := workload.OwnerID(n.record.owner)
		s, _ := watchKeyOf(id) // An invalid key has no watch.
		if o := m.owner(s, id.Key()); o != nil && o.registration != nil && o.registration.defaults.Namespace != "" {
			all[core.Namespace{Cluster: s.cluster, Name: s.namespace}] = o.registration.defaults
		}
	}
	return all
}

// pendingIn describes those of the unregistered nodes that name the application of a question and do not count for its health.
// failures has those of them that have failed.
func pendingIn(unregistered []*node, r rights, q Question, defaults supplied) (pending, failures []string) {
	id, _ := core.ParseID(q.Subject.ID) // It is zero for a question by name.
	for _, n := range unregistered {
		if n.full.subject.own.run {
			continue
		}
		declared := defaults.expect(n.unregistered)
		named := core.IsApplication(id.Type()) && declared == declarationOf(id)
		s, text := n.full.subject, pendingHidden
		switch visible := r.readableView(n) != nil; {
		case !visible && named:
		case visible && named && s.memberOf.Value().application != id.Key(),
			visible && q.Subject.ID == "" && strings.EqualFold(declared.name, q.Name):
			d := n.describe(r)
			if !named && !q.selects(declared, d) {
				continue
			}
			text = fmt.Sprintf("%s in namespace %s is %s: %s", d.Owner, d.Namespace, d.Health, d.Reason)
		default:
			continue
		}
		if pending = append(pending, text); s.own.value == arm.HealthFailed {
			failures = append(failures, text)
		}
	}
	return pending, failures
}

// hiddenReadersIn is like [pendingIn] for the readers in an application that the caller may not see, and that its health therefore lacks.
func hiddenReadersIn(nodes []*node, r rights, q Question) (pending, failures []string) {
	application := strings.ToLower(q.Subject.ID)
	for _, n := range nodes {
		s := n.full.subject
		if n.reader == nil || application == "" || !s.isMemberOf(application) || !affectsSummary(s, n.overall) || r.seesReader(n) {
			continue
		}
		pending = append(pending, readerHidden)
		if s.own.value == arm.HealthFailed {
			failures = append(failures, readerHidden)
		}
	}
	return pending, failures
}

// selects reports whether a question by name admits an object and the application that it names.
func (q Question) selects(d declaration, object arm.TopologyNode) bool {
	return (q.Group == "" || strings.EqualFold(d.group, q.Group)) && (q.Namespace == "" || q.Namespace == object.Namespace) &&
		(q.Environment == "" || d.group == core.ImplicitGroup(object.Cluster, path.Base(q.Environment), d.name))
}

// confirmedAnswer is like [model.answer]. Before it newly reports an application as ready, it reads the workloads and
// Recipes in its namespaces, because the watches may not have delivered a change that the caller has just made.
func (m *model) confirmedAnswer(ctx context.Context, q Question) (answer, error) {
	a, err := m.answer(ctx, q)
	if err != nil || a.Revision == q.After || len(a.Value) != 1 || a.Value[0].Health != arm.HealthReady {
		return a, err
	}
	var scopes []watchKey
	for _, member := range a.Value[0].Members {
		near := ownerWatchKeys(strings.ToLower(member.Cluster), member.Namespace)
		if member.Owner != "" && isName(member.Namespace) && !slices.Contains(scopes, near[0]) && len(scopes) < maxConfirmed*len(near) {
			scopes = append(scopes, near...)
		}
	}
	if len(scopes) == 0 {
		return a, nil
	}
	id, _ := core.ParseID(q.Subject.ID) // It was read from the store.
	doubt := m.doubtAbout(ctx, scopes, declarationOf(id), a.defaults)
	if err := m.catchUp(ctx, nil); err != nil {
		return a, err
	}
	if a, err = m.answer(ctx, q); doubt != "" && len(a.Pending) == 0 {
		a.addPending([]string{doubt}, nil)
	}
	return a, err
}

// doubtAbout says why the watches of some scopes may be out of date for an application, or returns "". A watch can take a minute to notice
// that its cluster has gone. If a cluster refuses a list, it refuses the watch too, and the health says so.
func (m *model) doubtAbout(ctx context.Context, scopes []watchKey, application declaration, defaults supplied) string {
	for _, s := range scopes {
		switch behind, err := m.isBehind(ctx, s, application, defaults); {
		case isRefusal(err):
		case err != nil:
			return "cluster " + s.cluster + " does not answer, so the state of the application's workloads may be out of date"
		case behind:
			return "a workload or a Recipe of the application has just changed"
		}
	}
	return ""
}

// isRefusal reports whether a list has failed although its cluster works.
func isRefusal(err error) bool {
	return apierrors.IsForbidden(err) || apierrors.IsNotFound(err) || errors.Is(err, listwatch.ErrNotServed) || tooLarge(err)
}

// isBehind reports whether an object of a scope belongs to an application and differs from what its watch has.
func (m *model) isBehind(ctx context.Context, s watchKey, application declaration, defaults supplied) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	client, err := connect(ctx, m.o.Resolver, s)
	if err != nil {
		return false, err
	}
	list, err := client.List(ctx, metav1.ListOptions{Limit: maxConfirmedObjects})
	if err != nil {
		return false, err
	}
	for i, item := range list.Items {
		live := summarize(s, &list.Items[i])
		namesIt := live.registration != nil && defaults.expect(live.registration) == application
		if live.health.run || (!namesIt && !m.readsFrom(s, live, application)) {
			continue
		}
		if known := m.watched(s, s.keyOf("", item.GetName())); known == nil || known.uid != live.uid || known.health != live.health {
			return true, nil
		}
	}
	return false, nil
}

// readsFrom reports whether an object of a scope is a reader in an application.
func (m *model) readsFrom(s watchKey, o *object, application declaration) bool {
	if o.registration != nil || o.optedOut || s.isRecipes() {
		return false
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	memberships, _ := membershipsOf(builder{m, &node{}}.writersOf(s.cluster, s.namespace, o.secrets))
	return slices.ContainsFunc(memberships, func(of filter) bool {
		id, _ := core.ParseID(of.application) // It was formatted from an id.
		return declarationOf(id) == application
	})
}

// watched returns a workload or a Recipe as its watch has it, or nil.
func (m *model) watched(s watchKey, key string) *object {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.owner(s, key)
}
