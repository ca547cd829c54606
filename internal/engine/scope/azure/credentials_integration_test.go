//go:build integration

package azure_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/scope/azure"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestResourceGroupNamesMayHaveAnyLetters(t *testing.T) {
	b := newFixture(t)
	in := func(group string) string {
		parts := strings.Split(armtest.ClusterID("prod"), "/")
		parts[4] = group
		return strings.Join(parts, "/")
	}
	b.arm.AddCluster(t, in("Küche"), clustertest.Start(t).Config)
	r := b.newResolver(func(o *azure.Options) { o.Allow = []string{in("KÜCHE")} })
	if id, err := b.resolve(nil, r, b.scope(in("Küche"))).ConfigID(t.Context()); err != nil || id == "" {
		t.Errorf("got fingerprint %q and error %v, want a fingerprint", id, err)
	}
	_, err := r.Resolve(t.Context(), nil, b.scope(in("\u212aüche")), nil)
	wantError(t, err, core.CodeForbidden)
}
