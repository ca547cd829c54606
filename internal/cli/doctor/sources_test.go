package doctor

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	armdriver "github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

func TestRegistryThatRefusesTheServerIsReportedOnce(t *testing.T) {
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	defer registry.Close()
	host := registry.Listener.Addr().String()

	plane := servertest.StartWith(t, func(o *server.Options) {
		driver := armdriver.New(armdriver.Options{Fetcher: oci.New(oci.Options{})})
		o.Recipes = recipe.NewEngine(authority.Unconfined, recipe.Options{Drivers: map[string]recipe.Driver{"template": driver}})
	})
	plane.Put(servertest.EnvironmentID("staging"), "2023-10-01-preview", fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes"},
		"recipes":{"Applications.Core/extenders":{
			"a":{"templateKind":"template","templatePath":"%[1]s/a:1","plainHttp":true},
			"b":{"templateKind":"template","templatePath":"%[1]s/b:1","plainHttp":true},
			"readable":{"templateKind":"template","templatePath":"builtin:gateways"}}}}}`, host))

	for namespace, severity := range map[string]Severity{"": Error, "shop": Warning} {
		e := &examination{Options: Options{Namespace: namespace}, api: client.New(plane.URL, client.Options{})}
		if err := e.checkEnvironments(t.Context()); err != nil {
			t.Fatal(err)
		}
		e.checkSources(t.Context())

		if len(e.report.Findings) != 1 {
			t.Fatalf("got %+v, want one finding", e.report)
		}
		want := "and 1 more from that host: the registry " + host + " denied"
		if f := e.report.Findings[0]; f.Reason != "RecipeUnreadable" || f.Severity != severity || !strings.Contains(f.Cause, want) {
			t.Errorf("got %+v, want a finding of severity %s with %q", f, severity, want)
		}
	}
}
