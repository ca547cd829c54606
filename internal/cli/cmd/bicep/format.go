package bicep

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/engine/bicep/format"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/internal/platform/atomicfile"
)

// standardInput is the argument that stands for the standard input.
const standardInput = "-"

// formatter is one run of radial bicep format.
type formatter struct {
	f                                   *cmdutil.Factory
	flags                               *pflag.FlagSet
	check, stdout                       bool
	outfile, outdir, pattern, stdinPath string
}

// layoutFlags lists the flags that override a setting of bicepconfig.json. The name of the setting is also the older
// name of its flag.
var layoutFlags = [...]struct{ flag, setting string }{
	{"indent-kind", "indentKind"}, {"indent-size", "indentSize"},
	{"newline-kind", "newlineKind"}, {"insert-final-newline", "insertFinalNewline"},
}

func bicepFormat(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "format FILE|FOLDER|-...", Short: "Format Bicep files",
		Long: `Rewrite .bicep and .bicepparam files in the layout of the Bicep CLI. A folder selects the files below
it, and "-" formats standard input to standard output. The layout follows "formatting" in the nearest
bicepconfig.json, unless a flag overrides it. A declaration with a syntax error is left as it is.

With --check nothing is written. The files that are not formatted are listed, and the exit code is 5.
A syntax error makes the check fail with 1.`,
		Example: `  radial bicep format app.bicep recipes
  radial bicep format --check .
  radial bicep format - --stdin-path recipes/redis.bicep < draft`,
	}
	r := &formatter{f: f, flags: c.Flags()}
	r.flags.BoolVar(&r.check, "check", false, "write nothing, list the files that are not formatted, and exit with 5 if there are any")
	r.flags.BoolVar(&r.stdout, "stdout", false, "print the result instead of writing a file")
	r.flags.StringVar(&r.outfile, "outfile", "", "`file` to write (default: the source file)")
	r.flags.StringVar(&r.outdir, "outdir", "", "`directory` to write to (default: that of each source file)")
	r.flags.StringVar(&r.pattern, "pattern", "", "format the files that match this `pattern`, such as 'src/**/*.bicep'")
	r.flags.StringVar(&r.stdinPath, "stdin-path", "main.bicep", "`file` whose extension and configuration apply to standard input")
	r.flags.String("indent-kind", "", "`kind` of indentation: Space or Tab")
	r.flags.String("indent-size", "", "`number` of spaces in one level of indentation")
	r.flags.String("newline-kind", "", "`kind` of line end: LF, CRLF, CR, or Auto for that of the file's first line")
	r.flags.Bool("insert-final-newline", false, "end the file with a line break, or with =false do not")
	r.flags.SetNormalizeFunc(currentFlagName)
	f.CompleteFlag(c, "indent-kind", cmdutil.OneOf("Space", "Tab"))
	f.CompleteFlag(c, "newline-kind", cmdutil.OneOf("LF", "CRLF", "CR", "Auto"))
	c.RunE = func(c *cobra.Command, args []string) error { return r.run(c.Context(), args) }
	return c
}

// currentFlagName accepts the names that older releases of the Bicep CLI have for its flags.
func currentFlagName(_ *pflag.FlagSet, name string) pflag.NormalizedName {
	for _, l := range layoutFlags {
		if name == l.setting || name == "newline" && l.setting == "newlineKind" {
			return pflag.NormalizedName(l.flag)
		}
	}
	return pflag.NormalizedName(name)
}

func (r *formatter) run(ctx context.Context, args []string) error {
	r.f.Term.Progress = "not all files were formatted"
	sources, err := r.sources(r.takeFlagValue(args))
	if err == nil {
		err = cmp.Or(r.override(&format.Options{}), r.checkDestinations(sources))
	}
	if err != nil {
		return err
	}
	var changed []string
	var failures []error
	for _, source := range sources {
		if err := ctx.Err(); err != nil {
			return err
		}
		differs, err := r.format(ctx, source)
		if err != nil && !slices.ContainsFunc(failures, func(other error) bool { return other.Error() == err.Error() }) {
			failures = append(failures, err)
		}
		if err == nil && differs {
			changed = append(changed, r.name(source))
		}
	}
	if err := errors.Join(append(failures, r.report(changed, sources))...); err != nil || !r.check || len(changed) == 0 {
		return err
	}
	return exit.ErrChanges
}

// takeFlagValue removes the value from `--insert-final-newline false`, which the Bicep CLI accepts without "=".
func (r *formatter) takeFlagValue(args []string) []string {
	const flag = "insert-final-newline"
	return slices.DeleteFunc(args, func(arg string) bool {
		word := strings.ToLower(arg)
		return r.flags.Changed(flag) && (word == "true" || word == "false") && r.flags.Set(flag, word) == nil
	})
}

// sources returns the files that the arguments or the pattern select.
func (r *formatter) sources(args []string) (sources []workspace.Source, err error) {
	switch {
	case (r.pattern == "") == (len(args) == 0):
		return nil, exit.Usagef(`name files, folders or "-" for standard input, or else use --pattern`)
	case slices.Contains(args, standardInput) && (len(args) > 1 || r.outdir != ""):
		return nil, exit.Usagef(`"-" cannot be used with other files or with --outdir`)
	case slices.Contains(args, standardInput):
		sources = []workspace.Source{{Path: standardInput}}
	case r.pattern == "":
		sources, err = workspace.Find(args, workspace.IsSource)
	default:
		sources, err = workspace.Match(r.pattern)
		sources = slices.DeleteFunc(sources, func(s workspace.Source) bool { return !workspace.IsSource(s.Path) })
		if err == nil && len(sources) == 0 {
			err = fmt.Errorf("no Bicep file matches the pattern %s", r.pattern)
		}
	}
	for _, source := range sources {
		if !workspace.IsSource(r.name(source)) {
			return nil, exit.Usagef("%s is not a folder, nor a .bicep or .bicepparam file", r.name(source))
		}
	}
	return sources, err
}

