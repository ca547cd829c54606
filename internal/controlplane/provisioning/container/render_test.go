package container

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/engine/applier"
)

var update = flag.Bool("update", false, "update the golden files in testdata")

var (
	group = core.GroupID("default")
	web   = group.Resource(Type, "Web")
	vault = group.Resource(typeSecretStore, "keys")
)

func newResource(id core.ID, properties string) core.Resource {
	return core.Resource{ID: id, Properties: json.RawMessage(properties)}
}

// newInput returns the input for a container with the given YAML properties. Its application and environment
// both define metadata.
func newInput(t *testing.T, properties string) renderInput {
	t.Helper()
	props := map[string]any{}
	if err := yaml.Unmarshal([]byte(properties), &props); err != nil {
		t.Fatal(err)
	}
	if _, ok := props["container"]; !ok {
		props["container"] = map[string]any{"image": "registry.example.com/web:1"}
	}
	props["application"] = group.Resource("Applications.Core/applications", "shop").String()
	// Only properties that pass the type's schema ever reach the renderer.
	tv, err := manifest.NewRegistry(manifest.Builtin()...).Lookup(Type, "2023-10-01-preview")
	if err != nil {
		t.Fatal(err)
	}
	if err := tv.Schema.Validate(props); err != nil {
		t.Fatalf("the test input does not match the schema: %v", err)
	}
	app := newResource(group.Resource("Applications.Core/applications", "shop"),
		`{"extensions":[{"kind":"kubernetesMetadata","labels":{"team":"shop","tier":"application"}}]}`)
	return renderInput{
		ID: web, Properties: props, Application: &app, Namespace: "shop", HashKey: []byte("key of the container"),
		Environment: newResource(group.Resource("Applications.Core/environments", "test"),
			`{"extensions":[{"kind":"kubernetesMetadata","labels":{"tier":"environment"},"annotations":{"example.com/stage":"test"}}]}`),
		ConnectionData: map[string]map[string]any{"redis": {"host": "cache.example", "port": 6379, "password": "hunter2", "scheme": "redis"}},
		Stores: map[string]core.Resource{vault.Key(): newResource(vault, `{"resource":"shop/keys","data":{
			"api":{"value":"sesame"},"packed":{"value":"c2VzYW1l","encoding":"base64"},"kept":{}}}`)},
	}
}

func TestBaseKeepsUnquotedText(t *testing.T) {
	rendered, err := render(newInput(t,
		`runtimes: {kubernetes: {base: "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {a: 0042, b: NO}}"}}`))
	if err != nil {
		t.Fatal(err)
	}
	if raw, _ := json.Marshal(rendered.Objects); !bytes.Contains(raw, []byte(`{"a":"0042","b":"NO"}`)) {
		t.Errorf("objects = %s, want the strings 0042 and NO unchanged", raw)
	}
}

// Run with -update to regenerate the golden files, then review the diff.
func TestRenderMatchesGoldenFiles(t *testing.T) {
	t.Parallel()
	cases, err := filepath.Glob("testdata/*.container.yaml")
	if err != nil || len(cases) < 8 {
		t.Fatalf("found %d test cases (error: %v), want at least 8", len(cases), err)
	}
	for _, path := range cases {
		name := strings.TrimSuffix(filepath.Base(path), ".container.yaml")
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			properties, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			rendered, err := render(newInput(t, string(properties)))
			if err != nil {
				t.Fatal(err)
			}
			var b bytes.Buffer
			for _, o := range rendered.Objects {
				raw, err := yaml.Marshal(map[string]any{"symbol": o.Symbol, "type": o.Type, "needs": o.DependsOn, "body": o.Body})
				if err != nil {
					t.Fatal(err)
				}
				b.WriteString("---\n")
				b.Write(raw)
			}
			for _, text := range rendered.Warnings {
				b.WriteString("# warning: " + text + "\n")
			}
			for _, id := range rendered.References {
				b.WriteString("# reference: " + id + "\n")
			}
			golden := filepath.Join("testdata", name+".objects.yaml")
			if *update {
				if err := os.WriteFile(golden, b.Bytes(), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(golden)
			if err != nil {
				t.Fatal(err)
			}
			if b.String() != string(want) {
				t.Errorf("rendered:\n%s\nwant:\n%s", b.String(), want)
			}
			second, err := render(newInput(t, string(properties)))
			if err != nil {
				t.Fatal(err)
			}
			one, _ := json.Marshal(rendered)
			other, _ := json.Marshal(second)
			if !bytes.Equal(one, other) {
				t.Error("rendering the same container twice gave different results")
			}
		})
	}
}

