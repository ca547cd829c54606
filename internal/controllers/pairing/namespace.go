package pairing

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// Namespace reads what the annotations of a namespace say about its objects. It is for one reconcile, and sends at most one request.
type Namespace struct {
	Reader kube.Reader
	Name   string

	annotations map[string]string
	created     time.Time
	isRead      bool
}

func (n *Namespace) read(ctx context.Context) error {
	if n.isRead {
		return nil
	}
	var live corev1.Namespace
	if err := n.Reader.Get(ctx, kube.ObjectKey{Name: n.Name}, &live); kube.IgnoreNotFound(err) != nil {
		return fmt.Errorf("cannot read namespace %s, which may fix its environment: %w", n.Name, err)
	}
	n.annotations, n.isRead = live.Annotations, true
	n.created = live.CreationTimestamp.Time
	return nil
}

// NamespaceUID returns the uid of a namespace, or "" if it does not exist.
func NamespaceUID(ctx context.Context, live kube.Reader, name string) (string, error) {
	var n corev1.Namespace
	if err := live.Get(ctx, kube.ObjectKey{Name: name}, &n); kube.IgnoreNotFound(err) != nil {
		return "", fmt.Errorf("cannot read namespace %s: %w", name, err)
	}
	return string(n.UID), nil
}

// IsYoungerThan reports whether the namespace was created after a time. It may then be another tenant's.
func (n *Namespace) IsYoungerThan(ctx context.Context, t time.Time) (bool, error) {
	err := n.read(ctx)
	return n.created.After(t), err
}

func (n *Namespace) annotation(key string) string { return strings.TrimSpace(n.annotations[key]) }

// Defaults returns the defaults of an object's reference. It prefers those with which the object stays where it is, and reports whether
// there are any. It reads the namespace only for an object that is new, or whose own settings have changed.
func (n *Namespace) Defaults(ctx context.Context, r Reference, at Position) (_ radapp.NamespaceDefaults, stays bool, _ error) {
	var kept radapp.NamespaceDefaults
	if at != (Position{}) {
		kept = r.Defaults.In(n.Name)
	}
	if at.isResultOf(r) {
		return kept, true, nil
	}
	if err := n.read(ctx); err != nil {
		return kept, false, err
	}

	environment, application := kept.Environment, kept.Application
	if r.Environment == "" {
		environment = cmp.Or(environment, n.annotation(radapp.AnnotationFixedEnvironment))
	}
	if r.Application == "" {
		application = cmp.Or(application, n.annotation(radapp.AnnotationDefaultApplication))
	}
	for _, candidate := range []string{"", application} {
		r.Defaults = n.supply(environment, candidate)
		if at.isResultOf(r) {
			return r.Defaults, true, nil
		}
	}
	return r.Defaults, false, nil
}

// DefaultsIn returns the defaults that move an object to an environment. It keeps an application that the namespace has supplied for that
// environment, and otherwise gets the one that a new object would.
func (n *Namespace) DefaultsIn(ctx context.Context, r Reference, environment string) (radapp.NamespaceDefaults, error) {
	kept := r.Defaults.In(n.Name)
	if kept.Environment == environment {
		return kept, nil
	}
	if err := n.read(ctx); err != nil {
		return kept, err
	}

	if r.Application != "" {
		return n.supply(environment, ""), nil
	}
	return n.supply(environment, n.annotation(radapp.AnnotationDefaultApplication)), nil
}

// supply returns defaults, which are zero if they change nothing.
func (n *Namespace) supply(environment, application string) radapp.NamespaceDefaults {
	if cmp.Or(environment, defaultEnvironment) == defaultEnvironment && application == "" {
		return radapp.NamespaceDefaults{}
	}
	return radapp.NamespaceDefaults{Namespace: n.Name, Environment: environment, Application: application}
}

// TeamFinder returns the team of the context's namespace; *client.Client implements it.
type TeamFinder interface {
	NamespaceTeam(ctx context.Context) (*arm.NamespaceTeam, error)
}

