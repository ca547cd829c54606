package server_test

import (
	"testing"
)

const registrations = "/planes/radius/local/providers/System.Resources/resourceProviders/"

func TestRegistrationsHonourPreconditions(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	path := version(registrations+"Test.Things/resourceTypes/fresh", ucp)
	a.want(a.send("PUT", path, `{}`, "If-Match", "*"), 412)
	a.want(a.send("PUT", path, `{}`, "If-None-Match", "*"), 200)
	a.want(a.send("PUT", path, `{}`, "If-None-Match", "*"), 412)
	a.want(a.send("DELETE", path, nil, "If-Match", `"stale"`), 412)
	a.want(a.send("DELETE", path, nil, "If-Match", "*"), 200)
}

func TestBuiltInRegistrationsCannotBeDeleted(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	const containers = "applications.core/resourceTypes/containers"
	for path, status := range map[string]int{
		"Applications.Core": 409, containers: 409, containers + "?cascade=true": 409, containers + "/apiVersions/" + ucp: 409,
		"No.Such": 204, "Applications.Core/resourceTypes/none": 204, containers + "/apiVersions/1999-01-01": 204,
	} {
		if got := a.send("DELETE", version(registrations+path, ucp), nil); got.status != status {
			t.Errorf("%s: got %d %s, want %d", path, got.status, got.raw, status)
		}
	}
}