func TestRenderErrorNamesPropertyAndFix(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, properties, target, message string }{
		{"restart policy", `restartPolicy: Never`, "restartPolicy", "remove it"},
		{"another platform", `runtimes: {aci: {gatewayID: x}}`, "runtimes.aci", "remove it"},
		{"a recipe", `recipe: {name: custom}`, "recipe", "Radius.Compute/containers"},
		{"unsupported identity kind", `identity: {kind: userAssigned}`, "identity.kind", "systemAssigned"},
		{"identity issuer", `identity: {kind: systemAssigned, oidcIssuer: https://x}`, "identity.oidcIssuer", "remove it"},
		{"a persistent volume", `container: {image: i, volumes: {v: {kind: persistent, source: s, mountPath: /v}}}`,
			"container.volumes.v.kind", "PersistentVolumeClaim"},
		{"a volume without a path", `container: {image: i, volumes: {v: {kind: ephemeral, managedStore: disk}}}`,
			"container.volumes.v.mountPath", "where the volume is mounted"},
		{"invalid volume name", `container: {image: i, volumes: {V_1: {kind: ephemeral, managedStore: disk, mountPath: /v}}}`,
			"container.volumes.V_1", "rename it"},
		{"fractional probe period", `container: {image: i, readinessProbe: {kind: tcp, containerPort: 1, periodSeconds: 1.5}}`,
			"container.readinessProbe.periodSeconds", "round it"},
		{"an empty command", `container: {image: i, livenessProbe: {kind: exec, command: ' '}}`, "container.livenessProbe.command",
			"specify the command"},
		{"a variable with two values", `container: {image: i, env: {A: {value: x, valueFrom: {secretRef: {source: s, key: k}}}}}`,
			"container.env.A", "remove one of them"},
		{"a variable without a value", `container: {image: i, env: {A: {}}}`, "container.env.A", "valueFrom.secretRef is required"},
		{"invalid variable name", `container: {image: i, env: {'A=B': {value: x}}}`, "container.env.A=B", "invalid variable name"},
		{"a secret of another type",
			`container: {image: i, env: {A: {valueFrom: {secretRef: {source: /planes/radius/local/resourceGroups/g/providers/A.B/c/d, key: k}}}}}`,
			"container.env.A.valueFrom.secretRef.source", "secretStores"},
		{"invalid Secret name", `container: {image: i, env: {A: {valueFrom: {secretRef: {source: No_Name, key: k}}}}}`,
			"container.env.A.valueFrom.secretRef.source", "name of a Secret"},
		{"duplicate port", `container: {image: i, ports: {a: {containerPort: 80}, b: {containerPort: 81, port: 80}}}`,
			"container.ports.b.port", "another"},
		{"invalid port name", `container: {image: i, ports: {a_b: {containerPort: 80}}}`, "container.ports.a_b", "rename it"},
		{"duplicate extension", `extensions: [{kind: manualScaling, replicas: 1}, {kind: manualScaling, replicas: 2}]`,
			"extensions", "merge them"},
		{"adoption annotation", `extensions: [{kind: kubernetesMetadata, annotations: {radapp.io/enabled: 'true'}}]`, "extensions", "remove it"},
		{"reserved label", `extensions: [{kind: kubernetesMetadata, labels: {radapp.io/resource: other}}]`, "extensions", "remove it"},
		{"base with a stray separator", `runtimes: {kubernetes: {base: "apiVersion: v1\nkind: Secret\nmetadata: {name: web}\n---\n` +
			`stringData: {a: b}"}}`, "runtimes.kubernetes.base", "without apiVersion and kind"},
		{"base with empty documents first", `runtimes: {kubernetes: {base: "---\n# comment\n---\n\n---\n{}\n---\nnull\n---\n{"}}`,
			"runtimes.kubernetes.base", "not a Kubernetes manifest"},
		{"base with invalid YAML", `runtimes: {kubernetes: {base: '{'}}`, "runtimes.kubernetes.base", "not a Kubernetes manifest"},
		{"base whose aliases add too much", `runtimes: {kubernetes: {base: "{a: &a ` + strings.Repeat("x", 100_000) + ", b: [" +
			strings.Repeat("*a,", 100) + `]}"}}`, "runtimes.kubernetes.base", "its aliases add more than"},
		{"base with an unsupported kind",
			`runtimes: {kubernetes: {base: "apiVersion: rbac.authorization.k8s.io/v1\nkind: ClusterRoleBinding\nmetadata: {name: web}"}}`,
			"runtimes.kubernetes.base", "ClusterRoleBinding"},
		{"base with a namespace",
			`runtimes: {kubernetes: {base: "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, namespace: kube-system}"}}`,
			"runtimes.kubernetes.base", "remove it"},
		{"base with another name", `runtimes: {kubernetes: {base: "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: other}"}}`,
			"runtimes.kubernetes.base", "must be named web"},
		{"two Services", `runtimes: {kubernetes: {base: "apiVersion: v1\nkind: Service\nmetadata: {name: web}\n---\n` +
			`apiVersion: v1\nkind: Service\nmetadata: {name: web}"}}`, "runtimes.kubernetes.base", "defined twice"},
		{"base with a misspelled field",
			`runtimes: {kubernetes: {base: "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec: {replica: 2}"}}`,
			"runtimes.kubernetes.base", "unknown or invalid fields"},
		{"base with finalizers",
			`runtimes: {kubernetes: {base: "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a, finalizers: [example.com/cleanup]}"}}`,
			"runtimes.kubernetes.base", "remove them"},
		{"base with an adoption annotation",
			`runtimes: {kubernetes: {base: "apiVersion: apps/v1\nkind: Deployment\n` +
				`metadata: {name: web, annotations: {radapp.io/connection-a: b}}"}}`, "runtimes.kubernetes.base", "remove it"},
		{"patch with an unknown field", `runtimes: {kubernetes: {pod: {containrs: []}}}`, "runtimes.kubernetes.pod", "unknown or invalid fields"},
		{"patch with a wrong type", `runtimes: {kubernetes: {pod: {containers: {}}}}`, "runtimes.kubernetes.pod", "names and types"},
		{"patch of the identity's ServiceAccount",
			`{identity: {kind: systemAssigned}, runtimes: {kubernetes: {pod: {serviceAccountName: other}}}}`,
			"runtimes.kubernetes.pod.serviceAccountName", "remove it"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			in := newInput(t, c.properties)
			in.ValidateOnly = true
			_, err := render(in)
			e := core.AsError(err)
			if err == nil || e.Code != core.CodeInvalidContent || e.Target != "properties."+c.target ||
				!strings.Contains(e.Message, e.Target) || !strings.Contains(e.Message, c.message) {
				t.Errorf("error = %v at %q, want %q at properties.%s", err, e.Target, c.message, c.target)
			}
		})
	}
	t.Run("no container", func(t *testing.T) {
		t.Parallel()
		in := newInput(t, "")
		delete(in.Properties, "container")
		if _, err := render(in); err == nil || !strings.Contains(err.Error(), "properties.container") ||
			!strings.Contains(err.Error(), "manual") {
			t.Errorf("error = %v, want one that names properties.container and suggests manual provisioning", err)
		}
	})
	t.Run("invalid container name", func(t *testing.T) {
		t.Parallel()
		in := newInput(t, "")
		in.ID = group.Resource(Type, "web.site")
		if _, err := render(in); err == nil || !strings.Contains(err.Error(), "another name") {
			t.Errorf("error = %v, want an invalid name", err)
		}
	})
	t.Run("reserved annotation on the environment", func(t *testing.T) {
		t.Parallel()
		in := newInput(t, "")
		in.Environment = newResource(in.Environment.ID,
			`{"extensions":[{"kind":"kubernetesMetadata","annotations":{"radapp.io/connection-a":"b"}}]}`)
		if _, err := render(in); err == nil || !strings.Contains(err.Error(), "environment test") {
			t.Errorf("error = %v, want one that names the environment", err)
		}
	})
}

