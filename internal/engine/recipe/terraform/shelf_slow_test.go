//go:build integration && slow

package terraform

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/testenv/tofutest"
)

// forBothPrograms runs a test with a fixture for OpenTofu and one for Terraform.
func forBothPrograms(t *testing.T, source string, test func(*fixture)) {
	t.Parallel()
	for _, program := range []string{tofutest.Program(t), tofutest.Terraform(t)} {
		t.Run(filepath.Base(program), func(t *testing.T) {
			f := newFixture(t, source)
			f.options.Program = program
			test(f)
		})
	}
}

func TestModuleWithItsOwnContextAndNestedAndEphemeralOutputs(t *testing.T) {
	forBothPrograms(t, `
variable "context" { default = { environment = null, tags = {} } }
variable "name" {}
variable "key" {}
output "user" { value = { name = "${var.context.environment}-${var.name}", keys = [substr(var.key, 1, 4)] } }
output "admin" {
  value     = { name = "root" }
  sensitive = true
}
output "token" {
  value     = "t"
  ephemeral = true
}`, func(f *fixture) {
		redact.Add(f.ctx, "a-known-secret")
		f.run.Parameters = object{"context": object{"environment": "e"}, "name": "{{context.resource.name}}{{ .A }}", "key": "a-known-secret"}
		f.run.Definition.Outputs = object{"user": "token"}
		_, err := f.execute()
		wantError(f.T, err, core.CodeRecipeOutputs, "the output token")
		wantJSON(f.T, f.log, "")
		f.run.Definition.Outputs = object{"user": "user.name", "key": "user.keys.0", "admin": "admin.name"}
		result := f.apply()
		wantJSON(f.T, []any{result.Values, result.Secrets}, []any{object{"user": "e-thing{{ .A }}"}, object{"key": "-kno", "admin": "root"}})
	})
}

func TestModuleThatIteratesOverASecretStillRuns(t *testing.T) {
	forBothPrograms(t, `
variable "key" {}
resource "terraform_data" "login" { for_each = var.key == "" ? {} : { main = true } }
output "host" { value = "h" }`, func(f *fixture) {
		redact.Add(f.ctx, "a-known-secret")
		f.run.Parameters = object{"key": "a-known-secret"}
		wantJSON(f.T, f.preview()[`terraform_data.login["main"]`].Action, change.Create)
		result := f.apply()
		wantJSON(f.T, []any{result.Values, result.Warnings, result.StateLoss}, []any{object{"host": "h"}, []string{unmarkedWarning}, ""})
		f.destroy()
	})
}

func TestImportBlocksTakeOverWithoutDestroying(t *testing.T) {
	forBothPrograms(t, `
variable "existing" { default = {} }
locals { id = "abc" }
import {
  to = random_string.one
  id = local.id
}
import {
  for_each = var.existing
  to       = random_string.many[each.key]
  id       = each.value
}
resource "random_string" "one" { length = 3 }
resource "random_string" "many" {
  for_each = var.existing
  length   = 3
}
output "all" { value = concat([random_string.one.result], [for s in random_string.many : s.result]) }`, func(f *fixture) {
		f.run.Parameters = object{"existing": object{"a": "longer"}}
		_, err := f.execute()
		wantError(f.T, err, core.CodeRecipeDeployment, `would import random_string.many["a"] and then destroy it, because it differs in length`)
		f.run.Parameters = object{"existing": object{"a": "xyz"}}
		wantJSON(f.T, f.preview()["random_string.one"].Detail, "it exists and is imported")
		wantJSON(f.T, f.apply().Values, object{"all": []string{"abc", "xyz"}})
		f.destroy()
	})
}

// outageGuard fails every request for Secrets while it is set.
type outageGuard struct{ atomic.Bool }

func (g *outageGuard) Check(_ context.Context, a extension.Access) error {
	if g.Load() && a.Kind == "Secret" {
		return core.Errorf(core.CodeUnavailable, "the cluster is unreachable")
	}
	return nil
}

// tenantGuard is like namespaceGuard, and also lets a run read its namespace.
type tenantGuard struct{ namespaceGuard }

func (g *tenantGuard) Check(ctx context.Context, a extension.Access) error {
	if a.Kind == "Namespace" && !a.Write {
		a.Namespace = a.Name
	}
	return g.namespaceGuard.Check(ctx, a)
}

func TestTenantsChartUsesTheNamespaceAndTheDefinitionsThatExist(t *testing.T) {
	f := newFixture(t, strings.Replace(helmRelease, "-helm", "", 1))
	client, group := f.withCluster(), f.run.Scope.Namespace+".example.com"
	f.withShippedRole()
	f.confine(&tenantGuard{namespaceGuard{f.run.Scope.Namespace}})
	definition := fmt.Sprintf(`{"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
		"metadata": {"name": "things.%[1]s"}, "spec": {"group": "%[1]s", "scope": "Namespaced", "names": {"kind": "Thing", "plural": "things"},
		"versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object"}}}]}}`, group)
	f.write("chart/Chart.yaml", "{apiVersion: v2, name: a, version: 1.0.0}")
	f.write("chart/crds/a.json", definition)
	f.write("chart/templates/plain.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: plain}")
	_, err := f.execute()
	wantError(t, err, core.CodeRecipeDeployment, "not granted")
	check(t, client.RESTClient().Post().AbsPath("/apis/apiextensions.k8s.io/v1/customresourcedefinitions").
		SetHeader("Content-Type", "application/json").Body([]byte(definition)).Do(f.ctx).Error())
	f.apply()
	wantJSON(t, f.configMapsIn(client, f.run.Scope.Namespace), []string{"plain*"})
}

func TestHelmReleaseIsNotForgottenAfterAFailedLookup(t *testing.T) {
	f := newFixture(t, helmRelease)
	client, outage := f.withCluster(), &outageGuard{}
	f.confine(outage)
	f.write("chart/Chart.yaml", "{apiVersion: v2, name: a, version: 1.0.0}")
	f.write("chart/templates/plain.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: plain}")
	f.apply()
	outage.Store(true)
	wantError(t, f.delete(), core.CodeRecipeDeletion, "cannot tell whether a Helm release")
	outage.Store(false)
	check(t, f.delete())
	wantJSON(t, f.configMapsIn(client, f.run.Scope.Namespace+"-helm"), nil)
}
