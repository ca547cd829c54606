package grant

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/recipe"
)

const (
	group  = "/subscriptions/s/resourceGroups/g"
	mine   = group + "/providers/Microsoft.Storage/storageAccounts/mine"
	theirs = group + "/providers/Microsoft.Storage/storageAccounts/theirs"
	vault  = group + "/providers/Microsoft.KeyVault/vaults/shared"
	// bus was made by hand, and holds the queue of another tenant.
	bus    = group + "/providers/Microsoft.ServiceBus/namespaces/bus"
	source = "/planes/radius/local/resourceGroups/a/providers/Radius.Data/redisCaches/files"
	issuer = `"oidcIssuers":{"local":"https://issuer.example.com/"}`
)

// runOf returns the run of the container web, which has the connection "c" unless connection is empty.
func runOf(t *testing.T, environment, identity, connection string, s recipe.GrantSource) recipe.Run {
	t.Helper()
	r := &recipe.Request{
		Environment: core.Resource{
			ID: core.GroupID("platform").Resource("Applications.Core/environments", "prod"), Properties: []byte("{" + environment + "}"),
		},
		CloudResources: func() (map[string][]string, error) {
			return map[string][]string{strings.ToLower(source): s.Created, "/other": {theirs, bus + "/queues/theirs"}}, nil
		},
	}
	text := `{"identity":{` + identity + `}}`
	if connection != "" {
		text, r.GrantSources = `{"identity":{`+identity+`},"connections":{"c":`+connection+`}}`, map[string]recipe.GrantSource{"c": s}
	}
	if err := json.Unmarshal([]byte(text), &r.Properties); err != nil {
		t.Fatal(err)
	}
	return recipe.Run{
		Request: r, Owner: core.GroupID("a").Resource("Applications.Core/containers", "web"),
		Scope: extension.Scope{Cluster: "local", Namespace: "a"},
	}
}

func asks(source string, roles ...string) string {
	list, _ := json.Marshal(roles)
	return fmt.Sprintf(`{"source":%q,"iam":{"kind":"azure","roles":%s}}`, source, list)
}

func allowing(entries ...string) string {
	var roles []arm.AllowedRole
	for _, entry := range entries {
		role, scope, _ := strings.Cut(entry, "=")
		roles = append(roles, arm.AllowedRole{Role: role, Scope: scope})
	}
	list, _ := json.Marshal(roles)
	return issuer + `,"allowedRoles":` + string(list)
}

// stating returns a source whose recipe has created mine, and states the role Reader on a scope.
func stating(scope string) recipe.GrantSource {
	return recipe.GrantSource{
		Stated: []arm.Grant{{Kind: arm.GrantAzure, Role: "Reader", Scope: scope}}, Created: []string{mine}, Shared: true, SameEnvironment: true,
	}
}

// outcome returns the roles of a desired state or its refusal as text.
func outcome(t *testing.T, desired Desired, err error) string {
	t.Helper()
	if err != nil && !core.IsCode(err, arm.CodeGrantRefused) {
		t.Fatalf("got %v, want a plan or a refusal", err)
	} else if err != nil {
		return "refused: " + err.Error()
	}
	text := "granted " + desired.Kind + " " + desired.issuer
	for _, r := range desired.roles {
		text += "; " + r.Role + "=" + r.Scope
	}
	return text + "."
}

