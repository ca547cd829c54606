//go:build integration && slow

package setup

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// An API server delays the first objects of a new CRD. It delays none after it has accepted one.
func TestWaitUntilUsableTakesTheDelayOfTheFirstRecipe(t *testing.T) {
	config := rest.CopyConfig(clustertest.Start(t).Config)
	if _, err := Install(t.Context(), config, installation.Files); err != nil {
		t.Fatal(err)
	}
	recipes := &recipeCounter{}
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { recipes.next = next; return recipes })
	if err := WaitUntilUsable(t.Context(), config); err != nil {
		t.Fatal(err)
	}
	if n := recipes.accepted.Load(); n != 1 {
		t.Errorf("the API server has accepted %d Recipes in a dry run, want 1", n)
	}
}

// recipeCounter counts the Recipes that the API server accepts in a dry run.
type recipeCounter struct {
	next     http.RoundTripper
	accepted atomic.Int64
}

func (c *recipeCounter) RoundTrip(r *http.Request) (*http.Response, error) {
	res, err := c.next.RoundTrip(r)
	if err == nil && res.StatusCode == http.StatusCreated && strings.HasSuffix(r.URL.Path, "/recipes") && r.URL.Query().Has("dryRun") {
		c.accepted.Add(1)
	}
	return res, err
}
