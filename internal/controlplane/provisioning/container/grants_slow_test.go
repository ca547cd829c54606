//go:build integration && slow

package container_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/granttest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// grantFixture is a fixture whose environment is in a stand-in for Azure. It has the cache "files", which is a storage account.
type grantFixture struct {
	*fixture
	azure *granttest.Azure
	web   core.ID
}

func newGrantFixture(t *testing.T, roles ...string) *grantFixture {
	t.Parallel()
	cluster, s := clustertest.Start(t), &grantFixture{azure: granttest.Start(t)}
	s.fixture = newFixtureOn(t, cluster.Config, cluster.Namespace(t, "grants"), func(o *recipe.Options) {
		o.Clouds = s.azure.Clouds
		o.Load = func(ctx context.Context, id core.ID) (core.Resource, error) {
			r, _, err := s.store.Get(ctx, id)
			return r, err
		}
	})
	s.web = s.id(containers, "web")
	s.allow(roles...)
	s.put(s.id(caches, "files"), map[string]any{"environment": s.id("Applications.Core/environments", "test").String()})
	return s
}

func (s *grantFixture) allow(roles ...string) {
	s.putEnvironment("test", s.azure.Environment(s.ns, roles...))
}

// connected returns a container that connects to the cache, and that has a role on the key vault unless that is empty.
func (s *grantFixture) connected(role string) map[string]any {
	connections := fmt.Sprintf(`"files":{"source":%q}`, s.id(caches, "files"))
	if role != "" {
		connections += fmt.Sprintf(`,"vault":{"source":%q,"iam":{"kind":"azure","roles":[%q]}}`, s.azure.Vault, role)
	}
	return s.containerProperties(`{"connections":{` + connections + `}}`)
}

func (s *grantFixture) wantFailure(properties map[string]any, code core.Code, text string) {
	s.Helper()
	if err := s.tryPut(s.web, properties); !core.IsCode(err, code) || !strings.Contains(err.Error(), text) {
		s.Fatalf("got %v, want %s with %q", err, code, text)
	}
}

func (s *grantFixture) wantNoDeployment() {
	s.Helper()
	if list, err := s.kube.AppsV1().Deployments(s.ns).List(s.Context(), metav1.ListOptions{}); err != nil || len(list.Items) > 0 {
		s.Fatalf("got %v, %v; want no Deployment before its roles exist", list, err)
	}
}

func TestContainerGetsAndLosesItsRoles(t *testing.T) {
	s := newGrantFixture(t)
	s.azure.SetDelays(armtest.Late)
	s.wantFailure(s.connected(""), arm.CodeGrantRefused, "radial env update test --allow-role '"+granttest.Stated+"'")
	s.allow(granttest.Stated, granttest.Other, "No Such Role")
	misspelt := fmt.Sprintf(`{"connections":{"f":{"source":%q,"iam":{"kind":"azure","roles":["No Such Role"]}}}}`, s.id(caches, "files"))
	s.wantFailure(s.containerProperties(misspelt), arm.CodeGrantFailed, "No Such Role")
	if left := s.azure.Leftovers(); len(left) > 0 {
		t.Fatalf("refusals have created %v", left)
	}
	s.azure.Fail(armtest.Fault{
		Type: granttest.Assignments, Method: http.MethodPut, Status: http.StatusBadRequest,
		Code: "RoleAssignmentLimitExceeded", Message: "No more.",
	})
	s.wantFailure(s.connected(granttest.Other), arm.CodeGrantFailed, "No more")
	s.wantNoDeployment()
	s.azure.Heal()

	id := identity.StatusOf(s.put(s.web, s.connected(granttest.Other))).Identity
	if id == nil || len(id.Grants) != 2 || !s.azure.HasRole(id.ClientID, granttest.Stated, granttest.Account("files")) ||
		!s.azure.HasRole(id.ClientID, granttest.Other, s.azure.Vault) {
		t.Fatalf("identity = %+v, and Azure has %v; want both roles", id, s.azure.Leftovers())
	}
	credential := s.azure.Resource(id.ID + "/federatedIdentityCredentials/kubernetes")
	if core.StringAt(credential, "properties", "subject") != "system:serviceaccount:"+s.ns+":web" ||
		core.StringAt(credential, "properties", "issuer") != granttest.Issuer {
		t.Errorf("federated credential = %v, want the container's ServiceAccount and the environment's issuer", credential)
	}
	account, err := s.kube.CoreV1().ServiceAccounts(s.ns).Get(t.Context(), "web", metav1.GetOptions{})
	if pod := s.deployment("web").Spec.Template; err != nil || account.Annotations[identity.AzureClientID] != id.ClientID ||
		pod.Labels[identity.AzureLabel] != "true" || pod.Spec.ServiceAccountName != "web" {
		t.Errorf("got %v, %v and the pod %v; want both bound to %s", account, err, pod.ObjectMeta, id.ClientID)
	}
	s.azure.ForgetCalls()
	if s.put(s.web, s.connected(granttest.Other)); len(s.azure.Writes()) > 0 {
		t.Errorf("an unchanged container has sent %v", s.azure.Writes())
	}

	// The container's last write fails and no longer names the vault, and the Owner still withdraws that role.
	s.wantFailure(s.containerProperties(misspelt), arm.CodeGrantFailed, "No Such Role")
	s.allow(granttest.Stated, "No Such Role")
	wait.Until(t, "the withdrawn role is gone", func() bool { return len(identity.StatusOf(s.get(s.web)).Identity.Grants) == 1 })
	if s.azure.HasRole(id.ClientID, granttest.Other, s.azure.Vault) ||
		!s.azure.HasRole(id.ClientID, granttest.Stated, granttest.Account("files")) {
		t.Errorf("Azure has %v, want only the role that is still allowed", s.azure.Leftovers())
	}

	declined := fmt.Sprintf(`{"connections":{"files":{"source":%q,"iam":{"kind":"none"}}}}`, s.id(caches, "files"))
	if id := identity.StatusOf(s.put(s.web, s.containerProperties(declined))).Identity; id != nil || len(s.azure.Leftovers()) > 0 {
		t.Errorf("got the identity %v and %v in Azure, want nothing after the last role", id, s.azure.Leftovers())
	}
}

