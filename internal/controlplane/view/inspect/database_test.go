package inspect

import "testing"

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
		if title, version := identify(c.resourceType, c.image); title != c.title || version != c.version {
			t.Errorf("%+v: got %q and %q", c, title, version)
		}
	}
}
