package auth_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/store"
)

// startWithIssuer starts a control plane without a cluster, whose callers authenticate through an OIDC issuer.
// The user u-root is root.
func startWithIssuer(t *testing.T) (*testServer, func(name string) *caller) {
	t.Helper()
	return startWithIssuerAndRecipes(t, nil)
}

func startWithIssuerAndRecipes(t *testing.T, recipes provision.Recipes) (*testServer, func(name string) *caller) {
	t.Helper()
	i := newIssuer(t, "")
	f := startWithRecipes(t, recipes, []string{"127.0.0.1", "localhost"}, nil, auth.AuthenticatorOptions{
		Issuers: []*auth.Issuer{newAuthIssuer(t, auth.IssuerOptions{URL: i.url, Audience: "radial-cli", CA: i.ca(), Prefix: "u-"})},
	},
		auth.Principal{Kind: auth.KindUser, Name: "u-root"})
	f.as = func(name string) *caller { return f.bearer(i.token(t, i.key, map[string]any{"sub": name})) }
	return f, f.as
}

const (
	secretStores = "/providers/Applications.Core/secretStores/"
	env          = "/providers/Applications.Core/environments/"
	secret       = `{"properties":{"type":"generic","data":{"k":{"value":"hunter2-canary"}}}}`
	envBody      = `{"properties":{"compute":{"kind":"kubernetes","namespace":"default"},"allowedNamespaces":["*"]}}`
)