// MissedTeam returns the team whose environment a new object would miss, because neither it nor its namespace names one. It returns nil
// if there is none.
func (n *Namespace) MissedTeam(ctx context.Context, server TeamFinder, r Reference) (*arm.NamespaceTeam, error) {
	if r.Environment != "" {
		return nil, nil
	}
	if err := n.read(ctx); err != nil || n.annotation(radapp.AnnotationFixedEnvironment) != "" {
		return nil, err
	}
	return server.NamespaceTeam(ctx)
}

// Position has the ids of an object's resource and of its environment. Each is empty if it is not known.
type Position struct{ Resource, Environment string }

// isResultOf reports whether something is known of a position, and a reference leads to it.
func (p Position) isResultOf(r Reference) bool {
	if p.Environment != "" && !r.isIn(p.Environment) {
		return false
	}
	if p.Resource == "" {
		return p.Environment != ""
	}

	id, err := core.ParseID(p.Resource)
	group, invalid := r.Scope()
	return err == nil && invalid == nil && id.Scope().Equal(group)
}

// isIn reports whether the reference may resolve to the environment with an id.
func (r Reference) isIn(environment string) bool {
	return slices.ContainsFunc(r.Candidates(), func(id core.ID) bool { return strings.EqualFold(id.String(), environment) })
}

// Rejoin returns the defaults that lead to the first of a resource's earlier placements, so that an annotation never puts an empty
// resource in the place of one with data. What the object itself names still applies.
func (r Reference) Rejoin(earlier []arm.Placement) radapp.NamespaceDefaults {
	suppliesApplication := r.Application == "" && r.Defaults.Application != ""
	for _, environment := range []string{r.Defaults.Environment, ""} {
		for _, p := range earlier {
			candidate := r
			candidate.Defaults.Environment = environment
			if suppliesApplication {
				candidate.Defaults.Application = p.Application
			}
			if p.Application != "" && (Position{p.Application, p.Environment}).isResultOf(candidate) {
				return candidate.Defaults
			}
		}
	}
	return r.Defaults
}

// CheckFixedEnvironment returns a Forbidden error if a namespace has fixed its environment, and an object asks for another, or
// would move the resource that it has. from names the present place of a resource that holds data, and is empty otherwise.
// Namespaces are not watched, so call it only for an object whose parents are new.
func (n *Namespace) CheckFixedEnvironment(ctx context.Context, to Parents, from string) error {
	if err := n.read(ctx); err != nil {
		return err
	}
	switch fixed := n.annotation(radapp.AnnotationFixedEnvironment); {
	case fixed == "":
	case !slices.ContainsFunc(Reference{Environment: fixed}.Candidates(), to.Environment.Equal):
		return core.Errorf(core.CodeForbidden, "namespace %s is pinned to environment %.300q by its annotation %s, but this object asks for %q. "+
			"Nothing was moved: set its environment to %.300[2]q", n.Name, fixed, radapp.AnnotationFixedEnvironment, to.Environment.Name())
	case from != "":
		return core.Errorf(core.CodeForbidden, "namespace %s has the annotation %s, so its resources cannot move, which would delete their "+
			"data. Nothing was moved: restore the environment and the application of %s", n.Name, radapp.AnnotationFixedEnvironment, from)
	}
	return nil
}

// ExplainRefusal replaces an environment's refusal in the error of [FindParents] if the namespace is fixed to another environment.
// That refusal advises admitting the namespace, which would widen the environment and not help.
func (n *Namespace) ExplainRefusal(ctx context.Context, r Reference, err error) error {
	if !core.IsCode(err, core.CodeForbidden) {
		return err
	}
	var mismatch error
	for _, environment := range r.Candidates() {
		mismatch = n.CheckFixedEnvironment(ctx, Parents{Environment: environment}, "")
		if !core.IsCode(mismatch, core.CodeForbidden) {
			return err
		}
	}
	return cmp.Or(mismatch, err)
}
