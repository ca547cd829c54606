//go:build integration && slow

package terraform

import (
	"testing"

	"github.com/radial-project/radial/internal/core"
)

const observingModule = `
variable "radial_observed" { default = {} }
variable "word" {}
resource "terraform_data" "words" {
  input = distinct(concat(try(var.radial_observed["terraform_data.words"].input, []), [var.word]))
}
resource "random_password" "p" { length = 20 }
output "result" {
  value = { values = {
    words  = join(" ", terraform_data.words.input)
    hidden = issensitive(try(var.radial_observed["random_password.p"].result, ""))
  } }
}`

func TestModuleAddsToWhatItObserves(t *testing.T) {
	forBothPrograms(t, observingModule, func(f *fixture) {
		f.run.Parameters = object{"word": "${file(1)}"}
		f.apply()
		f.run.Parameters = object{"word": "b"}
		wantJSON(f.T, f.apply().Values, object{"words": "${file(1)} b", "hidden": true})

		f.run.Parameters = object{"word": "c", observedVariable: object{}}
		_, err := f.execute()
		wantError(f.T, err, core.CodeRecipeInvalid, "is not a variable")
		f.destroy()
	})
}
