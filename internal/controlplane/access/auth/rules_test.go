package auth_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestTheRuleReportForANamespaceLeavesOutOnlyTheOtherNamespaces(t *testing.T) {
	t.Parallel()
	_, as := startWithIssuer(t)
	root := as("root")
	register := func(rules string) {
		root.want(200, "PUT", plane+"/providers/System.Resources/resourceproviders/Test.Rules/manifest", `{"namespace":"Test.Rules","types":{
			"logins":{"capabilities":["SynchronousProvisioning"],"apiVersions":{"2026-01-01":{"schema":{"x-kubernetes-validations":[`+rules+`],
			"properties":{"user":{"type":"string"}}}}}}}}`)
	}
	register("")
	root.want(200, "PUT", shop, `{}`)
	for _, name := range []string{"here", "there", "ownerless"} {
		owner := `"owner":{"cluster":"local","namespace":"` + name + `","kind":"Recipe","name":"a","uid":"` + name + `"},`
		if name == "ownerless" {
			owner = ""
		}
		root.want(200, "PUT", shop+"/providers/Test.Rules/logins/"+name+"?api-version=2026-01-01", `{`+owner+`"properties":{"user":"a"}}`)
	}
	register(`{"rule":"self.user != 'a'","message":"by user"}`)

	report := root.want(200, "GET", arm.RuleReportPath+"?namespace=here", "").raw
	for name, want := range map[string]bool{"here": true, "there": false, "ownerless": true} {
		if strings.Contains(report, "/logins/"+name) != want {
			t.Errorf("want resource %s only if %t:\n%s", name, want, report)
		}
	}
}

func TestTheRuleReportDependsOnlyOnWhatTheCallerMayRead(t *testing.T) {
	t.Parallel()
	_, as := startWithIssuer(t)
	root := as("root")
	register := func(rules string) {
		root.want(200, "PUT", plane+"/providers/System.Resources/resourceproviders/Test.Rules/manifest", `{"namespace":"Test.Rules","types":{
			"logins":{"capabilities":["SynchronousProvisioning"],"apiVersions":{"2026-01-01":{"schema":{"x-kubernetes-validations":[`+rules+`],
			"properties":{"user":{"type":"string"},"password":{"type":"string","x-radius-sensitive":true}}}}}}}}`)
	}
	register("")
	for _, group := range []string{shop, bank} {
		root.want(200, "PUT", group, `{}`)
		root.want(200, "PUT", group+"/providers/Test.Rules/logins/a?api-version=2026-01-01", `{"properties":{"user":"a","password":"b"}}`)
	}
	root.assignRole(shop, "reader", "user:u-reader", "Reader")
	register(`{"rule":"self.user != 'a'","message":"by user"},{"rule":"self.password != 'b'","message":"by password"}`)
	all, visible := root.want(200, "GET", arm.RuleReportPath, "").raw, as("reader").want(200, "GET", arm.RuleReportPath, "").raw
	for text, mayRead := range map[string]bool{shop: true, "by user": true, bank: false, "by password": false} {
		if !strings.Contains(all, text) || strings.Contains(visible, text) != mayRead {
			t.Errorf("want %s for root, and for the Reader only if %t:\n%s\n%s", text, mayRead, all, visible)
		}
	}
}
