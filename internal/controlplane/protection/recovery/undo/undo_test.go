package undo

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestTheDeletionOfACustomResourceCannotBeUndone(t *testing.T) {
	for name, want := range map[string]bool{
		"Cluster.postgresql.cnpg.io": true, "postgresql.acid.zalan.do": true,
		"ServiceMonitor.monitoring.coreos.com": false, "Lease.coordination.k8s.io": false, "Job.batch": false, "Secret": false,
	} {
		kind, group, _ := strings.Cut(name, ".")
		if got := OfObject(core.KubernetesID("local", "shop", group, kind, "db"), ""); (got != nil) != want {
			t.Errorf("%s: got %+v, want a notice: %t", name, got, want)
		}
	}
}
