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
