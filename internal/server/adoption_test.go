package server_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

const (
	coreContainers = "/providers/Applications.Core/containers/"
	redis          = "/providers/Applications.Datastores/redisCaches/"
	linkRedis      = "/providers/applications.link/REDISCACHES/"
)

// adoptionBody returns the PUT body that the controller sends for an adopted Deployment.
func adoptionBody(groupID, app, namespace, name, uid string) map[string]any {
	return map[string]any{
		"implicitParents": true,
		"owner":           map[string]any{"cluster": "local", "namespace": namespace, "kind": "Deployment", "name": name, "uid": uid},
		"properties": map[string]any{
			"application": groupID + "/providers/Applications.Core/applications/" + app, "environment": envID,
			"resourceProvisioning": "manual", "container": map[string]any{"image": "none"},
			"resources": []any{map[string]any{"id": "/planes/kubernetes/local/namespaces/" + namespace + "/providers/apps/Deployment/" + name}},
		},
	}
}

func TestEnvironmentAdmitsOnlyAllowedNamespaces(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	closed := group + "/providers/Applications.Core/environments/closed"
	set := func(allowed ...string) {
		t.Helper()
		properties := map[string]any{"compute": map[string]any{"kind": "kubernetes", "namespace": "default"}}
		if allowed != nil {
			properties["allowedNamespaces"] = allowed
		}
		a.want(a.send("PUT", version(closed, ucp), props(properties)), 200)
	}
	put := func(a *api, cluster, namespace string) response {
		body := props(map[string]any{"environment": closed})
		body["owner"] = map[string]any{"cluster": cluster, "namespace": namespace, "kind": "Recipe", "name": "r", "uid": "u"}
		return a.send("PUT", inert(cluster+"-"+namespace), body)
	}
	for _, c := range []struct {
		name               string
		allowed            []string
		cluster, namespace string
		ok                 bool
		command            string
	}{
		{"no namespace is allowed by default", nil, "local", "shop", false, "radial env update closed --allow-namespace shop"},
		{"a namespace of the local cluster", []string{"shop"}, "local", "shop", true, ""},
		{"another namespace", []string{"shop"}, "local", "shop2", false, "--allow-namespace shop2"},
		{"the same name in another cluster", []string{"shop"}, "east", "shop", false, "--allow-namespace east/shop"},
		{"a namespace of another cluster", []string{"east/shop"}, "east", "shop", true, ""},
		{"a remote entry does not allow the local namespace", []string{"east/shop"}, "local", "shop", false, ""},
		{"a whole cluster", []string{"east/*"}, "east", "any", true, ""},
		{"a cluster wildcard does not allow other clusters", []string{"east/*"}, "local", "any", false, ""},
		{"everyone", []string{"*"}, "west", "any", true, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			set(c.allowed...)
			a := &api{a.Instance, t}
			got := put(a, c.cluster, c.namespace)
			if c.ok {
				a.succeed(a.want(got, 201))
				a.succeed(a.want(a.send("DELETE", inert(c.cluster+"-"+c.namespace), nil), 202))
				return
			}
			a.want(got, 403)
			if got.code() != "AuthorizationFailed" || !strings.Contains(got.message(), closed) || !strings.Contains(got.message(), c.namespace) ||
				!strings.Contains(got.message(), c.command) {
				t.Errorf("got %s, want AuthorizationFailed naming the environment, the namespace and the fix", got.raw)
			}
			a.want(a.send("GET", inert(c.cluster+"-"+c.namespace), nil), 404)
		})
	}
	t.Run("a write without an owner is not restricted", func(t *testing.T) {
		set()
		a := &api{a.Instance, t}
		a.succeed(a.want(a.send("PUT", inert("cli"), props(map[string]any{"environment": closed})), 201))
	})
	t.Run("a write that does not name the owner changes nothing", func(t *testing.T) {
		set("shop")
		a := &api{a.Instance, t}
		a.succeed(a.want(put(a, "local", "shop"), 201))
		for _, method := range []string{"PUT", "PATCH"} {
			got := a.want(a.send(method, inert("local-shop"), props(map[string]any{"environment": closed})), 409)
			if got.code() != "NameConflict" || !strings.Contains(got.message(), "Recipe shop/r of cluster local") {
				t.Errorf("%s: got %s, want NameConflict naming the owner", method, got.raw)
			}
		}
		// A retry is an empty patch, which preserves the owner.
		again := a.want(a.send("PATCH", inert("local-shop"), `{}`), 202)
		a.succeed(again)
		if !strings.Contains(string(again.raw), `"namespace":"shop"`) {
			t.Errorf("an empty patch lost the owner: %s", again.raw)
		}
	})
	t.Run("implicit parents do not bypass the check", func(t *testing.T) {
		set()
		a := &api{a.Instance, t}
		g := "/planes/radius/local/resourceGroups/closed-shop"
		body := adoptionBody(g, "shop", "shop", "web", "u1")
		body["properties"].(map[string]any)["environment"] = closed
		a.want(a.send("PUT", version(g+coreContainers+"web", ucp), body), 403)
		a.want(a.send("GET", version(g, ucp), nil), 404)
	})
	t.Run("the error for a missing environment suggests creating it", func(t *testing.T) {
		a := &api{a.Instance, t}
		missing := group + "/providers/Radius.Core/environments/nowhere"
		got := a.want(a.send("PUT", inert("x"), props(map[string]any{"environment": missing})), 404)
		if dig(got.body, "error", "target") != missing || !strings.Contains(got.message(), "radial env create nowhere") {
			t.Errorf("got %s, want an error that suggests creating the environment", got.raw)
		}
	})
}

