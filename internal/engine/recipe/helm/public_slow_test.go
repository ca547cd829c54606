//go:build integration && slow

package helm

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe/helm/source"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// lifecycle lists the charts that are also awaited, repeated and upgraded. The first ones are the sample.
var lifecycle = []string{
	"podinfo", "redis", "postgresql", "mysql", "mongodb", "rabbitmq", "etcd", "memcached", "nginx", "valkey",
}

// lifecycleValues make those charts ready without volumes and load balancers.
const lifecycleValues = `{persistence: &off {enabled: false}, primary: &part {persistence: *off}, master: *part, replica: *part,
  service: {type: ClusterIP}}`

// publicCharts returns the folders of the charts below CHART_CHECKOUTS, by their names.
func publicCharts(t *testing.T) map[string]string {
	roots := filepath.SplitList(os.Getenv("CHART_CHECKOUTS"))
	if len(roots) == 0 {
		t.Skip("CHART_CHECKOUTS does not list checkouts of Helm charts, such as bitnami/charts")
	}
	charts := map[string]string{}
	for _, root := range roots {
		_ = filepath.WalkDir(root, func(dir string, _ fs.DirEntry, _ error) error {
			if name, _ := metadataOf(dir); name != "" {
				if charts[name] == "" {
					charts[name] = dir
				}
				return fs.SkipDir
			}
			return nil
		})
	}
	return charts
}

func metadataOf(dir string) (name string, dependencies []string) {
	var metadata struct {
		Name         string
		Dependencies []struct{ Name string }
	}
	text, _ := os.ReadFile(filepath.Join(dir, "Chart.yaml"))
	_ = yaml.Unmarshal(text, &metadata)
	for _, d := range metadata.Dependencies {
		dependencies = append(dependencies, d.Name)
	}
	return metadata.Name, dependencies
}

// vendor copies a chart, with the dependencies that lie beside it in place of those that helm dependency build would fetch.
func vendor(t *testing.T, from, to string) {
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
	_, dependencies := metadataOf(from)
	for _, name := range dependencies {
		beside, inside := filepath.Join(from, "..", name), filepath.Join(to, "charts", name)
		if source.IsChart(beside) && !source.IsChart(inside) {
			vendor(t, beside, inside)
		}
	}
}

// Radial installs each chart in one cluster, and Helm in another.
func TestPublicChartsGiveTheObjectsOfHelm(t *testing.T) {
	charts := publicCharts(t)
	ours, theirs := clustertest.Start(t), clustertest.Second(t)
	endPods(t, ours)
	endPods(t, theirs)
	var equal, refused atomic.Int64
	t.Cleanup(func() { t.Logf("%d charts have equal objects, and both refuse %d", equal.Load(), refused.Load()) })
	for _, name := range slices.Sorted(maps.Keys(charts)) {
		if !everything() && !slices.Contains(lifecycle[:2], name) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			namespace := "chart-" + strings.ToLower(name)
			c := comparison{fixtureIn(t, ours, namespace), fixtureIn(t, theirs, namespace), ours, theirs, filepath.Join(t.TempDir(), name)}
			vendor(t, charts[name], c.dir)
			if !mayChangeCluster(c.dir) {
				t.Parallel()
			}
			if !c.compare(name) {
				refused.Add(1)
			} else if !t.Failed() {
				t.Logf("%s has equal objects, as chart number %d", name, equal.Add(1))
			}
		})
	}
}

var ofWholeCluster = lazyregexp.New(`kind: "?(\w+WebhookConfiguration|APIService|CustomResourceDefinition|\w+Class)\b`)

// mayChangeCluster reports whether a chart has an object that other charts would notice.
func mayChangeCluster(dir string) (found bool) {
	_ = filepath.WalkDir(dir, func(name string, _ fs.DirEntry, _ error) error {
		text, _ := os.ReadFile(name)
		found = found || ofWholeCluster().Match(text)
		return nil
	})
	return found
}

type comparison struct {
	*fixture
	helm         *fixture
	ours, theirs *clustertest.Cluster
	dir          string
}

