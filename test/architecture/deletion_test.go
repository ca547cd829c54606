package architecture

import (
	"regexp"
	"strings"
	"testing"
)

// deletingCall matches a call that deletes something outside the process. It takes a context, or starts a raw request.
var deletingCall = regexp.MustCompile(`\.(Delete|DeleteAllOf|DeleteCollection)\((\)|[^,\n]*(ctx|Context|withoutCancel|forChange))`)

// deleters lists the files that delete without asking the rule themselves, by the reason why they need not.
var deleters = map[string][]string{
	"passes the deletion on to code that asks": {
		"internal/controlplane/container/driver.go",
		"internal/controlplane/draft/children.go",
		"internal/controlplane/project/routes.go",
		"internal/controlplane/provision/controller.go",
		"internal/controlplane/provision/grants.go",
		"internal/controlplane/resource/api.go",
		"internal/controlplane/resource/examine.go",
		"internal/controlplane/server/delete.go",
		"internal/controlplane/server/operations.go",
		"internal/engine/deploy/preview_removal.go",
		"internal/engine/recipe/arm/driver.go",
		"internal/engine/recipe/engine.go",
		"internal/engine/recipe/helm/delete.go",
		"internal/engine/recipe/helm/hooks.go",
		"internal/engine/recipe/terraform/driver.go",
	},
	"carries out a verdict of its caller": {
		"internal/controlplane/observe/recipe.go",
		"internal/controlplane/project/cluster.go",
		"internal/engine/extension/contract/delete.go",
		"internal/engine/extension/controlplane.go",
		"internal/engine/extension/kubernetes/request.go",
		"internal/engine/scope/connection.go",
		"internal/kubernetes/adoption/tombstone.go",
		"internal/kubernetes/pairing/guard.go",
	},
	"deletes only Radial's own records and policies": {
		"cmd/radial-controller/denypolicies.go",
		"internal/controlplane/credential/issuer.go",
		"internal/engine/recipe/terraform/tfstate/secret.go",
		"internal/engine/stack/clusterrecords/clusterrecords.go",
		"internal/kubernetes/deploymenttemplate/resources.go",
	},
	"serves only tests": {"internal/engine/scope/armtest/cluster.go"},
}

func TestWhatDeletesAsksTheRule(t *testing.T) {
	excused := map[string]string{}
	for reason, files := range deleters {
		for _, file := range files {
			excused[file] = reason
		}
	}
	for _, file := range goFiles(t) {
		if strings.HasSuffix(file, "_test.go") || !within(file, "cmd", "internal/controlplane", "internal/engine", "internal/kubernetes") {
			continue
		}
		text := readFile(t, file)
		if !deletingCall.MatchString(text) {
			continue
		}
		if excused[file] == "" && !strings.Contains(text, "deletion.Decide(") {
			t.Errorf("%s deletes something: ask deletion.Decide first, or add the file to deleters", file)
		}
		delete(excused, file)
	}
	for file, reason := range excused {
		t.Errorf("%s, which %s, no longer deletes: remove it from deleters", file, reason)
	}
}

// Which deletions need no approval is decided in internal/engine/deploy/approval.go, from the stored inventory.
func TestNoDriverReplacesTheBindingOfItsOperation(t *testing.T) {
	for _, file := range goFiles(t) {
		if within(file, "internal/engine", "internal/controlplane/container", "internal/controlplane/grant") &&
			!strings.HasSuffix(file, "_test.go") && strings.Contains(readFile(t, file), "binding.With(") {
			t.Errorf("%s replaces the binding, and with it the approvals of its operation: let the deployment engine decide", file)
		}
	}
}
