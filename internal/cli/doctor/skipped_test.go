package doctor

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

// serveOnlyRecipes returns a cluster that has one Recipe of a database, and forbids every other read.
func serveOnlyRecipes(t *testing.T) *rest.Config {
	cluster := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch path.Base(r.URL.Path) {
		case "version":
			fmt.Fprint(w, `{"gitVersion": "v1.36.0"}`)
		case "recipes":
			fmt.Fprintf(w, `{"apiVersion": "radapp.io/v1", "kind": "RecipeList", "items": [{"metadata": {"namespace": "shop", "name": "db"},
				"status": {"resource": %q, "conditions": [{"type": "Ready", "status": "True"}]}}]}`, core.GroupID("default").Resource(redis, "db"))
		default:
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	t.Cleanup(cluster.Close)
	return &rest.Config{Host: cluster.URL}
}

func TestEachCheckThatCannotReadIsNamed(t *testing.T) {
	plane, cluster := servertest.Start(t), serveOnlyRecipes(t)
	plane.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		switch path.Base(r.URL.Path) {
		case "pause", "findings", "deploymentStacks", "database":
			w.WriteHeader(http.StatusForbidden)
		case "deletedResources":
			fmt.Fprint(w, `{"value": [], "unreachable": ["edge"]}`)
		case "effectiveRecipes":
			fmt.Fprintf(w, `{"value": [{"packs": [{"code": %q}]}]}`, core.CodeForbidden)
		default:
			return false
		}
		return true
	})

	report, err := Run(t.Context(), Options{
		Cluster:   func() (*rest.Config, error) { return cluster, nil },
		Server:    func() (*client.Client, error) { return client.New(plane.URL, client.Options{}), nil },
		Namespace: "shop",
	})
	if err != nil {
		t.Fatal(err)
	}

	for _, check := range []string{
		"PVCs", "PodDisruptionBudgets", "start scripts", "bucket of the store", "layout of the installation", "teams", "disks of databases",
		"pause", "findings of the server", "stacks and services", sourcesCheck,
	} {
		if !slices.Contains(report.Skipped, Skipped{Check: check, Cause: forbidden}) {
			t.Errorf("the check %q is not named as forbidden", check)
		}
	}
	if !slices.Contains(report.Skipped, Skipped{Check: "expiring data", Cause: "cluster edge does not answer"}) {
		t.Error("the cluster that does not answer is not named")
	}
	if got := strings.Count(report.Text(), forbidden); got != 1 {
		t.Errorf("the missing permissions take %d lines, want 1:\n%s", got, report.Text())
	}
}

func TestAReportWithASkippedCheckDoesNotClaimThatThereAreNoProblems(t *testing.T) {
	text := Report{Skipped: []Skipped{{Check: "PVCs", Cause: forbidden}}}.Text()
	if strings.Contains(strings.ToLower(text), "no problems") || !strings.Contains(text, "1 check could not run") {
		t.Errorf("got %q, want it to say that the result is incomplete", text)
	}
}