func TestImplicitParentsLiveAsLongAsTheirMembers(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	g := "/planes/radius/local/resourceGroups/default-shop"
	app := g + "/providers/Applications.Core/applications/shop"
	t.Run("group and application are created with the first member", func(t *testing.T) {
		a := &api{a.Instance, t}
		a.want(a.send("GET", version(g, ucp), nil), 404)
		a.succeed(a.want(a.send("PUT", version(g+coreContainers+"web", ucp), adoptionBody(g, "shop", "shop", "web", "u1")), 201))
		a.want(a.send("GET", version(g, ucp), nil), 200)
		got := a.want(a.send("GET", version(app, ucp), nil), 200)
		if got.prop("environment") != envID || mustJSON(got.prop("extensions")) != `[{"kind":"kubernetesNamespace","namespace":"shop"}]` {
			t.Errorf("got %s, want an application with the member's environment and namespace", got.raw)
		}
	})
	t.Run("parents are deleted with the last member", func(t *testing.T) {
		a := &api{a.Instance, t}
		a.succeed(a.want(a.send("PUT", version(g+coreContainers+"api", ucp), adoptionBody(g, "shop", "shop", "api", "u2")), 201))
		a.succeed(a.want(a.send("DELETE", version(g+coreContainers+"web", ucp), nil), 202))
		a.want(a.send("GET", version(app, ucp), nil), 200)
		a.succeed(a.want(a.send("DELETE", version(g+coreContainers+"api", ucp), nil), 202))
		a.want(a.send("GET", version(app, ucp), nil), 404)
		a.want(a.send("GET", version(g, ucp), nil), 404)
	})
	t.Run("an explicitly created parent is retained", func(t *testing.T) {
		a := &api{a.Instance, t}
		a.succeed(a.want(a.send("PUT", version(group+coreContainers+"web", ucp), adoptionBody(group, "own", "own", "web", "u3")), 201))
		a.succeed(a.want(a.send("DELETE", version(group+coreContainers+"web", ucp), nil), 202))
		a.want(a.send("GET", version(group, ucp), nil), 200)
		a.want(a.send("GET", version(group+"/providers/Applications.Core/applications/own", ucp), nil), 404)
	})
	t.Run("a rejected write creates no parents", func(t *testing.T) {
		a := &api{a.Instance, t}
		other := "/planes/radius/local/resourceGroups/default-other"
		body := adoptionBody(other, "other", "other", "web", "u4")
		body["properties"].(map[string]any)["connections"] = map[string]any{"db": map[string]any{"source": 7}}
		a.want(a.send("PUT", version(other+coreContainers+"web", ucp), body), 400)
		a.want(a.send("GET", version(other, ucp), nil), 404)
	})
	t.Run("without implicitParents the application must exist", func(t *testing.T) {
		a := &api{a.Instance, t}
		body := adoptionBody(group, "none", "none", "web", "u5")
		delete(body, "implicitParents")
		got := a.want(a.send("PUT", version(group+coreContainers+"web", ucp), body), 404)
		if !strings.Contains(got.message(), "applications/none") {
			t.Errorf("got %s, want an error naming the application", got.raw)
		}
	})
	t.Run("concurrent creates and deletes leave no parents behind", func(t *testing.T) {
		a := &api{a.Instance, t}
		busy := "/planes/radius/local/resourceGroups/default-busy"
		var wait sync.WaitGroup
		for i := range 8 {
			wait.Go(func() {
				path := version(fmt.Sprintf("%s%sw%d", busy, coreContainers, i), ucp)
				for round := range 5 {
					name := fmt.Sprintf("w%d", i)
					put, err := a.try("PUT", path, adoptionBody(busy, "busy", "busy", name, name))
					if err != nil || put.status != 201 {
						t.Errorf("member %d round %d: got %v %d %s, want 201", i, round, err, put.status, put.raw)
						return
					}
					if _, err := a.try("GET", put.header.Get("Azure-AsyncOperation"), nil, "Prefer", "wait=30"); err != nil {
						t.Error(err)
					}
					gone, err := a.try("DELETE", path, nil)
					if err != nil || gone.status != 202 {
						t.Errorf("member %d round %d: got %v %d %s, want 202", i, round, err, gone.status, gone.raw)
						return
					}
					if _, err := a.try("GET", gone.header.Get("Azure-AsyncOperation"), nil, "Prefer", "wait=30"); err != nil {
						t.Error(err)
					}
				}
			})
		}
		wait.Wait()
		a.want(a.send("GET", version(busy, ucp), nil), 404)
	})
}

