//go:build integration && slow

package terraform

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/testenv/tofutest"
)

const computedResult = `
variable "password" { sensitive = %t }
resource "terraform_data" "a" { input = "db" }
locals { r = { values = { host = terraform_data.a.output, reversed = strrev(var.password) } } }
module "child" { source = "./child" }
output %q {
  value     = %s
  sensitive = %t
}`

func TestValueComputedFromASecretIsSealedWhereverItsMarkIs(t *testing.T) {
	const recoded = "jsondecode(jsonencode(local.r))"
	host := []string{"host"}
	for name, c := range map[string]struct {
		value, output                         string
		undeclared, secure, noSecret, foreign bool
		public                                []string
		advice                                bool
	}{
		"local":            {value: "local.r", public: host},
		"other case":       {value: "local.r", output: "Result", public: host},
		"kept marks":       {value: "try(true ? merge(local.r, {}) : null, null)", public: host},
		"coalesce":         {value: "coalesce(local.r, null)", advice: true},
		"undeclared":       {value: "one([local.r])", undeclared: true, advice: true},
		"secure parameter": {value: recoded, secure: true, advice: true},
		"one level down":   {value: "{ values = jsondecode(jsonencode(local.r.values)) }"},
		"no secret":        {value: "module.child.result", noSecret: true, public: host},
		"child":            {value: "nonsensitive(module.child.result)", public: host},
		"Terraform":        {value: recoded, foreign: true, advice: true},
		"Terraform, local": {value: "local.r", foreign: true, public: host},
	} {
		t.Run(name, func(t *testing.T) {
			if c.output == "" {
				c.output = resultOutput
			}
			f := newFixture(t, fmt.Sprintf(computedResult, c.secure, c.output, c.value, !c.undeclared))
			f.write("child/main.tf", "output \"result\" {\nvalue = { values = { host = \"db\" } }\nsensitive = true\n}")
			if c.foreign {
				f.options.Program = tofutest.Terraform(t)
			}
			if f.run.Parameters = (object{"password": "a-known-secret"}); !c.secure && !c.noSecret {
				redact.Add(f.ctx, "a-known-secret")
			}
			result := f.apply()
			wantJSON(t, slices.Sorted(maps.Keys(result.Values)), c.public)
			wantJSON(t, strings.Contains(fmt.Sprint(result.Warnings), "as a whole"), c.advice)
			if name == "coalesce" {
				wantJSON(t, result.Secrets, object{"host": "db", "reversed": "terces-nwonk-a"})
				d, run := f.next()
				preview, err := d.Preview(f.ctx, run)
				check(t, err)
				wantJSON(t, len(preview.Result.Values), 0)
				f.destroy()
			}
		})
	}
}

// The values in lower case do not depend on the password.
const lookalikes = `
variable "password" { sensitive = true }
variable "database" {}
resource "terraform_data" "echo" { input = nonsensitive("user app ${var.password}") }
locals { name = "postgres" }
output "result" {
  sensitive = true
  value = { values = {
    host = "${local.name}.shop.svc", port = 5432, url = "postgres://db", database = var.database,
    Direct = "x ${var.password}", Echo = terraform_data.echo.output, Unmarked = nonsensitive("pg://app:${var.password}@db")
  } }
}`

func TestOnlyValuesComputedFromASecretAreSealed(t *testing.T) {
	for _, secret := range []string{"postgres", "5432", "orders_db"} {
		t.Run(secret, func(t *testing.T) {
			f := newFixture(t, lookalikes)
			f.run.Parameters = object{"password": secret, "database": secret}
			known := redact.From(f.ctx)
			known.Independent("", f.run.Parameters) // The engine does this before the run, and the search after it.
			values := f.apply().Values
			maps.DeleteFunc(values, known.RevealsField)
			wantJSON(t, slices.Sorted(maps.Keys(values)), []string{"database", "host", "port", "url"})
		})
	}
}
