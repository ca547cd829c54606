package realbicep

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
)

// Outcome is the result of evaluating one expression: a value as JSON, or the reason why there is none.
type Outcome struct{ Value, Failure string }

// ParametersFiles returns "main.bicepparam", which assigns the expression with index i to the parameter pi on line i+2,
// and the files that it needs. Each value is the only item of an array, so that it can have any type. An empty
// expression is left out.
func ParametersFiles(expressions []string, loaded map[string]string) map[string]string {
	var declarations, assignments strings.Builder
	assignments.WriteString("using 'main.bicep'\n")
	for i, x := range expressions {
		if x != "" {
			fmt.Fprintf(&declarations, "param p%d array\n", i)
			fmt.Fprintf(&assignments, "param p%d = [%s]", i, x)
		}
		assignments.WriteByte('\n')
	}
	files := map[string]string{
		"main.bicep": declarations.String(), "main.bicepparam": assignments.String(),
		"bicepconfig.json": `{"analyzers": {"core": {"enabled": false}}}`,
	}
	maps.Copy(files, loaded)
	return files
}

// ReadValues sets the values of outcomes from the JSON of a file of ParametersFiles.
func ReadValues(parameters []byte, outcomes []Outcome) error {
	var file struct {
		Parameters map[string]struct{ Value [1]json.RawMessage }
	}
	if err := json.Unmarshal(parameters, &file); err != nil {
		return err
	}
	for i := range outcomes {
		if p, ok := file.Parameters[fmt.Sprint("p", i)]; ok {
			outcomes[i].Value = cmp.Or(string(p.Value[0]), "null")
		}
	}
	return nil
}

// Evaluate has `bicep build-params` evaluate expressions of one line each. loaded holds the files that they read. One
// error fails a whole build, so the build is repeated without the expressions that have failed.
func (c *Compiler) Evaluate(expressions []string, loaded map[string]string) ([]Outcome, error) {
	outcomes, left := make([]Outcome, len(expressions)), append([]string(nil), expressions...)
	for {
		answer, err := c.buildAmong(ParametersFiles(left, loaded), "main.bicepparam")
		if err != nil {
			return nil, err
		}
		var output struct{ ParametersJSON string }
		if json.Unmarshal(answer.Template, &output) == nil && ReadValues([]byte(output.ParametersJSON), outcomes) == nil {
			return outcomes, nil
		}
		progress := false
		for _, d := range answer.Diagnostics {
			if i := d.Line - 2; d.Severity == "error" && d.File == "main.bicepparam" && i >= 0 && i < len(left) && left[i] != "" {
				outcomes[i].Failure, left[i], progress = d.Code+" "+d.Message, "", true
			}
		}
		if !progress {
			return c.bisect(expressions, loaded, cmp.Or(answer.Crash, "its output is not JSON"))
		}
	}
}

// bisect finds the expressions that end a build without a diagnostic.
func (c *Compiler) bisect(expressions []string, loaded map[string]string, crash string) ([]Outcome, error) {
	if len(expressions) == 1 {
		return []Outcome{{Failure: "crash: " + crash}}, nil
	}
	first, err := c.Evaluate(expressions[:len(expressions)/2], loaded)
	if err != nil {
		return nil, err
	}
	second, err := c.Evaluate(expressions[len(expressions)/2:], loaded)
	return append(first, second...), err
}
