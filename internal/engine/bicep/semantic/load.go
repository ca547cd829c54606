package semantic

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// The bounds on the files of one compilation.
const (
	maxFileDepth  = 100
	maxFiles      = 10_000
	maxTotalBytes = 256 << 20
)

// loader follows the references between files, and checks each file once.
type loader struct {
	Options
	host   Host
	byPath map[string]*Model
	// active holds the files that are being loaded, the entry file first, and finished those that are checked.
	active, finished []*Model
	// cycles holds, for each file that is on a cycle, the files of that cycle.
	cycles     map[*Model][]*Model
	totalBytes int
}

// Load checks the file at path and every file that it refers to. It returns their models, each after those that it
// refers to. check runs on each Bicep file once its types are known, and its findings count as the file's own.
func Load(host Host, path string, check func(*Model) diag.List) []*Model {
	return Options{Check: check}.Load(host, path)
}

// Options change how files are loaded.
type Options struct {
	// Check is the function that [Load] takes as its argument check.
	Check func(*Model) diag.List
	// Cache, if set, supplies the models of unchanged files. All its loads need the same Check.
	Cache *Cache
	// Incomplete reads the entry file with [syntax.ParseIncomplete], and leaves out its Check.
	Incomplete bool
	// WithholdEnvironment gives an environment variable that is set an unknown value.
	WithholdEnvironment bool
	// Canceled, if it is closed, ends the checks early. The models are then of no use.
	Canceled <-chan struct{}
}

func (l *loader) canceled() bool {
	select {
	case <-l.Canceled:
		return true
	default:
		return false
	}
}

// Load is like the function [Load] with these options.
func (o Options) Load(host Host, path string) []*Model {
	l := &loader{Options: o, host: host, byPath: map[string]*Model{}, cycles: map[*Model][]*Model{}}
	// The types of a cached model refer to its loader, so the loader must not keep the other models of this load alive.
	defer func() { l.byPath, l.active, l.finished, l.cycles = nil, nil, nil, nil }()
	source, err := host.ReadFile(path)
	if err != nil {
		c := &checker{Model: &Model{Path: path, failed: true}}
		c.hostError(diag.Span{}, diag.UnreadableFile, err)
		c.Diagnostics[0].File = path
		return []*Model{c.Model}
	}
	l.loadBicep(path, source)
	return l.finished
}

func (l *loader) load(path, reference string) (*Model, error) {
	if m := l.byPath[path]; m != nil {
		if i := slices.Index(l.active, m); i >= 0 {
			cycle := slices.Clone(l.active[i:])
			for _, member := range cycle {
				if known := l.cycles[member]; known == nil || len(cycle) < len(known) {
					l.cycles[member] = cycle
				}
			}
		}
		return m, nil
	}
	if len(l.active) >= maxFileDepth {
		return nil, limitError("modules and imports are nested more than %d files deep", maxFileDepth)
	}
	if len(l.byPath) >= maxFiles || l.totalBytes > maxTotalBytes {
		return nil, limitError("the compilation reads more than %d files or %d MB", maxFiles, maxTotalBytes>>20)
	}
	source, err := l.host.ReadFile(path)
	if err != nil {
		return nil, err
	}
	l.totalBytes += len(source)
	extension := strings.ToLower(filepath.Ext(path))
	isJSON := extension == ".json" || extension == ".jsonc" || extension == ".arm"
	if !isJSON && (extension == ".bicep" || !hasScheme(reference)) {
		return l.loadBicep(path, source), nil
	}
	m := l.cached(path, source)
	if m == nil {
		m = loadTemplate(path, source)
		l.remember(m, &cacheEntry{source: source})
	}
	l.byPath[path] = m
	return m, nil
}

func limitError(format string, args ...any) error {
	return &HostError{Code: diag.LimitExceeded, Message: fmt.Sprintf(format, args...)}
}

