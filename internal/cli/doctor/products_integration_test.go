//go:build integration

package doctor

import (
	"slices"
	"testing"

	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestDatabasesAreCheckedAsTheRowOfTheirDeclaredProductSays(t *testing.T) {
	before := product.All
	product.All = append(slices.Clone(before), product.Product{Name: "acmedb"}, product.Product{Name: "acmecache", Cache: true})
	t.Cleanup(func() { product.All = before })

	c := clustertest.Start(t)
	for declared, want := range map[string]int{"acmedb": 2, "acmecache": 0} {
		f := fixture{T: t, cluster: c, Options: Options{Namespace: c.Namespace(t, declared)}}
		f.kubectl("apply -f -", `{"apiVersion": "v1", "kind": "ConfigMap", "data": {"server": "db"}, "metadata": {"name": "db-backup",
			"labels": {"app.kubernetes.io/managed-by": "radial", "radapp.io/product": "`+declared+`"}}}`,
			`{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {"selector": {"matchLabels": {"a": "b"}},
			"template": {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "db", "image": "db"}]}}}}`)

		e := &examination{Options: f.Options, kube: kubernetes.NewForConfigOrDie(c.Config)}
		f.must(e.checkDatabases(t.Context()))
		if len(e.report.Findings) != want {
			t.Errorf("%s without a volume and backups has the findings %v, want %d", declared, e.report.Findings, want)
		}
	}
}