func TestServerEnforcesRoles(t *testing.T) {
	t.Parallel()
	f, as := startWithIssuer(t)
	root := as("root")
	for _, g := range []string{shop, bank} {
		root.want(200, "PUT", g, `{}`)
		root.want(200, "PUT", g+env+"e", envBody)
	}
	root.assignRole(shop, "reader", "user:u-reader", "Reader")
	root.assignRole(shop, "dev", "user:u-dev", "Contributor")
	root.assignRole(shop, "owner", "user:u-owner", "Owner")
	root.assignRole(plane, "far", "user:u-far", "Owner", "scope", bank)
	reader, dev, owner, bankOwner := as("reader"), as("dev"), as("owner"), as("far")

	secretID := shop + secretStores + "s"
	body := strings.Replace(secret, `"type"`, `"environment":"`+shop+env+`e","type"`, 1)
	put := dev.want(201, "PUT", secretID, body)
	status := strings.TrimPrefix(put.header.Get("Azure-AsyncOperation"), f.url)
	f.check(dev.send("GET", status, "", "Prefer", "wait=10"), 200, "the operation")
	t.Run("an operation has the permissions of its resource", func(t *testing.T) {
		reader.want(200, "GET", status, "")
		as("nobody").want(403, "GET", status, "", "role Reader")
		bankOwner.want(403, "GET", status, "", "role Reader")
	})
	t.Run("secrets need more than Reader", func(t *testing.T) {
		reader.want(200, "GET", secretID, "")
		reader.want(403, "POST", secretID+"/listSecrets", `{}`, "role Contributor", "scope "+shop)
		a := dev.want(200, "POST", secretID+"/listSecrets", `{}`)
		if !strings.Contains(a.raw, "hunter2-canary") {
			t.Errorf("got %s, want the secret", a.raw)
		}
	})
	t.Run("governing needs Owner", func(t *testing.T) {
		dev.want(403, "PUT", shop+env+"mine", envBody, "role Owner")
		owner.want(200, "PUT", shop+env+"mine", envBody)
		dev.want(403, "PUT", shop+roles+"x", `{"properties":{"principal":{"kind":"user","name":"u-dev"},"role":"Owner"}}`, "role Owner")
		owner.assignRole(shop, "friend", "user:u-friend", "Reader")
		as("friend").want(200, "GET", shop, "")
		owner.want(403, "PUT", plane+roles+"x", `{"properties":{"principal":{"kind":"user","name":"u-owner"},"role":"Owner"}}`, "role Owner")
		owner.want(403, "PUT", plane+"/providers/System.Resources/resourceproviders/My.Types/manifest", `{}`, "role Owner", "scope "+plane)
		bankOwner.want(200, "PUT", bank+env+"mine", envBody) // The assignment is at the plane, with a narrower scope.
		bankOwner.want(403, "GET", shop, "")
	})
	t.Run("references in a body need permissions", func(t *testing.T) {
		dev.want(403, "PUT", shop+secretStores+"x", strings.Replace(secret, `"type"`, `"environment":"`+bank+env+`e","type"`, 1),
			"properties.environment", "role Reader", "scope "+bank)
		root.assignRole(bank, "dev", "user:u-dev", "Reader")
		dev.want(201, "PUT", shop+secretStores+"x", strings.Replace(secret, `"type"`, `"environment":"`+bank+env+`e","type"`, 1))
		// Connecting to a resource exposes its secrets.
		link := `{"properties":{"environment":"` + shop + env + `e","connections":{"db":{"source":"` + bank +
			`/providers/Applications.Core/extenders/db"}}}}`
		dev.want(403, "PUT", shop+"/providers/Applications.Core/extenders/y", link, "properties.connections", "role Contributor", "scope "+bank)
		dev.want(403, "PATCH", shop+secretStores+"s", link, "properties.connections")
		// Another spelling of the id does not bypass the check.
		dev.want(400, "PUT", shop+"/providers/Applications.Core/extenders/y",
			strings.Replace(link, `"source":"/planes`, `"source":"/plane\u017f`, 1))
	})
	t.Run("creating implicit parents needs write permission", func(t *testing.T) {
		bodyFor := func(app string) string {
			return `{"implicitParents":true,"properties":{"environment":"` + shop + env + `e","application":"` + app + `"}}`
		}
		const at = shop + "/providers/Applications.Core/extenders/p"
		app := "/providers/Applications.Core/applications/planted"
		dev.want(403, "PUT", at, bodyFor(bank+app), "properties.application", "role Contributor", "scope "+bank)
		root.want(404, "GET", bank+app, "")
		dev.want(201, "PUT", at, bodyFor(shop+app))
		dev.want(200, "GET", shop+app, "")
		root.want(200, "PUT", bank+app, `{"properties":{"environment":"`+bank+env+`e"}}`)
		dev.want(201, "PUT", shop+"/providers/Applications.Core/extenders/q", bodyFor(bank+app)) // The application exists, so it is not created.
	})
	t.Run("a graph contains only readable resources", func(t *testing.T) {
		const extenders = "/providers/Applications.Core/extenders/"
		app := shop + "/providers/Applications.Core/applications/shown"
		root.want(200, "PUT", app, `{"properties":{"environment":"`+shop+env+`e"}}`)
		root.want(201, "PUT", shop+extenders+"near", `{"properties":{"environment":"`+shop+env+`e","application":"`+app+`"}}`)
		root.want(201, "PUT", bank+extenders+"far",
			`{"properties":{"environment":"`+shop+env+`e","application":"`+app+`","connections":{"n":{"source":"`+shop+extenders+`near"}}}}`)
		if all := root.want(200, "POST", app+"/getGraph", `{}`); strings.Count(all.raw, bank+extenders+"far") != 2 {
			t.Errorf("root got %s, want the resource of the other group and its connection", all.raw)
		}
		a := reader.want(200, "POST", app+"/getGraph", `{}`)
		if strings.Contains(a.raw, bank) || !strings.Contains(a.raw, shop+extenders+"near") {
			t.Errorf("the Reader got %s, want only the resources of its group", a.raw)
		}
	})
	t.Run("a Contributor cannot set an owner", func(t *testing.T) {
		dev.want(403, "PUT", shop+secretStores+"z",
			`{"owner":{"cluster":"east","namespace":"n","kind":"Recipe","name":"r","uid":"1"},`+secret[1:], "role Controller for cluster east")
	})
	t.Run("systemData names the authenticated caller", func(t *testing.T) {
		a := reader.send("GET", secretID, "", "x-ms-arm-resource-system-data", `{"createdBy":"mallory"}`)
		data, _ := a.body["systemData"].(map[string]any)
		if data["createdBy"] != "u-dev" || data["createdByType"] != "User" {
			t.Errorf("got systemData %v, want the user u-dev as creator", data)
		}
		updated := dev.send("PUT", secretID, body, "x-ms-arm-resource-system-data", `{"createdBy":"mallory","lastModifiedBy":"mallory"}`)
		if strings.Contains(updated.raw, "mallory") {
			t.Errorf("the client's systemData header was not ignored: %s", updated.raw)
		}
	})
	t.Run("cross-origin requests are denied", func(t *testing.T) {
		f.check(dev.send("PUT", shop, `{}`, "Sec-Fetch-Site", "cross-site"), 403, "cross-site", "another site")
		f.check(dev.send("PUT", shop, `{}`, "Origin", "https://evil.example"), 403, "cross-origin", "another site")
	})
	t.Run("every decision is recorded", func(t *testing.T) {
		before := len(f.audit.all())
		allowed := reader.want(200, "GET", secretID, "")
		refused := reader.want(403, "DELETE", secretID, "")
		nobody := f.caller().want(401, "GET", secretID, "")
		list := f.audit.all()[before:]
		if len(list) != 3 {
			t.Fatalf("got %d records, want 3: %+v", len(list), list)
		}
		for n, want := range []struct {
			a       response
			who     string
			verb    string
			allowed bool
			reason  string
		}{
			{allowed, "user:u-reader", "read", true, "Reader of user:u-reader at " + shop},
			{refused, "user:u-reader", "delete", false, "role Contributor"},
			{nobody, "", "authenticate", false, "bearer token"},
		} {
			r := list[n]
			if r.Principal != want.who || r.Verb != want.verb || r.Allowed != want.allowed || !strings.Contains(r.Reason, want.reason) ||
				r.Request != want.a.header.Get("x-ms-request-id") || r.At.IsZero() || n < 2 && !strings.EqualFold(r.ID, secretID) {
				t.Errorf("record %d is %+v, want %+v", n, r, want)
			}
		}
		all, err := json.Marshal(f.audit.all())
		if err != nil || strings.Contains(string(all), "hunter2") || strings.Contains(f.log.String(), "hunter2") {
			t.Errorf("a secret is in the audit log or the log: %v", err)
		}
	})
}

