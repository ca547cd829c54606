package inspect

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/product"
)

func TestOnlyTheTagOfAProductsOwnImageIsItsVersion(t *testing.T) {
	const postgres = "Radius.Data/postgreSqlDatabases"
	for _, c := range []struct{ resourceType, image, title, version string }{
		{postgres, "docker.io/library/postgres:17.6@sha256:12", "PostgreSQL", "17.6"},
		{postgres, "example.test:5000/postgresql:18-minimal", "PostgreSQL", "18"},
		{postgres, "postgres@sha256:1234", "PostgreSQL", ""},
		{postgres, "postgres:12ab34c", "PostgreSQL", ""},
		{postgres, "timescaledb:2.17-pg16", "PostgreSQL", ""},
		{postgres, "", "PostgreSQL", ""},
		{"Acme.Data/caches", "redis:7.4", "Redis", "7.4"},
		{"Acme.Data/caches", "", "", ""},
	} {
		if title, version := identify(c.resourceType, "", c.image); title != c.title || version != c.version {
			t.Errorf("%+v: got %q and %q", c, title, version)
		}
	}
}

func TestDeclaredProductPrecedesThatOfTheType(t *testing.T) {
	before := product.All
	product.All = append(slices.Clone(before), product.Product{Name: "acme", Title: "Acme", Images: []string{"acme"}})
	t.Cleanup(func() { product.All = before })

	for image, want := range map[string]string{"acme:2.1": "Acme 2.1", "own:7": "Acme "} {
		if title, version := identify("Radius.Data/redisCaches", "acme", image); title+" "+version != want {
			t.Errorf("%s: got %q and %q, want %q", image, title, version, want)
		}
	}
}

func TestASidecarIsNotTakenForTheServer(t *testing.T) {
	pod := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Image: "exporter:1"}, {Name: "redis", Image: "redis:7.4"}}}}
	pod.Labels = map[string]string{"app.kubernetes.io/name": "redis"}
	if image, _ := serverOf(pod); image != "redis:7.4" {
		t.Errorf("got the image %s, want that of the container redis", image)
	}
}
