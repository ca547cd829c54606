package recovery

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
)

// serveSettings serves [arm.RecoveryPath].
func (s *Service) serveSettings(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, cs := r.Context(), s.newClusters()
	reads := auth.Viewer(ctx)
	fallback, err := s.DefaultWindow(ctx)
	if err != nil {
		return err
	}
	records, err := s.records.Get(ctx)
	if err != nil {
		return err
	}
	used := map[string][]string{}
	for _, rec := range records {
		used[rec.Environment.ID.Key()] = append(used[rec.Environment.ID.Key()], rec.clusterNames()...)
	}
	out, forbids := arm.RecoverySettings{DefaultSeconds: int64(fallback / time.Second)}, map[string]bool{}
	limits := limitReport{Service: s, clusters: cs, known: records, lost: map[string][]placedVolume{}}
	add := func(environment core.Resource, _ []core.Output) error {
		settings, err := recoverywindow.Read(environment.Properties, fallback)
		if err != nil || !reads(environment.ID) {
			return err
		}
		e := arm.EnvironmentRecovery{ID: environment.ID.String(), Seconds: int64(settings.Window / time.Second), Inherited: settings.Inherited}
		own, _ := recipe.ReadEnvironment(ctx, environment, recipe.NoPacks) // Its cluster does not depend on its packs.
		for _, name := range append(used[environment.ID.Key()], strings.ToLower(cmp.Or(own.Cluster, s.o.Cluster))) {
			if _, asked := forbids[name]; !asked && settings.Window > 0 {
				forbids[name] = cs.forbidsVolumes(ctx, name)
			}
			if forbids[name] && settings.Window > 0 && !slices.Contains(e.Unpermitted, name) {
				e.Unpermitted = append(e.Unpermitted, name)
			}
		}

		if e.Refused, err = s.refusedIn(ctx, environment.ID); err != nil {
			return err
		}
		e.OverLimit, err = limits.excessOf(ctx, environment, settings, used[environment.ID.Key()])
		out.Environments = append(out.Environments, e)
		return err
	}
	for _, kind := range []string{application.TypeEnvironment, application.TypeEnvironmentNext} {
		if err := store.VisitAll(ctx, s.o.Store, store.Query{Type: kind}, add); err != nil {
			return err
		}
	}
	return armhttp.WriteJSON(w, http.StatusOK, out)
}

// forbidsVolumes reports whether a cluster answers that the server has no right to its volumes.
func (cs *clusters) forbidsVolumes(ctx context.Context, name string) bool {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	c, err := cs.get(ctx, name)
	if err == nil {
		_, err = c.volumes.List(ctx, metav1.ListOptions{Limit: 1})
	}
	return apierrors.IsForbidden(err)
}

// refusedIn returns the readable resources of an environment whose next run would lose data.
func (s *Service) refusedIn(ctx context.Context, environment core.ID) (ids []string, _ error) {
	all, err := s.abandoned.Get(ctx)
	for _, r := range all {
		if r.refused && r.environment.Equal(environment) && (auth.Viewer(ctx)(r.id) || may(ctx, auth.Govern, environment)) {
			ids = append(ids, r.id.String())
		}
	}
	slices.Sort(ids)
	return ids, err
}
