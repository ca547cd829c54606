package deploymenttemplate

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/engine/bicep/isolated"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/runtime/task"
)

const (
	buildTimeout = time.Minute
	// slotPatience is short, because a template that waits for its build keeps a worker from the other namespaces.
	slotPatience = 5 * time.Second
	// maxSourceBytes limits the Bicep that one build reads, whose syntax trees take many times that memory.
	maxSourceBytes = 4 << 20
)

// compiler runs builds within limits.
type compiler struct {
	bicep *isolated.Compiler
	slots *share.Pool
}

func newCompiler(registry workspace.Registry, schemas isolated.Schemas) *compiler {
	return &compiler{bicep: isolated.New(registry, schemas, buildTimeout), slots: share.NewPool("builds of templates", workers)}
}

// build completes a request with the template and the parameters of a spec.
type build struct {
	*request
	spec    radapp.DeploymentTemplateSpec
	path    string
	secrets []secretValues
	// files is nil for a template in the spec.
	files fs.FS

	bicep *isolated.Build
	// parameterFiles are in the order in which they override each other.
	parameterFiles []parameterFile
}

type parameterFile struct {
	name string
	text []byte
}

// run runs a build for the tenant of the context.
func (c *compiler) run(ctx context.Context, b *build) error {
	tenant := share.TenantOf(ctx)
	if err := c.slots.AcquireWithin(ctx, tenant, slotPatience); err != nil {
		return err
	}
	defer c.slots.Release(tenant)
	b.bicep = c.bicep.NewBuild()
	return task.Catch(func() error { return b.run(ctx) }) // The value of a panic could hold a secret.
}

// meteredFS refuses further Bicep files once [maxSourceBytes] have been opened.
type meteredFS struct {
	fs.FS
	seen  map[string]bool
	total int64
}

// Open implements [fs.FS].
func (m *meteredFS) Open(name string) (fs.File, error) {
	f, err := m.FS.Open(name)
	if err != nil || m.seen[name] || !workspace.IsSource(name) {
		return f, err
	}
	if info, err := f.Stat(); err == nil {
		m.total += info.Size()
	}
	if m.total > maxSourceBytes {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fmt.Errorf("the template has more than %d MiB of Bicep", maxSourceBytes>>20)}
	}
	m.seen[name] = true
	return f, nil
}

func (b *build) run(ctx context.Context) error {
	name, reason := "spec.template", radapp.ReasonInvalidSpec
	if b.files != nil {
		name, reason = b.path, radapp.ReasonBuildFailed
		b.files = &meteredFS{FS: b.files, seen: map[string]bool{}} // The template and its parameters share the limit.
		if err := b.readFiles(ctx); err != nil {
			return err
		}
	}
	parsed, err := template.Parse([]byte(b.Template))
	if err != nil {
		return stall(reason, "%s cannot be deployed: %v", name, err)
	}
	declared := declarations{}
	for _, p := range parsed.Parameters() {
		declared[strings.ToLower(p.Name)] = p
	}
	b.Parameters, b.secret = map[string]any{}, map[string]any{}
	if err := b.addSecrets(declared); err != nil {
		return err
	}
	if err := b.addSpec(declared); err != nil {
		return err
	}
	return b.addFiles(declared)
}

// readFiles reads or compiles the template and the files of parameters.
func (b *build) readFiles(ctx context.Context) error {
	text, parameters, err := b.read(ctx, b.path)
	if err != nil {
		return err
	}
	if b.Template = string(text); text == nil {
		return stall(radapp.ReasonBuildFailed, `%s names no template: replace its "using none" with the path of one`, b.path)
	}
	if parameters != nil {
		b.parameterFiles = append(b.parameterFiles, parameterFile{b.path, parameters})
	}
	name := b.spec.ParametersPath
	if name == "" {
		return nil
	}
	if text, parameters, err = b.read(ctx, name); !workspace.IsSource(name) {
		parameters = text
	}
	if err == nil && parameters == nil {
		return stall(radapp.ReasonBuildFailed, "%s has no parameters: name a .bicepparam or .json file", name)
	}
	b.parameterFiles = append(b.parameterFiles, parameterFile{name, parameters})
	return err
}

