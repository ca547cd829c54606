package walkthrough

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
)

// installPlainChart installs the chart with a manually created Secret and verifies that Radial ignores it.
func installPlainChart(ctx context.Context, w *Walk) error {
	if _, err := w.command(ctx, "devcluster", "kubectl", "create", "namespace", w.Namespace); err != nil {
		return err
	}
	w.baseline.manualURL = "redis://redis.example.com:6379"
	if _, err := w.kubectl(ctx, "create", "secret", "generic", manualSecret, "--from-literal=url="+w.baseline.manualURL,
		"--from-literal=made-by=hand"); err != nil {
		return err
	}
	if err := w.helm(ctx, "install", Release, w.chart("1-before")); err != nil {
		return err
	}
	d, err := w.waitForRollout(ctx, nil)
	if err != nil {
		return err
	}
	if w.baseline.template, err = templateJSON(d); err != nil {
		return err
	}
	if w.baseline.replicaSets, err = w.replicaSetUIDs(ctx); err != nil {
		return err
	}
	if n := len(w.baseline.replicaSets); n != 1 {
		return checkFailed("the first install created %d ReplicaSets, want 1", n)
	}
	created, err := w.creations(ctx)
	if err != nil {
		return err
	}
	w.baseline.oldName = created[w.baseline.replicaSets[0]].name
	w.reportCheck("Deployment %s has %d/%d pods ready in one ReplicaSet and reads its Redis URL from Secret %s",
		d.Name, d.Status.AvailableReplicas, *d.Spec.Replicas, manualSecret)
	if err := w.checkPodLog(ctx, "DB_CONNECTION"); err != nil {
		return err
	}
	if len(d.Finalizers) > 0 || hasRadialMetadata(d) {
		return checkFailed("Radial modified a Deployment that has not opted in: annotations %v, finalizers %v", d.Annotations, d.Finalizers)
	}
	app, err := w.application(ctx)
	if err != nil {
		return err
	}
	if app != nil {
		return checkFailed("application %q exists although no Deployment has opted in", app.Name)
	}
	w.reportCheck("Radial has not modified the Deployment or created an application for it")
	return nil
}

func hasRadialMetadata(d *appsv1.Deployment) bool {
	for k := range d.Annotations {
		if strings.HasPrefix(k, "radapp.io/") {
			return true
		}
	}
	for _, m := range d.ManagedFields {
		if strings.HasPrefix(m.Manager, "radial") {
			return true
		}
	}
	return false
}

// enableRadial adds the annotation and verifies that Radial adopts the Deployment without changing its pods.
func enableRadial(ctx context.Context, w *Walk) error {
	if err := w.helm(ctx, "upgrade", Release, w.chart("2-enabled")); err != nil {
		return err
	}
	if _, err := w.waitForRollout(ctx, adoptionPending); err != nil {
		return err
	}
	g, err := w.showGraph(ctx)
	if err != nil {
		return err
	}
	site := findNode(g, Release)
	if site == nil || !strings.EqualFold(site.Type, "Applications.Core/containers") {
		return checkFailed("the graph has no container %q: %+v", Release, g.Resources)
	}
	if !slices.ContainsFunc(site.OutputResources, func(o arm.GraphOutput) bool {
		return o.ID == fmt.Sprintf("/planes/kubernetes/local/namespaces/%s/providers/apps/Deployment/%s", w.Namespace, Release)
	}) {
		return checkFailed("the container's output resources do not include the Deployment: %+v", site.OutputResources)
	}
	w.reportCheck("Radial created application %s, named after the namespace, with container %s representing the Deployment",
		w.Namespace, Release)
	return w.checkWorkloadUnchanged(ctx)
}

// addRecipe adds a Recipe and verifies that it provisions Redis and writes its outputs to the Secret that the
// chart reads.
func addRecipe(ctx context.Context, w *Walk) error {
	if err := w.radialCommand(ctx, "recipe", "list"); err != nil {
		return err
	}
	start := time.Now()
	if err := w.helm(ctx, "upgrade", Release, w.chart("3-recipe")); err != nil {
		return err
	}
	if err := w.waitForRecipe(ctx); err != nil {
		return err
	}
	w.reportCheck("Recipe %s became Ready in %s", Recipe, since(start))
	s, err := w.kube.CoreV1().Secrets(w.Namespace).Get(ctx, manualSecret, metav1.GetOptions{})
	if err != nil {
		return err
	}
	switch url := string(s.Data["url"]); {
	case url == "" || url == w.baseline.manualURL:
		return checkFailed("Secret %s does not contain the Recipe's url; its keys are %v", manualSecret, secretKeys(s))
	case string(s.Data["made-by"]) != "hand":
		return checkFailed("Secret %s lost the manually added key made-by; its keys are %v", manualSecret, secretKeys(s))
	}
	w.reportCheck("Secret %s has the keys %s; url now comes from the Recipe, and made-by is unchanged", manualSecret,
		strings.Join(secretKeys(s), ", "))
	g, err := w.graph(ctx)
	if err != nil {
		return err
	}
	redis := findNode(g, Recipe)
	if redis == nil || !strings.EqualFold(redis.Type, "Radius.Data/redisCaches") || len(redis.OutputResources) == 0 {
		return checkFailed("the graph has no provisioned redisCaches %q: %+v", Recipe, g.Resources)
	}
	var created []string
	for _, o := range redis.OutputResources {
		created = append(created, o.Type+" "+o.Name)
	}
	w.reportCheck("the recipe created %s", strings.Join(created, ", "))
	return w.checkWorkloadUnchanged(ctx)
}

