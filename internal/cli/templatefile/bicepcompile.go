package templatefile

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/input"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/internal/engine/oci"
)

// BicepOptions returns the options with which every command compiles Bicep.
func BicepOptions(ctx context.Context, f *cmdutil.Factory) workspace.Options {
	o := workspace.FromEnvironment(f.Getenv)
	o.WorkDir, _ = os.Getwd() // Without it, files are named by absolute paths.
	o.SourceMap = true
	if f.Locked {
		o.Lock = workspace.LockRequire
	}
	o.Registry = oci.New(oci.Options{DockerLogin: true})
	o.Extension = (&bicepTypes{f: f, ctx: ctx}).extension
	o.Overridden = func(name string) bool { return typesFile(f, name) != "" }
	o.LookupEnv = func(name string) (string, bool) {
		value := f.Getenv(name)
		_, set := os.LookupEnv(name) // getenv cannot tell an empty variable from a missing one.
		return value, set || value != ""
	}
	return o
}

// compileBicep compiles a .bicep or .bicepparam file for a command that goes on to use the result. It prints the
// findings to standard error, and fails if one is an error. A .bicepparam file may omit required parameters.
func compileBicep(ctx context.Context, f *cmdutil.Factory, path string) (*workspace.Result, error) {
	return CompileBicepWith(ctx, f, path, BicepOptions(ctx, f))
}

// CompileBicepWith is like compileBicep, with the caller's options.
func CompileBicepWith(ctx context.Context, f *cmdutil.Factory, path string, o workspace.Options) (*workspace.Result, error) {
	o.PartialParameters = true
	result, err := workspace.Compile(ctx, path, o)
	if err != nil {
		return nil, err
	}
	fmt.Fprint(f.Term.Err, FindingSet(f.ShownFindings).Add(result.Findings).Text())
	if n := len(result.Findings.Errors()); n > 0 {
		return nil, fmt.Errorf("cannot compile %s: %s", path, ui.Pluralize(n, "error"))
	}
	return result, nil
}

// FindingSet keeps a module that several files use from being reported more than once.
type FindingSet map[workspace.Finding]bool

// Add adds findings to the set, and returns those that were not in it.
func (s FindingSet) Add(findings workspace.Findings) workspace.Findings {
	return slices.DeleteFunc(slices.Clone(findings), func(f workspace.Finding) bool {
		seen := s[f]
		s[f] = true
		return seen
	})
}

// ToPublish returns the ARM JSON in a file or on standard input, or compiles it from Bicep.
func ToPublish(ctx context.Context, f *cmdutil.Factory, file string) ([]byte, error) {
	if !workspace.IsSource(file) {
		return input.File(file, f.Term.In)
	}
	compiled, err := compileBicep(ctx, f, file)
	if err != nil {
		return nil, err
	}
	if compiled.Template == nil {
		return nil, NoTemplateError(file)
	}
	if workspace.IsParameters(file) {
		fmt.Fprintf(f.Term.Err, "Warning: only the template that %s uses is published, without the values of its parameters.\n", file)
	}
	return compiled.Template, nil
}

// NoTemplateError returns the usage error for a .bicepparam file that uses no template.
func NoTemplateError(file string) error {
	return exit.Usagef("%s names no template: replace its \"using none\" with the path of one", file)
}

// PublishResult is the output of the commands that publish a template or an extension.
type PublishResult struct {
	Target string `json:"target"`
	Digest string `json:"digest"`
}