// read returns the content of a file or, for Bicep, its template and the parameters of a .bicepparam file.
func (b *build) read(ctx context.Context, name string) (text, parameters []byte, err error) {
	if name = path.Clean(name); !fs.ValidPath(name) {
		return nil, nil, stall(radapp.ReasonInvalidSpec, "%.200q leads outside the source: name a file relative to its root", name)
	}
	if !workspace.IsSource(name) {
		if text, err = fs.ReadFile(b.files, name); err != nil {
			return nil, nil, stall(radapp.ReasonBuildFailed, "cannot read %s in the source: %v", name, errors.Unwrap(err))
		}
		return text, nil, nil
	}
	result, err := b.bicep.Compile(ctx, b.files, name)
	switch {
	case errors.Is(err, isolated.ErrTimeout):
		return nil, nil, stall(radapp.ReasonBuildFailed,
			"the build took more than %s: split the template, and check the registries of its modules", buildTimeout)
	case errors.Is(err, isolated.ErrMemory):
		return nil, nil, stall(radapp.ReasonBuildFailed, "the build needs more than %d MiB of memory: split the template",
			isolated.MaxMemory>>20)
	case err != nil:
		return nil, nil, err
	case result.ErrorCount > 0:
		return nil, nil, compileFailure(result)
	case result.EmptyFile != "": // A file that was emptied by mistake must not count as a removal.
		return nil, nil, stall(radapp.ReasonBuildFailed, "%s declares nothing, so nothing is changed or deleted: restore its content; "+
			"to delete its resources, remove its module or its DeploymentTemplate", result.EmptyFile)
	}
	return result.Template, result.Parameters, nil
}

// compileFailure lists the first errors, each with its file and line.
func compileFailure(result *isolated.Result) *stop {
	s := &stop{reason: radapp.ReasonBuildFailed, message: strings.Join(result.Errors, "\n")}
	if result.RestoreFailed {
		s.state = retrying
	}
	if result.ErrorCount > len(result.Errors) {
		s.message += fmt.Sprintf("\nTo see all %d errors, run radial bicep lint.", result.ErrorCount)
	}
	return s
}

// declarations holds the parameters of a template by their names in lower case.
type declarations map[string]template.Parameter

// addSecrets sets the parameters from Secrets. Each must be secure, because the server stores and shows the others.
func (b *build) addSecrets(declared declarations) error {
	for _, s := range b.secrets {
		keys := s.keysFor(declared)
		for _, name := range slices.Sorted(maps.Keys(keys)) {
			p, isDeclared := declared[strings.ToLower(name)]
			value, exists := s.data[keys[name]]
			v, err := p.Parse(string(value))
			switch {
			case !isDeclared:
				return stall(radapp.ReasonInvalidSpec, "the template has no parameter %q: remove it from spec.parametersFrom", name)
			case !p.Secure:
				return stall(radapp.ReasonInvalidSpec, "parameter %s gets its value from Secret %s, and would show it: declare it with @secure()",
					p.Name, s.SecretName)
			case !exists:
				return stall(radapp.ReasonParametersUnavailable, "Secret %s has no key %q for parameter %s", s.SecretName, keys[name], p.Name)
			case err != nil || !utf8.Valid(value): // The error may quote the value.
				return stall(radapp.ReasonParametersUnavailable, "the key %q of Secret %s is not a valid %s for parameter %s",
					keys[name], s.SecretName, p.Type, p.Name)
			}
			b.secret[p.Name] = v
		}
	}
	return nil
}

// isSet reports whether a parameter has a value from an origin with precedence.
func (b *build) isSet(p template.Parameter) bool {
	_, public := b.Parameters[p.Name]
	_, secret := b.secret[p.Name]
	return public || secret
}

func (b *build) addSpec(declared declarations) error {
	for _, name := range slices.Sorted(maps.Keys(b.spec.Parameters)) {
		p, ok := declared[strings.ToLower(name)]
		if !ok {
			return stall(radapp.ReasonInvalidSpec, "the template has no parameter %q: remove it from spec.parameters", name)
		}
		v, err := p.Parse(b.spec.Parameters[name])
		if err != nil && p.Type != "any" {
			return stall(radapp.ReasonInvalidSpec, "spec.parameters.%s is not a valid %s", name, p.Type)
		} else if err != nil {
			v = b.spec.Parameters[name]
		}
		if !b.isSet(p) {
			b.Parameters[p.Name] = v
		}
	}
	return nil
}

func (b *build) addFiles(declared declarations) error {
	b.Extensions = map[string]map[string]any{}
	for _, file := range slices.Backward(b.parameterFiles) {
		parsed, err := template.ParseParameters(file.text)
		if err != nil {
			return stall(radapp.ReasonBuildFailed, "%s: %v", file.name, err)
		}
		values, extensions, err := parsed.Values(template.ParameterSources{
			Overridden: func(name string) bool { return b.isSet(declared[strings.ToLower(name)]) },
		})
		if err != nil {
			return stall(radapp.ReasonBuildFailed, "%s: %v", file.name, err)
		}
		for _, name := range slices.Sorted(maps.Keys(values)) {
			p, ok := declared[strings.ToLower(name)]
			if !ok {
				return stall(radapp.ReasonBuildFailed, "%s sets %q, but %s has no such parameter", file.name, name, b.path)
			} else if !b.isSet(p) {
				b.Parameters[p.Name] = values[name]
			}
		}
		for alias, config := range extensions {
			if b.Extensions[alias] == nil {
				b.Extensions[alias] = config
			}
		}
	}
	return nil
}
