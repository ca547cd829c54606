//go:build integration

package project_test

import "testing"

func TestWritesHonourIfMatch(t *testing.T) {
	h := start(t, settings())
	_, project := h.createProject()
	route := "/projects/" + project
	const entries = `{"entries":{"KEY":"value"}}`
	for method, path := range map[string]string{"PUT": route + "/secrets/db", "DELETE": route} {
		if got := h.send("ann", method, path, entries, "If-Match", `"stale"`); got.status != 412 {
			t.Errorf("%s %s: got %d, want 412", method, path, got.status)
		}
	}
	tag := h.want(200, "ann", "GET", route, "").header.Get("ETag")
	if got := h.send("ann", "PUT", route+"/secrets/db", entries, "If-Match", tag); got.status != 200 {
		t.Errorf("PUT with the current ETag: got %d, want 200", got.status)
	}
}
