package auth_test

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/store/seal"
)

func TestEffectiveRecipesShowOnlyWhatTheCallerMayRead(t *testing.T) {
	t.Parallel()
	_, as := startWithIssuer(t)
	root := as("root")
	root.want(200, "PUT", shop, `{}`)
	root.want(200, "PUT", bank, `{}`)
	root.assignRole(shop, "seller", "user:u-seller", "Reader")
	root.assignRole(bank, "banker", "user:u-banker", "Reader")

	registry := httptest.NewServer(http.NotFoundHandler())
	defer registry.Close()

	const next, radius = "?api-version=2025-08-01-preview", "/providers/Radius.Core/"
	prod, vault := shop+radius+"environments/prod", bank+radius+"recipePacks/vault"
	pack := func(id, resourceType, source string) {
		root.want(200, "PUT", id+next, `{"properties":{"recipes":{"`+resourceType+`":{"kind":"bicep","plainHttp":true,
			"source":"`+registry.Listener.Addr().String()+"/"+source+`:1","parameters":{"password":"hunter2"},"secretParameters":["password"]}}}}`)
	}
	pack(shop+radius+"recipePacks/data", "Radius.Data/redisCaches", "of-shop")
	pack(vault, "Radius.Security/secrets", "held-of-bank")
	root.want(200, "PUT", bank+radius+"environments/ledger"+next, `{"properties":{"recipePacks":["vault"]}}`)
	root.want(200, "PUT", prod+next, `{"properties":{"approval":"All","recipePacks":["data","`+vault+`"],
		"recipeParameters":{"Radius.Data/redisCaches":{"token":"hunter2"}}}}`)
	pack(vault, "Radius.Security/secrets", "newest-of-bank")

	for text, readers := range map[string]string{
		"of-shop": "root seller", `"token":null`: "root seller", "environments/prod": "root seller",
		"newest-of-bank": "root banker", "environments/ledger": "root banker",
		"held-of-bank": "root", "heldVersion": "root", "you may not read": "seller",
		"hunter2": "", seal.Envelope: "",
	} {
		for _, user := range []string{"root", "seller", "banker"} {
			got := as(user).want(200, "GET", arm.EffectiveRecipesPath, "").raw
			if strings.Contains(got, text) != strings.Contains(readers, user) {
				t.Errorf("%s got %s, want %s only for %q", user, got, text, readers)
			}
		}
	}

	of := func(id string) string { return arm.EffectiveRecipesPath + "?environment=" + url.QueryEscape(id) }
	if got := as("seller").want(200, "GET", of(prod), "").raw; !strings.Contains(got, "of-shop") || strings.Contains(got, "of-bank") {
		t.Errorf("got %s, want only the recipe of the shop", got)
	}
	as("seller").want(404, "GET", of(prod+"-absent"), "")
	as("banker").want(403, "GET", of(prod), "")
	as("banker").want(403, "GET", of(prod+"-absent"), "")
	as("banker").want(400, "GET", of(vault), "")
	as("nobody").want(403, "GET", arm.EffectiveRecipesPath, "")
}
