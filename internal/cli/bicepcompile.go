package cli

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/internal/engine/oci"
)

// bicepOptions returns the options with which every command compiles Bicep.
func (f *factory) bicepOptions(ctx context.Context) workspace.Options {
	o := workspace.FromEnvironment(f.getenv)
	o.WorkDir, _ = os.Getwd() // Without it, files are named by absolute paths.
	o.Registry = oci.New(oci.Options{DockerLogin: true})
	o.Extension = (&bicepTypes{f: f, ctx: ctx}).extension
	o.Overridden = func(name string) bool { return f.typesFile(name) != "" }
	o.LookupEnv = func(name string) (string, bool) {
		value := f.getenv(name)
		_, set := os.LookupEnv(name) // getenv cannot tell an empty variable from a missing one.
		return value, set || value != ""
	}
	return o
}

// compileBicep compiles a .bicep or .bicepparam file for a command that goes on to use the result. It prints the
// findings to standard error, and fails if one is an error. A .bicepparam file may omit required parameters.
func (f *factory) compileBicep(ctx context.Context, path string) (*workspace.Result, error) {
	return f.compileBicepWith(ctx, path, f.bicepOptions(ctx))
}

func (f *factory) compileBicepWith(ctx context.Context, path string, o workspace.Options) (*workspace.Result, error) {
	o.PartialParameters = true
	result, err := workspace.Compile(ctx, path, o)
	if err != nil {
		return nil, err
	}
	fmt.Fprint(f.term.Err, f.shownFindings.add(result.Findings).Text())
	if n := len(result.Findings.Errors()); n > 0 {
		return nil, fmt.Errorf("cannot compile %s: %s", path, pluralize(n, "error"))
	}
	return result, nil
}

// findingSet keeps a module that several files use from being reported more than once.
type findingSet map[workspace.Finding]bool

// add adds findings to the set, and returns those that were not in it.
func (s findingSet) add(findings workspace.Findings) workspace.Findings {
	return slices.DeleteFunc(slices.Clone(findings), func(f workspace.Finding) bool {
		seen := s[f]
		s[f] = true
		return seen
	})
}

// templateToPublish returns the ARM JSON in a file or on standard input, or compiles it from Bicep.
func templateToPublish(ctx context.Context, f *factory, file string) ([]byte, error) {
	if !workspace.IsSource(file) {
		return readFile(file, f.term.In)
	}
	compiled, err := f.compileBicep(ctx, file)
	if err != nil {
		return nil, err
	}
	if compiled.Template == nil {
		return nil, noTemplateError(file)
	}
	if workspace.IsParameters(file) {
		fmt.Fprintf(f.term.Err, "Warning: only the template that %s uses is published, without the values of its parameters.\n", file)
	}
	return compiled.Template, nil
}

func noTemplateError(file string) error {
	return usagef("%s names no template: replace its \"using none\" with the path of one", file)
}
