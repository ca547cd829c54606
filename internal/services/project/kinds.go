package project

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/services/cloud"
	"github.com/radial-project/radial/internal/services/descriptor"
	"github.com/radial-project/radial/internal/store"
)

// Roles in an organization.
const (
	roleOwner  = "owner"
	roleMember = "member"
)

// membership is a principal's role in an organization.
type membership struct {
	Principal auth.Principal `json:"principal"`
	Role      string         `json:"role"`
}

// organization holds the stored properties of an organization.
type organization struct {
	DisplayName string       `json:"displayName,omitempty"`
	Members     []membership `json:"members"`
}

type project struct {
	Organization string                   `json:"organization"`
	DisplayName  string                   `json:"displayName,omitempty"`
	Secrets      []v1alpha1.ProjectSecret `json:"secrets,omitempty"`
	Backups      bool                     `json:"backups,omitempty"`
	Keyring      bool                     `json:"keyring,omitempty"`
}

// nonDescriptorProperties lists the properties of a service that are not part of its descriptor.
var nonDescriptorProperties = []string{"paused", "restarts", "generation", "observed", "application", "environment", "codeReference"}

func decodeStored[T any](r core.Resource) (T, error) {
	var v T
	if err := json.Unmarshal(r.Properties, &v); err != nil {
		return v, core.Errorf(core.CodeInternal, "cannot read the stored properties of %s", r.ID)
	}
	return v, nil
}

func fromProperties[T any](properties map[string]any) (T, error) {
	var v T
	raw, err := json.Marshal(properties)
	if err == nil {
		err = json.Unmarshal(raw, &v)
	}
	return v, err
}

// rules validates writes of organizations, projects and services.
type rules struct {
	store        store.Reader
	installation *Installation
}

// Kinds returns the behavior of this package's types, keyed by lowercase type name.
func Kinds(reader store.Reader, installation *Installation) map[string]resource.Kind {
	r := rules{reader, installation}
	readOnly := func(_ context.Context, w resource.Subject) error {
		return core.Errorf(core.CodeForbidden, "%s is read-only: it is managed by the control plane", w.ID).WithTarget(w.ID.String())
	}
	kinds := map[string]resource.Kind{
		typeOrganization: {Check: r.ifEnabled(r.checkOrganization), RefusesDeleteInUse: true},
		TypeProject:      {Check: r.ifEnabled(r.checkProject), RefusesDeleteInUse: true, Edges: installation.projectEdges},
		typeService:      {Check: r.ifEnabled(r.checkService), Edges: serviceEdges},
		typeBucket:       {Check: readOnly, RefusesDeleteInUse: true, Edges: installation.storageEdges},
		typeCredential:   {Check: readOnly, RefusesDeleteInUse: true, Edges: installation.storageEdges},
		typeRetired:      {Check: readOnly},
	}
	out := map[string]resource.Kind{}
	for t, k := range kinds {
		out[strings.ToLower(t)] = k
	}
	return out
}

func (r rules) ifEnabled(check func(context.Context, resource.Subject) error) func(context.Context, resource.Subject) error {
	return func(ctx context.Context, w resource.Subject) error {
		if r.installation == nil {
			return errDisabled()
		}
		return check(ctx, w)
	}
}

// joinProblems combines validation problems into one error. It returns nil if there are none.
func joinProblems(subject string, list []core.Error) error {
	if len(list) == 0 {
		return nil
	}
	messages := make([]string, len(list))
	for i, p := range list {
		messages[i] = p.Message
	}
	return core.Errorf(core.CodeInvalidContent, "%s is invalid: %s", subject, strings.Join(messages, "; ")).WithDetails(list...)
}

func problem(path, format string, args ...any) core.Error {
	return core.Error{Code: core.CodeInvalidContent, Message: path + ": " + fmt.Sprintf(format, args...), Target: path}
}

// checkNotRetired rejects a new resource that reuses the ID of a deleted one.
func (r rules) checkNotRetired(ctx context.Context, id core.ID, kind string) error {
	_, _, err := r.store.Get(ctx, id)
	if !core.IsCode(err, core.CodeNotFound) {
		return err
	}
	_, _, err = r.store.Get(ctx, retiredID(kind, strings.ToLower(id.Name())))
	if core.IsCode(err, core.CodeNotFound) {
		return nil
	}
	if err == nil {
		err = core.Errorf(core.CodeConflict, "%s %s was deleted, and its ID cannot be reused: choose another", kind, id.Name()).
			WithTarget(id.String())
	}
	return err
}

func (r rules) checkOrganization(ctx context.Context, w resource.Subject) error {
	if len(w.ID.Scopes) > 0 {
		return core.Errorf(core.CodeInvalidContent, "an organization belongs to the installation: use the ID %s", organizationID(w.ID.Name())).
			WithTarget(w.ID.String())
	}
	o, err := fromProperties[organization](w.Properties)
	if err != nil {
		return core.Errorf(core.CodeInvalidContent, "cannot decode the organization's properties")
	}
	var list []core.Error
	if err := v1alpha1.ValidateName("organization", w.ID.Name()); err != nil {
		list = append(list, problem("name", "%s", err))
	}
	owners := 0
	for i, m := range o.Members {
		path := fmt.Sprintf("members[%d]", i)
		if err := m.Principal.Check(); err != nil {
			list = append(list, problem(path, "%s", err))
		}
		switch m.Role {
		case roleOwner:
			owners++
		case roleMember:
		default:
			list = append(list, problem(path, "role must be owner or member"))
		}
		if slices.ContainsFunc(o.Members[:i], func(other membership) bool { return other.Principal == m.Principal }) {
			list = append(list, problem(path, "%s is listed twice", m.Principal))
		}
	}
	if owners == 0 {
		list = append(list, problem("members", "an organization must have at least one owner"))
	}
	if err := joinProblems("the organization", list); err != nil {
		return err
	}
	return r.checkNotRetired(ctx, w.ID, "organization")
}