// name returns the path that selects the grammar and the configuration of a source, and names it in messages.
func (r *formatter) name(source workspace.Source) string {
	if source.Path == standardInput {
		return r.stdinPath
	}
	return source.Path
}

// destination returns the file to which a source is written, or "" for the standard output.
func (r *formatter) destination(source workspace.Source) string {
	switch {
	case r.stdout || r.outfile != "" || source.Path == standardInput:
		return r.outfile
	case r.outdir != "":
		return filepath.Join(r.outdir, source.Relative)
	}
	return source.Path
}

// checkDestinations refuses flags with which one result would replace another, or another source.
func (r *formatter) checkDestinations(sources []workspace.Source) error {
	modes := slices.DeleteFunc([]bool{r.check, r.stdout, r.outfile != "", r.outdir != ""}, func(set bool) bool { return !set })
	switch {
	case len(modes) > 1:
		return exit.Usagef("use only one of --check, --stdout, --outfile and --outdir")
	case (r.stdout || r.outfile != "") && len(sources) > 1:
		return exit.Usagef("--stdout and --outfile take one file: use --outdir for several")
	case r.outdir == "":
		return nil
	}
	owners := map[string]string{}
	for _, source := range sources {
		owners[resolved(source.Path)] = source.Path
	}
	for _, source := range sources {
		path := r.destination(source)
		target := resolved(path)
		if other, taken := owners[target]; taken && resolved(other) != resolved(source.Path) {
			return exit.Usagef("%s would be written to %s and replace the content of %s: choose another --outdir", source.Path, path, other)
		}
		owners[target] = source.Path
	}
	return nil
}

// resolved returns an absolute path, without links if the file exists.
func resolved(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if target, err := filepath.EvalSymlinks(path); err == nil {
		return target
	}
	return path
}

// override applies the flags to the options.
func (r *formatter) override(o *format.Options) error {
	for _, l := range layoutFlags {
		if flag := r.flags.Lookup(l.flag); flag.Changed {
			if err := o.Set(l.setting, flag.Value.String()); err != nil {
				return exit.Usagef("--%s: %v", l.flag, err)
			}
		}
	}
	return nil
}

// format formats one source, and reports whether that changes it.
func (r *formatter) format(ctx context.Context, source workspace.Source) (differs bool, _ error) {
	name, project := r.name(source), workspace.FromEnvironment(r.f.Getenv)
	content, err := r.read(source)
	if err != nil {
		return false, err
	}
	project.WorkDir, _ = os.Getwd() // Without it, files are named by absolute paths.
	options, err := workspace.FormatOptions(ctx, name, project)
	if err = cmp.Or(err, r.override(&options)); err != nil {
		return false, err
	}
	file := syntax.Parse(name, content)
	text, err := format.File(file, options)
	if err != nil {
		return false, fmt.Errorf("cannot format %s: %w", name, err)
	}
	if len(file.Diagnostics) > 0 {
		first := file.Diagnostics[0]
		at := file.Lines().Position(first.Span.Start)
		reason := fmt.Sprintf("it has %s. Line %d, column %d: %s",
			ui.Pluralize(len(file.Diagnostics), "syntax error"), at.Line, at.Column, first.Message)
		if r.check { // A declaration that keeps its layout would pass, however it is laid out.
			return false, fmt.Errorf("cannot check the layout of %s, because %s", name, reason)
		}
		fmt.Fprintf(r.f.Term.Err, "Warning: %s is only partly formatted, because %s\n", name, reason)
	}
	return text != string(content), r.write(source, []byte(text))
}

func (r *formatter) read(source workspace.Source) ([]byte, error) {
	if source.Path == standardInput {
		return io.ReadAll(io.LimitReader(r.f.Term.In, syntax.MaxFileSize+1))
	}
	return workspace.ReadFile(source.Path)
}

func (r *formatter) write(source workspace.Source, text []byte) error {
	path := r.destination(source)
	switch {
	case r.check:
		return nil
	case path == "":
		_, err := r.f.Term.Out.Write(text)
		return err
	case r.outfile == "" && !workspace.IsSource(resolved(path)):
		// A project that the user has cloned must not make this command rewrite their other files.
		return fmt.Errorf("%s is a link to %s, which is not a Bicep file: format it with --outfile or --stdout", path, resolved(path))
	}
	if old, err := workspace.ReadFile(path); err == nil && slices.Equal(old, text) {
		return nil
	}
	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err == nil {
		err = atomicfile.Edit(path, text)
	}
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	return nil
}

// report lists the files whose layout differed. As text, it does so only for --check.
func (r *formatter) report(changed []string, sources []workspace.Source) error {
	term := r.f.Term
	switch {
	case !r.check && r.destination(sources[0]) == "":
		return nil
	case term.PrintsData():
		return term.Show(ui.View{Data: ui.OrEmpty(changed)})
	case !r.check || len(changed) == 0:
		return nil
	}
	for _, name := range changed {
		if _, err := fmt.Fprintln(term.Out, ui.Printable(name)); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintf(term.Err, "Found %s to format. Run the command without --check.\n", ui.Pluralize(len(changed), "file"))
	return err
}
