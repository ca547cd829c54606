package inspect

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"time"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/controlplane/view/topology"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/logline"
)

// inspectionTimeout limits a request for objects, so that a cluster that does not answer holds up no page for long.
const inspectionTimeout = 20 * time.Second

// API serves the health of applications, and the objects of resources.
type API struct {
	*Service
	Types *manifest.Registry
}

// Routes adds the routes of health, objects, addresses, revisions, databases, clients and logs.
func (api API) Routes(add auth.AddRoute) {
	inspects := auth.AtQuery("resource", auth.Inspect)
	add(armhttp.SystemPattern+"/health", auth.Methods{"GET": auth.AtQuery("id", auth.Read).To(api.health).As(quota.LongPolls)})
	add(armhttp.SystemPattern+"/objects", auth.Methods{"GET": auth.AtQuery("id", auth.Read).To(inspection(api.objects)).As(quota.Lists)})
	add(armhttp.SystemPattern+"/addresses", auth.Methods{"GET": auth.AtQuery("id", auth.Read).To(inspection(api.addresses)).As(quota.Lists)})
	add(armhttp.SystemPattern+"/revisions", auth.Methods{"GET": auth.AtQuery("id", auth.Read).To(inspection(api.revisions)).As(quota.Lists)})
	add(armhttp.SystemPattern+"/database", auth.Methods{"GET": auth.AtQuery("id", auth.Read).To(inspection(api.database)).As(quota.Lists)})
	add(armhttp.SystemPattern+"/clients", auth.Methods{"GET": auth.AnyRole.To(inspection(api.clients)).As(quota.Lists)})
	add(armhttp.SystemPattern+"/objectyaml", auth.Methods{"GET": inspects.To(inspection(api.yaml)).As(quota.Lists)})
	add(armhttp.SystemPattern+"/podlog", auth.Methods{"GET": inspects.To(inspection(api.log)).As(quota.Lists)})
}

// inspection returns a handler that responds with the result of read, which no cache may store.
func inspection[T any](read func(context.Context, *armhttp.Request) (T, error)) armhttp.Handler {
	return func(w http.ResponseWriter, r *armhttp.Request) error {
		ctx, cancel := context.WithTimeout(r.Context(), inspectionTimeout)
		defer cancel()
		result, err := read(ctx, r)
		if err != nil && ctx.Err() != nil && r.Context().Err() == nil {
			return core.Errorf(core.CodeTarget, "the cluster has not answered within %s: try again", inspectionTimeout)
		} else if err != nil {
			return err
		}
		w.Header().Set("Cache-Control", "no-store")
		return armhttp.WriteJSON(w, http.StatusOK, result)
	}
}

// id returns the id of a resource or an object in a query parameter.
func (api API) id(r *armhttp.Request, parameter string) (core.ID, error) {
	id, err := r.QueryID(parameter, "a resource id", core.ID.IsResource)
	if err != nil {
		return id, err
	}
	return api.Types.CanonicalID(id), nil
}

func (api API) health(w http.ResponseWriter, r *armhttp.Request) error {
	q := topology.Question{
		Name: r.Query("name"), Group: r.Query("group"), Environment: r.Query("environment"), Namespace: r.Query("namespace"),
		After: r.Query("after"), Wait: r.Wait(),
	}
	if r.Query("id") != "" {
		id, err := api.id(r, "id")
		if err != nil {
			return err
		}
		stored, _, err := api.Store.Get(r.Context(), id)
		if err != nil {
			return err
		}
		q.Subject = store.Node{ID: stored.ID.String(), State: stored.State}
	}
	list, err := api.Topology.Report(r.Context(), q)
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, list)
}

func (api API) objects(ctx context.Context, r *armhttp.Request) (wire.ObjectList, error) {
	id, err := api.id(r, "id")
	if err != nil {
		return wire.ObjectList{}, err
	}
	return api.List(ctx, id)
}

func (api API) addresses(ctx context.Context, r *armhttp.Request) (wire.AddressList, error) {
	id, err := api.id(r, "id")
	if err != nil {
		return wire.AddressList{}, err
	}
	return api.Addresses(ctx, id)
}

func (api API) revisions(ctx context.Context, r *armhttp.Request) (wire.RevisionList, error) {
	id, err := api.id(r, "id")
	if err != nil {
		return wire.RevisionList{}, err
	}
	return api.Revisions(ctx, id)
}

func (api API) database(ctx context.Context, r *armhttp.Request) (wire.Database, error) {
	id, err := api.id(r, "id")
	if err != nil {
		return wire.Database{}, err
	}
	if !auth.Viewer(ctx)(id) { // The route also runs for a resource that did not exist when the request was admitted.
		return wire.Database{}, core.Errorf(core.CodeNotFound, "%s does not exist", id)
	}
	return api.Database(ctx, id)
}

func (api API) clients(ctx context.Context, r *armhttp.Request) (wire.ClientList, error) {
	if r.Query("id") == "" && r.Query("name") != "" {
		return api.Topology.Clients(ctx, core.ID{}, r.Query("name"), api.inspector(ctx))
	}
	id, err := api.id(r, "id")
	if err != nil {
		return wire.ClientList{}, err
	}
	return api.Topology.Clients(ctx, id, "", api.inspector(ctx))
}

func (api API) subject(r *armhttp.Request) (resource, object core.ID, _ error) {
	resource, resourceErr := api.id(r, "resource")
	object, objectErr := api.id(r, "object")
	return resource, object, cmp.Or(resourceErr, objectErr)
}

func (api API) yaml(ctx context.Context, r *armhttp.Request) (wire.ObjectYAML, error) {
	resource, object, err := api.subject(r)
	if err != nil {
		return wire.ObjectYAML{}, err
	}
	return api.YAML(ctx, resource, object)
}

func (api API) log(ctx context.Context, r *armhttp.Request) (log wire.PodLog, _ error) {
	resource, pod, err := api.subject(r)
	if err != nil {
		return log, err
	}
	invalid := func(parameter, want string) error {
		return core.Errorf(core.CodeBadRequest, "invalid value %.80q for %s: must be %s", r.Query(parameter), parameter, want).
			WithTarget(parameter)
	}
	o := LogOptions{Container: r.Query("container")}
	if o.Previous, err = strconv.ParseBool(cmp.Or(r.Query("previous"), "false")); err != nil {
		return log, invalid("previous", "true or false")
	}
	if o.Tail, err = strconv.Atoi(cmp.Or(r.Query("tail"), strconv.Itoa(DefaultTail))); err != nil || o.Tail < 1 ||
		o.Tail > MaxTail {
		return log, invalid("tail", "a number from 1 to "+strconv.Itoa(MaxTail))
	}
	if o.After, err = logline.ParseCursor(r.Query("after")); err != nil {
		return log, invalid("after", "the field next of an earlier response")
	}
	return api.Log(ctx, resource, pod, o)
}
