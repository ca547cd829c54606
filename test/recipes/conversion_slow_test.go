//go:build integration && slow

package recipes_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/testenv/podtest"
)

var readyStatus = map[string]any{"readyReplicas": 1}

func serverContainer(r *podtest.Recipe) map[string]any {
	container, _, _ := core.LookupPointer(r.Pod, "/spec/containers/0")
	return container.(map[string]any)
}

func TestANewVersionChangesTheScriptsOfAServerButNotItsPod(t *testing.T) {
	t.Parallel()
	for _, f := range entryFiles(t) {
		r := podtest.NewRecipe(t, f.dir, typeOf(f.dir), "db")
		properties := map[string]any{"secretName": "login"}
		r.Deploy(properties, nil)
		before, official := r.Pod, serverContainer(r)["image"].(string)
		if revision := core.StringAt(r.Objects("StatefulSet")[0], "metadata", "annotations", product.AnnotationRevision); revision !=
			strconv.Itoa(product.RecipeRevision) {
			t.Errorf("%s has the revision %q, want that of package product", f.dir, revision)
		}

		repository, _, _ := strings.Cut(official, ":")
		r.Template = bytes.ReplaceAll(r.Template, []byte(repository+":"), []byte("mirror.test/later:"))
		r.Template = editTemplate(t, r.Template, func(variables, _ map[string]any) {
			variables["scripts"].(map[string]any)["start"] = "a later version"
		})
		r.Deploy(properties, nil)
		if diff := cmp.Diff(before, r.Pod); diff != "" {
			t.Errorf("%s restarts:\n%s", f.dir, diff)
		}
		if !strings.Contains(fmt.Sprint(r.Objects("ConfigMap")), "start.sh:a later version") {
			t.Errorf("%s would not get the later script at its next start", f.dir)
		}

		later := podtest.NewRecipe(t, f.dir, typeOf(f.dir), "db")
		later.Template = r.Template
		later.Deploy(properties, nil)
		if got := serverContainer(later)["image"].(string); !strings.HasPrefix(got, "mirror.test/later:") {
			t.Errorf("a new %s has the image %s, want the later default", f.dir, got)
		}
	}
}

func TestABrokerKeepsItsImageUntilSomebodySetsOne(t *testing.T) {
	t.Parallel()
	const released, chosen = "docker.io/library/rabbitmq:4.2", "mirror.test/rabbitmq:4.2.9"
	r := podtest.NewRecipe(t, "rabbitmq", typeOf("rabbitmq"), "queue")
	current := r.Template
	r.Template, r.Status = releasedTemplate(t, "0.8.0", "rabbitmq"), readyStatus
	r.Deploy(nil, nil)

	r.Template = current
	for _, step := range []struct{ image, want string }{{"", released}, {chosen, chosen}, {"", released}} {
		r.Deploy(nil, map[string]any{"image": step.image})
		if got := serverContainer(r)["image"]; got != step.want {
			t.Errorf("with the image %q, the broker runs %s, want %s", step.image, got, step.want)
		}
	}
}