func TestContainerProvisioningModeIsEnforced(t *testing.T) {
	t.Parallel()
	d := &driver{}
	a := start(t, Options{Recipes: engine(d)})
	path := version(group+coreContainers+"web", ucp)
	t.Run("a manual container lists its workload and provisions nothing", func(t *testing.T) {
		a := &api{a.Instance, t}
		a.succeed(a.want(a.send("PUT", path, adoptionBody(group, "shop", "shop", "web", "u1")), 201))
		got := a.want(a.send("GET", path, nil), 200)
		want := []any{
			map[string]any{"id": "/planes/kubernetes/local/namespaces/shop/providers/apps/Deployment/web", "localID": "", "radiusManaged": false},
		}
		if diff := cmp.Diff(want, got.prop("status", "outputResources")); diff != "" {
			t.Errorf("outputResources (-want +got):\n%s", diff)
		}
		a.succeed(a.want(a.send("DELETE", path, nil), 202))
		if n := d.count(); n != 0 || len(d.deleted) != 0 {
			t.Errorf("got %d recipe runs and deletions %v, want none", n, d.deleted)
		}
	})
	for name, change := range map[string]struct {
		mode, property string
		value          any
	}{
		"recipe provisioning":                         {"recipe", "resourceProvisioning", "recipe"},
		"an unsupported property":                     {"internal", "restartPolicy", "Never"},
		"an unsupported property in the default mode": {"", "runtimes", map[string]any{"aci": map[string]any{"gatewayID": "x"}}},
	} {
		t.Run(name+" is rejected and not stored", func(t *testing.T) {
			a := &api{a.Instance, t}
			body := adoptionBody(group, "shop", "shop", "web", "u1")
			properties := body["properties"].(map[string]any)
			delete(properties, "resourceProvisioning")
			if change.mode != "" {
				properties["resourceProvisioning"] = change.mode
			}
			properties[change.property] = change.value
			got := a.want(a.send("PUT", path, body), 400)
			if got.code() != "InvalidRequestContent" || !strings.Contains(got.raw, change.property) {
				t.Errorf("got %s, want InvalidRequestContent naming the property", got.raw)
			}
			a.want(a.send("GET", path, nil), 404)
		})
	}
}

