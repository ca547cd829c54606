package team

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/envsettings"
	teams "github.com/radial-project/radial/internal/core/team"
)

// roleName is the name of the Role for Radial's kinds, which Kubernetes' role edit does not cover.
const roleName = access.KindsBinding

// orNil turns the result of a Get into nil if the object does not exist.
func orNil[T any](object *T, err error) (*T, error) {
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	return object, err
}

// namespaceStep creates the namespace, or labels an existing one. Only a new one is granted to the team's groups, because that could
// stop what already runs there. [planner.contentSteps] pin an existing one to the environment.
func (p *planner) namespaceStep() step {
	namespaces, s := p.cluster.CoreV1().Namespaces(), step{What: "namespace " + p.namespace.Name, Action: create}
	if stored := p.storedNamespace; stored != nil {
		next := stored.DeepCopy()
		next.Labels = p.marked(next.Labels)
		p.supplyApplication(next)
		s.Action, s.run = change, func(ctx context.Context) error {
			_, err := namespaces.Update(ctx, next, metav1.UpdateOptions{})
			return err
		}
		if reflect.DeepEqual(stored, next) {
			s.Action = none
		}
		return s
	}
	s.run = func(ctx context.Context) error {
		_, err := namespaces.Create(ctx, p.newNamespace(), metav1.CreateOptions{})
		return err
	}
	return s
}

func (t *team) newNamespace() *corev1.Namespace {
	groups := t.group.Name()
	if t.own {
		groups = t.environment.Group() + "," + groups
	}

	namespace := &corev1.Namespace{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Namespace"},
		ObjectMeta: metav1.ObjectMeta{Name: t.namespace.Name, Labels: t.marked(nil), Annotations: map[string]string{
			radapp.AnnotationFixedEnvironment: teams.EnvironmentReference(t.environment), envsettings.GroupsAnnotation: groups,
		}},
	}
	t.supplyApplication(namespace)
	return namespace
}

func (t *team) newRole() *rbacv1.Role {
	return &rbacv1.Role{
		TypeMeta:   metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "Role"},
		ObjectMeta: metav1.ObjectMeta{Name: roleName, Namespace: t.namespace.Name},
		Rules: []rbacv1.PolicyRule{{
			APIGroups: []string{radapp.GroupVersion.Group}, Resources: []string{"recipes", "deploymenttemplates"},
			Verbs: []string{"get", "list", "watch", "create", "update", "patch", "delete"},
		}},
	}
}

// boundRoles has the role of each of a team's RoleBindings.
var boundRoles = map[string]rbacv1.RoleRef{
	access.KindsBinding: {APIGroup: rbacv1.GroupName, Kind: "Role", Name: roleName},
	access.EditBinding:  {APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "edit"},
}

func (t *team) newBinding(name string) *rbacv1.RoleBinding {
	binding := &rbacv1.RoleBinding{
		TypeMeta:   metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "RoleBinding"},
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: t.namespace.Name}, RoleRef: boundRoles[name], Subjects: t.subjects,
	}
	access.RecordAliases(binding, t.aliases)
	return binding
}

// defaultApplication returns the application that a namespace supplies, or "". The namespace may be nil.
func defaultApplication(n *corev1.Namespace) string {
	if n == nil {
		return ""
	}
	return strings.TrimSpace(n.Annotations[radapp.AnnotationDefaultApplication])
}

// supplyApplication makes a namespace supply the team's application, if it has one. That moves nothing which is there already.
func (t *team) supplyApplication(n *corev1.Namespace) {
	if t.application == "" {
		return
	}

	metav1.SetMetaDataAnnotation(&n.ObjectMeta, radapp.AnnotationDefaultApplication, t.application)
	if groups := n.Annotations[envsettings.GroupsAnnotation]; groups != "" {
		n.Annotations[envsettings.GroupsAnnotation] = strings.Join(union(strings.Split(groups, ","), t.group.Name()), ",")
	}
}

// fixedEnvironment returns the environment to which a namespace is fixed, or "".
func fixedEnvironment(n *corev1.Namespace) string {
	return strings.TrimSpace(n.Annotations[radapp.AnnotationFixedEnvironment])
}

// rbacSteps let the members edit the namespace. Kubernetes refuses a role or a binding with rights that the caller lacks.
func (p *planner) rbacSteps(ctx context.Context) ([]step, error) {
	role, err := p.kubernetesRoleStep(ctx)
	if err != nil {
		return nil, err
	}
	kinds, err := p.bindingStep(ctx, access.KindsBinding)
	if err != nil {
		return nil, err
	}
	edit, err := p.bindingStep(ctx, access.EditBinding)
	return []step{role, kinds, edit}, err
}

func (p *planner) kubernetesRoleStep(ctx context.Context) (step, error) {
	roles, s := p.cluster.RbacV1().Roles(p.namespace.Name), step{What: "Role " + roleName, Action: none}
	role := p.newRole()
	stored, err := orNil(roles.Get(ctx, roleName, metav1.GetOptions{}))
	switch {
	case err != nil:
		return s, err
	case stored == nil:
		s.Action, s.run = create, func(ctx context.Context) error {
			_, err := roles.Create(ctx, role, metav1.CreateOptions{})
			return err
		}
	case !slices.ContainsFunc(stored.Rules, func(other rbacv1.PolicyRule) bool { return reflect.DeepEqual(role.Rules[0], other) }):
		return s, fmt.Errorf("the Role %s in namespace %s has other rules: delete it, and this command creates it again", roleName, p.namespace)
	}
	return s, nil
}

// bindingStep adds the members to a RoleBinding, and keeps its other subjects.
func (p *planner) bindingStep(ctx context.Context, name string) (step, error) {
	bindings, s := p.cluster.RbacV1().RoleBindings(p.namespace.Name), step{What: "RoleBinding " + name, Action: none}
	stored, err := orNil(bindings.Get(ctx, name, metav1.GetOptions{}))
	switch {
	case err != nil:
		return s, err
	case stored == nil:
		s.Action, s.run = create, func(ctx context.Context) error {
			_, err := bindings.Create(ctx, p.newBinding(name), metav1.CreateOptions{})
			return err
		}
	case stored.RoleRef != boundRoles[name]:
		return s, fmt.Errorf("the RoleBinding %s in namespace %s binds another role: delete it, and this command creates it again",
			name, p.namespace)
	default:
		next := stored.DeepCopy()
		next.Subjects = union(next.Subjects, p.subjects...)
		access.RecordAliases(next, p.aliases)
		if reflect.DeepEqual(stored, next) {
			return s, nil
		}
		s.Action, s.run = change, func(ctx context.Context) error {
			_, err := bindings.Update(ctx, next, metav1.UpdateOptions{})
			return err
		}
	}
	return s, nil
}

// subjectOf returns a member as Kubernetes stores it in a binding.
func subjectOf(kind, name string) rbacv1.Subject {
	switch namespace, account, _ := strings.Cut(name, "/"); kind {
	case "serviceAccount":
		return rbacv1.Subject{Kind: rbacv1.ServiceAccountKind, Namespace: namespace, Name: account}
	case "group":
		return rbacv1.Subject{APIGroup: rbacv1.GroupName, Kind: rbacv1.GroupKind, Name: name}
	}
	return rbacv1.Subject{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: name}
}

// union returns a copy of a list with those of the others that it lacks.
func union[T comparable](list []T, others ...T) []T {
	list = slices.Clone(list)
	for _, item := range others {
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}
