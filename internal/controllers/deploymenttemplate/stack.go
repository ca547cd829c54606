package deploymenttemplate

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/template"
)

const (
	stackType = "Microsoft.Resources/deploymentStacks"
	detach    = "detach"
)

// providerConfig is the part of spec.providerConfig that names resource groups.
type providerConfig struct {
	Radius      provider `json:"radius"`
	Deployments provider `json:"deployments"`
}

type provider struct {
	Type  string `json:"type"`
	Value struct {
		Scope string `json:"scope"`
	} `json:"value"`
}

// providerConfigFor returns the spec.providerConfig for a resource group.
func providerConfigFor(group string) string {
	c := providerConfig{Radius: provider{Type: "Radius"}, Deployments: provider{Type: "Microsoft.Resources"}}
	c.Radius.Value.Scope = core.GroupID(group).String()
	c.Deployments.Value = c.Radius.Value
	text, _ := json.Marshal(c) // Strings can always be encoded.
	return string(text)
}

// groupOf returns the resource group of a DeploymentTemplate.
func groupOf(t *radapp.DeploymentTemplate) (core.ID, error) {
	var c providerConfig
	if json.Unmarshal([]byte(cmp.Or(t.Spec.ProviderConfig, "{}")), &c) != nil {
		return core.ID{}, errors.New(`spec.providerConfig must be a JSON object such as {"deployments": {"value": {"scope": "GROUP-ID"}}}`)
	}
	scope := cmp.Or(c.Deployments.Value.Scope, c.Radius.Value.Scope, core.GroupID(t.Namespace).String())
	group, err := core.ParseID(scope)
	if err != nil || group.Group() == "" || !group.Equal(core.GroupID(group.Group())) {
		return group, fmt.Errorf("the scope %.200q in spec.providerConfig is not the id of a resource group, such as %s",
			scope, core.GroupID("shop"))
	}
	if other := c.Radius.Value.Scope; other != "" && !strings.EqualFold(other, scope) {
		return group, errors.New("the scopes radius and deployments in spec.providerConfig differ: name the same resource group in both")
	}
	return group, nil
}

// stackID returns the id of a DeploymentTemplate's stack. Templates of one name in several namespaces or clusters may share a group.
func stackID(cluster string, t *radapp.DeploymentTemplate) (core.ID, error) {
	group, err := groupOf(t)
	if err != nil {
		return core.ID{}, err
	}
	return group.Resource(stackType, uniqueName(t.Namespace+"-"+t.Name, cluster, t.Namespace, t.Name)), nil
}

// uniqueName returns a name that is valid for stacks and Kubernetes objects. It resembles text, and differs for each identity.
func uniqueName(text string, identity ...any) string {
	const maxText = 52
	text = strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' {
			return r
		}
		return '-'
	}, strings.ToLower(text))
	return strings.TrimLeft(text[:min(len(text), maxText)]+"-"+hashOf(identity...)[:10], "-")
}

func hashOf(values ...any) string {
	text, _ := json.Marshal(values) // All callers pass what was decoded from JSON.
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:12])
}

// actionOf returns what the stack does with the resources that it no longer manages.
func actionOf(t *radapp.DeploymentTemplate) string {
	if t.Spec.DeletionPolicy == radapp.DeletionPolicyRetain {
		return detach
	}
	return "delete"
}

// request is the desired state of a stack. Its JSON is what its hash covers.
type request struct {
	Template       string
	Parameters     map[string]any
	Extensions     map[string]map[string]any
	ProviderConfig json.RawMessage
	Action         string
	Tags           map[string]string
	// Triggers are values whose change applies the stack again, such as the versions of Secrets.
	Triggers []any
	// secret holds the parameters from Secrets. A hash of them would let the readers of a status guess passwords.
	secret map[string]any
}

func (q *request) hash() string { return hashOf(q) }

// body returns the body of the PUT.
func (q *request) body(hash string, owner *arm.Owner, description string) any {
	type object = map[string]any
	parameters, tags := object{}, map[string]string{radapp.TagTemplateHash: hash}
	maps.Copy(tags, q.Tags)
	for _, values := range []object{q.Parameters, q.secret} {
		for name, v := range values {
			parameters[name] = template.ParameterEntry(v)
		}
	}
	return object{"owner": owner, "tags": tags, "properties": object{
		"template": q.Template, "parameters": parameters, "extensionConfigs": q.Extensions, "providerConfig": q.ProviderConfig,
		"description": description, "actionOnUnmanage": object{"resources": q.Action},
	}}
}

