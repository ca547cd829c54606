package bundled_test

import (
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/provisioning/bundled"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/recipes"
)

func TestRegisteredTemplatesOutliveTheirRelease(t *testing.T) {
	var templates bundled.Templates
	plane := servertest.StartWith(t, func(o *server.Options) { templates = bundled.NewTemplates(o.Store, o.Feed, o.Sealer, time.Now) })
	paths := bundled.Paths()
	plane.Put(servertest.EnvironmentID("default"), "2023-10-01-preview", `{"properties":{"compute":{"kind":"kubernetes"},
		"recipes":{"Radius.Data/redisCaches":{"default":{"templateKind":"template","templatePath":"`+paths["redis"]+`"}}}}}`)
	plane.Put(core.GroupID("default").Resource("Radius.Core/recipePacks", "pack").String(), "2025-08-01-preview",
		`{"properties":{"recipes":{"Radius.Data/mySqlDatabases":{"kind":"bicep","source":"builtin:mysql"}}}}`)

	upgraded, next := templates.InRelease("redis", "next")
	for path, want := range map[string]string{
		paths["redis"]:  string(recipes.Recipe{Dir: "redis"}.Template()),
		paths["mysql"]:  string(recipes.Recipe{Dir: "mysql"}.Template()),
		next:            "next",
		"builtin:redis": "next",
	} {
		if got, err := upgraded.Read(t.Context(), path); err != nil || string(got) != want {
			t.Errorf("after an upgrade, %s is %.40q (%v), want %.40q", path, got, err, want)
		}
	}
	if got, err := templates.Read(t.Context(), next); string(got) != "next" {
		t.Errorf("after a rollback, the later template is %.40q (%v), want it unchanged", got, err)
	}

	kinds := map[string]resource.Kind{"applications.core/environments": {}}
	upgraded.StoreOnWrite(kinds)
	exported := map[string]any{"recipes": map[string]any{"stored": paths["redis"], "current": next, "lost": "builtin:redis@sha256:00"}}
	warnings, err := kinds["applications.core/environments"].Review(t.Context(),
		resource.Revision{Subject: resource.Subject{Properties: exported}})
	if err != nil {
		t.Fatal(err)
	}
	if len(warnings) != 1 || !strings.Contains(warnings[0], "replace its path with builtin:redis,") {
		t.Errorf("got %q, want one warning of the lost version", warnings)
	}

	for path, want := range map[string]string{
		"builtin:redis@sha256:00": "use builtin:redis",
		"builtin:../redis":        "aws-s3, cloudbucket, cloudnativepg, containers, ",
	} {
		if _, err := templates.Read(t.Context(), path); !core.IsCode(err, core.CodeRecipeDownload) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", path, err, want)
		}
	}
}
