//go:build integration

package deployment_test

import (
	"context"
	"strings"
	"sync"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/confine"
	"github.com/radial-project/radial/internal/controlplane/request/audit"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// account creates a ServiceAccount and returns a token for it.
func (p *plane) account(name string) string {
	p.Helper()
	ctx := p.Context()
	accounts := p.client.CoreV1().ServiceAccounts(p.namespace)
	if _, err := accounts.Create(ctx, &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{}); err != nil {
		p.Fatal(err)
	}
	t, err := accounts.CreateToken(ctx, name, &authenticationv1.TokenRequest{
		Spec: authenticationv1.TokenRequestSpec{Audiences: []string{auth.DefaultAudience}},
	}, metav1.CreateOptions{})
	if err != nil {
		p.Fatal(err)
	}
	return t.Status.Token
}

func TestDeploymentUsesCallersPermissions(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var records []audit.Record
	tokens := map[string]string{}
	p := newPlane(t, func(p *plane) {
		for _, name := range []string{"owner", "contributor", "reader"} {
			tokens[name] = p.account(name)
		}
		p.token, p.confine = tokens["owner"], &confine.Policy{Cluster: "local"}
		p.authOptions = func(db *sqlite.Store, broker *changefeed.Broker) auth.Options {
			authn, err := auth.NewAuthenticator(auth.AuthenticatorOptions{Cluster: p.client})
			if err != nil {
				t.Fatal(err)
			}
			as := func(name string, role auth.Role, scope core.ID) auth.Assignment {
				return auth.Assignment{
					Principal: auth.Principal{Kind: auth.KindServiceAccount, Name: p.namespace + "/" + name}, Role: role, Scope: scope,
				}
			}
			return auth.Options{
				Authenticator: authn, Store: db,
				Assignments: auth.NewAssignments(db, broker, nil, as("owner", auth.Owner, core.MustParseID("/planes/radius/local")),
					as("contributor", auth.Contributor, core.GroupID("default")), as("reader", auth.Reader, core.GroupID("default"))),
				Root: func(context.Context, auth.Identity) (bool, error) { return false, nil },
				Audit: func(r audit.Record) {
					mu.Lock()
					defer mu.Unlock()
					records = append(records, r)
				},
			}
		}
	})
	const other = "/planes/radius/local/resourceGroups/other"
	p.must(200, "PUT", other+ucp, `{}`)
	as := func(name string) { p.token = tokens[name] }

	as("contributor")
	got := p.deploy("own", body(templateWith(app)), core.StateSucceeded)
	if by := at(got.body, "systemData", "createdBy"); by != "system:serviceaccount:"+p.namespace+":contributor" {
		t.Errorf("the deployment's createdBy = %v, want the contributor", by)
	}
	made := p.must(200, "GET", group+"/providers/Applications.Core/applications/a"+ucp, "")
	if by := at(made.body, "systemData", "createdBy"); by != "system:serviceaccount:"+p.namespace+":contributor" {
		t.Errorf("the application's createdBy = %v, want the contributor", by)
	}
	refused := func(t *testing.T, name, template string, wants ...string) {
		t.Helper()
		got := p.deploy(name, body(template), core.StateFailed)
		message := asString(at(got.body, "properties", "error", "message"))
		for _, want := range wants {
			if !strings.Contains(message, want) {
				t.Errorf("want %q in the error, got %s", want, message)
			}
		}
	}
	t.Run("a contributor cannot deploy to another group", func(t *testing.T) {
		nested := `{` + head +
			`,"resources":{"n":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"n","resourceGroup":"other",
				"properties":{"mode":"Incremental","expressionEvaluationOptions":{"scope":"inner"},"template":{` + head + `,"resources":{` +
			strings.Replace(app, `[resourceId('Applications.Core/environments','default')]`,
				group+"/providers/Applications.Core/environments/default", 1) + `}}}}}}`
		refused(t, "elsewhere", nested, "contributor", "no role", "other")
		as("owner")
		p.must(404, "GET", other+"/providers/Applications.Core/applications/a"+ucp, "")
		p.must(404, "GET", other+"/providers/Microsoft.Resources/deployments/n"+version, "") // No history is written either.
		as("contributor")
	})
	t.Run("a contributor cannot assign roles", func(t *testing.T) {
		refused(t, "roles",
			templateWith(`"r":{"type":"System.Authorization/roleAssignments","apiVersion":"2023-10-01-preview","name":"r",
				"properties":{"principal":{"kind":"user","name":"me"},"role":"Owner"}}`), "may govern")
	})
	t.Run("only an owner can use the server's credentials", func(t *testing.T) {
		k8s := `{` + head + `,` + p.k8s() +
			`,"resources":{"c":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"governed"}}}}}`
		refused(t, "cluster", k8s, "server's own credentials", "may govern")
		p.must(403, "POST", deployments+"/cluster/whatIf"+version, body(k8s))
		if _, err := p.client.CoreV1().ConfigMaps(p.namespace).Get(t.Context(), "governed", metav1.GetOptions{}); err == nil {
			t.Error("the contributor's ConfigMap was created")
		}
		as("owner")
		p.deploy("cluster", body(k8s), core.StateSucceeded)
	})
	t.Run("a reader can only read", func(t *testing.T) {
		as("reader")
		p.must(200, "GET", deployments+"/own"+version, "")
		p.must(204, "HEAD", deployments+"/own"+version, "")
		p.must(200, "GET", deployments+"/own/operations"+version, "")
		p.must(200, "POST", deployments+"/own/exportTemplate"+version, `{}`)
		p.must(403, "PUT", deployments+"/own"+version, body(templateWith(app)))
		p.must(403, "DELETE", deployments+"/own"+version, "")
		p.must(403, "POST", deployments+"/own/cancel"+version, `{}`)
		p.must(403, "POST", deployments+"/own/listOutputsWithSecureValues"+version, `{}`)
	})
	mu.Lock()
	defer mu.Unlock()
	found := false
	for _, r := range records {
		found = found || r.Source == "operation" && r.Allowed && strings.HasSuffix(r.ID, "/applications/a") &&
			strings.HasSuffix(r.Principal, "/contributor")
	}
	if !found {
		t.Error("the audit log has no record of the deployment's write")
	}
}

func TestRevokedRoleStopsRunningDeployment(t *testing.T) {
	t.Parallel()
	tokens := map[string]string{}
	p := newPlane(t, func(p *plane) {
		for _, name := range []string{"owner", "contributor"} {
			tokens[name] = p.account(name)
		}
		p.token = tokens["owner"]
		p.authOptions = func(db *sqlite.Store, broker *changefeed.Broker) auth.Options {
			authn, err := auth.NewAuthenticator(auth.AuthenticatorOptions{Cluster: p.client})
			if err != nil {
				t.Fatal(err)
			}
			return auth.Options{
				Authenticator: authn, Store: db,
				Assignments: auth.NewAssignments(db, broker, nil, auth.Assignment{
					Principal: auth.Principal{Kind: auth.KindServiceAccount, Name: p.namespace + "/owner"}, Role: auth.Owner,
					Scope: core.MustParseID("/planes/radius/local"),
				}),
				Root:  func(context.Context, auth.Identity) (bool, error) { return false, nil },
				Audit: func(audit.Record) {},
			}
		}
	})
	role := group + "/providers/System.Authorization/roleAssignments/c" + ucp
	assigned := p.send("PUT", role,
		`{"properties":{"principal":{"kind":"serviceAccount","name":"`+p.namespace+`/contributor"},"role":"Contributor"}}`)
	if assigned.status > 201 {
		t.Fatalf("cannot assign the role: %d %s", assigned.status, assigned.raw)
	}
	release, began := make(chan struct{}), make(chan struct{}, 1)
	p.recipes.mu.Lock()
	p.recipes.execute = blockingRecipe(began, release)
	p.recipes.mu.Unlock()
	template := `{` + head + `,"resources":{
	 "cache":{"type":"Applications.Datastores/redisCaches","apiVersion":"2023-10-01-preview","name":"slow",
	 	"properties":{"environment":"[resourceId('Applications.Core/environments','default')]"}},
	 ` + strings.Replace(app, `"name":"a"`, `"name":"after","dependsOn":["cache"]`, 1) + `}}`
	wait.Until(p, "the role takes effect", func() bool {
		p.token = tokens["contributor"]
		defer func() { p.token = tokens["owner"] }()
		return p.send("GET", deployments+version, "").status == 200
	})
	p.token = tokens["contributor"]
	link := p.begin("role", body(template))
	<-began
	p.token = tokens["owner"]
	if a := p.send("DELETE", role, ""); a.status > 204 {
		t.Fatalf("cannot delete the role assignment: %d %s", a.status, a.raw)
	}
	wait.Until(p, "the role is revoked", func() bool {
		p.token = tokens["contributor"]
		defer func() { p.token = tokens["owner"] }()
		return p.send("GET", deployments+"/role"+version, "").status == 403
	})
	close(release)
	end := p.await(link)
	if end.body["status"] != "Failed" || !strings.Contains(end.raw, "no role") {
		t.Errorf("operation = %s, want Failed for lack of a role", end.raw)
	}
	p.must(404, "GET", group+"/providers/Applications.Core/applications/after"+ucp, "")
}
