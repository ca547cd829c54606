package show

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

func deployment(name, image string, earlier ...string) arm.MemberHealth {
	return arm.MemberHealth{
		ID: core.GroupID("shop").Resource("Applications.Core/containers", name).String(), Name: name, Layer: arm.LayerWorkload,
		Owner: "Deployment/" + name, Health: arm.HealthReady, Image: &arm.ContainerImage{Image: image, Earlier: earlier},
	}
}

func TestApplicationIsSummedUpByItsAddressesVersionsAndDatabases(t *testing.T) {
	web, api := deployment("web", "registry.example:5000/web:1.1", "registry.example:5000/web:1.0"), deployment("api", "api:2")
	site := []arm.EntryPoint{{Kind: "Ingress", Name: "site", Addresses: []string{"https://shop.example"}}}
	job, stopped := deployment("migrate", "postgres:16"), deployment("cache", "redis:7")
	job.Owner, stopped.Stopped = "Job/migrate", true

	for name, c := range map[string]struct {
		members   []arm.MemberHealth
		databases []memberDatabase
		addresses addresses
		want      string
	}{
		"one version": {
			members: []arm.MemberHealth{api, deployment("worker", "worker:2"), job},
			want:    "Address: none: no Ingress, route or load balancer leads to it Version: 2 Databases: none is known",
		},
		"a rollout behind a shared host": {
			members:   []arm.MemberHealth{api, web},
			addresses: addresses{EntryPoints: map[string][]arm.EntryPoint{web.ID: site, api.ID: site}},
			want:      "Address: https://shop.example (Ingress site, to api, web) Version: 2 (api) 1.0 -> 1.1 (web) Databases: none is known",
		},
		"many versions": {
			members: []arm.MemberHealth{
				deployment("a", "a"), deployment("b", "b@sha256:1234567890"), deployment("c", "c:3"), deployment("d", "d:4"), web,
			},
			addresses: addresses{EntryPoints: map[string][]arm.EntryPoint{web.ID: {{Kind: "Service", Name: "public"}}}},
			want: "Address: not known (Service public, to web) Version: 1.0 -> 1.1 (web) latest (a) @1234567 (b) and 2 more; see -o wide " +
				"Databases: none is known",
		},
		"adopted databases with and without a Recipe": {
			members:   []arm.MemberHealth{api, stopped, deployment("pg", "postgres:17")},
			databases: []memberDatabase{{ID: "db", Name: "db", Product: "PostgreSQL", Version: "17", Bytes: 8 << 30, Health: "Ready"}},
			addresses: addresses{UnreadEntryPoints: []string{"Radial may not."}},
			want: "Address: unknown; see below Version: 2 Databases: db: PostgreSQL 17, 8Gi, Ready " +
				"cache: Redis 7, Ready (stopped: it is scaled to zero)",
		},
		"no Gateway API": {
			addresses: addresses{WithoutGatewayAPI: true},
			want:      "Address: none: no Ingress or load balancer leads to it, and the Gateway API is not installed Databases: none is known",
		},
	} {
		s := summary{HealthReport: arm.HealthReport{Members: c.members}, Databases: c.databases, addresses: c.addresses, isOverview: true}
		s.servers = map[string]string{"db": deployment("pg", "").ID}
		s.addDatabaseWorkloads()
		if got := strings.Join(strings.Fields(ui.Fields(s.overviewFields()...)), " "); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}

func TestRevisionIsDescribedInOneLine(t *testing.T) {
	for want, r := range map[string]arm.Revision{
		"image web:1 -> web:2; container proxy added; args": {
			Number: 2, Previous: 1, Fields: []string{"args"},
			Images: []arm.ImageChange{{Container: "web", Before: "r.example/web:1", After: "r.example/web:2"}, {Container: "proxy", After: "p"}},
		},
		"since 1: variables added: A, B; variables removed: C": {
			Number: 3, Previous: 1,
			Variables: []arm.VariableChange{{Name: "A", Change: "added"}, {Name: "B", Change: "added"}, {Name: "C", Change: "removed"}},
		},
		"2 variables that you may not see": {Number: 2, Previous: 1, OmittedVariables: 2},
	} {
		if got := changesText(r); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestVersionLeavesOutTheNameOfItsWorkload(t *testing.T) {
	image := &arm.ContainerImage{Image: "registry.invalid/demo:3.0.0-cart", Earlier: []string{"registry.invalid/demo:2.2.0-cart"}}
	for workload, want := range map[string]string{"cart": "2.2.0 -> 3.0.0", "web": "2.2.0-cart -> 3.0.0-cart"} {
		if got := versionOf(image, workload); got != want {
			t.Errorf("got the version %q for %s, want %q", got, workload, want)
		}
	}
}

func TestAdoptedDatabaseHasFailedWithItsServer(t *testing.T) {
	s := summary{
		HealthReport: arm.HealthReport{Health: arm.HealthDegraded, Reason: "It uses Deployment db, which has failed"},
		server:       arm.HealthReport{Health: arm.HealthFailed, Reason: "container db cannot start"},
	}
	if got := s.text(false); strings.Contains(got, arm.HealthDegraded) || !strings.Contains(got, s.server.Reason) {
		t.Errorf("got %q, want the health and the reason of the server", got)
	}
}
