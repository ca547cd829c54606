//go:build integration

package adoption

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/uuid"
	appsv1 "k8s.io/api/apps/v1"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/internal/server"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

func TestChangedRegistrationReachesAnAdoptedWorkload(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "recipe.json")
	err := os.WriteFile(path, []byte(`{"contentVersion":"1.0.0.0","languageVersion":"2.0","resources":{},
		"parameters":{"password":{"type":"securestring"}},
		"outputs":{"result":{"type":"secureObject","value":{"secrets":{"password":"[parameters('password')]"}}}}}`), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	s := prepare(t)
	s.server = servertest.StartWith(t, func(o *server.Options) {
		driver := arm.New(arm.Options{Fetcher: oci.New(oci.Options{AllowFiles: true}), Now: time.Now, NewGUID: uuid.NewString})
		o.Loopback, o.Recipes = true, recipe.NewEngine(authority.Unconfined,
			recipe.Options{Drivers: map[string]recipe.Driver{"template": driver}})
	})
	s.api = client.New(s.server.URL, client.Options{})
	register := func(password string) {
		s.server.Put(servertest.EnvironmentID("default"), servertest.APIVersion, `{"properties":{"allowedNamespaces":["*"],
			"compute":{"kind":"kubernetes","namespace":"default"},"recipes":{"Applications.Datastores/redisCaches":{"default":{
			"templateKind":"template","templatePath":"file://`+path+`","parameters":{"password":"`+password+`"}}}}}}`)
	}
	register("first-password")
	s.startControllers(t)
	d := s.deployment(connect("redis", "db"))
	s.create(t, s.recipe("db"), d)
	s.awaitReady(t, d)
	s.awaitRolledOut(t, d)
	count := s.countReplicaSets(t)

	register("second-password")
	s.awaitDeployment(t, d, "rotated", func(d *appsv1.Deployment) bool {
		return s.env(t, d.Spec.Template.Spec.Containers[0])["CONNECTION_REDIS_PASSWORD"] == "second-password"
	})
	s.awaitRolledOut(t, d)
	if n := count(); n != 2 {
		t.Errorf("%d ReplicaSets were created, want 2", n)
	}
}