func TestPlanAllowsOnlyWhatTheOwnerHasAllowed(t *testing.T) {
	plain, none := `{"source":"`+source+`"}`, recipe.GrantSource{}
	manual := func(ids ...string) recipe.GrantSource {
		return recipe.GrantSource{Listed: ids, Shared: true, SameEnvironment: true}
	}
	elsewhere, unshared := stating(mine), stating(mine)
	elsewhere.SameEnvironment, unshared.Shared = false, false
	secrets := recipe.GrantSource{Stated: []arm.Grant{{Kind: arm.GrantProvider, Role: "secret-access"}}, Shared: true, SameEnvironment: true}
	for name, c := range map[string]struct {
		environment, connection string
		source                  recipe.GrantSource
		want                    string
	}{
		"nothing by default":           {issuer, plain, stating(mine), "`radial env update prod -g platform --allow-role 'Reader'`"},
		"the stated role":              {allowing("reader"), plain, stating(mine), "; Reader=" + mine + "."},
		"inside what was created":      {allowing("Reader"), plain, stating(mine + "/blobServices/default"), "; Reader=" + mine + "/blob"},
		"a name that only starts so":   {allowing("Reader"), plain, stating(mine + "2"), "--allow-role 'Reader=" + mine + "2'"},
		"another role":                 {allowing("Reader"), asks(source, "Owner"), stating(mine), "does not allow the role 'Owner'"},
		"roles replace the stated one": {allowing("Owner"), asks(source, "Owner"), stating(mine), "/; Owner=" + mine + "."},
		"a role on the only resource": {
			allowing("Owner"), asks(source, "Owner"), recipe.GrantSource{Created: []string{mine}, Shared: true, SameEnvironment: true},
			"; Owner=" + mine + ".",
		},
		"several resources":               {allowing("Reader"), asks(source, "Reader"), manual(vault, bus), "no cloud resource, or several"},
		"an id without a scope":           {allowing("Reader"), asks(vault, "Reader"), none, "--allow-role 'Reader=" + vault + "'"},
		"an id in the scope":              {allowing("Reader=" + group), asks(vault, "Reader"), none, "; Reader=" + vault + "."},
		"an id in a group of a like name": {allowing("Reader=" + group + "2"), asks(vault, "Reader"), none, "does not allow"},
		"a scope for another role":        {allowing("Owner="+group, "Reader"), asks(vault, "Reader"), none, "does not allow"},
		"a manual resource":               {allowing("Reader"), asks(source, "Reader"), manual(vault), "does not allow"},
		"a manual resource in the scope":  {allowing("Reader=" + vault), asks(source, "Reader"), manual(vault), "; Reader=" + vault + "."},
		"a tenant's by id":                {allowing("Reader=" + group), asks(strings.ToUpper(theirs), "Reader"), none, "belongs to another"},
		"a tenant's child by id":          {allowing("Reader=" + group), asks(theirs+"/blobServices/x", "Reader"), none, "belongs to another"},
		"a tenant's by a manual resource": {allowing("Reader=" + group), asks(source, "Reader"), manual(theirs), "belongs to another"},
		"a tenant's by a parameter":       {allowing("Reader", "Reader="+group), plain, stating(theirs), "belongs to another"},
		"around a tenant's":               {allowing("Reader=" + group), asks(bus, "Reader"), none, "--allow-role 'Reader=" + bus + "'"},
		"around a tenant's, by its id":    {allowing("Reader=" + bus), asks(bus, "Reader"), none, "; Reader=" + bus + "."},
		"made in another environment":     {allowing("Reader"), plain, elsewhere, "does not allow"},
		"not shared with the workload":    {allowing("Reader=" + group), asks(source, "Reader"), unshared, "grants no role"},
		"no roles on an id":               {issuer, asks(vault), none, "granted  ."},
		"the provider's role":             {`"allowedRoles":[{"role":"secret-access"}]`, plain, secrets, "granted provider ; secret-access=."},
		"the provider's role by default":  {issuer, plain, secrets, "--allow-role 'secret-access'"},
	} {
		t.Run(name, func(t *testing.T) {
			desired, err := Granter{}.NewDesired(t.Context(), runOf(t, c.environment, "", c.connection, c.source))
			if got := outcome(t, desired, err); !strings.Contains(got, c.want) {
				t.Errorf("got %s\nwant %s", got, c.want)
			}
		})
	}
}

func TestPlanTakesTheIssuerOfTheWorkloadsCluster(t *testing.T) {
	const (
		azure  = `"kind":"azure.com.workload"`
		radius = `"compute":{"identity":{"oidcIssuer":"https://own"}}`
	)
	for name, c := range map[string]struct{ environment, identity, cluster, want string }{
		"none":                   {"", azure, "local", "--oidc-issuer 'local=URL'"},
		"Radius' setting":        {radius, azure, "local", "granted azure https://own."},
		"that of Radius.Core":    {`"providers":{"azure":{"identity":{"oidcIssuer":"https://own"}}}`, azure, "local", "azure https://own."},
		"not for a member":       {radius, azure, "east", "--oidc-issuer 'east=URL'"},
		"a member's own":         {radius + `,"oidcIssuers":{"east":"https://east"}`, azure, "east", "azure https://east."},
		"an environment's own":   {`"compute":{"cluster":"east","identity":{"oidcIssuer":"https://own"}}`, azure, "local", "'local=URL'"},
		"the container's":        {radius, azure + `,"oidcIssuer":"https://mine"`, "local", "oidcIssuer is not the issuer"},
		"the container's, equal": {radius, azure + `,"oidcIssuer":"https://own"`, "local", "azure https://own."},
		"the default account":    {radius, azure + `,"serviceAccount":"default"`, "local", "ServiceAccount default"},
		"no identity":            {radius, `"kind":"systemAssigned"`, "local", "granted  ."},
	} {
		t.Run(name, func(t *testing.T) {
			run := runOf(t, c.environment, c.identity, "", recipe.GrantSource{})
			run.Scope.Cluster = c.cluster
			desired, err := Granter{}.NewDesired(t.Context(), run)
			if got := outcome(t, desired, err); !strings.Contains(got, c.want) {
				t.Errorf("got %s\nwant %s", got, c.want)
			}
		})
	}
}

