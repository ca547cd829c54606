package deployment

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/driftpolicy"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/text/document"
)

// A stack is a deployment that tracks its resources; package stack implements their lifecycle. A stack's row is
// like a deployment's, with the stack's record as its status and the engine's journal as its inventory.

// stackSpec is stored as the properties of a stack's row.
type stackSpec struct {
	spec
	Description string             `json:"description,omitempty"`
	Unmanage    stack.Action       `json:"actionOnUnmanage,omitempty"`
	Deny        stack.DenySettings `json:"denySettings"`
	// Deployment is the id of the deployment that the last update runs as.
	Deployment string `json:"deployment,omitempty"`
	// Removal describes the requested deletion of the stack, if any.
	Removal *removal `json:"removal,omitempty"`
}

// removal is a request to delete a stack.
type removal struct {
	Unmanage stack.Action   `json:"actionOnUnmanage"`
	Caller   *auth.Identity `json:"caller,omitempty"`
	// DeleteStopped is as in [spec].
	DeleteStopped bool `json:"deleteStoppedClusters,omitempty"`
	// Withheld indicates that the request had credentials, which are not stored. CacheKey is their key in the
	// input cache.
	Withheld bool   `json:"withheld,omitempty"`
	CacheKey string `json:"held,omitempty"`
}

// IsStack reports whether id identifies a stack.
func IsStack(id core.ID) bool { return strings.EqualFold(id.Type(), stack.Type) }

func readStack(r core.Resource) (stackSpec, stack.Record, error) {
	var f stackSpec
	if err := document.Unmarshal(r.Properties, &f); err != nil {
		return f, stack.Record{}, core.Errorf(core.CodeInternal, "cannot decode the stored stack %s", r.ID)
	}
	record := stack.Record{ID: r.ID}
	if len(r.Status) > 0 {
		if err := document.Unmarshal(r.Status, &record); err != nil {
			return f, record, core.Errorf(core.CodeInternal, "cannot decode the record of stack %s", r.ID)
		}
	}
	return f, record, nil
}

// loadStack reads a stack with its journal. One that does not exist has an empty record.
func (s *Service) loadStack(ctx context.Context, id core.ID) (f stackSpec, record stack.Record, journal []core.Output, _ error) {
	stored, _, err := s.o.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) {
		return f, stack.Record{ID: id}, nil, nil
	}
	if err == nil {
		f, record, err = readStack(stored)
	}
	if err == nil {
		journal, err = s.o.Store.Outputs(ctx, id)
	}
	return f, record, journal, err
}

// stackBody has the fields that a stack request adds to [requestBody].
type stackBody struct {
	Properties *struct {
		Unmanage    *unmanageBody       `json:"actionOnUnmanage"`
		Deny        *stack.DenySettings `json:"denySettings"`
		Description string              `json:"description"`
		Scope       string              `json:"deploymentScope"`
		Bypass      bool                `json:"bypassStackOutOfSyncError"`
	} `json:"properties"`
	credentialsBody
}

// unmanageBody is the actionOnUnmanage field. Its action for resources also applies to the resource groups that the
// stack has created in Azure, unless resourceGroups is detach.
type unmanageBody struct {
	Resources        string `json:"resources"`
	ResourceGroups   string `json:"resourceGroups"`
	ManagementGroups string `json:"managementGroups"`
	Without          string `json:"resourcesWithoutDeleteSupport"`
}

// credentialsBody is Radial's addition to the ARM format. It has credentials for UserOwned scopes that the
// template no longer names, keyed by fingerprint or by "*" for any cluster. They exist only in this process's
// memory.
type credentialsBody struct {
	Credentials map[string]map[string]any `json:"credentials"`
}

func (b credentialsBody) read() (map[string]extension.Secrets, error) {
	out := map[string]extension.Secrets{}
	for name, entries := range b.Credentials {
		secrets := extension.Secrets{}
		for entry, v := range entries {
			if m, ok := v.(map[string]any); ok {
				if _, ok := m["reference"]; ok {
					return nil, badContent("credentials."+name+"."+entry,
						"refers to a key vault secret, which credentials cannot do: read the secret on the client and send its value")
				}
				v = m["value"]
			}
			text, ok := v.(string)
			if !ok || text == "" {
				return nil, badContent("credentials."+name+"."+entry, `must be {"value": "…"}`)
			}
			secrets[entry] = text
		}
		if name == "*" {
			name = ""
		}
		out[name] = secrets
	}
	return out, nil
}

func readAction(at, text string, fallback stack.Action) (stack.Action, error) {
	switch {
	case text == "":
		return fallback, nil
	case strings.EqualFold(text, string(stack.Delete)):
		return stack.Delete, nil
	case strings.EqualFold(text, string(stack.Detach)):
		return stack.Detach, nil
	}
	return "", badContent(at, "is %q: it must be %s or %s", text, stack.Delete, stack.Detach)
}

