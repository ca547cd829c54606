package descriptor_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/services/descriptor"
)

const fullDescriptor = `
name: reports
service:
  image: registry.example/reports:1.4
  env:
    - {name: LOG_LEVEL, value: info}
    - {name: EMPTY, value: ""}
    - {name: STRIPE_KEY, secretKeyRef: {name: stripe, key: API_KEY}}
  labels: {team: billing}
  annotations: {example.com/note: "a note"}
  http: true
  port: 9000
  database: none
  provisionObjectStorage: true
  exposeObjectStorage: true
  objectStorageOrigins: ["https://app.example", "*"]
  objectStorageVersioning: true
  objectStorageSoftDeleteDays: 7
  objectStorageVersionAgeDays: 30
  resources: {cpu: 500m, memory: 256Mi, autoscaling: {minInstances: 2, maxInstances: 4}}
`

func ref[T any](v T) *T { return &v }

func TestParseReadsEveryField(t *testing.T) {
	want := arm.ServiceDescriptor{Name: "reports", Service: arm.ServiceSpec{
		Image: "registry.example/reports:1.4",
		Env: []arm.EnvVar{{Name: "LOG_LEVEL", Value: "info"}, {Name: "EMPTY"},
			{Name: "STRIPE_KEY", SecretKeyRef: &arm.SecretKeyRef{Name: "stripe", Key: "API_KEY"}}},
		Labels: map[string]string{"team": "billing"}, Annotations: map[string]string{"example.com/note": "a note"},
		HTTP: true, Port: ref(int32(9000)), Database: "none", ProvisionObjectStorage: true, ExposeObjectStorage: true,
		ObjectStorageOrigins: []string{"https://app.example", "*"}, ObjectStorageVersioning: true, ObjectStorageSoftDeleteDays: 7,
		ObjectStorageVersionAgeDays: ref(int64(30)),
		Resources: &arm.ServiceResources{
			CPU: "500m", Memory: "256Mi", Autoscaling: &arm.Autoscaling{MinInstances: ref(int32(2)), MaxInstances: ref(int32(4))},
		},
	}}
	got, err := descriptor.Parse([]byte(fullDescriptor))
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Error(d)
	}
	// The service round-trips through resource properties.
	props, err := descriptor.Properties(got.Service)
	if err != nil {
		t.Fatal(err)
	}
	props["paused"] = true
	back, err := descriptor.FromProperties(props, "paused")
	if d := cmp.Diff(want.Service, back); err != nil || d != "" {
		t.Errorf("FromProperties: error %v, service (-want +got):\n%s", err, d)
	}
	if got, err := descriptor.Parse([]byte(`{"name":"a","service":{"image":"x"}}`)); err != nil || got.Service.Image != "x" {
		t.Errorf("Parse(JSON) = %+v, %v; want image x", got, err)
	}
}

func assertRejected(t *testing.T, text string, want ...string) {
	t.Helper()
	_, err := descriptor.Parse([]byte(text))
	var e *core.Error
	if !errors.As(err, &e) || e.Code != core.CodeInvalidContent {
		t.Errorf("Parse(%q) = %v, want InvalidRequestContent", text, err)
		return
	}
	for _, w := range want {
		if !strings.Contains(e.Message, w) {
			t.Errorf("error = %q, want it to contain %q", e.Message, w)
		}
	}
}

func TestParseRejectsInvalidDescriptors(t *testing.T) {
	for _, c := range []struct {
		text string
		want []string
	}{
		{"", []string{"it is empty"}},
		{"--- \n...\n", []string{"it is empty"}},
		{"a: [", []string{"cannot be read"}},
		{"name: a\nname: b\nservice: {image: x}", []string{"cannot be read", "name"}},
		{"name: a\nservice: {image: x}\n---\nname: b\nservice: {image: x}", []string{"more than one document"}},
		{"[]", []string{"must be an object"}},
		{"{}", []string{"name: is required", "service: is required"}},
		{"name: A.b\nservice: {}", []string{`"A.b"`, "service.image: is required"}},
		{"name: a\nservice: {image: x, prot: 80}", []string{"service.prot: unknown field; did you mean port?"}},
		{"name: a\nservice: {image: x, http: yes please, port: 0, env: {}}", []string{
			"service.http: must be true or false", "service.port: must be a whole number from 1 to 65535", "service.env: must be a list",
		}},
		{"name: a\nservice: {image: 'x y'}", []string{"service.image: is not a valid image reference"}},
		{"name: a\nservice: {image: x, env: [{name: NUM, value: 1}]}", []string{"service.env[0].value: must be a string (write it in quotes)"}},
		{"name: a\nservice: {image: x, env: [{name: TWICE, value: v}, {name: TWICE, value: v}]}",
			[]string{"service.env[1].name: env var 'TWICE' is declared twice"}},
		{"name: a\nservice: {image: x, env: [{value: v}, {name: 1A}, 7]}", []string{
			"service.env[0].name: is required", "service.env[1].name: is not a valid variable name", "service.env[2]: must be an object",
		}},
		{"name: a\nservice: {image: x, env: [{name: BOTH, value: v, secretKeyRef: {name: s, key: k}}]}", []string{"set only one of them"}},
		{"name: a\nservice: {image: x, env: [{name: REF, secretKeyRef: {name: s}}]}", []string{"service.env[0].secretKeyRef.key: is required"}},
		{"name: a\nservice: {image: x, objectStorageOrigins: [ftp://x], exposeObjectStorage: true}",
			[]string{"service.objectStorageOrigins[0]", "service.exposeObjectStorage: requires provisionObjectStorage"}},
		{"name: a\nservice: {image: x, resources: {cpu: lots, memory: 1, autoscaling: {minInstances: 3, maxInstances: 2}}}",
			[]string{"resources.cpu", "resources.memory: must be a string", "maxInstances (2) is less than minInstances (3)"}},
		{"name: a\nservice: {image: x, labels: {ankka.thinkmorestupidless.com/project: other, 'a b': c}}",
			[]string{"set by the platform", "is not a valid label or annotation key"}},
		{"name: a\nservice: {image: x, account: other}", []string{"service.account: unknown field"}},
	} {
		assertRejected(t, c.text, c.want...)
	}
	if _, err := descriptor.Parse([]byte(strings.Repeat("#", descriptor.MaxSize+1))); err == nil {
		t.Error("Parse accepted a document larger than MaxSize")
	}
}

