package grant

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"strings"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/cloudauth"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azure"
)

const (
	typeIdentity    = "Microsoft.ManagedIdentity/userAssignedIdentities"
	versionIdentity = "2023-01-31"
	typeAssignment  = "Microsoft.Authorization/roleAssignments"
	versionRoles    = "2022-04-01"
	// audience is the one for which Azure Workload Identity has the pods' tokens issued.
	audience = "api://AzureADTokenExchange"

	symbolIdentity   = "ManagedIdentity"
	symbolCredential = "FederatedCredential"
)

// inAzure creates a managed identity with its federated credential, and then its role assignments, whose names depend on it.
func (j *job) inAzure(ctx context.Context) error {
	environment := j.run.Request.Environment.ID
	account, err := cloudauth.AzureOf(ctx, j.run.Definition.Authority.Clouds(), environment)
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
	id.ID = fmt.Sprintf("/subscriptions/%s/resourceGroups/%s/providers/%s/%s", account.Subscription, account.ResourceGroup, typeIdentity, name)
	id.Output = id.ID
	state, err := j.deploy(ctx, "identity", object{
		symbolIdentity: object{"type": typeIdentity, "apiVersion": versionIdentity, "name": name, "location": "[resourceGroup().location]"},
		symbolCredential: object{
			"type": typeIdentity + "/federatedIdentityCredentials", "apiVersion": versionIdentity, "name": name + "/kubernetes",
			"dependsOn":  []string{symbolIdentity},
			"properties": object{"issuer": j.plan.issuer, "subject": j.subject(), "audiences": []string{audience}},
		},
	}, symbolIdentity)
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
	for _, r := range j.plan.roles {
		j.out.Changes = append(j.out.Changes, change.Change{Address: symbolRole, Action: change.Create, Detail: identity.Describe(r.Grant)})
	}
	return nil
}

// subject returns the subject of the tokens of the workload's ServiceAccount.
func (j *job) subject() string {
	return "system:serviceaccount:" + j.run.Scope.Namespace + ":" + j.plan.account
}

// identityName returns the name of the managed identity. It depends on all that decides who can sign in, so that an identity
// is never shared or repointed. A workload that moves gets a new one, while its old pods keep the old.
func (j *job) identityName() string {
	parts := []string{j.run.Owner.Key(), j.run.Request.Environment.ID.Key(), j.plan.issuer, j.subject()}
	sum := sha256.Sum256([]byte(strings.Join(parts, "\n")))
	readable := strings.Map(func(c rune) rune {
		if 'a' <= c && c <= 'z' || '0' <= c && c <= '9' {
			return c
		}
		return '-'
	}, strings.ToLower(j.run.Owner.Name()))
	return fmt.Sprintf("radial-%.40s-%x", readable, sum[:10])
}

// findRoles returns the ID of the definition of each role of the plan.
func (j *job) findRoles(ctx context.Context, account cloudauth.Azure) (definitions []string, _ error) {
	target, err := azure.New(account)
	if err != nil {
		return nil, err
	}
	for _, r := range j.plan.roles {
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
	id, resources, declared := j.out.Identity, object{}, map[string]bool{}
	for i, r := range j.plan.roles {
		name := uuid.NewSHA1(uuid.NameSpaceURL, []byte(strings.ToLower(id.PrincipalID+"\n"+r.Scope+"\n"+path.Base(definitions[i])))).String()
		output, err := extension.AzureID(r.Scope + assignments + name)
		if err != nil {
			return err
		}
		if id.Grants = append(id.Grants, r.granted(output)); declared[name] {
			continue
		}
		declared[name] = true
		resources[r.symbol(name)] = object{
			"type": typeAssignment, "apiVersion": versionRoles, "name": name, "scope": r.Scope,
			// With the type of the principal, Azure does not wait until it knows a new one.
			"properties": object{"roleDefinitionId": definitions[i], "principalId": id.PrincipalID, "principalType": "ServicePrincipal"},
		}
	}
	if len(resources) == 0 {
		return nil
	}
	if _, err := j.deploy(ctx, "roles", resources, ""); err != nil {
		return err
	}
	for _, o := range j.out.Outputs {
		if !o.Managed { // Nothing would delete it when the role is withdrawn.
			return core.Errorf(core.CodeConflict, "%s exists, and nothing shows that Radial has made it: delete it, and try again",
				extension.PublicID(o.ID))
		}
	}
	return nil
}