// compare reports whether Helm installs the chart.
func (c comparison) compare(name string) bool {
	for _, f := range []*fixture{c.fixture, c.helm} {
		must(f.kube.CoreV1().Namespaces().Create(c.Context(),
			&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: c.namespace}}, metav1.CreateOptions{}))
	}
	values, whole := map[string]any{}, slices.Contains(lifecycle, name)
	if whole {
		_ = yaml.Unmarshal([]byte(lifecycleValues), &values)
	}
	c.registration["templatePath"], c.options.Timeout = "file://"+c.dir, 4*DefaultTimeout
	defer func() {
		_, _ = runHelm(c.T, "uninstall", "r", "--kubeconfig", c.theirs.Kubeconfig, "--namespace", c.namespace, "--no-hooks", "--qps=1000")
		if err := c.delete(); err != nil || len(c.inventory) > 0 {
			c.Errorf("the deletion returned %v and left %d outputs", err, len(c.inventory))
		}
	}()
	if !c.apply("install", values, whole) {
		return false
	}
	if !whole {
		return true
	}
	before := c.written()
	c.want("the preview of the same run", c.changes())
	if c.deploy(); !maps.Equal(before, c.written()) || c.hooksRun() != nil {
		c.Errorf("the same run wrote %q, or ran the hooks %q", differing(before, c.written()), c.hooksRun())
	}
	values["commonAnnotations"], values["podAnnotations"] = map[string]any{"upgraded": "yes"}, map[string]any{"upgraded": "yes"}
	values["logLevel"] = "debug"
	if !c.apply("upgrade", values, whole) || maps.Equal(before, c.written()) {
		c.Error("the upgrade failed or changed nothing")
	}
	for key, after := range c.written() {
		if was, ok := before[key]; ok && strings.Contains(key, "/secret/") && strings.Contains(key, " data.") && was != after &&
			!strings.Contains(key, "config.y") {
			c.Errorf("the upgrade changed %s", key)
		}
	}
	return true
}

// apply installs or upgrades on both sides, and compares the objects.
func (c comparison) apply(command string, values map[string]any, wait bool) bool {
	file := filepath.Join(c.TempDir(), "values.json")
	if err := os.WriteFile(file, must(json.Marshal(values)), 0o600); err != nil {
		c.Fatal(err)
	}
	args := []string{"r", c.dir, "--namespace", c.namespace, "--values", file, "--kubeconfig", c.theirs.Kubeconfig}
	options := []string{"--output=json", "--timeout=1m", "--qps=1000", "--disable-openapi-validation"} // The cluster validates too.
	out, refusal := runHelm(c.T, slices.Concat([]string{command}, args, options)...)
	c.registration["parameters"] = maps.Clone(values)
	c.set(releaseParameter, map[string]any{"name": "r", "wait": wait})
	if _, err := c.execute(); err != nil || refusal != nil {
		if c.Logf("Radial: %.600v\nHelm: %.600v", err, refusal); err == nil || refusal == nil {
			c.Error("only one of them refuses the chart")
		}
		return false
	}
	var release struct {
		Manifest string
		Hooks    []struct{ Manifest string }
	}
	if err := json.Unmarshal(out, &release); err != nil {
		c.Fatal(err)
	}
	for _, h := range release.Hooks {
		release.Manifest += "\n---\n" + h.Manifest
	}
	got, want := map[string]string{}, map[string]string{}
	var twice []string // Helm writes these in parallel, so either may win.
	seen := map[string]bool{}
	for _, o := range documents(release.Manifest) {
		key := objectKey(o.GetKind(), o.GetName())
		if seen[o.GetNamespace()+key] && o.GetAnnotations()["helm.sh/hook"] == "" {
			twice = append(twice, key)
		}
		seen[o.GetNamespace()+key] = true
		flatten(got, c.live(o))
		flatten(want, c.helm.live(o))
	}
	for _, o := range c.inventory {
		if ref := handleOf(o).Ref; want[objectKey(ref.Type[strings.IndexByte(ref.Type, '/')+1:], o.ID.Name())+"kind"] == "" {
			c.Errorf("only Radial has %s", o.ID)
		}
	}
	c.wantEqual(got, want, twice, args)
	return true
}

