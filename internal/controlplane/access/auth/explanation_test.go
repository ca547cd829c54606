package auth_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestExplanationsRevealOnlyWhatTheCallerMayRead(t *testing.T) {
	t.Parallel()
	_, as := startWithIssuer(t)
	root, reader := as("root"), as("reader")
	root.want(200, "PUT", shop, `{}`)
	root.want(200, "PUT", bank, `{}`)
	root.want(200, "PUT", shop+env+"e", envBody)
	root.assignRole(shop, "reader", "user:u-reader", "Reader")
	put := func(id, properties string) {
		root.awaitOperation(root.want(201, "PUT", id, `{"properties":{"environment":"`+shop+env+`e",`+manual+`,`+properties+`}}`))
	}
	explain := func(id string) string { return arm.ExplanationPath + "?id=" + url.QueryEscape(id) }
	answer := func(c *caller, id string, parts ...string) string {
		t.Helper()
		body := c.want(200, "GET", explain(id), "").raw
		for _, part := range parts {
			if !strings.Contains(body, part) {
				t.Errorf("the explanation of %s is %s, want %s in it", id, body, part)
			}
		}
		return body
	}
	const object = "/planes/kubernetes/local/namespaces/kube-system/providers/apps/Deployment/dns"
	web, db := shop+extenders+"web", bank+extenders+"db"

	put(web, `"connections":{"db":{"source":"`+db+`"}},"resources":[{"id":"`+object+`"}]`)
	before := answer(reader, web, `"ready":true`,
		"extenders db: permission to read it is missing", "Deployment kube-system/dns: permission to read it is missing")
	put(db, `"connections":{"vault":{"source":"`+bank+extenders+`vault"}}`)
	if after := answer(reader, web); after != before {
		t.Errorf("the Reader got:\n%s\nwant the same as before the hidden resource existed:\n%s", after, before)
	}
	all := answer(root, web, `"ready":false`, `"name":"vault","reason":"NotFound"`)
	if strings.Contains(all+before, "hunter2") {
		t.Errorf("an explanation contains a secret:\n%s\n%s", all, before)
	}

	for _, id := range []string{db, db + "/recipes/current", bank + extenders + "absent", object} {
		reader.want(403, "GET", explain(id), "", "permission")
	}
	as("nobody").want(403, "GET", explain(web), "")
	reader.want(200, "GET", explain(web+"/recipes/current"), "")
	reader.want(404, "GET", explain(shop+extenders+"absent"), "")
	for _, id := range []string{"", "web", shop, shop + extenders + strings.Repeat("x", 3000)} {
		reader.want(400, "GET", explain(id), "")
	}
}
