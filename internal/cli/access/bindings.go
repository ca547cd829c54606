package access

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// These are the RoleBindings in a team's namespace, for Radial's kinds and for the role edit. The server may not write them, so they do
// not follow the team's members.
const (
	KindsBinding = "radial-team"
	EditBinding  = "radial-team-edit"
)

// MembersAnnotation maps each subject of `--kube-member` to the members of the team that it represents, as a JSON object.
//
//radial:annotation on RoleBindings of teams; by `radial team create`
const MembersAnnotation = "radapp.io/team-members"

// Aliases maps a principal of Kubernetes to the members that it represents. All are written as KIND:NAME.
type Aliases map[string][]string

// AliasesOf returns the aliases that a binding records.
func AliasesOf(binding *rbacv1.RoleBinding) (aliases Aliases) {
	_ = json.Unmarshal([]byte(binding.Annotations[MembersAnnotation]), &aliases) // Without aliases, each subject represents itself.
	return aliases
}

// RecordAliases adds aliases to those of a binding.
func RecordAliases(binding *rbacv1.RoleBinding, added Aliases) {
	all := Aliases{}
	maps.Copy(all, AliasesOf(binding))
	maps.Copy(all, added)
	text, _ := json.Marshal(all) // Strings are always encodable.
	metav1.SetMetaDataAnnotation(&binding.ObjectMeta, MembersAnnotation, string(text))
}

// Outsiders returns the subjects of a binding that are not members, and do not represent only members.
func Outsiders(binding *rbacv1.RoleBinding, members []string) (outsiders []string) {
	aliases := AliasesOf(binding)
	isOutside := func(principal string) bool { return !slices.Contains(members, principal) }
	for _, s := range binding.Subjects {
		principal := principalOf(s)
		if meant := aliases[principal]; isOutside(principal) && (len(meant) == 0 || slices.ContainsFunc(meant, isOutside)) {
			outsiders = append(outsiders, principal)
		}
	}
	slices.Sort(outsiders)
	return outsiders
}

// Unbind removes a principal from a binding, with the aliases that represent none of the remaining members. It returns the aliases that
// stay, because they may be either that principal or one of those members.
func Unbind(binding *rbacv1.RoleBinding, leaver string, remaining []string) (undecided []string) {
	aliases := AliasesOf(binding)
	binding.Subjects = slices.DeleteFunc(binding.Subjects, func(s rbacv1.Subject) bool {
		principal := principalOf(s)
		if principal == leaver {
			return true
		}
		if !slices.Contains(aliases[principal], leaver) || slices.Contains(remaining, principal) {
			return false
		}

		shared := slices.ContainsFunc(aliases[principal], func(member string) bool { return slices.Contains(remaining, member) })
		if shared {
			undecided = append(undecided, principal)
		}
		return !shared
	})
	return undecided
}

// KubernetesNames returns the principals that represent members in a binding: their aliases among its subjects, or else their own names.
func KubernetesNames(binding *rbacv1.RoleBinding, members []string) (names []string) {
	aliases := AliasesOf(binding)
	for _, member := range members {
		before := len(names)
		for _, s := range binding.Subjects {
			if principal := principalOf(s); principal == member || slices.Contains(aliases[principal], member) {
				names = append(names, principal)
			}
		}
		if len(names) == before {
			names = append(names, member)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func principalOf(s rbacv1.Subject) string {
	if s.Kind == rbacv1.ServiceAccountKind {
		return "serviceAccount:" + s.Namespace + "/" + s.Name
	}
	return strings.ToLower(s.Kind) + ":" + s.Name
}
