package server_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

func TestCallerLosesTheDefinitionOfAContainerAtItsNextDeployment(t *testing.T) {
	t.Parallel()
	const containers, app = group + "/providers/Radius.Compute/containers/", group + "/providers/Applications.Core/applications/shop"
	d := &driver{execute: func(_ context.Context, run recipe.Run) (recipe.Result, error) {
		return recipe.Result{Definition: run.Definition, Values: map[string]any{"hosts": map[string]any{"main": "api.shop"}}}, nil
	}}
	f := &refreshFixture{api: start(t, Options{Recipes: engine(d)})}
	register := func(path string) {
		f.patchEnvironment(`{"recipes":{"Radius.Compute/containers":{"default":{"templateKind":"bicep","templatePath":"` + path + `"}}}}`)
	}
	deploy := func(name, key string, connections map[string]any) {
		main := map[string]any{"image": "app:1", "env": map[string]any{"KEY": map[string]any{"value": key}}}
		f.succeed(f.send("PUT", version(containers+name, "2025-08-01-preview"),
			withEnv(map[string]any{"application": app, "containers": map[string]any{"main": main}, "connections": connections})))
	}
	expect := func(who string, definition bool) recipe.Run {
		t.Helper()
		run := d.last(t)
		given := fmt.Sprint(run.Context.Resource.Connections["api"].Properties)
		if strings.Contains(given, "only-for-the-api") != definition || !strings.Contains(given, "api.shop") {
			t.Errorf("%s got %s, want the host, and the definition: %t", who, given, definition)
		}
		return run
	}

	register("v1")
	f.want(f.send("PUT", version(app, ucp), withEnv(map[string]any{})), 200)
	toAPI := map[string]any{"api": map[string]any{"source": containers + "api"}}
	deploy("api", "only-for-the-api", map[string]any{})
	f.succeed(f.send("PUT", provisioned("monitor"), withEnv(map[string]any{"connections": toAPI})))
	whole := expect("a resource of another type", true).Request.Connections["api"].Properties
	deploy("web", "own", toAPI)
	key := expect("a new caller", false).Request.HashKey

	// Earlier releases have recorded the hash of the whole container. Other settings make the server show what it compares.
	hash := hmac.New(sha256.New, key)
	_ = json.NewEncoder(hash).Encode(whole)
	f.editStatus(core.MustParseID(containers+"web"), func(s *resource.Status) {
		s.Inputs.Hashes["connection:api"] = hex.EncodeToString(hash.Sum(nil)[:16])
		s.Inputs.Hashes["settings"] = "other"
	})
	f.until("the refresh of the caller", func() bool { return d.count() > 3 })
	expect("a caller of an earlier release", true)

	deploy("web", "own", toAPI)
	expect("its next deployment", false)
}