func (l *loader) loadBicep(path string, source []byte) *Model {
	m, incomplete := &Model{Path: path}, l.Incomplete && len(l.active) == 0
	l.byPath[path], l.active = m, append(l.active, m)
	if known := l.cached(path, source); known != nil && (!incomplete || len(known.File.Diagnostics) == 0) {
		l.byPath[path] = known
		l.leave(known)
		return known
	}
	if incomplete {
		l.checkBicep(m, syntax.ParseIncomplete(path, source), l.host, nil)
		return m
	}
	host, entry := l.host, &cacheEntry{source: source}
	if l.Cache != nil {
		host = recorder{host, entry}
	}
	l.checkBicep(m, syntax.Parse(path, source), host, l.Check)
	l.remember(m, entry)
	return m
}

// leave records that the files to which the innermost active file refers are loaded.
func (l *loader) leave(m *Model) {
	l.active, l.finished = l.active[:len(l.active)-1], append(l.finished, m)
}

// checkBicep fills in the model of the innermost active file.
func (l *loader) checkBicep(m *Model, file *syntax.File, host Host, check func(*Model) diag.List) {
	*m = Model{
		Path: m.Path, File: file, TargetScope: types.ScopeResourceGroup, Diagnostics: slices.Clip(file.Diagnostics),
		globals:  make(map[string]*Symbol, len(file.Decls)+2),
		bindings: make([]*Symbol, file.NodeCount), nodeTypes: make([]types.Type, file.NodeCount),
	}
	c := &checker{Model: m, host: host, loader: l}
	config, err := host.Config(m.Path)
	if err != nil {
		c.hostError(diag.Span{}, diag.UnreadableConfig, err)
	}
	m.Config = cmp.Or(config, &Config{})

	c.prepareDeclarations()
	c.declareFile()
	l.leave(m)

	c.bindFile()
	c.orderSymbols()
	c.linkResources()
	c.findExports()
	c.checkTypes()
	m.failed = m.Diagnostics.HasErrors()
	if check != nil && !c.halted() && !l.canceled() {
		m.Diagnostics = append(m.Diagnostics, check(m)...)
	}
	m.finishDiagnostics()
}

// finishDiagnostics drops repeated and suppressed diagnostics. Directives cannot suppress the compiler's errors.
func (m *Model) finishDiagnostics() {
	seen := make(map[diag.Diagnostic]bool, len(m.Diagnostics))
	var remaining diag.List
	for _, d := range m.Diagnostics {
		d.File = cmp.Or(d.File, m.Path)
		mandatory := d.Severity == diag.Error && !d.Code.IsLinterRule()
		if !seen[d] && (mandatory || d.File != m.Path || !m.File.Suppressed(d.Code, d.Span)) {
			remaining = append(remaining, d)
		}
		seen[d] = true
	}
	remaining.Sort()
	m.Diagnostics, m.failed = remaining, remaining.HasErrors()
}

// loadReference loads the file that a declaration names. If it cannot, it reports why and returns nil; missingCode is
// the code for a declaration without a path.
func (c *checker) loadReference(pathNode syntax.Expr, missingCode diag.Code) *Model {
	span := pathNode.Span()
	if _, ok := pathNode.(*syntax.String); !ok {
		c.errorf(span, missingCode, "the declaration names no file; give a path such as 'main.bicep'")
		return nil
	}
	reference, ok := syntax.StringValue(pathNode)
	if !ok {
		c.errorf(span, diag.InterpolatedPath, "a file path cannot contain interpolation")
		return nil
	}
	if !hasScheme(reference) && !c.checkPath(span, reference) {
		return nil
	}
	var target *Model
	path, err := c.host.Resolve(c.Path, reference)
	if err == nil {
		target, err = c.load(path, reference)
	}
	if err != nil {
		c.hostError(span, diag.UnreadableFile, err)
		return nil
	}
	store(&c.referenced, pathNode, target)
	if cycle := c.loader.cycles[target]; cycle != nil {
		c.reportFileCycle(span, cycle)
		return nil
	}
	return target
}

