package stack

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extensionid"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// Type is the resource type of stacks.
const Type = "Microsoft.Resources/deploymentStacks"

// Action is what happens to a resource that is no longer managed.
type Action = arm.UnmanageAction

// These are the supported actions.
const (
	Delete Action = "delete"
	Detach Action = "detach"
)

// State is the provisioning state of a stack.
type State string

// These are the states of a stack. The last three are terminal, and the others name the current step.
const (
	StateCreating  State = "creating"
	StateDeploying State = "deploying"
	StateUnmanage  State = "deletingResources"
	StateDeny      State = "updatingDenyAssignments"
	StateDeleting  State = "deleting"
	StateSucceeded State = "succeeded"
	StateFailed    State = "failed"
	StateCanceled  State = "canceled"
)

// Terminal reports whether s is a final state.
func (s State) Terminal() bool {
	return s == StateSucceeded || s == StateFailed || s == StateCanceled
}

// These are the statuses of a managed resource.
const (
	StatusManaged      = "managed"
	StatusDeleteFailed = "deleteFailed"
)

// Managed is a resource of a stack, with the scope, id and identity needed to delete it. It contains no
// secrets.
type Managed struct {
	deploy.Affected
	Status     string `json:"status,omitempty"`
	DenyStatus string `json:"denyStatus,omitempty"`
}

// Record is the stored state of a stack. It contains no secrets.
type Record struct {
	ID          core.ID      `json:"id"`
	Description string       `json:"description,omitempty"`
	Unmanage    Action       `json:"actionOnUnmanage,omitempty"`
	Deny        DenySettings `json:"denySettings"`
	// Placement is stored only for a local stack. A control plane stores all parameters with the request.
	Placement Placement `json:"placement,omitempty"`
	// Resources lists the managed resources, sorted by id and then by scope.
	Resources []Managed `json:"resources,omitempty"`
	// Policies lists the objects that enforce the deny settings. They are not part of the stack's template.
	Policies []Managed `json:"policies,omitempty"`
	// Restored means that Resources comes from a backup, and that no update has confirmed it since.
	Restored bool `json:"restored,omitempty"`
	// Detached, Deleted and Failed describe only the last update.
	Detached []deploy.Affected `json:"detachedResources,omitempty"`
	Deleted  []deploy.Affected `json:"deletedResources,omitempty"`
	Failed   []deploy.Affected `json:"failedResources,omitempty"`

	State State       `json:"provisioningState,omitempty"`
	Error *core.Error `json:"error,omitempty"`
	// Deployment is the id of the last deployment, and Run is the run that wrote the record.
	Deployment string            `json:"deploymentId,omitempty"`
	Run        string            `json:"run,omitempty"`
	Outputs    []template.Output `json:"outputs,omitempty"` // Secure outputs have no value.
	Started    time.Time         `json:"started,omitzero"`
	Ended      time.Time         `json:"ended,omitzero"`
}

// scopeKey identifies the scope of a resource's import. It ignores the import's alias and the case of the
// scope's id.
func scopeKey(a deploy.Affected) string {
	if a.Scope == nil {
		return ""
	}
	key := strings.ToLower(a.Extension) + "|" + strings.ToLower(a.Scope.Type) + "|" + strings.ToLower(a.Scope.ID) + "|" + a.Scope.Fingerprint
	if !strings.EqualFold(a.Extension, kubernetes) && len(a.Config) > 0 {
		raw, _ := json.Marshal(a.Config) // Config has only strings, numbers and lists, so this cannot fail.
		key += "|" + string(raw)
	}
	return key
}

// kubernetes is the name of the Kubernetes extension, whose ids do not include the cluster.
const kubernetes = "Kubernetes"

// idKey returns the normalized id of a resource, for comparison.
func idKey(a deploy.Affected) string {
	if key, ok := a.ExternalKey(); ok {
		return key
	}
	if a.Scope != nil {
		if key, ok := extensionid.Key(a.ID); ok {
			return key
		}
	}
	return strings.ToLower(a.ID)
}

// nameKey identifies a resource as a template names it.
func nameKey(a deploy.Affected) string { return scopeKey(a) + "||" + idKey(a) }

// keyOf identifies a resource within a stack. It includes the cluster, because a
// scope may lead to another cluster than it did before.
func keyOf(a deploy.Affected) string { return nameKey(a) + "||" + clusterID(a) }

