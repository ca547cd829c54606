package subject

import (
	"context"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core/workload"
)

// CompleteTargets completes KIND/NAME: first the kind, and then the names of that kind. The kinds are the workloads,
// app, recipe, resource and moreKinds.
func CompleteTargets(k *cmdutil.KubernetesFlags, moreKinds ...string) cmdutil.Completer {
	kinds := slices.Concat(moreKinds, workload.Singulars(), []string{"app", "recipe", "resource"})
	return func(ctx context.Context, r cmdutil.CompletionRequest) (words []string, err error) {
		kind, name, hasKind := strings.Cut(r.Word, "/")
		if !hasKind {
			for _, kind := range kinds {
				words = append(words, kind+"/")
			}
		} else if slices.Contains(kinds, kind) {
			r.Word = name
			words, err = targetNames(ctx, r, k, kind)
			for i, name := range words {
				words[i] = kind + "/" + name
			}
		}
		return words, err
	}
}

func targetNames(ctx context.Context, r cmdutil.CompletionRequest, k *cmdutil.KubernetesFlags, kind string) ([]string, error) {
	resource := schema.GroupVersionResource{Version: "v1", Resource: kind + "s"}
	switch kind {
	case "app":
		return cmdutil.CompleteKindInGroup(resolve.Application)(ctx, r)
	case "operation":
		return cmdutil.CompleteOperations(ctx, r)
	case "service":
		return cmdutil.CompleteServices(ctx, r)
	case "resource":
		return cmdutil.FromServer(r, func(cp *cmdutil.ControlPlane) ([]arm.Resource, error) { return r.Members(ctx, cp) },
			func(resource arm.Resource) string { return resource.Type + "/" + resource.Name })
	case "recipe":
		resource = cmdutil.RecipesGVR
	}
	if k := workload.ParseKind(kind); k != nil {
		resource = k.GroupVersionResource()
	}
	return k.CompleteObjects(ctx, r, resource)
}
