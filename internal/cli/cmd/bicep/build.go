package bicep

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/engine/bicep/paramfile"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/internal/platform/atomicfile"
)

// overridesVariable holds the values that the Azure CLI got beside a .bicepparam file.
const overridesVariable = "BICEP_PARAMETERS_OVERRIDES"

// parametersMode is the mode of a parameters file, whose values may be secrets.
const parametersMode fs.FileMode = 0o600

// destination holds the flags that say where a command writes.
type destination struct {
	stdout          bool
	outfile, outdir string
}

func (d *destination) addFlags(c *cobra.Command) {
	c.Flags().BoolVar(&d.stdout, "stdout", false, "print the result instead of writing a file")
	c.Flags().StringVar(&d.outfile, "outfile", "", "`file` to write")
	c.Flags().StringVar(&d.outdir, "outdir", "", "`directory` to write to (default: that of each source file)")
}

func (d destination) check() error {
	if d.stdout && d.outfile+d.outdir != "" || d.outfile != "" && d.outdir != "" {
		return exit.Usagef("use only one of --stdout, --outfile and --outdir")
	}
	return nil
}

// path returns the file for the result of a source. Below --outdir, the folders in which it was found are repeated.
func (d destination) path(source workspace.Source, extension string) string {
	path := source.Path
	if d.outdir != "" {
		path = filepath.Join(d.outdir, source.Relative)
	}
	return cmp.Or(d.outfile, filepath.Clean(strings.TrimSuffix(path, filepath.Ext(path))+extension))
}

// builder is one run of radial bicep build or build-params.
type builder struct {
	compileOptions
	destination
	f         *cmdutil.Factory
	watch     bool
	bicepFile string
	// parameters is set for build-params.
	parameters bool
	files      []workspace.Source
	// named holds the arguments. The other files were found in a folder.
	named []string
}

func bicepBuild(f *cmdutil.Factory) *cobra.Command {
	diagnostics := `Diagnostics go to standard error. With -o json, yaml or sarif they go to standard output, unless
--stdout prints the template there.`
	if f.AsBicep {
		diagnostics = "Diagnostics go to standard error."
	}
	return (&builder{f: f}).command(&cobra.Command{
		Use: "build FILE|FOLDER...", Short: "Compile Bicep files to ARM JSON",
		Long: `Compile each NAME.bicep to NAME.json. A folder selects the .bicep files below it. A file with an
error yields no JSON, and the exit code is 1. Modules and extensions from registries are downloaded,
and pinned in bicep.lock.json.

` + diagnostics,
		Example: `  radial bicep build app.bicep
  radial bicep build recipes --outdir dist --watch`,
	})
}

func bicepBuildParams(f *cmdutil.Factory) *cobra.Command {
	b, output := &builder{f: f, parameters: true}, "NAME.parameters.json"
	if f.AsBicep {
		output = "NAME.json"
	}
	c := b.command(&cobra.Command{
		Use: "build-params FILE|FOLDER...", Short: "Compile .bicepparam files to parameters files",
		Long: `Check each NAME.bicepparam against the template that it uses, and write its values to
` + output + `. Only you can read that file, because it may contain secrets. A JSON object in
` + overridesVariable + ` replaces or adds values.`,
		Example: "  radial bicep build-params production.bicepparam --stdout",
	})
	c.Flags().StringVar(&b.bicepFile, "bicep-file", "", "fail unless the parameters file uses this `file`")
	return c
}

// command makes c run the builder.
func (b *builder) command(c *cobra.Command) *cobra.Command {
	b.lock, b.needsJSON = workspace.LockAdd, true
	b.compileOptions.addFlags(b.f, c)
	b.destination.addFlags(c)
	c.Flags().BoolVarP(&b.watch, "watch", "w", false, "build again whenever a file that was read changes, until interrupted")
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := b.prepare(args); err != nil {
			return err
		}
		if b.watch {
			return b.buildOnChange(c.Context())
		}
		all, err := b.compile(c.Context(), b.f, b.files)
		if err != nil {
			return err
		}
		return b.report(all)
	}
	return c
}

// prepare selects the files, and checks the flags against them.
func (b *builder) prepare(args []string) (err error) {
	wanted, kind := isTemplate, ".bicep"
	if b.parameters {
		wanted, kind = workspace.IsParameters, ".bicepparam"
		if b.overrides, err = paramfile.ParseOverrides(b.f.Getenv(overridesVariable)); err != nil {
			return exit.Usagef("%s is invalid: %w", overridesVariable, err)
		}
	}
	b.named = args
	if b.files, err = b.sources(b.f, args, wanted); err != nil {
		return err
	}
	switch {
	case (b.stdout || b.outfile != "") && len(b.files) > 1:
		return exit.Usagef("--stdout and --outfile take one file: use --outdir for several")
	case !b.overrides.IsEmpty() && len(b.files) > 1:
		return exit.Usagef("%s applies to one file: unset it to build several", overridesVariable)
	}
	sources := map[string]string{}
	for _, file := range b.files {
		if !wanted(file.Path) && (b.parameters || b.f.AsBicep) {
			return exit.Usagef("%s is not a %s file", file.Path, kind)
		}
		path := b.outputPath(file)
		if other, taken := sources[path]; taken {
			return exit.Usagef("%s and %s would both be written to %s: build them separately", other, file.Path, path)
		}
		sources[path] = file.Path
	}
	return b.check()
}

