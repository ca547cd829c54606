package cloudnativepg

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
)

func parse(t *testing.T, text string) (u unstructured.Unstructured) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(text), &u.Object); err != nil {
		t.Fatal(err)
	}
	return u
}

func TestAChangeIsAppliedWhenThePartsShowIt(t *testing.T) {
	const applied = `{spec: {instances: 2, imageName: "pg:17.1", env: [{name: A, value: one}], resources: {requests: {memory: 1024Mi}},
		storage: {size: 2Gi}}, status: {readyInstances: 2, secretsResourceVersion: {applicationSecretVersion: "7"}}}`
	pod := parse(t, `{metadata: {name: pg-1, annotations: {cnpg.io/podSpec: '{"containers": [{"name": "postgres", "image": "pg:17.1",
		"env": [{"name": "A", "value": "one"}], "resources": {"requests": {"memory": "1Gi"}}}]}'}}}`)
	claim := parse(t, `{metadata: {name: pg-1, labels: {cnpg.io/pvcRole: PG_DATA}}, status: {capacity: {storage: 2Gi}}}`)
	secret := parse(t, `{metadata: {name: login, resourceVersion: "7", labels: {cnpg.io/reload: ""}}}`)
	pods, claims := []unstructured.Unstructured{pod}, []unstructured.Unstructured{claim}

	for _, c := range []struct{ from, to, want string }{
		{"", "", ""},
		{"instances: 2", "instances: 1", "ready instances"},
		{"17.1", "17.2", "pod pg-1"},
		{"one", "two", "pod pg-1"},
		{"1024Mi", "512Mi", "pod pg-1"},
		{"2Gi", "3Gi", "PVC pg-1"},
		{"2Gi", "1Gi", ""},
		{"2Gi", "3Gi, resizeInUseVolumes: false", ""},
		{`"7"`, `"6"`, "Secret login"},
	} {
		got, err := Cluster(parse(t, strings.Replace(applied, c.from, c.to, 1)).Object).Unapplied(pods, claims, &secret)
		if err != nil || !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("with %q: got %q and %v, want %q", c.to, got, err, c.want)
		}
	}
}

func TestOnlyAClusterWithASourceStartsWithData(t *testing.T) {
	type fields = map[string]any
	for _, c := range []struct {
		bootstrap fields
		want      bool
	}{
		{nil, false},
		{fields{"initdb": fields{"database": "app"}}, false},
		{fields{"initdb": fields{"import": fields{"type": "microservice"}}}, true},
		{fields{"recovery": fields{"source": "old"}}, true},
		{fields{"pg_basebackup": fields{"source": "old"}}, true},
	} {
		if got := (Cluster{"spec": fields{"bootstrap": c.bootstrap}}).StartsWithData(); got != c.want {
			t.Errorf("%v: got %t, want %t", c.bootstrap, got, c.want)
		}
	}
}