// The variables, the Secret's name and the hash come from the same functions that the Kubernetes controller
// uses.
func TestContainerGetsADerivedVariableThatItRefersTo(t *testing.T) {
	t.Parallel()
	rendered, err := render(newInput(t, `{connections: {redis: {source: /planes/radius/local/resourceGroups/g/providers/A.B/c/d}},
  container: {image: app, env: {MODE: {value: $(CONNECTION_REDIS_SSLMODE)}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	if raw, _ := json.Marshal(rendered.Objects); !strings.Contains(string(raw), `"key":"CONNECTION_REDIS_SSLMODE"`) {
		t.Errorf("the container lacks the variable: %s", raw)
	}
}

func TestConnectionDataIsStoredInHashedSecret(t *testing.T) {
	t.Parallel()
	in := newInput(t, `connections: {redis: {source: /planes/radius/local/resourceGroups/g/providers/A.B/c/d}}`)
	rendered, err := render(in)
	if err != nil {
		t.Fatal(err)
	}
	variables, _ := connection.Merge(map[string]map[string]any{"redis": in.ConnectionData["redis"]})
	hash := connection.Hash(in.HashKey, "shop/web", variables)
	var secret, deployment map[string]any
	for _, o := range rendered.Objects {
		switch o.Symbol {
		case symbolSecret:
			secret = o.Body
		case symbolDeployment:
			deployment = o.Body
		}
	}
	if name := secret["metadata"].(map[string]any)["name"]; name != connection.SecretName("web", hash) || secret["immutable"] != true {
		t.Errorf("Secret name = %v, immutable = %v; want an immutable Secret named after the hash", name, secret["immutable"])
	}
	raw, err := json.Marshal(deployment)
	if err != nil || strings.Contains(string(raw), "hunter2") || !strings.Contains(string(raw), `"`+connection.HashAnnotation+`":"`+hash+`"`) {
		t.Errorf("Deployment = %s, want the hash annotation and no password", raw)
	}
	t.Run("only the Secret contains secrets", func(t *testing.T) {
		t.Parallel()
		others := slices.DeleteFunc(rendered.items(), func(item applier.Object) bool { return item.Type == "core/Secret" })
		raw, err := json.Marshal(others)
		if err != nil || len(others) == 0 || strings.Contains(string(raw), "hunter2") || strings.Contains(string(raw), "aHVudGVyMg") {
			t.Errorf("the password leaked into the other objects %s (error: %v)", raw, err)
		}
	})
	t.Run("the hash depends on the key", func(t *testing.T) {
		t.Parallel()
		if connection.Hash([]byte("another"), "shop/web", variables) == hash {
			t.Error("two keys gave the same hash, so values could be guessed without the key")
		}
	})
}

func TestOversizedConnectionValueIsSkippedWithAWarning(t *testing.T) {
	t.Parallel()
	in := newInput(t, `connections: {redis: {source: /planes/radius/local/resourceGroups/g/providers/A.B/c/d}}`)
	in.ConnectionData = map[string]map[string]any{"redis": {"blob": strings.Repeat("x", 128<<10)}}
	rendered, err := render(in)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(strings.Join(rendered.Warnings, " "), "CONNECTION_REDIS_BLOB is not set") {
		t.Errorf("warnings = %q, want one about the skipped variable", rendered.Warnings)
	}
	for _, o := range rendered.Objects {
		if raw, _ := json.Marshal(o.Body); o.Symbol == symbolDeployment && strings.Contains(string(raw), "BLOB") {
			t.Errorf("Deployment = %s, want no oversized variable", raw)
		}
	}
}