func TestTypeAliasBehavesLikeCanonicalName(t *testing.T) {
	t.Parallel()
	d := &driver{}
	a := start(t, Options{Recipes: engine(d)})
	a.succeed(a.want(a.send("PUT", version(group+linkRedis+"cache", ucp), props(map[string]any{"environment": envID})), 201))
	t.Run("both names address the same resource", func(t *testing.T) {
		a := &api{a.Instance, t}
		want := group + redis + "cache"
		for _, path := range []string{group + redis + "cache", group + linkRedis + "CACHE"} {
			got := a.want(a.send("GET", version(path, ucp), nil), 200)
			if got.body["id"] != want || got.body["type"] != "Applications.Datastores/redisCaches" {
				t.Errorf("GET %s: got %s, want the canonical ID and type", path, got.raw)
			}
		}
		list := a.want(a.send("GET", version(group+strings.TrimSuffix(linkRedis, "/"), ucp), nil), 200)
		if values, _ := list.body["value"].([]any); len(values) != 1 {
			t.Errorf("list by alias = %s, want one resource", list.raw)
		}
	})
	t.Run("both names select the same recipe", func(t *testing.T) {
		if run := d.last(t); run.Definition.Path != "test/redis:1" || run.Context.Resource.Type != "Applications.Datastores/redisCaches" {
			t.Errorf("ran %+v, want the Redis recipe with the canonical type", run.Definition)
		}
	})
	t.Run("a connection by alias creates the same edge", func(t *testing.T) {
		a := &api{a.Instance, t}
		body := adoptionBody(group, "shop", "shop", "web", "u1")
		body["properties"].(map[string]any)["connections"] = map[string]any{"redis": map[string]any{"source": group + linkRedis + "cache"}}
		a.succeed(a.want(a.send("PUT", version(group+coreContainers+"web", ucp), body), 201))
		g := a.want(a.send("POST", version(group+"/providers/Applications.Core/applications/shop/getGraph", ucp), `{}`), 200)
		if !strings.Contains(g.raw, `{"id":"`+group+redis+`cache","direction":"Outbound","kind":"Connection","name":"redis"}`) {
			t.Errorf("graph = %s, want an edge to the canonical ID", g.raw)
		}
	})
	t.Run("the alias namespace has a summary", func(t *testing.T) {
		a := &api{a.Instance, t}
		got := a.want(a.send("GET", version("/planes/radius/local/providers/applications.LINK", ucp), nil), 200)
		if dig(got.body, "resourceTypes", "redisCaches") == nil {
			t.Errorf("summary = %s, want redisCaches", got.raw)
		}
	})
	t.Run("an unknown type is rejected with suggestions", func(t *testing.T) {
		a := &api{a.Instance, t}
		got := a.want(a.send("PUT", version(group+"/providers/Applications.Datastores/redisCache/x", ucp),
			props(map[string]any{"environment": envID})), 400)
		if got.code() != "InvalidResourceType" || !strings.Contains(got.message(), "Applications.Datastores/redisCaches") {
			t.Errorf("got %s, want InvalidResourceType with a suggestion", got.raw)
		}
	})
}

func TestResourceHasOneOwnerAtATime(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	path := version(group+coreContainers+"web", ucp)
	first := adoptionBody(group, "shop", "shop", "web", "uid-1")
	second := adoptionBody(group, "shop", "other", "web", "uid-2")
	a.succeed(a.want(a.send("PUT", path, first), 201))
	before := a.want(a.send("GET", path, nil), 200)

	t.Run("a second owner is rejected with the details of the first", func(t *testing.T) {
		a := &api{a.Instance, t}
		got := a.want(a.send("PUT", path, second), 409)
		info, _ := dig(got.body, "error", "additionalInfo").([]any)
		if got.code() != "NameConflict" || len(info) != 1 || dig(info[0], "type") != "owner" {
			t.Fatalf("got %s, want NameConflict with owner info", got.raw)
		}
		want := map[string]any{"cluster": "local", "namespace": "shop", "kind": "Deployment", "name": "web", "uid": "uid-1"}
		if diff := cmp.Diff(want, dig(info[0], "info")); diff != "" {
			t.Errorf("owner (-want +got):\n%s", diff)
		}
		if after := a.want(a.send("GET", path, nil), 200); after.raw != before.raw {
			t.Errorf("the first owner's resource changed: %s", after.raw)
		}
	})
	t.Run("a second owner cannot delete the resource", func(t *testing.T) {
		a := &api{a.Instance, t}
		if got := a.want(a.send("DELETE", path, nil, "Radial-Owner-Uid", "uid-2"), 409); got.code() != "NameConflict" {
			t.Errorf("got %s, want NameConflict", got.raw)
		}
		if after := a.want(a.send("GET", path, nil), 200); after.raw != before.raw {
			t.Errorf("the first owner's resource changed: %s", after.raw)
		}
	})
	t.Run("a new owner takes over by naming the one it replaces", func(t *testing.T) {
		a := &api{a.Instance, t}
		body := adoptionBody(group, "shop", "other", "web", "uid-2")
		body["replaces"] = "uid-0"
		a.want(a.send("PUT", path, body), 409)
		body["replaces"] = "uid-1"
		a.succeed(a.want(a.send("PUT", path, body), 201))
		if got := a.want(a.send("GET", path, nil), 200); dig(got.body, "owner", "uid") != "uid-2" {
			t.Errorf("got %s, want owner uid-2", got.raw)
		}
	})
	t.Run("the name is free after the owner deletes the resource", func(t *testing.T) {
		a := &api{a.Instance, t}
		a.succeed(a.want(a.send("DELETE", path, nil, "Radial-Owner-Uid", "uid-2"), 202))
		a.succeed(a.want(a.send("PUT", path, first), 201))
	})
	t.Run("an incomplete owner is rejected", func(t *testing.T) {
		a := &api{a.Instance, t}
		body := props(map[string]any{})
		body["owner"] = map[string]any{"cluster": "local", "namespace": "shop", "kind": "Recipe", "name": "x"}
		if got := a.want(a.send("PUT", inert("half"), body), 400); !strings.Contains(got.message(), "owner.uid") {
			t.Errorf("got %s, want an error naming owner.uid", got.raw)
		}
	})
}

