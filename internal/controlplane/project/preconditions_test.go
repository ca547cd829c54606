package project_test

import (
	"testing"
)

func TestWritesHonourIfMatch(t *testing.T) {
	h := start(t, settings())
	_, project := h.organization()
	at := "/projects/" + project
	const entries = `{"entries":{"KEY":"value"}}`
	for method, path := range map[string]string{"PUT": at + "/secrets/db", "DELETE": at} {
		if got := h.send("ann", method, path, entries, "If-Match", `"stale"`); got.status != 412 {
			t.Errorf("%s %s: got %d, want 412", method, path, got.status)
		}
	}
	tag := h.want(200, "ann", "GET", at, "").header.Get("ETag")
	if got := h.send("ann", "PUT", at+"/secrets/db", entries, "If-Match", tag); got.status != 200 {
		t.Errorf("with the current tag: got %d", got.status)
	}
}