func (c *checker) reportFileCycle(span diag.Span, cycle []*Model) {
	if i := slices.Index(cycle, c.Model); i > 0 {
		cycle = slices.Concat(cycle[i:], cycle[:i]) // The message is then the same for every entry file.
	}
	names := make([]string, len(cycle))
	for i, m := range cycle {
		names[i] = filepath.Base(m.Path)
	}
	switch {
	case len(cycle) > 1:
		c.errorf(span, diag.FileCycle, "these files refer to each other in a cycle: %s -> %s", strings.Join(names, " -> "), names[0])
	case cycle[0].isParams():
		c.errorf(span, diag.ParametersFileRefersToItself, "the parameters file %s refers to itself", names[0])
	default:
		c.errorf(span, diag.FileRefersToItself, "the file %s refers to itself", names[0])
	}
}

// loadDeployable is loadReference for a module, a test or `using`, which cannot name a parameters file.
func (c *checker) loadDeployable(pathNode syntax.Expr, missingCode, wrongKindCode diag.Code) *Model {
	target := c.loadReference(pathNode, missingCode)
	if target == nil {
		return nil
	}
	if target.isParams() {
		c.errorf(pathNode.Span(), wrongKindCode, "expected a Bicep file or an ARM template, but this is a parameters file")
		return nil
	}
	c.reportErrorsIn(pathNode.Span(), target)
	return target
}

func (m *Model) isParams() bool { return m.File != nil && m.File.IsParams }

// reportErrorsIn reports, at a reference, that the file it names has errors.
func (c *checker) reportErrorsIn(span diag.Span, target *Model) {
	switch {
	case !target.failed:
	case target.File == nil:
		c.errorf(span, diag.InvalidARMTemplate, "the ARM template is not valid: %s", target.Diagnostics[0].Message)
	default:
		c.errorf(span, diag.ReferencedFileHasErrors, "the file %s has errors; fix those first", filepath.Base(target.Path))
	}
}

// hasScheme reports whether a reference names something in a registry. A drive letter is not a scheme.
func hasScheme(reference string) bool {
	return strings.Contains(reference, ":") && !hasDrive(reference)
}

func hasDrive(path string) bool {
	return len(path) > 1 && path[1] == ':' && unicode.IsLetter(rune(path[0]))
}

// checkPath reports a path that is not relative or would not work on every operating system.
func (c *checker) checkPath(span diag.Span, path string) bool {
	bad := strings.IndexFunc(path, func(r rune) bool { return r < ' ' || strings.ContainsRune(`\<>:"|?*`, r) })
	switch {
	case path == "":
		c.errorf(span, diag.EmptyPath, "the path is empty")
	case path[0] == '/' || hasDrive(path):
		c.errorf(span, diag.AbsolutePath, "the path is absolute; give it relative to this file")
	case bad >= 0 && path[bad] == '\\':
		c.errorf(span, diag.BackslashInPath, `the path contains "\"; separate directories with "/"`)
	case bad >= 0 && path[bad] < ' ':
		c.errorf(span, diag.ControlCharacterInPath, "a path cannot contain control characters")
	case bad >= 0:
		c.errorf(span, diag.ForbiddenPathCharacter, "a path cannot contain the character %q", path[bad])
	case strings.HasSuffix(path, " ") || strings.HasSuffix(path, "."):
		c.errorf(span, diag.ForbiddenPathEnding, "a path cannot end with a space or a dot")
	default:
		return true
	}
	return false
}

// resolvePath returns the host's path for one that is relative to this file, or reports why there is none.
func (c *checker) resolvePath(span diag.Span, relative string) (string, bool) {
	if !c.checkPath(span, relative) {
		return "", false
	}
	path, err := c.host.Resolve(c.Path, relative)
	if err != nil {
		c.hostError(span, diag.UnreadableFile, err)
	}
	return path, err == nil
}

// hostError reports an error of the host with the given code, unless the error has a code of its own.
func (c *checker) hostError(span diag.Span, code diag.Code, err error) {
	if coded, ok := errors.AsType[*HostError](err); ok {
		code = coded.Code
	}
	c.errorf(span, code, "%s", err)
}
