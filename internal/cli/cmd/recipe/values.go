package recipe

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/input"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// parameterFlags are the flags that set the parameters of a recipe.
type parameterFlags struct{ files, assignments []string }

func (o *parameterFlags) addTo(c *cobra.Command, usage string) {
	c.Flags().StringArrayVarP(&o.assignments, "parameter", "p", nil, usage)
	valuesFlag(c, &o.files, "values `file` of a Helm chart, or - for standard input; later files and -p take precedence (may be repeated)")
}

func valuesFlag(c *cobra.Command, files *[]string, usage string) {
	c.Flags().StringArrayVarP(files, "values", "f", nil, usage)
}

// apply returns the parameters with those of the flags. The kind of the recipe decides how they are read.
func (o *parameterFlags) apply(kind string, parameters map[string]any, in io.Reader) (map[string]any, error) {
	if !recipe.IsChart(kind) {
		if len(o.files) > 0 {
			return nil, exit.Usagef("--values is for Helm charts: set the parameters of another template with -p or a .bicepparam file")
		}
		return parameters, input.Assign("parameter", parameters, o.assignments)
	}
	values, err := input.ValuesFiles(o.files, in)
	if err != nil {
		return nil, err
	}
	values = jsonvalue.MergeDeeply(parameters, values)
	err = input.AssignValues("parameter", values, o.assignments)
	for name, v := range values {
		if v == nil {
			values[name] = recipe.Null
		}
	}
	return values, err
}
