package terraform

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/tfstate"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/document"
)

// maxExplanations limits the texts with which each field of a result is compared. Beyond it, the search by content decides.
const maxExplanations = 256

// noteIndependent records the fields of a result that have the text of a secret only by chance. The program has not marked them,
// but it loses a mark in nonsensitive() and in an attribute that a provider computes. So the text must also occur in a constant
// of the module or in a public input, and must not be one that a provider has returned.
func (j *job) noteIndependent(ctx context.Context, result recipe.Result, state tfstate.Content) {
	known, fields := redact.From(ctx), []any{result.Values}
	for _, g := range result.Grants {
		fields = append(fields, object{"role": g.Role, "scope": g.Scope})
	}
	if j.lostMarks || !known.RevealsField("", fields) {
		return
	}
	constants := j.module.Constants()
	public := slices.DeleteFunc(constants.Texts, func(text string) bool { return !known.Reveals(text) })
	redact.MapFields("", j.inputs, func(name string, v any) any {
		if known.Reveals(v) && !known.RevealsField(name, v) {
			public = append(public, fmt.Sprint(v))
		}
		return nil
	})
	computed := computedSecrets(known, state, constants.Arguments)
	if len(public)+len(computed) > maxExplanations {
		return
	}
	slices.SortFunc(public, func(a, b string) int { return len(b) - len(a) })
	redact.MapFields("", fields, func(name string, v any) any {
		text := fmt.Sprint(v)
		rest := text
		for _, part := range public {
			rest = strings.ReplaceAll(rest, part, " ")
		}
		if rest != text && !known.Reveals(rest) && !slices.ContainsFunc(computed, func(c string) bool { return strings.Contains(text, c) }) {
			known.Independent(name, v)
		}
		return nil
	})
}

// computedSecrets returns the values in a state that contain a known secret and are in attributes that the module does not set. It skips
// the attribute id, which only repeats names.
func computedSecrets(known *redact.Values, state tfstate.Content, arguments map[string]bool) (texts []string) {
	for _, resource := range state.Resources {
		for _, instance := range resource.Instances {
			var attributes object
			_ = document.Unmarshal(instance.Attributes, &attributes) // They are an object, or missing.
			for name, attribute := range attributes {
				if name == "id" || arguments[resource.Type+"."+name] {
					continue
				}
				redact.MapFields(name, attribute, func(name string, v any) any {
					if known.RevealsField(name, v) {
						texts = append(texts, fmt.Sprint(v))
					}
					return nil
				})
			}
		}
	}
	return texts
}