// clusterID is the fingerprint of a Kubernetes object's cluster, or "" if it is
// unknown. For other extensions, [idKey] includes the fingerprint.
func clusterID(a deploy.Affected) string {
	if a.Identity == nil || !strings.EqualFold(a.Extension, kubernetes) {
		return ""
	}
	return a.Identity.ConfigID
}

// otherKeys identify a resource however a template names it, because several scopes may resolve to one cluster, a type has
// several spellings, and a control plane resource can be declared with or without the import Radius.
func otherKeys(a deploy.Affected) (keys []string) {
	switch {
	case a.Scope == nil:
		return []string{"=" + strings.ToLower(a.ID)}
	case a.Output != "" && extension.ImportsControlPlane(a.Extension):
		keys = append(keys, "="+strings.ToLower(a.Output))
	case clusterID(a) != "" && a.Identity.UID != "":
		keys = append(keys, "#"+a.Identity.ConfigID+"|"+a.Identity.UID)
	}
	if a.Identity != nil && a.Identity.ConfigID != "" {
		keys = append(keys, "@"+strings.ToLower(a.Extension)+"|"+a.Identity.ConfigID+"||"+idKey(a))
	}
	return keys
}

// resourceSet finds resources by their cluster and id, or by their scope and id if the cluster of either side
// is unknown.
type resourceSet map[string]int

func setOf[T any](list []T, affected func(T) deploy.Affected) resourceSet {
	s := resourceSet{}
	for i, e := range list {
		s.add(affected(e), i)
	}
	return s
}

func (s resourceSet) add(a deploy.Affected, i int) {
	s[keyOf(a)], s["?"+nameKey(a)] = i, i
	for _, k := range otherKeys(a) {
		s[k] = i
	}
}

func (s resourceSet) find(a deploy.Affected) (int, bool) {
	if i, ok := s[keyOf(a)]; ok {
		return i, true
	}
	for _, k := range otherKeys(a) {
		if i, ok := s[k]; ok {
			return i, true
		}
	}
	key := nameKey(a) + "||" // Match an entry whose cluster is unknown.
	if clusterID(a) == "" {
		key = "?" + nameKey(a) // Match an entry in any cluster.
	}
	i, ok := s[key]
	return i, ok
}

// missing returns the entries of list that the set does not find.
func (s resourceSet) missing(list []Managed) []Managed {
	return slices.DeleteFunc(slices.Clone(list), func(m Managed) bool {
		_, found := s.find(m.Affected)
		return found
	})
}

// without returns list without the entries that have exactly the key of a removed resource.
func without(list []Managed, removed []deploy.Affected) []Managed {
	s := setOf(removed, fromAffected)
	return slices.DeleteFunc(slices.Clone(list), func(m Managed) bool {
		_, found := s[keyOf(m.Affected)]
		return found
	})
}

func fromAffected(a deploy.Affected) deploy.Affected { return a }
func fromManaged(m Managed) deploy.Affected          { return m.Affected }

// sortManaged orders by id, then by scope.
func sortManaged(list []Managed) {
	slices.SortStableFunc(list, func(a, b Managed) int { return compare(a.Affected, b.Affected) })
}

func sortAffected(list []deploy.Affected) {
	slices.SortStableFunc(list, compare)
}

func compare(a, b deploy.Affected) int {
	return cmp.Or(cmp.Compare(idKey(a), idKey(b)), cmp.Compare(scopeKey(a), scopeKey(b)), cmp.Compare(clusterID(a), clusterID(b)))
}

// WithRedactedErrors returns a copy of r whose errors have no secrets. The error of a target may quote its input.
func (r Record) WithRedactedErrors(secrets *redact.Values) Record {
	clean := func(e **core.Error) {
		if *e != nil {
			*e = core.AsError(secrets.Error(*e))
		}
	}
	clean(&r.Error)
	r.Resources = slices.Clone(r.Resources)
	for i := range r.Resources {
		clean(&r.Resources[i].Error)
	}
	for _, list := range []*[]deploy.Affected{&r.Deleted, &r.Detached, &r.Failed} {
		*list = slices.Clone(*list)
		for i := range *list {
			clean(&(*list)[i].Error)
		}
	}
	return r
}