func (b *builder) outputPath(file workspace.Source) string {
	if workspace.IsParameters(file.Path) && !b.f.AsBicep {
		return b.path(file, ".parameters.json")
	}
	return b.path(file, ".json")
}

// report prints the findings, and writes the JSON of the files that have no error.
func (b *builder) report(all compilation) error {
	failed := b.showFindings(b.f, all.findings, b.stdout || b.sarif)
	var err error
	for i, result := range all.results {
		if len(result.Findings.Errors()) == 0 {
			err = errors.Join(err, b.write(b.files[i], result))
		}
	}
	if err != nil && errors.Is(failed, errReported) {
		return err // Joined with errReported, it would not be printed.
	}
	return errors.Join(failed, err)
}

func (b *builder) write(file workspace.Source, result *workspace.Result) error {
	if b.bicepFile != "" && result.TemplatePath != "" && !isOneOf(b.bicepFile, []string{result.TemplatePath}) {
		return fmt.Errorf("%s uses %s, not %s, which --bicep-file names", file.Path, result.TemplatePath, b.bicepFile)
	}
	text, mode := result.Template, fs.FileMode(0o644)
	if workspace.IsParameters(file.Path) {
		text, mode = result.Parameters, parametersMode
	}
	if b.stdout && b.parameters && b.f.AsBicep {
		text = parametersWithTemplate(result)
	}
	text = append(bytes.TrimRight(text, "\n"), '\n')
	if b.stdout {
		_, err := b.f.Term.Out.Write(text)
		return err
	}
	path := b.outputPath(file)
	switch inFolder := b.pattern == "" && !slices.Contains(b.named, file.Path); {
	case isOneOf(path, result.Inputs):
		return fmt.Errorf("%s is an input of %s and would be overwritten: choose another file with --outfile", path, file.Path)
	case inFolder && b.outfile+b.outdir == "" && !hasContent(path, text) && b.isHandwritten(path):
		return fmt.Errorf("%s is not the output of a compiler and would be overwritten: use --outdir, or name %s itself", path, file.Path)
	case b.watch && hasContent(path, text):
		return nil // Writing into a directory that the file lists would start another build.
	}
	return b.writeFile(path, text, mode)
}

func (d destination) writeFile(path string, text []byte, mode fs.FileMode) error {
	if existing, err := os.Lstat(path); err == nil && !existing.Mode().IsRegular() && d.outfile != "" {
		return os.WriteFile(path, text, mode) // A device such as /dev/null must not be replaced.
	}
	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err == nil {
		err = atomicfile.Write(path, text, mode)
	}
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	return nil
}

// parametersWithTemplate returns what the Bicep CLI prints for a parameters file: both documents as strings.
func parametersWithTemplate(result *workspace.Result) []byte {
	both := map[string]any{"parametersJson": string(result.Parameters), "templateJson": nil, "templateSpecId": nil}
	if result.Template != nil {
		both["templateJson"] = string(result.Template)
	}
	text, _ := json.Marshal(both) // Strings can always be encoded.
	return text
}

// isHandwritten reports whether a file exists and does not look like the output of an earlier build. A built template has the metadata that
// every Bicep compiler writes. A parameters file has no metadata, so it is recognized by its file mode.
func (b *builder) isHandwritten(path string) bool {
	if b.parameters {
		info, err := os.Stat(path)
		return err == nil && info.Mode().Perm() != parametersMode
	}
	content, err := workspace.ReadFile(path)
	return err == nil && !bytes.Contains(content, []byte(`"_generator"`))
}

// isOneOf reports whether path exists and is the same file as one of the others.
func isOneOf(path string, others []string) bool {
	file, err := os.Stat(path)
	return err == nil && slices.ContainsFunc(others, func(name string) bool {
		other, err := os.Stat(name)
		return err == nil && os.SameFile(file, other)
	})
}

func hasContent(path string, want []byte) bool {
	got, err := os.ReadFile(path)
	return err == nil && bytes.Equal(got, want)
}

// buildOnChange builds the files after every change. An interrupt is its normal end.
func (b *builder) buildOnChange(ctx context.Context) error {
	var all compilation
	err := workspace.Watch(ctx, func() (_ []string, err error) {
		all, err = b.compile(ctx, b.f, b.files)
		return all.inputs, err
	}, func() {
		outcome := "Built " + ui.Pluralize(len(b.files), "file")
		if err := b.report(all); errors.Is(err, errReported) {
			outcome = "The build failed"
		} else if err != nil {
			outcome = "The build failed: " + err.Error()
		}
		b.f.Term.PrintLine(outcome + ". Watching for changes.")
	})
	if ctx.Err() != nil {
		return nil
	}
	return err
}
