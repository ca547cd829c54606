package server_test

import "testing"

func TestETagIsValidUntilTheNextWrite(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	first := a.want(a.send("PUT", inert("a"), props(map[string]any{"size": "S"})), 201)
	a.succeed(first)
	second := a.want(a.send("PUT", inert("a"), props(map[string]any{"size": "L"}), "If-Match", first.header.Get("ETag")), 201)
	a.succeed(second)
	a.want(a.send("DELETE", inert("a"), nil, "If-Match", first.header.Get("ETag")), 412)
	a.succeed(a.want(a.send("DELETE", inert("a"), nil, "If-Match", second.header.Get("ETag")), 202))
}