func TestGraphListsMembersConnectionsAndOutputs(t *testing.T) {
	t.Parallel()
	d := &driver{execute: func(_ context.Context, run recipe.Run) (recipe.Result, error) {
		return recipe.Result{
			Definition: run.Definition, Outputs: []core.Output{output("redis")}, Secrets: map[string]any{"password": "needle"},
		}, nil
	}}
	a := start(t, Options{Recipes: engine(d)})
	a.succeed(a.want(a.send("PUT", version(group+redis+"cache", ucp), props(map[string]any{"environment": envID})), 201))
	body := adoptionBody(group, "shop", "shop", "web", "u1")
	body["properties"].(map[string]any)["connections"] = map[string]any{"redis": map[string]any{"source": group + redis + "cache"}}
	a.succeed(a.want(a.send("PUT", version(group+coreContainers+"web", ucp), body), 201))

	ofApplication := a.want(a.send("POST", version(group+"/providers/applications.core/APPLICATIONS/shop/getgraph", ucp), `{}`), 200)
	want := map[string]any{"resources": []any{
		map[string]any{
			"id": group + coreContainers + "web", "name": "web", "type": "Applications.Core/containers", "provisioningState": "Succeeded",
			"connections": []any{map[string]any{"id": group + redis + "cache", "direction": "Outbound", "kind": "Connection", "name": "redis"}},
			"outputResources": []any{
				map[string]any{
					"id": "/planes/kubernetes/local/namespaces/shop/providers/apps/Deployment/web", "name": "web", "type": "apps/Deployment",
				},
			},
		},
		map[string]any{
			"id": group + redis + "cache", "name": "cache", "type": "Applications.Datastores/redisCaches", "provisioningState": "Succeeded",
			"connections": []any{
				map[string]any{"id": group + coreContainers + "web", "direction": "Inbound", "kind": "Connection", "name": "redis"},
			},
			"outputResources": []any{map[string]any{"id": output("redis").ID.String(), "name": "redis", "type": "apps/Deployment"}},
		},
	}}
	if diff := cmp.Diff(want, ofApplication.body); diff != "" {
		t.Errorf("the application's graph (-want +got):\n%s", diff)
	}
	if strings.Contains(ofApplication.raw, "needle") {
		t.Error("the graph shows a secret")
	}
	again := a.want(a.send("POST", version(group+"/providers/Applications.Core/applications/shop/getGraph", ucp), `{}`), 200)
	if again.raw != ofApplication.raw {
		t.Errorf("second request returned %s, want the same graph", again.raw)
	}
	ofEnvironment := a.want(a.send("POST", version(envID+"/getGraph", ucp), `{}`), 200)
	if n := len(ofEnvironment.body["resources"].([]any)); n != 3 {
		t.Errorf("the environment's graph has %d nodes, want application, container and cache: %s", n, ofEnvironment.raw)
	}
	a.want(a.send("POST", version(group+redis+"cache/getGraph", ucp), `{}`), 404)

	if got := a.want(a.send("DELETE", version(envID, ucp), nil), 409); !strings.Contains(got.message(), "redisCaches/cache") {
		t.Errorf("deleting an environment in use: got %s, want its dependent named", got.raw)
	}
	if got := a.want(a.send("DELETE", version(group+"/providers/Applications.Core/applications/shop", ucp), nil),
		409); !strings.Contains(got.message(), "containers/web") {
		t.Errorf("deleting an application in use: got %s, want its dependent named", got.raw)
	}
}
