//go:build integration && slow

package templates

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/testenv/armtest"
)

type object = map[string]any

// source is an entry of testdata/templates.yaml, whose head describes it.
type source struct {
	Variable, Path string
	Templates      map[string]sample
}

type sample struct {
	Parameters object
	Existing   []string
}

func readSources(t *testing.T) (sources map[string]source) {
	text, err := os.ReadFile("testdata/templates.yaml")
	if err == nil {
		err = yaml.UnmarshalStrict(text, &sources)
	}
	if err != nil {
		t.Fatal(err)
	}
	return sources
}

func checkout(t *testing.T, variable string) string {
	t.Helper()
	dir := os.Getenv(variable)
	if dir == "" {
		t.Skipf("set %s to run this test; see docs/development/comparisons.md", variable)
	}
	return dir
}

// taggedModules is a [workspace.Registry] that reads the public modules from the tags of their repository's checkout.
type taggedModules string

func (dir taggedModules) Fetch(ctx context.Context, r oci.Reference) (oci.Content, error) {
	module, version, _ := strings.Cut(strings.TrimPrefix(r.Path, "mcr.microsoft.com/bicep/"), ":")
	data, err := exec.CommandContext(ctx, "git", "-C", string(dir), "show", module+"/"+version+":"+module+"/main.json").Output()
	if err != nil {
		return oci.Content{}, fmt.Errorf("cannot read it from BICEP_MODULES_CHECKOUT, which needs its tags: %w", err)
	}
	return oci.Content{Data: data, Digest: digest.FromBytes(data).String()}, nil
}

func (taggedModules) FetchExtension(context.Context, oci.Reference) (oci.Content, error) {
	return oci.Content{}, errors.New("the test has no extensions")
}

// compile returns the template of a Bicep file in a checkout.
func compile(t *testing.T, root, file string) object {
	o := workspace.Options{Root: root, Registry: taggedModules(checkout(t, "BICEP_MODULES_CHECKOUT"))}
	result, err := workspace.Compile(t.Context(), filepath.Join(root, file), o)
	if err != nil {
		t.Fatal(err)
	}
	if result.Template == nil {
		t.Fatal(result.Findings.Errors().Text())
	}
	var compiled object
	if err := json.Unmarshal(pinned(result.Template), &compiled); err != nil {
		t.Fatal(err)
	}
	return compiled
}

const fixedGUID = "0f8fad5b-d9cb-469f-a165-70867728950e"

var (
	newGUID = regexp.MustCompile(`newGuid\(\)|guid\(deployment\(\)\.name\)`)
	utcNow  = regexp.MustCompile(`utcNow\(('[^']*')?\)`)
)

// pinned replaces the calls whose results differ in each run, so that the template can be applied unchanged.
func pinned(compiled []byte) []byte {
	compiled = newGUID.ReplaceAll(compiled, []byte("string('"+fixedGUID+"')"))
	return utcNow.ReplaceAll(compiled, []byte("string('2030-01-01T00:00:00Z')"))
}

// addTags gives a tag to each resource that has a location and declares no tags, so that every template has one to repair.
func addTags(compiled object) {
	resources, _ := compiled["resources"].([]any)
	named, _ := compiled["resources"].(object)
	for _, v := range slices.AppendSeq(resources, maps.Values(named)) {
		r := v.(object)
		properties, _ := r["properties"].(object)
		nested, _ := properties["template"].(object)
		switch expression, _ := r["tags"].(string); {
		case r["type"] == "Microsoft.Resources/deployments":
			addTags(nested)
		case r["location"] == nil:
		case r["tags"] == nil:
			r["tags"] = object{"sample": "declared"}
		case expression != "":
			r["tags"] = "[coalesce(" + expression[1:len(expression)-1] + ", createObject('sample', 'declared'))]"
		}
	}
}

// parametersFor returns a parameters file. It completes the given values with those that are required.
func parametersFor(t *testing.T, compiled []byte, given object) object {
	parsed, err := template.Parse(compiled)
	if err != nil {
		t.Fatal(err)
	}
	parameters := object{}
	for _, p := range parsed.Parameters() {
		name := strings.ToLower(p.Name)
		var v any
		switch {
		case given[p.Name] != nil:
			v = given[p.Name]
		case name == "nameprefix":
			v = "rad"
		case name == "principalid":
			v = armtest.Principal
		case !p.Required:
			continue
		case p.Secure:
			v = fixedGUID
		case strings.HasSuffix(name, "location"):
			v = armtest.Location
		default:
			v = "sample"
		}
		parameters[p.Name] = object{"value": v}
	}
	return object{"parameters": parameters}
}