// addConnection adds a connection and verifies that one rollout injects its variables and that no new pod
// starts without them.
func addConnection(ctx context.Context, w *Walk) error {
	w.observer.resetHeld()
	start := time.Now()
	if err := w.helm(ctx, "upgrade", Release, w.chart("4-connection")); err != nil {
		return err
	}
	d, err := w.waitForRollout(ctx, adoptionPending)
	if err != nil {
		return err
	}
	w.reportCheck("the rollout completed in %s", since(start))
	if err := w.checkConnection(ctx, d); err != nil {
		return err
	}
	if findEnvVar(d, "DB_CONNECTION") != nil {
		return checkFailed("DB_CONNECTION is still set although the chart no longer defines it")
	}
	return w.checkSingleRollout(ctx, w.baseline.replicaSets)
}

// checkConnection verifies that the container reads the connection's URL from an immutable Secret.
func (w *Walk) checkConnection(ctx context.Context, d *appsv1.Deployment) error {
	v := findEnvVar(d, Connection)
	if v == nil || v.ValueFrom == nil || v.ValueFrom.SecretKeyRef == nil {
		return checkFailed("%s does not come from a Secret: %+v", Connection, v)
	}
	ref := v.ValueFrom.SecretKeyRef
	s, err := w.kube.CoreV1().Secrets(w.Namespace).Get(ctx, ref.Name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	if len(s.Data[ref.Key]) == 0 {
		return checkFailed("Secret %s has no %s; its keys are %v", ref.Name, ref.Key, secretKeys(s))
	}
	if s.Immutable == nil || !*s.Immutable {
		return checkFailed("Secret %s is not immutable", ref.Name)
	}
	w.reportCheck("%s comes from Secret %s (immutable; keys %s)", Connection, ref.Name, strings.Join(secretKeys(s), ", "))
	return w.checkPodLog(ctx, Connection)
}

// checkPodLog verifies that the website logs that it read its Redis address from the named variable. It does
// nothing on the simulated node.
func (w *Walk) checkPodLog(ctx context.Context, name string) error {
	if !w.RealPods {
		return nil
	}
	pods, err := w.kube.CoreV1().Pods(w.Namespace).List(ctx, metav1.ListOptions{LabelSelector: "app=" + Release})
	if err != nil {
		return err
	}
	// A pod of the previous template may still be terminating.
	live := slices.DeleteFunc(pods.Items, func(p corev1.Pod) bool { return p.DeletionTimestamp != nil })
	if len(live) != 1 {
		return checkFailed("the website has %d running pods, want 1", len(live))
	}
	log, err := w.kubectl(ctx, "logs", live[0].Name)
	if err != nil {
		return err
	}
	w.Reporter.Output(log)
	if !strings.Contains(log, "Redis from "+name+" at ") {
		return checkFailed("the website did not read its Redis address from %s", name)
	}
	w.reportCheck("the website's log confirms that it received the variable")
	return nil
}

// checkSingleRollout verifies that exactly one ReplicaSet was created in addition to the old ones, that it and
// all its pods had the connection's variable from the start, and that the rollout was held.
func (w *Walk) checkSingleRollout(ctx context.Context, old []string) error {
	created, err := w.creations(ctx)
	if err != nil {
		return err
	}
	var sets, podCount int
	for uid, b := range created {
		if slices.Contains(old, uid) {
			continue
		}
		switch {
		case b.kind == "ReplicaSet":
			sets++
		case len(old) > 0 && !b.connected && b.owner == "ReplicaSet/"+w.baseline.oldName:
			continue // a pod of the old template
		default:
			podCount++
		}
		if !b.connected {
			return checkFailed("%s %s was created without %s", b.kind, b.name, Connection)
		}
	}
	if sets != 1 || podCount == 0 {
		return checkFailed("got %d new ReplicaSets with %d pods, want one ReplicaSet with at least one pod", sets, podCount)
	}
	if !w.observer.wasHeld() {
		return checkFailed("the rollout was not held")
	}
	w.reportCheck("Radial held the rollout until the connection was ready: one new ReplicaSet, and no pod started without %s", Connection)
	return nil
}

// showConnectedGraph shows the graph and verifies that it has the connection.
func showConnectedGraph(ctx context.Context, w *Walk) error {
	g, err := w.showGraph(ctx)
	if err != nil {
		return err
	}
	site, redis := findNode(g, Release), findNode(g, Recipe)
	if site == nil || redis == nil || !slices.ContainsFunc(site.Connections, func(c arm.GraphConnection) bool {
		return c.Direction == "Outbound" && strings.EqualFold(c.ID, redis.ID)
	}) {
		return checkFailed("the graph has no connection from %s to %s: %+v", Release, Recipe, g.Resources)
	}
	w.reportCheck("the graph links the website to Redis, and both to their Kubernetes objects")
	return nil
}

// uninstall shows the graph, uninstalls the chart and verifies that only the manually created Secret and its saved keys remain.
func uninstall(ctx context.Context, w *Walk) error {
	if err := showConnectedGraph(ctx, w); err != nil {
		return err
	}
	if err := w.checkDashboard(ctx); err != nil {
		return err
	}
	if err := w.uninstallAndWait(ctx); err != nil {
		return err
	}
	s, err := w.kube.CoreV1().Secrets(w.Namespace).Get(ctx, manualSecret, metav1.GetOptions{})
	if err != nil {
		return err
	}
	if keys := secretKeys(s); !slices.Equal(keys, []string{"made-by", "url"}) || string(s.Data["url"]) != w.baseline.manualURL {
		return checkFailed("Secret %s has the keys %v, want only made-by and the earlier url", manualSecret, keys)
	}
	w.reportCheck("the manually created Secret %s has its earlier url again; the Recipe's other keys were removed", manualSecret)
	return w.checkSavedURL(ctx)
}

// checkSavedURL verifies that the URL which the Recipe has overwritten still exists, in one Secret.
func (w *Walk) checkSavedURL(ctx context.Context) error {
	all, err := w.kube.CoreV1().Secrets(w.Namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}

	saved := slices.DeleteFunc(all.Items, func(s corev1.Secret) bool { return !strings.HasPrefix(s.Name, savedPrefix) })
	if len(saved) != 1 || string(saved[0].Data["url"]) != w.baseline.manualURL {
		return checkFailed("found %d Secrets named %s…, want one that has the earlier URL", len(saved), savedPrefix)
	}
	w.reportCheck("Secret %s still has the URL of the earlier Redis", saved[0].Name)
	return nil
}

// uninstallAndWait runs helm uninstall and waits until the application, its resource group and every object
// except the manually created Secret and its saved keys are deleted.
func (w *Walk) uninstallAndWait(ctx context.Context) error {
	start := time.Now()
	if err := w.helm(ctx, "uninstall", Release); err != nil {
		return err
	}
	err := w.waitFor(ctx, "the chart's and Radial's resources to be deleted", func(ctx context.Context) (string, error) {
		left, err := w.leftovers(ctx)
		if err != nil {
			return "", err
		}
		left = slices.DeleteFunc(left, func(s string) bool { return s == "Secret "+manualSecret || strings.HasPrefix(s, "Secret "+savedPrefix) })
		app, err := w.application(ctx)
		if err != nil {
			return "", err
		}
		if app != nil {
			left = append(left, "application "+app.Name)
		}
		groups, err := w.radial.List(ctx, "/planes/radius/local/resourceGroups", apiVersion)
		if err != nil {
			return "", err
		}
		for _, g := range groups {
			if g.Name == "default-"+w.Namespace {
				left = append(left, "group "+g.Name)
			}
		}
		if len(left) == 0 {
			return "", nil
		}
		return "remaining: " + strings.Join(left, ", "), nil
	})
	if err != nil {
		return err
	}
	w.reportCheck("the chart's objects, Redis, the injected Secrets, the application and its resource group were deleted in %s", since(start))
	return nil
}

func freshInstall(ctx context.Context, w *Walk) error {
	if err := installFinalChart(ctx, w); err != nil {
		return err
	}
	return w.uninstallAndWait(ctx)
}

// installFinalChart installs the Recipe and the connected Deployment together and verifies that there is only one
// rollout.
func installFinalChart(ctx context.Context, w *Walk) error {
	w.observer.reset()
	start := time.Now()
	if err := w.helm(ctx, "install", Release, w.chart("4-connection")); err != nil {
		return err
	}
	d, err := w.waitForRollout(ctx, adoptionPending)
	if err != nil {
		return err
	}
	w.reportCheck("Redis was provisioned and the website was connected and ready in %s", since(start))
	if err := w.checkConnection(ctx, d); err != nil {
		return err
	}
	return w.checkSingleRollout(ctx, nil)
}

// radialCommand runs radial and reports its output.
func (w *Walk) radialCommand(ctx context.Context, args ...string) error {
	out, err := w.command(ctx, "radial", args...)
	if err == nil {
		w.Reporter.Output(out)
	}
	return err
}

// showGraph reports the output of "radial graph" and returns the graph.
func (w *Walk) showGraph(ctx context.Context) (arm.Graph, error) {
	if err := w.radialCommand(ctx, "graph", "app/"+w.Namespace); err != nil {
		return arm.Graph{}, err
	}
	return w.graph(ctx)
}
