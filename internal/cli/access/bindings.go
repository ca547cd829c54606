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

func aliasesOf(binding *rbacv1.RoleBinding) (aliases Aliases) {
	_ = json.Unmarshal([]byte(binding.Annotations[MembersAnnotation]), &aliases) // Without aliases, each subject represents itself.
	return aliases
}

// RecordAliases adds aliases to those of a binding.
func RecordAliases(binding *rbacv1.RoleBinding, added Aliases) {
	all := Aliases{}
	maps.Copy(all, aliasesOf(binding))
	maps.Copy(all, added)
	text, _ := json.Marshal(all) // Strings are always encodable.
	metav1.SetMetaDataAnnotation(&binding.ObjectMeta, MembersAnnotation, string(text))
}

// Outsiders returns the subjects of a binding that are not members, and do not represent only members.
func Outsiders(binding *rbacv1.RoleBinding, members []string) (outsiders []string) {
	aliases := aliasesOf(binding)
	isOutside := func(principal string) bool { return !slices.Contains(members, principal) }
	for _, s := range binding.Subjects {
		principal := strings.ToLower(s.Kind) + ":" + s.Name
		if s.Kind == rbacv1.ServiceAccountKind {
			principal = "serviceAccount:" + s.Namespace + "/" + s.Name
		}
		if meant := aliases[principal]; isOutside(principal) && (len(meant) == 0 || slices.ContainsFunc(meant, isOutside)) {
			outsiders = append(outsiders, principal)
		}
	}
	slices.Sort(outsiders)
	return outsiders
}
