package recipe

import (
	"context"
	"encoding/json"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/helmstorage"
)

// revision is what the newest revision of a Helm release says about the Recipes of one namespace. It need not be pending, because Helm may
// have ended, or may leave a Recipe that it has dropped. The zero value is unknown, and drops nothing.
type revision struct {
	release helmstorage.Release
	recipes []radapp.Recipe
	// earlier has the Recipes of the revisions before it, which alone tell whose a hook is.
	earlier []radapp.Recipe
}

func isNamed(name string) func(radapp.Recipe) bool {
	return func(r radapp.Recipe) bool { return r.Name == name }
}

func isHelmHook(r radapp.Recipe) bool { return r.Annotations[annotationHelmHook] != "" }

// drops reports whether a live Recipe belongs to the release, and is no longer declared.
func (v revision) drops(r *radapp.Recipe) bool {
	if len(v.recipes) == 0 || slices.ContainsFunc(v.recipes, isNamed(r.Name)) {
		return false
	}
	if isHelmHook(*r) {
		return slices.ContainsFunc(v.earlier, isNamed(r.Name))
	}
	return helmstorage.ReleaseOf(r) == v.release
}

// readRevision returns the newest revision of the Recipe's release, if that declares or drops the Recipe. live has the Recipes of its
// namespace.
func (p *pass) readRevision(ctx context.Context, live []radapp.Recipe) (revision, error) {
	releases, err := p.possibleReleases(ctx)
	if err != nil {
		return revision{}, err
	}

	for _, release := range releases {
		v, err := p.readRevisionOf(ctx, release, slices.ContainsFunc(live, isHelmHook))
		if err != nil {
			return revision{}, err
		}
		if slices.ContainsFunc(v.recipes, isNamed(p.recipe.Name)) || v.drops(p.recipe) {
			return v, nil
		}
	}
	return revision{}, nil
}

// possibleReleases returns the release of the Recipe. A hook does not name its own, which is then among those of the workloads beside it.
func (p *pass) possibleReleases(ctx context.Context) (releases []helmstorage.Release, _ error) {
	add := func(o metav1.Object) {
		if release := helmstorage.ReleaseOf(o); release.Name != "" && !slices.Contains(releases, release) {
			releases = append(releases, release)
		}
	}

	add(p.recipe)
	if !isHelmHook(*p.recipe) {
		return releases, nil
	}
	for _, kind := range []string{"DeploymentList", "StatefulSetList"} {
		var list metav1.PartialObjectMetadataList
		list.SetGroupVersionKind(appsv1.SchemeGroupVersion.WithKind(kind))
		if err := p.r.live.List(ctx, &list, kube.InNamespace(p.recipe.Namespace)); err != nil {
			return nil, err
		}
		for i := range list.Items {
			add(&list.Items[i])
		}
	}
	return releases, nil
}

func (p *pass) readRevisionOf(ctx context.Context, release helmstorage.Release, withEarlier bool) (revision, error) {
	history := p.r.helmHistories.Of(p.r.live, release)
	latest, err := history.Latest(ctx, p.r.Now())
	if err != nil {
		return revision{}, err
	}

	v := revision{release: release}
	for record, err := range history.Records(ctx, latest) {
		if err != nil {
			return revision{}, err
		}
		if record.Revision.Number == latest.Number {
			v.recipes = recipesIn(record, p.recipe.Namespace)
		} else {
			v.earlier = append(v.earlier, recipesIn(record, p.recipe.Namespace)...)
		}
		if !withEarlier {
			break
		}
	}
	return v, nil
}

// recipesIn returns the Recipes of a namespace in a revision, including its hooks.
func recipesIn(record helmstorage.Record, namespace string) (recipes []radapp.Recipe) {
	for key, raw := range record.WithHooks().Objects(radapp.GroupVersion.WithKind(Kind).GroupKind()) {
		var declared radapp.Recipe
		_ = json.Unmarshal(raw, &declared) // One that the API server refuses still has its name.
		if key.Namespace == namespace {
			declared.Name = key.Name
			recipes = append(recipes, declared)
		}
	}
	return recipes
}
