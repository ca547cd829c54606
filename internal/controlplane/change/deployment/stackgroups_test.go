//go:build integration

package deployment_test

import (
	"fmt"
	"testing"
)

func TestStackSaysWhetherItDeletesGroupsInAzure(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	const (
		template = `{"$schema": "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
			"contentVersion": "1.0.0.0", "variables": {"a": "subscription"}, "resources": []}`
		inAzure = `"providerConfig": {"az": {"type": "AzureResourceManager", "value": {"scope": "/subscriptions/s"}}},`
	)
	for i, c := range []struct{ scope, actions, want string }{
		{"", `"resources": "delete"`, "detach"},
		{inAzure, `"resources": "delete"`, "delete"},
		{inAzure, `"resources": "delete", "resourceGroups": "Delete"`, "delete"},
		{inAzure, `"resources": "delete", "resourceGroups": "detach"`, "detach"},
		{inAzure, `"resources": "detach"`, "detach"},
		{inAzure, `"resources": "detach", "resourceGroups": "delete"`, ""},
		{inAzure, `"resources": "delete", "resourceGroups": "keep"`, ""},
	} {
		name, body := fmt.Sprint("s", i), stackBody(template, c.scope+`"actionOnUnmanage": {`+c.actions+`}`)
		if c.want == "" {
			p.must(400, "PUT", stacks+"/"+name+version, body)
			continue
		}
		preview := p.must(200, "POST", stacks+"/"+name+"/whatIf"+version, body)
		for _, got := range []response{preview, p.apply(name, body, "succeeded")} {
			if at(got.body, "properties", "actionOnUnmanage", "resourceGroups") != c.want {
				t.Errorf("%s %s: want %s for groups, got %s", c.scope, c.actions, c.want, got.raw)
			}
		}
	}
	const withGroups = "&unmanageAction.ResourceGroups=delete"
	p.must(400, "DELETE", stacks+"/s0"+version+withGroups, "")
	p.must(202, "DELETE", stacks+"/s1"+version+withGroups, "")
}
