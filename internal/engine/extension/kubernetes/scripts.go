package kubernetes

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/product"
)

// A bundled server reads its scripts from variables. A template from before 0.9.0 keeps the command that it finds, but declares neither
// those variables nor their ConfigMap. This file keeps such a template from restarting the server without its scripts.

// scriptsManager owns the variables together with Radial's own manager.
const scriptsManager = "radial-scripts"

// scriptedContainer returns the container of a recipe's StatefulSet that reads its scripts from variables, or nil, and those variables.
func (a objectHandle) scriptedContainer() (container map[string]any, variables []map[string]any) {
	if !a.isSetOfRecipe() {
		return nil, nil
	}
	for _, c := range objectsAt(a.object.Object, "spec", "template", "spec", "containers") {
		command, _ := c["command"].([]any)
		if slices.ContainsFunc(command, func(arg any) bool { return arg == product.StartCommand }) {
			return c, slices.DeleteFunc(objectsAt(c, "env"), func(v map[string]any) bool {
				return v["name"] != product.StartVariable && v["name"] != product.ReadyVariable
			})
		}
	}
	return nil, nil
}

// checkScripts refuses such a template, whose run would go on to delete the ConfigMap.
func (a objectHandle) checkScripts() error {
	if container, variables := a.scriptedContainer(); container == nil || len(variables) > 0 {
		return nil
	}
	return core.Errorf(core.CodeInvalidTemplate, "%s keeps running as it is, because this version of its recipe is earlier than "+
		"the one that has started it: use the later version, or set updateScripts to restart it with the earlier scripts", a.description)
}

// shareScripts gives the variables a second owner, so that an apply which lacks them leaves them. After a return to an earlier version of
// Radial, nothing refuses that apply, and the restored store does not list the ConfigMap.
func (t *Target) shareScripts(ctx context.Context, a objectHandle, live *unstructured.Unstructured) error {
	container, variables := a.scriptedContainer()
	if container == nil || len(appliesOf(live, scriptsManager)) > 0 {
		return nil
	}

	pod := map[string]any{"containers": []any{map[string]any{"name": container["name"], "env": variables}}}
	shared := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"template": map[string]any{"spec": pod}}}}
	shared.SetGroupVersionKind(a.gvk)
	shared.SetName(live.GetName())
	shared.SetUID(live.GetUID())
	if _, err := a.client.Apply(ctx, live.GetName(), shared, metav1.ApplyOptions{FieldManager: scriptsManager}); err != nil {
		return t.c.apiError(ctx, err, "apply the scripts of", a.description)
	}
	return nil
}
