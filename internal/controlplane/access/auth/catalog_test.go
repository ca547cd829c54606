package auth_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestCatalogShowsOnlyWhatTheCallerMayRead(t *testing.T) {
	t.Parallel()
	_, as := startWithIssuer(t)
	root, reader := as("root"), as("reader")
	root.want(200, "PUT", shop, `{}`)
	root.want(200, "PUT", bank, `{}`)
	root.assignRole(shop, "reader", "user:u-reader", "Reader")
	const next, radius = "?api-version=2025-08-01-preview", "/providers/Radius.Core/"
	pack := func(id, resourceType string) {
		root.want(200, "PUT", id+next, `{"properties":{"recipes":{"`+resourceType+
			`":{"kind":"bicep","source":"127.0.0.1:1/r:1","parameters":{"key":"hunter2"}}}}}`)
	}
	pack(shop+radius+"recipePacks/data", "Radius.Data/redisCaches")
	pack(bank+radius+"recipePacks/vault", "Radius.Security/secrets")
	root.want(200, "PUT", shop+radius+"environments/staging"+next,
		`{"properties":{"recipePacks":["data","`+bank+radius+`recipePacks/vault"]}}`)
	root.want(200, "PUT", bank+env+"ledger", `{"properties":{"compute":{"kind":"kubernetes","namespace":"ledger"},
		"recipes":{"Applications.Link/mongoDatabases":{"large":{"templateKind":"bicep","templatePath":"127.0.0.1:1/m:1"}}}}}`)

	all, visible := root.want(200, "GET", arm.CatalogPath, "").raw, reader.want(200, "GET", arm.CatalogPath, "").raw
	for text, mayRead := range map[string]bool{
		"Radius.Data/redisCaches": true, "environments/staging": true,
		"Radius.Security/secrets": false, "Applications.Datastores/mongoDatabases": false, "environments/ledger": false, `"large"`: false,
	} {
		if !strings.Contains(all, text) || strings.Contains(visible, text) != mayRead {
			t.Errorf("want %s for root, and for the Reader only if %t:\n%s\n%s", text, mayRead, all, visible)
		}
	}
	if strings.Contains(all, "hunter2") || !strings.Contains(visible, "a recipe pack that you may not read") {
		t.Errorf("want no parameter's value, and a warning for the Reader:\n%s\n%s", all, visible)
	}
	for _, hidden := range []string{"Radius.Security/secrets", "Applications.Datastores/mongoDatabases"} {
		if got := reader.want(200, "GET", arm.CatalogPath+"?type="+hidden, "").raw; strings.Contains(got, `"example"`) {
			t.Errorf("the Reader got an example for %s: %s", hidden, got)
		}
	}
	for _, name := range []string{"ledger", "absent"} {
		reader.want(404, "GET", arm.CatalogPath+"?environment="+url.QueryEscape(bank+env+name), "", "or you may not read it")
		query := "?environment=" + url.QueryEscape(bank+env+name)
		reader.want(404, "GET", arm.CatalogPath+"/schema"+query, "", "or you may not read it")
		reader.want(404, "POST", arm.CatalogPath+"/validate"+query,
			`{"id":"`+shop+`/providers/Radius.Data/redisCaches/db","owner":{}}`, "or you may not read it")
	}
	got := reader.want(200, "GET", arm.CatalogPath+"/schema", "").raw
	if strings.Contains(got, "hunter2") || strings.Contains(got, `"large"`) {
		t.Errorf("the Reader's schema has a parameter's value or a hidden recipe: %s", got)
	}
	reader.want(400, "GET", arm.CatalogPath+"?environment=staging", "")
	as("nobody").want(403, "GET", arm.CatalogPath, "")
}
