package server_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestPagesOfLargeResourcesEndEarly(t *testing.T) {
	t.Parallel()
	a := start(t, Options{NoWorkers: true})
	const resources = 7
	for i := range resources {
		a.want(a.send("PUT", inert(fmt.Sprint("r", i)), props(map[string]any{"color": strings.Repeat("x", 750_000)})), 201)
	}
	names := ""
	for link := group + "/providers/" + inertType + "?TOP=100&Other=1&Api-Version=" + testVersion; link != ""; {
		page := a.want(a.send("GET", link, nil), 200)
		if len(page.raw) > 3<<20 || strings.Count(strings.ToLower(link), "api-version") != 1 {
			t.Fatalf("page %s has %d bytes, want at most 3 MiB and one api-version in the link", link, len(page.raw))
		}
		for _, r := range page.body["value"].([]any) {
			names += dig(r, "name").(string)
		}
		link, _ = page.body["nextLink"].(string)
	}
	if names != "r0r1r2r3r4r5r6" {
		t.Errorf("listed %s, want r0 to r6", names)
	}
}

func TestListSelectsByName(t *testing.T) {
	t.Parallel()
	a := start(t, Options{Recipes: engine(&driver{})})
	for _, name := range []string{"db", "my-db", "db2", "Büro"} {
		a.succeed(a.send("PUT", provisioned(name), withEnv(map[string]any{})))
	}
	path := version("/planes/radius/local/providers/"+provisionedType, testVersion) + "&name="
	for name, want := range map[string]int{"DB": 1, "b%C3%9Cro": 1, "d_": 0, "%FF": 0, "": 4} {
		if got := a.want(a.send("GET", path+name, nil), 200).body["value"].([]any); len(got) != want {
			t.Errorf("name %q: got %d resources, want %d", name, len(got), want)
		}
	}
	a.want(a.send("GET", path+"%00", nil), 400)
}