func (b unmanageBody) check() error {
	for at, text := range map[string]string{"managementGroups": b.ManagementGroups, "resourcesWithoutDeleteSupport": b.Without} {
		switch strings.ToLower(text) {
		case "", "detach":
		case "fail":
			if at == "resourcesWithoutDeleteSupport" {
				continue // Every supported resource type can be deleted.
			}
			fallthrough
		default:
			return badContent("properties.actionOnUnmanage."+at, "is %q, but a stack can only delete resources: omit it or use detach", text)
		}
	}
	return nil
}

// stackVersion is the API version of all stack rows, whichever version the client used.
const stackVersion = "2025-07-01"

var stackName = regexp.MustCompile(`^[-\w.()]{1,90}$`)

func checkStack(id core.ID) error {
	if !id.IsResource() || len(id.Types) != 1 || len(id.Scopes) != 1 {
		return core.Errorf(core.CodeBadRequest, "%s is not a valid deployment stack id: stacks belong to a resource group, "+
			"as in /planes/radius/local/resourceGroups/<group>/providers/%s/<name>", id, stack.Type).WithTarget(id.String())
	}
	if !stackName.MatchString(id.Name()) {
		return core.Errorf(core.CodeInvalidContent, "invalid stack name %q: it must have 1 to 90 letters, digits, dots, hyphens, "+
			"underscores and parentheses", id.Name()).WithTarget("name")
	}
	return nil
}

// maxDescription limits a stack's description, in bytes.
const maxDescription = 4096

func (s *Service) readStackRequest(ctx context.Context, w http.ResponseWriter, id core.ID, raw []byte) (*request, error) {
	var b stackBody
	if err := armhttp.Decode(raw, &b); err != nil {
		return nil, err
	}
	a, err := s.readRequest(ctx, w, id, raw, stackFields)
	if err != nil {
		return nil, err
	}
	if err := driftpolicy.CheckTags(a.tags); err != nil {
		return nil, err
	}
	p := b.Properties
	f := &stackSpec{Unmanage: stack.Delete, Description: p.Description}
	if len(f.Description) > maxDescription {
		return nil, badContent("properties.description", "has %d bytes: at most %d are allowed", len(f.Description), maxDescription)
	}
	if p.Unmanage != nil {
		if err := p.Unmanage.check(); err != nil {
			return nil, err
		}
		if f.Unmanage, err = readAction("properties.actionOnUnmanage.resources", p.Unmanage.Resources, stack.Delete); err != nil {
			return nil, err
		}
		if !a.spec.Azure.setGroupAction(p.Unmanage.ResourceGroups, f.Unmanage) {
			return nil, badContent("properties.actionOnUnmanage.resourceGroups", refusedGroupAction, p.Unmanage.ResourceGroups)
		}
	}
	if p.Scope != "" {
		if scope, err := core.ParseID(p.Scope); err != nil || !scope.Equal(id.Scope()) {
			return nil, badContent("properties.deploymentScope", "is %q: a stack can only deploy to its own group, %s", p.Scope, id.Scope())
		}
	}
	f.Deny = stack.DenySettings{Mode: stack.DenyNone}
	if p.Deny != nil {
		f.Deny = *p.Deny
	}
	if err := f.Deny.Check(); err != nil {
		return nil, err
	}
	if a.in.Credentials, err = b.credentialsBody.read(); err != nil {
		return nil, err
	}
	if len(a.in.Credentials) > 0 {
		a.spec.Withheld = true
	}
	a.stack = f
	return a, nil
}

// StackRoutes registers the stack routes. Call it before registering more general routes, because the first
// match wins.
func (s *Service) StackRoutes(add func(pattern string, methods auth.Methods)) {
	h := s.stackHandler()
	h.addRoutes(add, auth.Methods{"DELETE": h.endpoint(auth.Delete, s.deleteStack)}, []action{
		{"validate", auth.Write, h.dryRun(s.validateStack)},
		{"whatIf", auth.Write, h.dryRun(s.previewStack)},
		{arm.ActionDeclare, auth.Write, h.declare},
		{"exportTemplate", auth.Read, h.withRow(h.exportTemplate)},
	})
}

func (s *Service) stackHandler() handler {
	return handler{
		Service: s, resourceType: stack.Type, noun: "deployment stack", checkID: checkStack, busy: stackBusyError,
		versions: "those of Azure Resource Manager, such as '2025-07-01'",
		readBody: s.readStackRequest,
		response: func(ctx context.Context, r core.Resource) (any, error) { return s.stackResponse(ctx, r) },
	}
}

func stackBusyError(id core.ID, operation string) error {
	return core.Errorf(core.CodeConflict,
		"deployment stack %s is being changed (operation %s): wait for the operation to finish, or cancel it",
		id, operation).WithTarget(id.String())
}

// stackDeploymentID returns the id of the deployment that runs a stack update. Its name is the stack's name and
// a timestamp.
func stackDeploymentID(id core.ID, at time.Time) core.ID {
	name := id.Name()
	if len(name) > 64-18 {
		name = name[:64-18]
	}
	return id.Scope().Resource(Type, fmt.Sprintf("%s-%s%03d", name, at.UTC().Format("060102150405"), at.UTC().Nanosecond()/1e6))
}
