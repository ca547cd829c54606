package grant

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azure"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
)

const (
	typeIdentity    = "Microsoft.ManagedIdentity/userAssignedIdentities"
	versionIdentity = "2023-01-31"
	credentials     = "/federatedIdentityCredentials"
	typeAssignment  = "Microsoft.Authorization/roleAssignments"
	versionRoles    = "2022-04-01"
	// audience is the one for which Azure Workload Identity has the pods' tokens issued.
	audience = "api://AzureADTokenExchange"

	symbolIdentity   = "ManagedIdentity"
	symbolCredential = "FederatedCredential"
)

// fromAzure creates a managed identity with its federated credential, and then its role assignments, whose names depend on it.
func (j *job) fromAzure(ctx context.Context) error {
	j.cache = &extension.RunCache{}
	environment := j.run.Request.Environment.ID
	account, err := cloudauth.AzureOf(ctx, j.run.Execution.Authority.Clouds(), environment)
	switch {
	case core.IsCode(err, core.CodeForbidden):
		return refused("%w", err)
	case err != nil:
		return err
	case account.Subscription == "" || account.ResourceGroup == "":
		return refused("environment %s names no resource group in Azure for the workload's identity. Its Owner can set one with `%s`",
			environment.Name(), Policy{Environment: environment}.update("--azure-subscription-id ID --azure-resource-group", "NAME"))
	}
	definitions, err := j.findRoles(ctx, account) // A misspelt role must not leave an identity behind.
	if err != nil {
		return err
	}
	id, name := j.out.Identity, j.identityName()
	group := fmt.Sprintf("/subscriptions/%s/resourceGroups/%s", account.Subscription, account.ResourceGroup)
	id.ID = fmt.Sprintf("%s/providers/%s/%s", group, typeIdentity, name)
	id.Output = id.ID
	state, err := j.createIdentity(ctx, group, id.ID)
	if err != nil {
		return err
	}
	id.ClientID, id.PrincipalID = core.StringAt(state, "clientId"), core.StringAt(state, "principalId")
	id.Annotations = map[string]string{
		identity.AzureClientID: id.ClientID, identity.AzureTenantID: cmp.Or(core.StringAt(state, "tenantId"), account.TenantID),
	}
	switch {
	case id.ClientID != "" && id.PrincipalID != "":
		return j.assignRoles(ctx, definitions)
	case !j.preview:
		return core.Errorf(core.CodeTarget, "Azure returned the managed identity %s without its client and principal IDs: try again", name)
	}
	for _, r := range j.desired.roles {
		j.out.Changes = append(j.out.Changes, change.Change{Address: symbolRole, Action: change.Create, Detail: identity.Describe(r.Grant)})
	}
	return nil
}

// createIdentity applies a managed identity in the location of its resource group, and returns its properties.
func (j *job) createIdentity(ctx context.Context, group, id string) (object, error) {
	engine := deploy.New(j.run.Execution, deploy.EngineOptions{Resolver: j.Resolver})
	described, err := engine.DescribeAzure(ctx, j.deployment(nil).Settings, group)
	if err != nil {
		return nil, err
	}
	state, err := j.apply(ctx, applier.Object{
		Name: symbolIdentity, ID: id, Type: typeIdentity, APIVersion: versionIdentity, Read: true,
		Body: object{"location": described["location"]},
	}, applier.Object{
		Name: symbolCredential, ID: id + credentials + "/kubernetes", Type: typeIdentity + credentials, APIVersion: versionIdentity,
		Body:      object{"properties": object{"issuer": j.desired.issuer, "subject": j.subject(), "audiences": []any{audience}}},
		DependsOn: []string{symbolIdentity},
	})
	properties, _ := state["properties"].(object)
	return properties, err
}

// subject returns the subject of the tokens of the workload's ServiceAccount.
func (j *job) subject() string {
	return "system:serviceaccount:" + j.run.Scope.Namespace + ":" + j.desired.account
}

// identityName returns the name of the managed identity. It depends on all that decides who can sign in, so that an identity
// is never shared or repointed. A workload that moves gets a new one, while its old pods keep the old.
func (j *job) identityName() string {
	parts := []string{j.run.Owner.Key(), j.run.Request.Environment.ID.Key(), j.desired.issuer, j.subject()}
	sum := sha256.Sum256([]byte(strings.Join(parts, "\n")))
	return fmt.Sprintf("radial-%.40s-%x", readable(j.run.Owner.Name()), sum[:10])
}

// readable reduces a name to lower-case letters, digits and hyphens.
func readable(name string) string {
	return strings.Map(func(c rune) rune {
		if 'a' <= c && c <= 'z' || '0' <= c && c <= '9' {
			return c
		}
		return '-'
	}, strings.ToLower(name))
}

// findRoles returns the ID of the definition of each role of the desired state.
func (j *job) findRoles(ctx context.Context, account cloudauth.Azure) (definitions []string, _ error) {
	target, err := azure.New(account)
	if err != nil {
		return nil, err
	}
	for _, r := range j.desired.roles {
		definition, err := target.FindRole(ctx, r.Scope, r.Role)
		if j.preview && core.IsCode(err, core.CodeNotFound) { // The same deployment may create the scope's group.
			definition, err = target.FindRole(ctx, "/subscriptions/"+account.Subscription, r.Role)
		}
		if err != nil {
			return nil, core.Errorf(core.CodeOf(err), "connection %s: %w", r.connection, err)
		}
		definitions = append(definitions, definition)
	}
	return definitions, nil
}

// assignRoles creates one assignment for each role and scope, however many connections ask for it.
func (j *job) assignRoles(ctx context.Context, definitions []string) error {
	id := j.out.Identity
	var items []applier.Object
	for i, r := range j.desired.roles {
		name := uuid.NewSHA1(uuid.NameSpaceURL, []byte(strings.ToLower(id.PrincipalID+"\n"+r.Scope+"\n"+path.Base(definitions[i])))).String()
		output, err := azureid.Parse(r.Scope + assignments + name)
		if err != nil {
			return err
		}
		id.Grants = append(id.Grants, r.granted(output))
		if slices.ContainsFunc(items, func(other applier.Object) bool { return path.Base(other.ID) == name }) {
			continue
		}
		// With the type of the principal, Azure does not wait until it knows a new one.
		properties := object{"roleDefinitionId": definitions[i], "principalId": id.PrincipalID, "principalType": "ServicePrincipal"}
		items = append(items, applier.Object{
			Name: r.symbol(name), ID: r.Scope + assignments + name, Type: typeAssignment, APIVersion: versionRoles,
			Body: object{"properties": properties},
		})
	}
	if len(items) == 0 {
		return nil
	}
	if _, err := j.apply(ctx, items...); err != nil {
		return err
	}
	for _, o := range j.out.Outputs {
		if !o.Managed { // Nothing would delete it when the role is withdrawn.
			return core.Errorf(core.CodeConflict, "%s exists, and nothing shows that Radial has made it: delete it, and try again",
				azureid.PublicID(o.ID))
		}
	}
	return nil
}
