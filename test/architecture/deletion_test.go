package architecture

import (
	"path"
	"regexp"
	"strings"
	"testing"
)

// deletingCall matches a call that deletes something outside the process. It takes a context, or starts a raw request.
var deletingCall = regexp.MustCompile(`\.(Delete|DeleteAllOf|DeleteCollection)\((\)|[^,\n]*(ctx|Context|forChange))`)

// deleters lists the files that delete without asking the rule themselves, by the reason why they need not.
var deleters = map[string][]string{
	"creates the object again, and leaves its dependents": {"internal/engine/extension/kubernetes/resize.go"},
	"passes the deletion on to code that asks": {
		"internal/controlplane/provisioning/container/driver.go",
		"internal/controlplane/change/plan/deletions.go",
		"internal/controlplane/change/preview/children.go",
		"internal/controlplane/model/grant/driver.go",
		"internal/services/project/routes.go",
		"internal/controlplane/provisioning/provision/grants.go",
		"internal/controlplane/provisioning/provision/recovery.go",
		"internal/controlplane/model/resource/api.go",
		"internal/controlplane/model/resource/examine.go",
		"internal/controlplane/routes/resourceapi/delete.go",
		"internal/controlplane/routes/resourceapi/operations.go",
		"internal/engine/applier/preview_removal.go",
		"internal/engine/recipe/engine.go",
		"internal/engine/recipe/terraform/driver.go",
	},
	"carries out a verdict of its caller": {
		"internal/controlplane/view/observe/recipe.go",
		"internal/services/project/cluster.go",
		"internal/engine/extension/contract/delete.go",
		"internal/engine/extension/controlplane.go",
		"internal/engine/extension/kubernetes/request.go",
		"internal/engine/scope/connection.go",
		"internal/controllers/adoption/tombstone.go",
		"internal/controllers/deploymenttemplate/delete.go",
		"internal/controllers/pairing/guard.go",
		"internal/controllers/recipe/use.go",
	},
	"deletes only Radial's own records and policies": {
		"cmd/radial-controller/denypolicies.go",
		"internal/controlplane/access/credential/issuer.go",
		"internal/engine/recipe/terraform/tfstate/secret.go",
		"internal/engine/stack/clusterrecords/clusterrecords.go",
		"internal/controllers/deploymenttemplate/resources.go",
		"internal/controllers/pairing/bookmark.go",
		"internal/controllers/pairing/removedrecipes.go",
		"internal/controllers/recipe/checkpoint.go",
	},
}

func TestWhatDeletesAsksTheRule(t *testing.T) {
	excused := map[string]string{}
	for reason, files := range deleters {
		for _, file := range files {
			excused[file] = reason
		}
	}
	for _, file := range goFiles(t) {
		if strings.HasSuffix(file, "_test.go") ||
			!within(file, "cmd", "internal/server", "internal/controlplane", "internal/engine", "internal/controllers", "internal/services") {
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

// ownRun matches code that describes a run itself, or gives it the rights of a caller.
var ownRun = regexp.MustCompile(`execution\.(New|Local)\b|authority\.(Own|ForCaller)\b`)

// A driver that described its own run would replace the binding, and with it the approvals of its operation.
func TestNoDriverDescribesItsOwnRun(t *testing.T) {
	for _, file := range goFiles(t) {
		isDriver := within(file, "internal/engine/recipe") && path.Dir(file) != "internal/engine/recipe" ||
			within(file, "internal/engine/applier", "internal/engine/deploy") ||
			within(file, "internal/controlplane/provisioning/container", "internal/controlplane/model/grant")
		if isDriver && !strings.HasSuffix(file, "_test.go") && ownRun.MatchString(readFile(t, file)) {
			t.Errorf("%s describes a run: pass on the execution.Context that the recipe engine has supplied", file)
		}
	}
}
