//go:build integration

package deployment_test

import (
	"fmt"
	"testing"
)

func TestClusterAcceptsMaximumExcludedActions(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	actions := `"core/ConfigMap/write"`
	for i := range 199 {
		actions = fmt.Sprintf(`"apps/Kind%d/delete",%s`, i, actions)
	}
	settings := `"denySettings":{"mode":"denyWriteAndDelete","excludedActions":[` + actions + `]}`
	name := "guarded-" + p.namespace
	p.apply(name, stackBody(p.configMapTemplate("", "a"), settings), "succeeded")
	other := impersonate(t, "other")
	p.waitDeleteDenied(other, "a", true)
	if err := patch(t, other, p.namespace, "a"); err != nil {
		t.Errorf("the last excluded action is denied: %v", err)
	}
	p.remove(name, "", "")
}

func TestDeleteWithoutOptionsFollowsTheStacksOwnAction(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	for _, action := range []string{"detach", "delete"} {
		p.apply("shop", stackBody(p.configMapTemplate("", action), `"actionOnUnmanage":{"resources":"`+action+`"}`), "succeeded")
		if end := p.remove("shop", "", ""); end.body["status"] != "Succeeded" || p.configMaps() != "detach" {
			t.Errorf("%s: ConfigMaps = %q, want detach after a successful deletion: %s", action, p.configMaps(), end.raw)
		}
	}
}