func TestContainerShowsItsManagedIdentityAndCanBeWrittenBack(t *testing.T) {
	s := newGrantFixture(t, granttest.Stated)
	read := s.put(s.web, s.connected(""))
	id := identity.StatusOf(read).Identity.ID
	if core.StringAt(read.Properties, "identity", "resource") != id ||
		core.StringAt(read.Properties, "identity", "kind") != identity.KindAzure {
		t.Fatalf("properties.identity = %v, want the managed identity %s", read.Properties["identity"], id)
	}
	other := maps.Clone(read.Properties)
	other["identity"] = map[string]any{"kind": identity.KindAzure, "resource": id + "-other"}
	if err := s.tryPut(s.web, other); err == nil || !strings.Contains(err.Error(), "identity.resource") {
		t.Errorf("got %v, want the refusal of another identity", err)
	}
	// What was only read asks for no identity, so that goes with the last role.
	delete(read.Properties, "connections")
	if got := s.put(s.web, read.Properties).Properties["identity"]; got != nil || len(s.azure.Leftovers()) > 0 {
		t.Errorf("got the identity %v and %v in Azure, want nothing", got, s.azure.Leftovers())
	}
}

func TestWhatIfShowsTheChangesOfGrants(t *testing.T) {
	s := newGrantFixture(t, granttest.Stated, granttest.Other)
	preview := func(role string) string {
		t.Helper()
		body, _ := json.Marshal(map[string]any{"properties": map[string]any{"mode": "Incremental", "template": map[string]any{
			"contentVersion": "1.0.0.0", "resources": []any{
				map[string]any{"type": containers, "apiVersion": version, "name": "web", "location": "global", "properties": s.connected(role)},
			},
		}}})
		s.azure.ForgetCalls()
		changes, err := s.api.Preview(t.Context(), s.id("Microsoft.Resources/deployments", "d"), body)
		if err != nil || len(changes) != 1 || len(s.azure.Writes()) > 0 {
			t.Fatalf("got %v, %v and the writes %v; want one change and none", changes, err, s.azure.Writes())
		}
		effects, _ := json.Marshal(changes[0].Effects)
		return string(effects)
	}
	if got := preview(""); !strings.Contains(got, "userAssignedIdentities") || !strings.Contains(got, granttest.Stated) {
		t.Errorf("a new container has the effects %s, want its identity and its role", got)
	}
	s.put(s.web, s.connected(granttest.Other))
	if got := preview(""); !strings.Contains(got, granttest.Other) || !strings.Contains(got, `"Delete"`) || strings.Contains(got, "Unknown") {
		t.Errorf("a removed connection has the effects %s, want the deletion of its role", got)
	}
	if got := preview("Owner"); !strings.Contains(got, "--allow-role") {
		t.Errorf("a refused role has the effects %s, want the refusal", got)
	}
}

// The server stops after Azure has carried out a write, and before it learns of that.
func TestKilledGrantLeavesNothingBehind(t *testing.T) {
	for _, kind := range []string{"/userAssignedIdentities/", "/federatedIdentityCredentials/", "/roleAssignments/"} {
		t.Run(strings.Trim(kind, "/"), func(t *testing.T) {
			s := newGrantFixture(t, granttest.Stated)
			written, killed := make(chan struct{}), make(chan struct{})
			var once sync.Once
			s.azure.After(func(c armtest.Call) {
				if c.Method == http.MethodPut && strings.Contains(c.Path, kind) {
					once.Do(func() { close(written); <-killed })
				}
			})
			if _, err := s.api.Put(t.Context(), s.web, version, arm.Put{Resource: arm.Resource{Properties: s.connected("")}}); err != nil {
				t.Fatal(err)
			}
			<-written
			s.Plane.Stop()
			close(killed)
			s.wantNoDeployment()
			s.Plane.Start()
			wait.Until(t, "the operation has ended", func() bool { return client.State(s.get(s.web)).Terminal() })
			if r := s.get(s.web); client.State(r) != core.StateSucceeded || len(s.azure.Leftovers()) != 3 {
				t.Fatalf("got %v and %v in Azure, want one identity, credential and role", r.Properties, s.azure.Leftovers())
			}
			if s.remove(s.web); len(s.azure.Leftovers()) > 0 {
				t.Errorf("the deletion has left %v", s.azure.Leftovers())
			}
		})
	}
}