func TestAReleasedServerIsConvertedOnlyWhenItsPodChangesAnyway(t *testing.T) {
	t.Parallel()
	memory := func(size string) map[string]any {
		return map[string]any{"resources": map[string]any{"requests": map[string]any{"cpu": "50m", "memory": size}}}
	}
	for name, c := range map[string]struct {
		properties, parameters map[string]any
		converted              bool
	}{
		"nothing":                {},
		"storage and replicas":   {parameters: map[string]any{"storage": "20Gi", "replicas": 2}},
		"a schedule":             {parameters: map[string]any{"backupSchedule": "@daily"}},
		"an initSql":             {properties: map[string]any{"initSql": "SELECT 1"}},
		"the same memory":        {parameters: memory("256Mi")},
		"a quantity that may be": {parameters: memory("0.25Gi")},
		"updateScripts":          {parameters: map[string]any{"updateScripts": true}, converted: true},
		"an image":               {parameters: map[string]any{"image": "postgres:17.9-trixie"}, converted: true},
		"settings":               {parameters: map[string]any{"settings": map[string]any{"max_connections": 50}}, converted: true},
		"a placement":            {parameters: map[string]any{"pod": map[string]any{"priorityClassName": "high"}}, converted: true},
		"more memory":            {parameters: memory("1Gi"), converted: true},
		"a size":                 {properties: map[string]any{"size": "M"}, converted: true},
		"another user":           {properties: map[string]any{"username": "app"}, converted: true},
	} {
		r := podtest.NewRecipe(t, "postgresql", typeOf("postgresql"), "db")
		current := r.Template
		r.Template, r.Status = releasedTemplate(t, "0.8.0", "postgresql"), readyStatus
		r.Deploy(nil, nil)

		r.Template = current
		r.Deploy(c.properties, c.parameters)
		pod, _ := json.Marshal(r.Pod) // It was decoded from JSON.
		for _, variable := range []string{product.StartVariable, product.ReadyVariable} {
			if uses := bytes.Count(pod, []byte(variable)); (uses == 2) != c.converted || uses == 1 {
				t.Errorf("after %s, the pod names %s %d times, want converted=%t", name, variable, uses, c.converted)
			}
		}
	}
}

func TestAManualBackupRunsInThePodOfAnAdaptedRecipe(t *testing.T) {
	t.Parallel()
	r := podtest.NewRecipe(t, "postgresql", typeOf("postgresql"), "db")
	r.Template = bytes.ReplaceAll(r.Template, []byte(`"enableServiceLinks": false`), []byte(`"runtimeClassName": "adapted"`))
	r.Deploy(nil, map[string]any{"backupSchedule": "@daily"})
	var settings corev1.ConfigMap
	for _, o := range r.Objects("ConfigMap") {
		if core.StringAt(o, "metadata", "name") == product.Backup.NameFor(r.Name) {
			if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o, &settings); err != nil {
				t.Fatal(err)
			}
		}
	}
	set := &appsv1.StatefulSet{ObjectMeta: metav1.ObjectMeta{Name: r.Name, Labels: settings.Labels}}
	server := backups.NewServer(core.GroupID("g").Resource(typeOf("postgresql"), "db"), &settings, set)

	own := server.Location(backups.Location{})
	other := server.Location(backups.Location{Bucket: "https://s3.example.test/b", Secret: "keys"})
	verify, err := server.VerifyPod(other, backups.Backup{Server: r.Name}, backups.Room{})
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		pod      corev1.PodTemplateSpec
		inBucket bool
	}{
		"a backup": {server.BackupPod(own), false}, "one elsewhere": {server.BackupPod(other), true}, "a verification": {verify, true},
	} {
		text := c.pod.String()
		if !strings.Contains(text, "adapted") || strings.Contains(text, "s3.example.test") != c.inBucket ||
			strings.Contains(text, "ClaimName:"+own.Claim) == c.inBucket {
			t.Errorf("%s has another pod or another location: %.2000v", name, c.pod.Spec.Volumes)
		}
	}
}

func TestAReleasedMySQLGetsNoReplicaFromItsOwnScripts(t *testing.T) {
	t.Parallel()
	r := podtest.NewRecipe(t, "mysql", typeOf("mysql"), "db")
	current := r.Template
	r.Template, r.Status = releasedTemplate(t, "0.8.0", "mysql"), readyStatus
	r.Deploy(nil, map[string]any{"replicas": 2})

	r.Template = current
	r.Deploy(nil, map[string]any{"replicas": 2})
	if _, err := r.Try(nil, map[string]any{"replicas": 3}); !strings.Contains(fmt.Sprint(err), "also set updateScripts") {
		t.Errorf("got %v, want a refusal", err)
	}
	r.Deploy(nil, map[string]any{"replicas": 3, "updateScripts": true})
	r.Deploy(nil, map[string]any{"replicas": 4})
}