func TestIssuerDefaultsToThatOfTheServersCluster(t *testing.T) {
	for name, c := range map[string]struct{ environment, cluster, known, want string }{
		"none is named":         {"", "hub", "https://known", "granted azure https://known."},
		"one is named":          {`"oidcIssuers":{"hub":"https://named"}`, "hub", "https://known", "granted azure https://named."},
		"a member cluster":      {"", "east", "https://known", "--oidc-issuer 'east=URL'"},
		"an issuer without URL": {"", "hub", "kubernetes/serviceaccount", "--oidc-issuer 'hub=URL'"},
	} {
		run := runOf(t, c.environment, `"kind":"azure.com.workload"`, "", recipe.GrantSource{})
		run.Scope.Cluster = c.cluster
		g := Granter{Cluster: "hub", Issuer: func(context.Context) (string, error) { return c.known, nil }}
		if desired, err := g.NewDesired(t.Context(), run); !strings.Contains(outcome(t, desired, err), c.want) {
			t.Errorf("%s: got %s, want %s", name, outcome(t, desired, err), c.want)
		}
	}
	// A refusal would hold the rollout of a workload that has all its roles.
	unreachable := Granter{Issuer: func(context.Context) (string, error) { return "", context.DeadlineExceeded }}
	_, err := unreachable.NewDesired(t.Context(), runOf(t, "", `"kind":"azure.com.workload"`, "", recipe.GrantSource{}))
	if !core.IsCode(err, arm.CodeGrantFailed) {
		t.Errorf("got %v from a cluster that does not answer, want %s", err, arm.CodeGrantFailed)
	}
}

// The inputs of stored containers have a hash of this text, so another text would refresh all of them after an upgrade.
func TestPolicyIsEncodedAsInTheReleases(t *testing.T) {
	const want = `"Roles":null,"Issuers":{"local":"https://issuer.example.com/"},"OwnIssuer":"","Cluster":""}`
	if got, err := json.Marshal(PolicyOf(core.Resource{Properties: []byte("{" + issuer + "}")})); !strings.HasSuffix(string(got), want) {
		t.Errorf("got %s and %v, want the end %s", got, err, want)
	}
}

func TestCheckNamesTheInvalidPropertyOfAConnection(t *testing.T) {
	for connection, want := range map[string]string{
		asks(vault, "Key Vault Secrets User", "4633458b-17de-408a-b874-0445c86b69e6"): "",
		`{"source":"http://web","iam":{"kind":"none"}}`:                               "",
		`{"source":"` + source + `","iam":{"kind":"aws"}}`:                            "iam.kind",
		`{"source":"` + source + `","iam":{"kind":"none","roles":["Reader"]}}`:        "iam.roles",
		asks(source, "secret-access"):                                                 "iam.roles",
		asks(source, ""):                                                              "iam.roles",
		asks(source, "x' or roleName eq 'Owner"):                                      "iam.roles",
		asks("http://web", "Reader"):                                                  "source",
		asks(group, "Reader"):                                                         "source",
		asks(vault+"/../..", "Reader"):                                                "source",
		asks(vault+"?api-version=1", "Reader"):                                        "source",
		asks(group+"/providers/Microsoft.KeyVault/vaults", "Reader"):                  "source",
	} {
		got := ""
		if err := Check(runOf(t, "", "", connection, recipe.GrantSource{}).Request.Properties); err != nil {
			got = strings.TrimPrefix(core.AsError(err).Target, "properties.connections.c.")
		}
		if got != want {
			t.Errorf("%s: the error is about %q, want %q", connection, got, want)
		}
	}
}

func TestPolicyJudgesAnAssignmentByItsInventoryEntry(t *testing.T) {
	for name, c := range map[string]struct {
		environment    string
		own, withdrawn bool
	}{
		"allowed on its own resource":   {allowing("Reader: all"), true, false},
		"allowed by a scope":            {allowing("Reader: all=" + group), false, false},
		"the scope was withdrawn":       {allowing("Reader: all"), false, true},
		"the role was withdrawn":        {allowing("Reader"), true, true},
		"the environment is unreadable": {`"allowedRoles":1`, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			const guid = "11111111-2222-3333-4444-555555555555"
			r := role{Grant: arm.Grant{Role: "Reader: all", Scope: mine}, own: c.own}
			id, err := azureid.Parse(mine + assignments + guid)
			if err != nil {
				t.Fatal(err)
			}
			outputs := []core.Output{{ID: id, LocalID: r.symbol(guid), Managed: true}, {ID: id, LocalID: symbolIdentity, Managed: true}}
			got := PolicyOf(runOf(t, c.environment, "", "", recipe.GrantSource{}).Request.Environment).Withdrawn(outputs)
			if len(got) > 1 || len(got) == 1 != c.withdrawn {
				t.Errorf("got %v, want withdrawn = %v", got, c.withdrawn)
			}
		})
	}
}
