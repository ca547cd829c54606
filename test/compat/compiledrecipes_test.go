package compat

import (
	"encoding/json"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestCompiledRecipesProvision creates, updates and deletes a resource with each of Radius' compiled recipes,
// using a real registry and cluster.
func TestCompiledRecipesProvision(t *testing.T) {
	root := checkout(t, "RADIUS_COMPILED", "the Radius repositories with their Bicep compiled")
	all := readCompiled(t)
	r := startClusterPlane(t, root)
	files, _ := listCompiledFiles(t, root)
	r.publishRecipes(root, files)
	listed := maps.Clone(all.Recipes)
	ran := 0
	for _, file := range files {
		spec, is := listed[file]
		delete(listed, file)
		if why := all.notRun(file); why != "" {
			if is {
				t.Errorf("%s is listed under both recipes and notRun", file)
			}
			t.Logf("not run: %s: %s", file, why)
			continue
		}
		if !is {
			t.Errorf("%s is not in compiled.yaml", file)
			continue
		}
		t.Run(file, func(t *testing.T) {
			r.withT(t).runRecipe(root, file, spec)
			ran++
		})
	}
	for file := range listed {
		t.Errorf("compiled.yaml lists %s, which does not exist", file)
	}
	t.Logf("%d of %d recipes ran", ran, len(files))
}

// withT returns a copy of the plane that reports failures to t.
func (r *clusterPlane) withT(t *testing.T) *clusterPlane {
	sub := *r
	p := *r.plane
	p.t = t
	sub.plane = &p
	return &sub
}

// repositoryFor returns the repository that Radius publishes a recipe to.
func repositoryFor(file string) string {
	switch {
	case strings.HasPrefix(file, "radius/"):
		return strings.TrimPrefix(file, "radius/")
	case strings.HasPrefix(file, "resource-types-contrib/"):
		return "kube-recipes/" + strings.ToLower(strings.Split(file, "/")[2])
	}
	return file
}

func (r *clusterPlane) publishRecipes(root string, files []string) {
	r.t.Helper()
	for _, f := range files {
		if strings.HasPrefix(path.Base(f), "_") { // a module of another recipe
			continue
		}
		if strings.HasPrefix(f, "resource-types-contrib/") && !strings.Contains(f, "/recipes/kubernetes/") {
			continue // It would overwrite the Kubernetes recipe of the same name.
		}
		raw, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(f)+".json"))
		if err != nil {
			r.t.Fatal(err)
		}
		r.publish(strings.ToLower(repositoryFor(f)), raw)
	}
}

