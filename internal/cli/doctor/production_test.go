package doctor

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestEachPolicyOfAnEnvironmentHasItsFinding(t *testing.T) {
	for want, tc := range map[string]struct {
		change map[string]any
		path   string
	}{
		"":                {nil, "registry.test/a:1@sha256:00"},
		"RecipeUnpinned":  {nil, "registry.test/a:1"},
		"OpenEnvironment": {map[string]any{"allowedNamespaces": []any{"*"}}, "builtin:gateways"},
		"NoApproval":      {map[string]any{"approval": "None"}, "builtin:gateways"},
		"KeepDataOff":     {map[string]any{"recovery": nil}, "builtin:gateways"},
		"RecoveryOff":     {map[string]any{"recovery": map[string]any{"keepData": true, "window": "off"}}, "builtin:gateways"},
	} {
		properties := map[string]any{"approval": "Destructive", "recovery": map[string]any{"keepData": true}}
		maps.Copy(properties, tc.change)
		e := &examination{}
		e.checkPolicies(arm.Resource{Properties: properties}, []arm.EffectiveRecipe{{TemplatePath: tc.path}})

		var got []string
		for _, f := range e.report.Findings {
			got = append(got, f.Reason)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("got %v, want %q", got, want)
		}
	}
}

func TestBucketsAreComparedWithoutTheirPrefixes(t *testing.T) {
	for address, same := range map[string]bool{
		"https://S3.test:443/store/team": true, "https://s3.test/store": true,
		"https://s3.test/store2/radial": false, "https://other.test/store/radial": false, "": false,
	} {
		if got := bucketOf(address) == bucketOf("https://s3.test/store/radial"); got != same {
			t.Errorf("%q is the store's bucket: %t, want %t", address, got, same)
		}
	}
}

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