// wantEqual compares all fields, except those of the objects to skip and those that differ between two runs of Helm too.
func (c comparison) wantEqual(got, want map[string]string, skip, args []string) {
	different := slices.DeleteFunc(differing(got, want), func(key string) bool {
		return slices.ContainsFunc(skip, func(object string) bool { return strings.HasPrefix(key, object) })
	})
	if len(different) == 0 {
		return
	}
	first := c.rendered(args)
	time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second))) // The function now must differ too.
	random := differing(first, c.rendered(args))
	for _, key := range different {
		if !slices.Contains(random, key) || got[key] == "" || want[key] == "" {
			c.Errorf("%s: got %.100s, Helm has %.100s", key, got[key], want[key])
		}
	}
}

func (c comparison) rendered(args []string) map[string]string {
	fields := map[string]string{}
	for _, o := range documents(string(must(runHelm(c.T, append([]string{"template"}, args...)...)))) {
		if o.GetKind() == "Secret" {
			o.Object["data"] = secretData(o.Object)
		}
		flatten(fields, o.Object)
	}
	return fields
}

// written returns all that Radial has written, with the time of its last write to each object.
func (c comparison) written() map[string]string {
	client, fields := must(dynamic.NewForConfig(c.ours.Config)), map[string]string{}
	for _, o := range c.inventory {
		ref := handleOf(o).Ref
		live := must(c.target.Get(c.Context(), ref)).Properties
		flatten(fields, live)
		gvk := (&unstructured.Unstructured{Object: live}).GroupVersionKind()
		plural := strings.NewReplacer("y\n", "ies", "s\n", "ses", "\n", "s").Replace(strings.ToLower(gvk.Kind) + "\n")
		resource := schema.GroupVersionResource{Group: gvk.Group, Version: gvk.Version, Resource: plural}
		objects := client.Resource(resource).Namespace(core.StringAt(live, "metadata", "namespace"))
		full := must(objects.Get(c.Context(), o.ID.Name(), metav1.GetOptions{}))
		for _, m := range full.GetManagedFields() {
			if m.Manager == "radial" {
				fields[objectKey(gvk.Kind, o.ID.Name())+"written"] = fmt.Sprint(full.GetUID(), m.Time, full.GetGeneration())
			}
		}
	}
	return fields
}

func (f *fixture) live(o *unstructured.Unstructured) map[string]any {
	return must(f.target.Lookup(f.Context(), o.GetAPIVersion(), o.GetKind(), o.GetNamespace(), o.GetName()))
}

func documents(text string) (all []*unstructured.Unstructured) {
	for document := range strings.SplitSeq("\n"+text, "\n---") {
		o := &unstructured.Unstructured{}
		if yaml.Unmarshal([]byte(document), &o.Object) == nil && o.GetName() != "" {
			all = append(all, o)
		}
	}
	return all
}

func objectKey(kind, name string) string { return "/" + strings.ToLower(kind) + "/" + name + " " }

// ofCluster matches the fields that a cluster chooses, and Radial's mark of the owner.
var ofCluster = lazyregexp.New(`^status|^metadata\.(uid|resourceVersion|creationTimestamp|generation|finalizers)|clusterIP|[nN]odePort$|` +
	`controller-uid$|deployment.kubernetes.io/revision$|^spec.nodeName$|` + kubernetes.OwnerKey + `$`)

// flatten adds the fields of an object, which may be nil, by their paths.
func flatten(fields map[string]string, object map[string]any) {
	prefix := objectKey(core.StringAt(object, "kind"), core.StringAt(object, "metadata", "name"))
	var add func(path string, v any)
	add = func(path string, v any) {
		switch v := v.(type) {
		case map[string]any:
			for key, inner := range v {
				add(path+"."+key, inner)
			}
		case []any:
			for i, inner := range v {
				add(fmt.Sprint(path, ".", i), inner)
			}
		default:
			if text := fmt.Sprintf("%#v", v); !ofCluster().MatchString(path[1:]) && !strings.Contains(text, "kube-api-access-") {
				fields[prefix+path[1:]] = text
			}
		}
	}
	add("", object)
}

func differing(a, b map[string]string) (keys []string) {
	all := maps.Clone(a)
	maps.Copy(all, b)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(key string) bool { return a[key] == b[key] })
}