// runRecipe creates, updates and deletes a resource with one recipe.
func (r *clusterPlane) runRecipe(root, file string, spec compiledRecipe) {
	t := r.t
	t.Helper()
	name := strings.Trim(slug.ReplaceAllString(strings.ToLower(path.Base(file)), "-"), "-")
	namespace := "r-" + name
	group := "/planes/radius/local/resourceGroups/" + namespace
	r.ensureNamespace(namespace)
	version := spec.APIVersion
	if version == "" {
		version = "2023-10-01-preview"
	}
	r.must("PUT", group+"?api-version=2023-10-01-preview", map[string]any{})
	env := group + "/providers/Applications.Core/environments/env"
	if spec.Parameters == nil {
		spec.Parameters = map[string]any{}
	}
	r.must("PUT", env+"?api-version=2023-10-01-preview", map[string]any{"properties": map[string]any{
		"compute": map[string]any{"kind": "kubernetes", "resourceId": "self", "namespace": namespace},
		"recipes": map[string]any{spec.Type: map[string]any{"default": map[string]any{
			"templateKind": "bicep", "templatePath": radiusRegistry + "/" + strings.ToLower(repositoryFor(file)) + ":latest",
			"parameters": spec.Parameters}}},
	}})
	properties := map[string]any{"environment": env}
	app := group + "/providers/Applications.Core/applications/app"
	r.must("PUT", app+"?api-version=2023-10-01-preview", map[string]any{"properties": map[string]any{"environment": env}})
	properties["application"] = app
	maps.Copy(properties, spec.Properties)
	id := group + "/providers/" + spec.Type + "/" + name
	target := id + "?api-version=" + version
	before := r.ownedObjects()
	put := r.request("PUT", target, map[string]any{"properties": properties})
	if put.status >= 300 {
		t.Fatalf("PUT %s: %d %s", id, put.status, put.raw)
	}
	state := r.await(put)
	got := r.request("GET", target, nil)
	if spec.Fails != "" {
		details := r.fetchAbsolute(put.header.Get("Azure-AsyncOperation"))
		if state != "Failed" || !strings.Contains(details, spec.Fails) {
			t.Errorf("state = %s, want Failed with %q: %s", state, spec.Fails, details)
		}
	} else if state != "Succeeded" {
		t.Fatalf("state = %s, want Succeeded: %s", state, r.fetchAbsolute(put.header.Get("Azure-AsyncOperation")))
	}
	created := r.ownedObjects()
	if spec.Fails == "" {
		r.checkOutputs(root, file, spec, id, version, got)
		if n := len(created) - len(before); n != spec.Objects {
			t.Errorf("the recipe created %d objects, want %d: %v", n, spec.Objects, slices.Sorted(maps.Keys(created)))
		}
		second := r.request("PUT", target, map[string]any{"properties": properties})
		if state := r.await(second); state != "Succeeded" {
			t.Errorf("second run: state = %s, want Succeeded: %s", state, r.fetchAbsolute(second.header.Get("Azure-AsyncOperation")))
		}
		if now := r.ownedObjects(); !maps.Equal(now, created) {
			t.Errorf("the second run changed the objects from\n%v to\n%v", created, now)
		}
	}
	if state := r.await(r.must("DELETE", target, nil)); state != "" && state != "Succeeded" {
		t.Errorf("deletion: state = %s, want Succeeded", state)
	}
	if gone := r.request("GET", target, nil); gone.status != 404 {
		t.Errorf("GET after deletion: got %d %s, want 404", gone.status, gone.raw)
	}
	if left := r.ownedObjects(); !maps.Equal(left, before) {
		t.Errorf("objects after deletion = %v, want %v", slices.Sorted(maps.Keys(left)), slices.Sorted(maps.Keys(before)))
	}
}

// fetchAbsolute returns the body at an absolute URL from a response header.
func (r *clusterPlane) fetchAbsolute(link string) string {
	if link == "" {
		return "(no operation)"
	}
	return strings.ReplaceAll(r.request("GET", link, nil).raw, `\"`, `"`)
}

// checkOutputs compares a resource with its recipe's output. Values must become properties, secrets must be
// returned only by listSecrets, and output resources must be recorded.
func (r *clusterPlane) checkOutputs(root, file string, spec compiledRecipe, id, version string, got response) {
	t := r.t
	t.Helper()
	var tmpl struct {
		Outputs map[string]struct {
			Value any `json:"value"`
		} `json:"outputs"`
	}
	raw, err := os.ReadFile(filepath.Join(root, filepath.FromSlash(file)+".json"))
	if err == nil {
		err = json.Unmarshal(raw, &tmpl)
	}
	if err != nil {
		t.Fatal(err)
	}
	result, _ := tmpl.Outputs["result"].Value.(map[string]any)
	names := func(listed []string, field string) []string {
		if listed != nil {
			return listed
		}
		m, _ := result[field].(map[string]any)
		return slices.Sorted(maps.Keys(m))
	}
	body, _ := got.body.(map[string]any)
	properties, _ := body["properties"].(map[string]any)
	for _, n := range names(spec.Values, "values") {
		if properties[n] == nil {
			t.Errorf("the resource lacks the property %q: %s", n, got.raw)
		}
	}
	secrets := r.request("POST", id+"/listSecrets?api-version="+version, map[string]any{})
	m, _ := secrets.body.(map[string]any)
	for _, n := range names(spec.Secrets, "secrets") {
		if m[n] == nil {
			t.Errorf("listSecrets does not have the secret %q: %s", n, secrets.raw)
		}
		if properties[n] != nil {
			t.Errorf("GET returned the secret %q", n)
		}
	}
	status, _ := properties["status"].(map[string]any)
	outputs, _ := status["outputResources"].([]any)
	resources, _ := result["resources"].([]any)
	if len(resources) > len(outputs) {
		t.Errorf("the template names %d resources, %d are recorded: %s", len(resources), len(outputs), got.raw)
	}
}
