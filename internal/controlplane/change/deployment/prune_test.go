//go:build integration

package deployment_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/core"
)

func TestPruneDeletesOldestDeploymentsPerGroup(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	const other = "/planes/radius/local/resourceGroups/other"
	p.must(200, "PUT", other+ucp, `{}`)
	for i := range 5 {
		p.deploy(fmt.Sprintf("d%d", 4-i), body(templateWith(app)), core.StateSucceeded)
	}
	a := p.must(201, "PUT", strings.Replace(deployments, group, other, 1)+"/only"+version, body(`{`+head+`,"resources":{}}`))
	p.await(a.header.Get("Azure-AsyncOperation"))
	gone, err := deployment.New(deployment.Options{Store: p.db}).Prune(t.Context(), 2)
	if err != nil || gone != 3 {
		t.Fatalf("Prune = %d, %v, want 3", gone, err)
	}
	for name, status := range map[string]int{"d4": 404, "d3": 404, "d2": 404, "d1": 200, "d0": 200} {
		p.must(status, "GET", deployments+"/"+name+version, "")
	}
	p.must(200, "GET", strings.Replace(deployments, group, other, 1)+"/only"+version, "")
	p.must(200, "GET", group+"/providers/Applications.Core/applications/a"+ucp, "")
	// A group that contains only deployment history can be deleted.
	p.must(409, "DELETE", group+ucp, "")
	p.must(200, "GET", deployments+"/d0"+version, "")
	p.must(200, "DELETE", other+ucp, "")
	p.must(404, "GET", other+ucp, "")
}
