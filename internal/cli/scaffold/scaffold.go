// Package scaffold produces the files of a new resource type: its manifest, a recipe and a test. They are either a plain
// starting point or derived from a CustomResourceDefinition. It also copies a bundled recipe.
package scaffold

import (
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core/schema/outline"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/jsonvalue"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// The paths of the files within their directory. A module or a chart has its own folder, so that publishing it leaves out the others.
const (
	ManifestFile = "type.yaml"
	TestFile     = "recipe.test.yaml"
	BicepFile    = "recipe.bicep"
	ModuleDir    = "module"
	ChartDir     = "chart"
)

//go:embed templates
var templates embed.FS

// Options are what all kinds of scaffolds need.
type Options struct {
	// Type is Namespace/type.
	Type string
	// Terraform selects a module instead of a Bicep file, and Helm a chart, which only [New] writes.
	Terraform, Helm bool
	// Today becomes the type's API version.
	Today time.Time
}

// Recipe returns the path of the recipe within the directory.
func (o Options) Recipe() string {
	if o.Terraform {
		return ModuleDir
	}
	if o.Helm {
		return ChartDir
	}
	return BicepFile
}

// File is a file to write. Its path is relative and has forward slashes.
type File struct {
	Path    string
	Content []byte
}

// Scaffold is the files of a type.
type Scaffold struct {
	Files []File
	// Notes says what the user must know or complete.
	Notes []string
	// Internal names the parameters of the recipe that no team should set.
	Internal []string
}

// data is the input of the templates.
type data struct {
	Options
	Namespace, Name, Version, Description string
	Schema                                map[string]any
	// Sample has the properties that the test must set.
	Sample map[string]any
	// Properties names the properties of a plain scaffold, and CRD is set for a derived one.
	Properties []string
	CRD        *derivation
}

var (
	typeName   = lazyregexp.New(`^[A-Z][A-Za-z0-9]+\.[A-Z][A-Za-z0-9]+/[a-z][A-Za-z0-9]+$`)
	identifier = lazyregexp.New(`^[A-Za-z_][A-Za-z0-9_]*$`)
)

// isReserved reports whether a type cannot use a name for a property of its own.
func isReserved(name string) bool {
	switch strings.ToLower(name) {
	case "application", "codereference", "connections", "environment", "provisioningstate", "recipe", "resourceprovisioning",
		"resources", "status":
		return true
	}
	return false
}

// Check returns an error if the name of the type is invalid or taken by a built-in type.
func (o Options) Check() error {
	if !typeName().MatchString(o.Type) {
		return fmt.Errorf("%q is not a type name: write two words in upper camel case and one in lower, "+
			"each of at least two characters, such as Acme.Messaging/topics", o.Type)
	}
	if _, builtin := manifest.NewRegistry(manifest.Builtin()...).Canonical(o.Type); builtin {
		return fmt.Errorf("type %s is built in, and a manifest of that name would replace it: choose another name", o.Type)
	}
	return nil
}

// Property is a property of a plain scaffold.
type Property struct {
	Name string
	// Default is a string, a bool or a [json.Number]. Without one, the property is a required string.
	Default any
}

// New returns a type with properties, and a recipe that stores them beside a generated token.
func New(o Options, properties []Property) (Scaffold, error) {
	declared := map[string]any{
		"secretName": map[string]any{"type": "string", "readOnly": true, "description": "Name of the Secret that has the token."},
	}
	d := data{Options: o, Description: "Say here what a team gets when it requests this type."}
	required, taken := []any{"environment"}, []string{"secretname", "token"}
	for _, p := range properties {
		switch lower := strings.ToLower(p.Name); {
		case !identifier().MatchString(p.Name):
			return Scaffold{}, fmt.Errorf("%q is not a property name: use letters and digits, as in retentionDays", p.Name)
		case isReserved(p.Name) || slices.Contains(taken, lower):
			return Scaffold{}, fmt.Errorf("the type already has a property or a result %s: choose another name", p.Name)
		default:
			taken = append(taken, lower)
		}
		schema, err := p.schema()
		if err != nil {
			return Scaffold{}, err
		}
		if declared[p.Name], d.Properties = schema, append(d.Properties, p.Name); p.Default == nil {
			required = append(required, p.Name)
		}
	}
	d.Schema = map[string]any{"type": "object", "properties": declared, "required": required}
	return d.render("plain")
}

func (p Property) schema() (map[string]any, error) {
	kind := "string"
	switch v := p.Default.(type) {
	case nil:
		return map[string]any{"type": kind}, nil
	case string:
	case bool:
		kind = "boolean"
	case json.Number:
		if kind = "integer"; strings.ContainsAny(string(v), ".eE") {
			kind = "number"
		}
	default:
		return nil, fmt.Errorf("the default of %s must be a string, a number or a boolean: declare others in %s", p.Name, ManifestFile)
	}
	return map[string]any{"type": kind, "default": p.Default}, nil
}

// render fills the templates of a kind of scaffold, and checks the manifest as its registration will.
func (d data) render(kind string) (s Scaffold, err error) {
	if err := d.Check(); err != nil {
		return s, err
	}
	d.Namespace, d.Name, _ = strings.Cut(d.Type, "/")
	d.Version = d.Today.Format(time.DateOnly) + "-preview"
	raw, err := jsonvalue.Encode(d.Schema)
	if err != nil {
		return s, err
	}
	o, _ := outline.Read(raw)
	d.Sample = o.Sample()
	delete(d.Sample, "environment")
	filler, err := d.filler()
	if err != nil {
		return s, err
	}
	files := [][2]string{{ManifestFile, "type.yaml"}, {BicepFile, kind + ".bicep"}, {TestFile, "test.yaml"}}
	if d.Terraform {
		files[1] = [2]string{ModuleDir + "/main.tf", kind + ".tf"}
	} else if d.Helm {
		files = slices.Replace(files, 1, 2, [2]string{ChartDir + "/Chart.yaml", "chart.yaml"},
			[2]string{ChartDir + "/templates/objects.yaml", kind + ".helm"})
	}
	for _, file := range files {
		text, err := templates.ReadFile("templates/" + file[1] + ".tmpl")
		if err != nil {
			return s, err
		}
		s.Files = append(s.Files, File{file[0], []byte(filler.Replace(string(text)))})
	}
	if kind == "plain" && d.Recipe() == BicepFile {
		s.Internal = []string{"generated"}
	}
	if _, err := manifest.Parse(s.Files[0].Content); err != nil {
		return s, fmt.Errorf("the type would be invalid: %w", err)
	}
	return s, nil
}

// indentedYAML returns a value as lines of YAML, without the last line break.
func indentedYAML(indent int, v any) (string, error) {
	raw, err := document.MarshalYAML(v)
	var b strings.Builder
	for line := range strings.Lines(string(raw)) {
		if line != "\n" {
			b.WriteString(strings.Repeat(" ", indent))
		}
		b.WriteString(line)
	}
	return strings.TrimSuffix(b.String(), "\n"), err
}

// bicepField returns the access to a field that may be missing.
func bicepField(name string) string {
	if identifier().MatchString(name) {
		return ".?" + name
	}
	return "[?" + syntax.Quote(name) + "]"
}

func hclString(text string) string {
	return strings.NewReplacer("${", "$${", "%{", "%%{").Replace(strconv.Quote(text))
}

// Write creates the files below dir and returns their paths. If one of them exists, it leaves no file behind.
func (s Scaffold) Write(dir string) (written []string, err error) {
	for _, f := range s.Files {
		path := filepath.Join(dir, filepath.FromSlash(f.Path))
		if _, err := os.Lstat(path); err == nil {
			return nil, fmt.Errorf("%s: %w", path, fs.ErrExist)
		}
	}
	for _, f := range s.Files {
		path := filepath.Join(dir, filepath.FromSlash(f.Path))
		if err := create(path, f.Content); err != nil {
			for _, own := range written {
				err = errors.Join(err, os.Remove(own))
			}
			return nil, err
		}
		written = append(written, path)
	}
	return written, nil
}

func create(path string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}