var entryName = regexp.MustCompile(`^[-._a-zA-Z0-9]{1,253}$`)

func (r rules) checkProject(ctx context.Context, w resource.Subject) error {
	name := w.ID.Name()
	if !w.ID.Equal(projectID(name)) {
		return core.Errorf(core.CodeInvalidContent, "a project must be in the resource group named after its namespace: use the ID %s",
			projectID(name)).WithTarget(w.ID.String())
	}
	p, err := fromProperties[project](w.Properties)
	if err != nil {
		return core.Errorf(core.CodeInvalidContent, "cannot decode the project's properties")
	}
	var list []core.Error
	if err := v1alpha1.ValidateProject(name); err != nil {
		list = append(list, problem("name", "%s", err))
	}
	for _, other := range []string{"application", "environment", "connections", "recipe", "resources", "resourceProvisioning"} {
		if w.Properties[other] != nil {
			list = append(list, problem(other, "is not supported for projects"))
		}
	}
	list = append(list, checkSecrets(p.Secrets)...)
	stored, _, err := r.store.Get(ctx, w.ID)
	switch {
	case core.IsCode(err, core.CodeNotFound):
	case err != nil:
		return err
	default:
		before, err := decodeStored[project](stored)
		if err != nil {
			return err
		}
		if before.Organization != p.Organization {
			list = append(list, problem("organization", "cannot be changed: the project was created in organization %q", before.Organization))
		}
		for i, sec := range p.Secrets {
			for _, old := range before.Secrets {
				if old.Name == sec.Name && sec.EntryGeneration < old.EntryGeneration {
					list = append(list,
						problem(fmt.Sprintf("secrets[%d].entryGeneration", i), "must not decrease from its current value %d", old.EntryGeneration))
				}
			}
		}
	}
	if err := joinProblems("the project", list); err != nil {
		return err
	}
	if _, _, err := r.store.Get(ctx, organizationID(p.Organization)); core.IsCode(err, core.CodeNotFound) {
		return core.Errorf(core.CodeInvalidContent, "organization %q of project %s does not exist", p.Organization, name).
			WithTarget("organization")
	} else if err != nil {
		return err
	}
	return r.checkNotRetired(ctx, w.ID, "project")
}

func checkSecrets(secrets []v1alpha1.ProjectSecret) (list []core.Error) {
	for i, sec := range secrets {
		path := fmt.Sprintf("secrets[%d]", i)
		if err := checkSecretName(sec.Name); err != nil {
			list = append(list, problem(path+".name", "%s", err))
		}
		for j, e := range sec.Entries {
			if !entryName.MatchString(e) {
				list = append(list,
					problem(fmt.Sprintf("%s.entries[%d]", path, j), "invalid entry name: use only letters, digits, hyphens, underscores and dots"))
			}
			if slices.Contains(sec.Entries[:j], e) {
				list = append(list, problem(fmt.Sprintf("%s.entries[%d]", path, j), "is listed twice"))
			}
		}
		if slices.ContainsFunc(secrets[:i], func(other v1alpha1.ProjectSecret) bool { return other.Name == sec.Name }) {
			list = append(list, problem(path+".name", "is listed twice"))
		}
	}
	return list
}

func checkSecretName(name string) error {
	if err := v1alpha1.ValidateName("secret", name); err != nil {
		return err
	}
	return cloud.CheckSecretReference(name)
}

func (r rules) checkService(ctx context.Context, w resource.Subject) error {
	name := w.ID.Name()
	projectName, ok := projectOf(w.ID)
	if !ok {
		return core.Errorf(core.CodeInvalidContent, "service %s must be in its project's resource group, ankka-<project>", w.ID).
			WithTarget(w.ID.String())
	}
	if err := v1alpha1.ValidateServiceName(name); err != nil {
		return core.Errorf(core.CodeInvalidContent, "%w", err).WithTarget("name")
	}
	if _, err := descriptor.FromProperties(w.Properties, nonDescriptorProperties...); err != nil {
		return err
	}
	p, _, err := r.store.Get(ctx, projectID(projectName))
	switch {
	case core.IsCode(err, core.CodeNotFound):
		return core.Errorf(core.CodeNotFound, "project %q of service %s does not exist", projectName, name).
			WithTarget(projectID(projectName).String())
	case err != nil:
		return err
	case p.State == core.StateDeleting:
		return core.Errorf(core.CodeConflict, "project %q of service %s is being deleted", projectName, name).WithTarget(p.ID.String())
	}
	return nil
}

func (in *Installation) projectEdges(id core.ID, props map[string]any) []core.Edge {
	name, _ := props["organization"].(string)
	edges := []core.Edge{{From: id, To: organizationID(name), Kind: core.EdgeDependency}}
	if wants, _ := props["backups"].(bool); wants && in != nil && in.Settings.Backups {
		edges = append(edges, core.Edge{From: id, To: bucketID(v1alpha1.Subject{Project: id.Name()}), Kind: core.EdgeDependency, Name: "backups"})
	}
	return edges
}

func serviceEdges(id core.ID, props map[string]any) []core.Edge {
	projectName, _ := projectOf(id)
	edges := []core.Edge{{From: id, To: projectID(projectName), Kind: core.EdgeDependency}}
	if requested, _ := props["provisionObjectStorage"].(bool); requested {
		edges = append(edges, core.Edge{
			From: id, To: bucketID(v1alpha1.Subject{Project: projectName, Service: id.Name()}), Kind: core.EdgeConnection, Name: "objectStorage",
		})
	}
	return edges
}
