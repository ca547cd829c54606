//go:build integration

package deployment_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/controlplane/request/tenant"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/internal/store"
)

// unboundClaims returns a template of volume claims that never become ready.
func (p *plane) unboundClaims(name string, n int) string {
	return fmt.Sprintf(`{%s,%s,"resources":{"claims":{"import":"k8s","type":"core/PersistentVolumeClaim@v1",
		"copy":{"name":"claims","count":%d},
	 "properties":{"metadata":{"name":"[format('%s-{0}', copyIndex())]"},
	  "spec":{"storageClassName":"","accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Mi"}}}}}}}`, head, p.k8s(), n, name)
}

func TestWaitingOperationsDoNotOccupyWorkers(t *testing.T) {
	t.Parallel()
	p := newPlane(t, func(p *plane) {
		driver := arm.New(arm.Options{Fetcher: oci.New(oci.Options{AllowFiles: true}), Resolver: p.resolver, Now: time.Now})
		p.workers, p.engine = 1, recipe.NewEngine(authority.Unconfined, recipe.Options{
			Drivers:   map[string]recipe.Driver{"template": driver},
			Canonical: func(t string) (string, bool) { return t, true },
			Load: func(ctx context.Context, id core.ID) (core.Resource, error) {
				r, _, err := p.db.Get(ctx, id)
				return r, err
			},
		})
	})
	env := group + "/providers/Applications.Core/environments/default"
	p.must(200, "PUT", env+ucp, `{"properties":{"compute":{"kind":"kubernetes","namespace":"`+p.namespace+`"},"recipes":{
	 "Applications.Core/extenders":{"default":{"templateKind":"template","templatePath":"file://`+
		p.file("r.json", p.unboundClaims("recipe", 1))+`"}}}}}`)
	setFinalizers := func(list string) {
		patch := []byte(`{"metadata":{"finalizers":` + list + `}}`)
		_, err := p.client.CoreV1().ConfigMaps(p.namespace).Patch(t.Context(), "held", types.MergePatchType, patch, metav1.PatchOptions{})
		if err != nil {
			t.Fatal(err)
		}
	}
	p.apply("deleted", stackBody(p.configMapTemplate("", "held"), ""), "succeeded")
	setFinalizers(`["example.com/hold"]`)

	deletion := p.must(202, "DELETE", stacks+"/deleted"+version, "")
	p.must(201, "PUT", group+"/providers/Applications.Core/extenders/waits"+ucp, `{"properties":{"environment":"`+env+`"}}`)
	p.must(201, "PUT", stacks+"/waits"+version, stackBody(p.unboundClaims("stack", 1), ""))
	p.begin("waits", body(p.unboundClaims("deployment", 40))) // This is more than a run applies in parallel.
	p.deploy("last", body(p.configMapTemplate("", "last")), core.StateSucceeded)

	live, err := p.db.Operations(t.Context(), store.OperationQuery{Live: true})
	if err != nil || len(live.Operations) != 4 {
		t.Fatalf("want four waiting operations, got %+v (%v)\n%s", live.Operations, err, p.log)
	}
	for _, op := range live.Operations {
		if op.Attempts != 1 || op.Tenant != tenant.Anonymous {
			t.Errorf("%s has %d attempts and tenant %q, want 1 and the anonymous tenant", op.ResourceID, op.Attempts, op.Tenant)
		}
	}
	setFinalizers("null")
	if end := p.await(deletion.header.Get("Azure-AsyncOperation")); end.body["status"] != "Succeeded" {
		t.Errorf("deletion = %s, want Succeeded", end.raw)
	}
}