func TestParseReportsAllProblemsWithoutValues(t *testing.T) {
	_, err := descriptor.Parse([]byte(`{"name":"UP","service":{"port":"x","env":[{"name":"ANKKA_CLOUD_PROVIDER",
		"value":"s3cr3t"},{"name":"A","secretKeyRef":{"name":"b-storage","key":"k"}}]}}`))
	var e *core.Error
	if !errors.As(err, &e) || len(e.Details) != 5 {
		t.Fatalf("Parse() = %v, want five details", err)
	}
	if strings.Contains(e.Message, "s3cr3t") {
		t.Errorf("the error quotes a value: %s", e.Message)
	}
}

func TestParseRejectsReservedVariables(t *testing.T) {
	for _, name := range []string{
		"ANKKA_CLOUD_PROVIDER", "ANKKA_CLOUD_ACCOUNT", "ANKKA_CLOUD_LOCATION", "ANKKA_CLOUD_KMS_KEY",
		"ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND", "ANKKA_CLOUD_ROTATION_GRACE",
	} {
		for how, rest := range map[string]string{
			"value": `"value":"x"`, "empty value": `"value":""`, "secretKeyRef": `"secretKeyRef":{"name":"s","key":"k"}`,
		} {
			t.Run(name+" by "+how, func(t *testing.T) {
				assertRejected(t, fmt.Sprintf(`{"name":"a","service":{"image":"x","env":[{"name":%q,%s}]}}`, name, rest),
					"env var '"+name+"' is set by the platform and cannot be declared")
			})
		}
	}
}

func TestParseRejectsReservedSecrets(t *testing.T) {
	for _, name := range []string{"reports-cloud-storage", "x-storage", "stripe-cloud-secret"} {
		assertRejected(t, fmt.Sprintf(`{"name":"a","service":{"image":"x","env":[{"name":"N","secretKeyRef":{"name":%q,"key":"k"}}]}}`, name),
			"service.env[0].secretKeyRef.name: secret '"+name+"' is reserved for the platform")
	}
}

func TestOwnStoreConflictsWithProvisionedStorage(t *testing.T) {
	const own = `{"name":"a","service":{"image":"x","env":[{"name":"ANKKA_S3_BUCKET","value":"custom"}]%s}}`
	if _, err := descriptor.Parse(fmt.Appendf(nil, own, "")); err != nil {
		t.Errorf("Parse rejected a service with its own store: %v", err)
	}
	assertRejected(t, fmt.Sprintf(own, `,"provisionObjectStorage":true`), "configures the service's own object store")
}

func TestSplitSkipsEmptyDocuments(t *testing.T) {
	docs, err := descriptor.Split([]byte("# two\nname: a\nservice: {image: x}\n---\n---\nname: b\nservice: {image: z}\n"))
	if err != nil || len(docs) != 2 {
		t.Fatalf("Split() = %d documents, %v; want 2", len(docs), err)
	}
	for i, want := range []string{"a", "b"} {
		if d, err := descriptor.Parse(docs[i]); err != nil || d.Name != want {
			t.Errorf("Parse() = %+v, %v; want the documents in order", d, err)
		}
	}
	for _, bad := range []string{"", "---\n", "a: ["} {
		if _, err := descriptor.Split([]byte(bad)); err == nil {
			t.Errorf("Split(%q) succeeded, want an error", bad)
		}
	}
}

// FuzzParse checks that Parse fails only with InvalidRequestContent, and that every valid service round-trips
// through resource properties.
func FuzzParse(f *testing.F) {
	f.Add([]byte(fullDescriptor))
	f.Add([]byte(`{"name":"a","service":{"image":"x","env":[null]}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		d, err := descriptor.Parse(text)
		if err != nil {
			if !core.IsCode(err, core.CodeInvalidContent) {
				t.Fatal(err)
			}
			return
		}
		props, err := descriptor.Properties(d.Service)
		if err != nil {
			t.Fatal(err)
		}
		back, err := descriptor.FromProperties(props)
		if err != nil {
			t.Fatalf("FromProperties: %v\n%+v", err, props)
		}
		diff := cmp.Diff(d.Service, back,
			cmp.Comparer(func(a, b map[string]string) bool { return len(a) == 0 && len(b) == 0 || cmp.Equal(a, b) }))
		if diff != "" {
			t.Fatal(diff)
		}
	})
}

func TestOnlyADocumentWithAServiceIsADescriptor(t *testing.T) {
	for text, want := range map[string]bool{
		"name: a\nservice: {image: a}\n---\nname: b": true,
		`{"name": "a", "service": {"imgae": "a"}}`:   true,
		"kind: Thing\nservice: {}":                   false,
		`{"resources": [], "service": {}}`:           false,
		"{{ .Values }}":                              false,
	} {
		if got := descriptor.IsDescriptor([]byte(text)); got != want {
			t.Errorf("%q: got %t, want %t", text, got, want)
		}
	}
}
