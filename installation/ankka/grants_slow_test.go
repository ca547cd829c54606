//go:build integration && slow

package ankka_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	authorizationv1 "k8s.io/api/authorization/v1"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

// Every resource and verb is reviewed in a project's namespace and cluster-wide. In other namespaces a seeded
// fifth is reviewed, or all with RADIAL_FAULT=all.
func TestAccessReviewsMatchGrants(t *testing.T) {
	w := cluster(t)
	all := discoverResources(t, w)
	reviewed := 0
	rng := fuzztest.Rand(t)
	for _, a := range []ankkatest.Account{providerUser, operatorUser, unprivileged} {
		for _, ns := range namespaces() {
			var candidates []grant
			named := ns == v1alpha1.PlatformNamespace
			if a == unprivileged && ns != v1alpha1.Namespace(project) {
				continue
			}
			for _, r := range all {
				for _, verb := range verbs {
					candidates = append(candidates, grant{r.Group, r.Resource, "", verb})
					if named {
						candidates = append(candidates, grant{r.Group, r.Resource, "radial-operator", verb})
					}
				}
				for _, verb := range specialVerbs {
					if named || ns == "" {
						candidates = append(candidates, grant{r.Group, r.Resource, "", verb})
					}
				}
			}
			want := expectedGrants(a, ns)
			// A grant without a name applies to every name.
			for g := range maps.Clone(want) {
				if g.name == "" && named {
					g.name = "radial-operator"
					want[g] = true
				}
			}
			if ns != "" && ns != v1alpha1.Namespace(project) && os.Getenv("RADIAL_FAULT") != "all" {
				// Expected grants are always reviewed.
				candidates = slices.DeleteFunc(candidates, func(g grant) bool { return !want[g] && rng.IntN(5) > 0 })
			}
			candidates = append(candidates, grant{"*", "*", "", "*"}, grant{"", "users", "", "impersonate"}, grant{"", "groups", "", "impersonate"})
			reviewed += len(candidates)
			got := map[grant]bool{}
			var mu sync.Mutex
			each(len(candidates), func(i int) {
				g := candidates[i]
				resource, sub, _ := strings.Cut(g.resource, "/")
				review := authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{User: a.User(), Groups: a.Groups(),
					ResourceAttributes: &authorizationv1.ResourceAttributes{
						Namespace: ns, Verb: g.verb, Group: g.group, Resource: resource, Subresource: sub, Name: g.name,
					}}}
				if err := w.Admin.Create(t.Context(), &review); err != nil {
					t.Errorf("review of %s: %v", g, err)
				}
				if review.Status.Allowed {
					mu.Lock()
					got[g] = true
					mu.Unlock()
				}
			})
			diff(t, fmt.Sprintf("%s in %q", a.User(), ns), got, want)
		}
	}
	t.Logf("%d resources, %d reviews", len(all), reviewed)
}
