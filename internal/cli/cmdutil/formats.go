package cmdutil

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/ui"
)

// formatsAnnotation lists the values of --output that a command accepts, separated by spaces.
const formatsAnnotation = "formats"

const commonFormats = "table json yaml "

// Formats returns the Annotations of a command that has more formats than table, json, yaml and jsonpath. With "wide" its
// table shows the wide columns, and for "name" [ui.NameOf] must know its result. The command prints any other format itself.
func Formats(more ...string) map[string]string {
	return map[string]string{formatsAnnotation: commonFormats + strings.Join(more, " ") + " " + ui.JSONPathFormat}
}

// WithoutJSONPath returns the Annotations of a command that has no result for -o jsonpath to read.
func WithoutJSONPath() map[string]string { return map[string]string{formatsAnnotation: commonFormats} }

// FormatsOf returns the values of --output that a command accepts.
func FormatsOf(c *cobra.Command) []string {
	return strings.Fields(cmp.Or(c.Annotations[formatsAnnotation], commonFormats+ui.JSONPathFormat))
}

// CompleteFormats completes the formats of the command.
func CompleteFormats(_ context.Context, r CompletionRequest) ([]string, error) {
	formats := FormatsOf(r.command)
	if i := slices.Index(formats, ui.JSONPathFormat); i >= 0 {
		formats[i] = "jsonpath="
	}
	return formats, nil
}

// EnvironmentColumn returns the function that names the environment of an id in a table. It reads nothing for another format.
func (cp *ControlPlane) EnvironmentColumn(ctx context.Context) func(id string) string {
	if cp.Term.PrintsData() {
		return func(string) string { return "" }
	}
	return cp.Names.EnvironmentsByID(ctx)
}
