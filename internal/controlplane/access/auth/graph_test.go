package auth_test

import (
	"strings"
	"testing"
)

func TestGraphsDoNotDependOnUnreadableResources(t *testing.T) {
	t.Parallel()
	_, as := startWithIssuer(t)
	root, reader := as("root"), as("reader")
	root.want(200, "PUT", shop, `{}`)
	root.want(200, "PUT", bank, `{}`)
	root.want(200, "PUT", shop+env+"e", envBody)
	root.want(200, "PUT", shop+apps+"a", `{"properties":{"environment":"`+shop+env+`e"}}`)
	root.assignRole(shop, "reader", "user:u-reader", "Reader")
	put := func(id, properties string) {
		root.awaitOperation(root.want(201, "PUT", id,
			`{"properties":{"environment":"`+shop+env+`e","application":"`+shop+apps+`a",`+properties+`}}`))
	}
	const query = "/getGraph?api-version=2023-10-01-preview&format="
	graphs := func(c *caller) map[string]string {
		all := map[string]string{}
		for _, id := range []string{shop + apps + "a", shop + env + "e", plane} {
			for format, want := range map[string]string{
				"": `"web"`, "json": `"health":`, "text": "Name: web", "mermaid": `["web<br>`, "dot": `[label="web\n`,
			} {
				path := id + query + format
				got := c.want(200, "POST", path, `{}`).raw
				if all[path] = got; !strings.Contains(got, want) || strings.Contains(got, "roleAssignments") {
					t.Errorf("%s returned %s, want %s and no role assignment", path, got, want)
				}
				if format == "" && strings.Contains(got, "health") != (id == plane) {
					t.Errorf("%s returned %s, want health by default only for the installation", path, got)
				}
			}
		}
		return all
	}
	put(shop+extenders+"web", manual+`,"connections":{"a":{"source":"`+bank+extenders+`db"},"b":{"source":"http://vault"}}`)
	before := graphs(reader)

	put(bank+extenders+"db", manual)
	put(bank+"/providers/Applications.Core/containers/vault",
		`"resourceProvisioning":"manual","container":{"image":"none"},"connections":{"c":{"source":"`+shop+extenders+`web"}}`)
	for path, got := range graphs(reader) {
		if got != before[path] {
			t.Errorf("%s returned to the Reader:\n%s\nwant it unchanged:\n%s", path, got, before[path])
		}
	}
	for path, got := range graphs(root) {
		if !strings.Contains(got, "vault") || strings.Contains(got, "may not read") {
			t.Errorf("%s returned to root %s, want the resources of both groups", path, got)
		}
	}
	root.want(400, "POST", plane+query+"svg", `{}`, "use json, text, mermaid or dot")
	root.want(404, "POST", "/planes/radius/other"+query+"dot", `{}`)
}
