package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client/contexts"
	bundled "github.com/radial-project/radial/recipes"
)

const (
	postgreSQLType = "Radius.Data/postgreSqlDatabases"
	// ordersDatabase, backupAccount and chartRelease name the Recipe for PostgreSQL, a ServiceAccount and the Helm release of each namespace.
	ordersDatabase = "orders"
	backupAccount  = "backups"
	chartRelease   = "shop"
	// previousNamespace is the placeholder in the chart for the namespace whose workloads those of a release call.
	previousNamespace = "{{ .Values.previous }}"
	parallelInstalls  = 4
)

// chartCompany is a company without members, in which Helm has installed one chart in each namespace.
type chartCompany struct{ *company }

func (c chartCompany) fill(ctx context.Context) error {
	for _, step := range []func(context.Context) error{c.start, c.registerPostgreSQL, c.observeRollouts, c.installCharts} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return c.writeContext(c.url)
}

func (c chartCompany) registerPostgreSQL(ctx context.Context) error {
	template := setup.Template{Kind: "template", Path: bundled.BuiltinPrefix + "postgresql"}
	return setup.UpdateEnvironment(ctx, c.api, setup.DefaultEnvironment, setup.CoreVersion, func(env *arm.Resource) bool {
		return setup.Register(env, setup.Registration{ResourceType: postgreSQLType, Name: "default", Template: template}, false)
	})
}

// observeRollouts reports each workload as rolled out, in the place of a controller manager. There are no pods.
func (c chartCompany) observeRollouts(ctx context.Context) error {
	for _, resource := range []string{"deployments", "statefulsets"} {
		client := c.kube.dynamic.Resource(appsv1.SchemeGroupVersion.WithResource(resource))
		list, err := client.List(ctx, metav1.ListOptions{})
		if err != nil {
			return err
		}

		observe := func(e watch.Event) (done bool, err error) {
			u, isObject := e.Object.(*unstructured.Unstructured)
			if !isObject {
				return false, nil
			}
			if observed, _, _ := unstructured.NestedInt64(u.Object, "status", "observedGeneration"); observed == u.GetGeneration() {
				return false, nil
			}
			patch := rolledOutPatch(u)
			_, err = client.Namespace(u.GetNamespace()).Patch(ctx, u.GetName(), types.MergePatchType, patch, metav1.PatchOptions{}, "status")
			return false, err
		}
		c.goUntilDone(ctx, "the watch of "+resource, func(ctx context.Context) error {
			_, err := watchtools.Until(ctx, list.GetResourceVersion(), &cache.ListWatch{WatchFuncWithContext: client.Watch}, observe)
			return err
		})
	}
	return nil
}

func rolledOutPatch(u *unstructured.Unstructured) []byte {
	replicas, _, _ := unstructured.NestedInt64(u.Object, "spec", "replicas")
	status := map[string]int64{
		"observedGeneration": u.GetGeneration(),
		"replicas":           replicas, "updatedReplicas": replicas, "readyReplicas": replicas, "availableReplicas": replicas,
	}
	if u.GetKind() == "StatefulSet" {
		status["currentReplicas"] = replicas
	}
	patch, _ := json.Marshal(map[string]any{"status": status}) // Numbers always encode.
	return patch
}

// chartManifest returns the objects of a namespace in the part company, with the bundled PostgreSQL and a ServiceAccount for its backups.
func chartManifest() (string, error) {
	objects := []any{
		newRecipe(database, map[string]any{"type": cacheType}),
		newRecipe(ordersDatabase, map[string]any{"type": postgreSQLType}),
		&corev1.ServiceAccount{APIVersion: "v1", Kind: "ServiceAccount", Name: backupAccount},
	}
	for i := range workloadsPerNamespace {
		d := workloads{connected: true}.deployment(i)
		d.APIVersion, d.Kind = "apps/v1", "Deployment"
		d.Annotations[radapp.AnnotationConnection+ordersDatabase] = ordersDatabase
		d.Spec.Replicas = new(int32(0))
		d.Spec.Template.Spec.Containers[0].Env = addressesOf(i, previousNamespace)

		service := serviceOf(d)
		service.APIVersion, service.Kind = "v1", "Service"
		objects = append(objects, d, service)
	}
	return manifestOf(objects)
}

// writeChart writes the chart, and the manifest that it renders for the first namespace.
func (c chartCompany) writeChart() error {
	manifest, err := chartManifest()
	if err != nil {
		return err
	}
	if err := writeChart(c.path("chart"), chartRelease, manifest); err != nil {
		return err
	}
	return os.WriteFile(c.path("rendered.yaml"), []byte(strings.ReplaceAll(manifest, previousNamespace, c.namespaceBefore(0))), 0o600)
}

func (c chartCompany) namespaceBefore(number int) string {
	return fmt.Sprint("team", (number+c.namespaces-1)%c.namespaces)
}

// installCharts returns when the controller has released all Deployments.
func (c chartCompany) installCharts(ctx context.Context) error {
	if err := c.writeChart(); err != nil {
		return err
	}
	watching, cancel := context.WithCancel(ctx)
	defer cancel()
	var ready readyObjects
	if err := c.watchReadiness(watching, &ready); err != nil {
		return err
	}

	return parallel(c.namespaces, parallelInstalls, func(number int) error {
		ctx, cancel := context.WithTimeout(ctx, stepTimeout)
		defer cancel()
		namespace := fmt.Sprint("team", number)
		install := c.command(ctx, "helm", "install", chartRelease, "./chart", "--namespace", namespace, "--create-namespace",
			"--disable-openapi-validation", "--set", "previous="+c.namespaceBefore(number))
		if out, err := install.CombinedOutput(); err != nil {
			return fmt.Errorf("helm install in namespace %s: %w\n%s", namespace, err, out)
		}

		for i := range workloadsPerNamespace {
			if err := ready.await(ctx, namespace, workloadName(i)); err != nil {
				return err
			}
		}
		return c.failure()
	})
}

// writeContext makes the CLI sign in to a server as root.
func (c chartCompany) writeContext(server string) error {
	file, err := contexts.Load(c.path("contexts.yaml"))
	if err != nil {
		return err
	}
	file.CurrentContext = rootAccount
	file.Contexts = []contexts.Context{
		{Name: rootAccount, Server: server, CAFile: c.path("tls/ca.crt"), TokenFile: c.path(rootAccount + ".token")},
	}
	return file.Save()
}

// command returns a command that knows only the company's server and cluster.
func (c chartCompany) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(c.bench.bin, program), args...)
	cmd.Dir = c.dir
	cmd.Env = []string{"HOME=" + c.dir, "RADIAL_CONTEXTS=" + c.path("contexts.yaml"), "KUBECONFIG=" + c.path("cluster/admin.kubeconfig")}
	return cmd
}