func TestPlaneOwnersCanFilterAndPageAuditRecords(t *testing.T) {
	t.Parallel()
	f, as := startWithIssuer(t)
	root := as("root")
	root.want(200, "PUT", shop, `{}`)
	root.assignRole(shop, "owner", "user:u-owner", "Owner")
	root.assignRole(plane, "governs", "user:u-governs", "Owner")
	root.assignRole(plane, "dev", "user:u-dev", "Contributor")
	at := time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC)
	var records []store.AuditRecord
	for n := range 5 {
		identity := []string{"user:a", "user:b"}[n%2]
		records = append(records, store.AuditRecord{
			Time: at.Add(time.Duration(n) * time.Minute), Principal: identity, Action: "read",
			Target: fmt.Sprintf("%s/providers/My.Types/things/x%d", shop, n), Allowed: n != 3,
		})
	}
	if err := f.store.AppendAudit(t.Context(), records); err != nil {
		t.Fatal(err)
	}
	const log = plane + "/providers/System.Resources/auditRecords"
	as("dev").want(403, "GET", log, "", "role Owner", "scope "+plane)
	as("owner").want(403, "GET", log, "", "role Owner", "scope "+plane)
	targets := func(a response) (out []string) {
		list, _ := a.body["value"].([]any)
		for _, e := range list {
			id, _ := e.(map[string]any)["target"].(string)
			out = append(out, id[strings.LastIndexByte(id, '/')+1:])
		}
		return out
	}
	for query, want := range map[string]string{
		"": "x4 x3 x2 x1 x0", "principal=user:b": "x3 x1", "id=" + shop: "x4 x3 x2 x1 x0", "id=" + shop + "/providers/my.types/THINGS/X2": "x2",
		"id=" + bank:                 "",
		"since=2026-01-31T12:02:00Z": "x4 x3 x2", "until=2026-01-31T12:02:00Z": "x1 x0",
		"since=2026-01-31T14:01:00%2B02:00&until=2026-01-31T12:02:00Z": "x1",
		"refused=true": "x3", "principal=user:a&refused=true": "",
	} {
		if got := strings.Join(targets(as("governs").want(200, "GET", log+version+"&"+query, "")), " "); got != want {
			t.Errorf("?%s returned %q, want %q", query, got, want)
		}
	}
	var got []string
	for next := log + version + "&top=2"; next != ""; {
		a := root.want(200, "GET", next, "")
		got = append(got, targets(a)...)
		link, _ := a.body["nextLink"].(string)
		next = strings.TrimPrefix(link, f.url)
	}
	if all := strings.Join(got, " "); all != "x4 x3 x2 x1 x0" {
		t.Errorf("the pages contain %s, want x4 down to x0", all)
	}
	for _, bad := range []string{"since=yesterday", "until=1", "refused=maybe", "id=nonsense", "top=0"} {
		root.want(400, "GET", log+version+"&"+bad, "")
	}
}
