package membership

import (
	"context"
	"net/http"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// Remove ends a registration and so revokes its credential. Without ?force=true, the cluster must be unused. With it, the name is
// marked as removed, which lets deletions give up the objects there. That also works for a member that the server no longer knows.
func (a *API) Remove(w http.ResponseWriter, r *armhttp.Request) error {
	ctx, name := r.Context(), strings.ToLower(r.Vars["cluster"])
	m, missing := auth.ReadMember(ctx, a.Store, name)
	if missing != nil && (!core.IsCode(missing, core.CodeNotFound) || !a.mayHaveBeenMember(ctx, name)) {
		return missing
	}

	users, _, err := a.usage(ctx, name)
	switch {
	case err != nil:
	case len(users) == 0 && missing != nil && !m.Removed:
		err = missing
	case len(users) == 0:
		_, err = a.Store.AcceptDelete(ctx, store.Delete{ID: auth.ClusterID(name), Expect: "*", Now: a.Now()})
	case r.Query("force") == "true":
		err = a.markRemoved(ctx, name)
	default:
		err = core.Errorf(core.CodeConflict, "cannot remove cluster %q because resources would be orphaned (%d in all): %s. "+
			"Delete them first or, if the cluster is lost, use --force and delete them afterwards",
			name, len(users), strings.Join(users[:min(len(users), 5)], ", "))
	}
	if err != nil {
		return err
	}

	w.WriteHeader(http.StatusNoContent)
	return nil
}

func (a *API) mayHaveBeenMember(ctx context.Context, name string) bool {
	isOwn := name == core.LocalCluster || core.SameCluster(name, a.OwnCluster)
	return !isOwn && len(validation.IsDNS1123Label(name)) == 0 && a.IsUnknown(ctx, name)
}

func (a *API) markRemoved(ctx context.Context, name string) error {
	return store.Retry(ctx, "", auth.ClusterID(name), func() error {
		stored, err := auth.ReadMember(ctx, a.Store, name)
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return err
		}
		return a.save(ctx, auth.Member{Name: name, ETag: stored.ETag, Removed: true})
	})
}