func hasSucceeded(s *arm.Stack) bool {
	return strings.EqualFold(s.Properties.ProvisioningState, "succeeded")
}

func isRunning(s *arm.Stack) bool {
	return !slices.Contains([]string{"succeeded", "failed", "canceled"}, strings.ToLower(s.Properties.ProvisioningState))
}

// maxOutputs keeps a status within the size of a Kubernetes object.
const maxOutputs = 2000

// outputsOf returns the ids of a stack's resources.
func (p *pass) outputsOf(s *arm.Stack) (ids []string) {
	for _, r := range s.Properties.Resources[:min(len(s.Properties.Resources), maxOutputs)] {
		ids = append(ids, p.redactor.Text(r.ID))
	}
	return ids
}

// failureOf describes the failure of a stack's last operation.
func (p *pass) failureOf(s *arm.Stack) *stop {
	f := &stop{reason: radapp.ReasonProvisioningFailed, message: "the operation was " + s.Properties.ProvisioningState, state: retrying}
	if e := s.Properties.Error; e != nil {
		f.message = rootMessage(*e)
		if refusal := findCode(*e, core.CodeDeletionProtected); refusal != nil {
			advice := radapp.RepeatAdvice("deploymenttemplates.radapp.io", p.template.Namespace, p.template.Name)
			return stall(radapp.ReasonDeletionProtected, "%s. %s", refusal.Message, advice)
		}
		if hasCode(*e, core.CodeForbidden) {
			f.reason = radapp.ReasonAccessDenied
		} else if awaitsOwner(e) {
			f.reason = radapp.ReasonWaitingForOwner
		}
	}
	for _, r := range s.Properties.Failed {
		if r.Error != nil && hasCode(*r.Error, core.CodeDeletionRefused) {
			f.reason = radapp.ReasonDeletionRefused
			f.message += ". To keep it, declare it again or set spec.deletionPolicy to Retain"
			return f
		}
		f.reason = radapp.ReasonDeletionFailed
	}
	return f
}

// rootMessage returns the message of an error, with that of its first cause unless it includes that.
func rootMessage(e arm.Error) string {
	if len(e.Details) == 0 {
		return e.Message
	}
	if cause := rootMessage(e.Details[0]); !strings.Contains(e.Message, cause) {
		return e.Message + ": " + cause
	}
	return e.Message
}

func hasCode(e arm.Error, code core.Code) bool { return findCode(e, code) != nil }

// findCode returns the first error with a code among an error and its details, or nil.
func findCode(e arm.Error, code core.Code) *arm.Error {
	if e.Code == string(code) {
		return &e
	}
	for _, d := range e.Details {
		if found := findCode(d, code); found != nil {
			return found
		}
	}
	return nil
}

// refusalOf converts the server's refusal of a request to a stop. It returns an outage as it is.
func refusalOf(err error) error {
	e := core.AsError(err)
	s := &stop{reason: radapp.ReasonProvisioningFailed, message: rootMessage(*e.Wire()), state: retrying}
	switch e.Code {
	case core.CodeUnavailable, core.CodeUnauthorized:
		return err
	case core.CodeApprovalRequired:
		s.reason, s.state, s.after = radapp.ReasonWaitingForApproval, progressing, failureBackoff.Max
	case core.CodePlanRejected: // No event announces that the plan was deleted or has expired.
		s.reason, s.state, s.after = radapp.ReasonPlanRejected, idle, failureBackoff.Max
	case core.CodeMoveRefused:
		s.reason, s.state = radapp.ReasonInvalidSpec, stalled
		s.message += ". A DeploymentTemplate moves nothing: restore the earlier value, and deploy a second template"
	case core.CodeForbidden:
		s.reason = radapp.ReasonAccessDenied
	case core.CodeNameConflict:
		s.reason = radapp.ReasonNameConflict
	case core.CodeInvalidTemplate, core.CodeInvalidContent, core.CodeTooLarge:
		s.reason, s.state = radapp.ReasonInvalidSpec, stalled
	}
	if awaitsOwner(e.Wire()) {
		s.reason = radapp.ReasonWaitingForOwner
	}
	return s
}
