package render

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/engine"
	release "helm.sh/helm/v4/pkg/release/v1"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"
	"k8s.io/apimachinery/pkg/runtime"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
)

// column matches the column of a position in a template, which [markCalls] has shifted.
var column = regexp.MustCompile(`(templates/\S+:\d+):\d+`)

// render does what helm install does before it writes to the cluster.
func render(c *chart.Chart, given map[string]any, rel wire.Release, lookup LookupFunc, r *wire.Response) (err error) {
	r.Secrets = markedSecrets(c, given)
	if err := chartutil.ProcessDependencies(c, given); err != nil {
		return fmt.Errorf("cannot process the chart's dependencies: %w", err)
	}
	for _, file := range c.CRDObjects() {
		documents := releaseutil.SplitManifests(string(file.File.Data))
		for _, key := range slices.SortedFunc(maps.Keys(documents), byPosition) {
			if r.CRDs, err = appendObjects(r.CRDs, wire.Manifest{Source: file.Filename}, documents[key]); err != nil {
				return err
			}
		}
	}
	caps := capabilities(rel.Kubernetes, r.CRDs)
	if want := c.Metadata.KubeVersion; want != "" && !chartutil.IsCompatibleRange(want, caps.KubeVersion.String()) {
		return fmt.Errorf("the chart requires Kubernetes %s, and the cluster has %s", want, caps.KubeVersion.Version)
	}
	t := &templates{chart: c, given: given, release: rel, capabilities: caps, lookup: lookup, found: map[wire.Lookup]map[string]any{}}
	values, err := t.values()
	if err != nil {
		return err
	}
	final, _ := values["Values"].(common.Values)
	if err := checkSchemas(c, final); err != nil {
		return err
	}
	markCalls(c)
	result, err := renderInPlace(rel, t.execute)
	r.Objects, r.Hooks, r.Generated, r.FullName = result.objects, result.hooks, result.used, fullName(c, rel.Name, final)
	r.Unread = result.unread
	if c.Metadata.Deprecated {
		r.Warnings = append(r.Warnings, "the chart is deprecated")
	}
	return err
}

// fullName follows the helper that helm create writes, and that most charts have.
func fullName(c *chart.Chart, release string, values common.Values) string {
	full, _ := values["fullnameOverride"].(string)
	name, _ := values["nameOverride"].(string)
	if name = cmp.Or(name, c.Name()); !strings.Contains(release, name) {
		release += "-" + name
	}
	full = cmp.Or(full, release)
	return strings.TrimSuffix(full[:min(len(full), 63)], "-")
}

// templates is a chart that can be executed several times.
type templates struct {
	chart        *chart.Chart
	given        map[string]any
	release      wire.Release
	capabilities *common.Capabilities
	lookup       LookupFunc
	// found holds the answers to the lookups of single objects, so that all executions see the same.
	found map[wire.Lookup]map[string]any
}

// values returns a new copy each time, because templates can change their values.
func (t *templates) values() (common.Values, error) {
	rel := t.release
	return util.ToRenderValuesWithSchemaValidation(t.chart, t.given, common.ReleaseOptions{
		Name: rel.Name, Namespace: rel.Namespace, Revision: rel.Revision, IsInstall: rel.Install, IsUpgrade: !rel.Install,
	}, t.capabilities, true)
}

func (t *templates) lookUp(apiVersion, kind, namespace, name string) (_ map[string]any, err error) {
	l := wire.Lookup{APIVersion: apiVersion, Kind: kind, Namespace: namespace, Name: name}
	if name == "" {
		return t.lookup(l)
	}
	if t.found[l] == nil {
		t.found[l], err = t.lookup(l)
	}
	return runtime.DeepCopyJSON(t.found[l]), err
}

// execute is an [executeFunc].
func (t *templates) execute(known map[string]wire.Generated, seed []byte) (r rendering, _ error) {
	values, err := t.values()
	if err != nil {
		return r, err
	}
	rel := t.release
	rel.Generated, rel.Seed = known, seed
	g := newGenerator(rel)
	functions := g.functions()
	r.used, r.calls, functions["lookup"] = g.used, g.calls, t.lookUp
	files, err := engine.Engine{CustomTemplateFuncs: functions}.RenderWithContext(context.Background(), t.chart, values)
	if err != nil {
		return r, fmt.Errorf("cannot render the chart: %s", column.ReplaceAllString(err.Error(), "$1"))
	}
	maps.DeleteFunc(files, func(name, _ string) bool { return strings.HasSuffix(name, "NOTES.txt") })
	if err := sortObjects(files, &r); err != nil || len(r.used) == 0 {
		return r, err
	}
	for _, m := range slices.Concat(r.objects, r.hooks) {
		var o map[string]any
		_ = utiljson.Unmarshal(m.Object, &o) // The driver reports an item of a list that is no object.
		r.present = append(r.present, o)
	}
	places := wire.Locate(r.present, rel.Namespace, g.texts)
	for key, call := range r.used {
		call.Places = places[key]
		r.used[key] = call
	}
	r.present = slices.AppendSeq(r.present, maps.Values(t.found))
	return r, nil
}

// byPosition orders the keys of [releaseutil.SplitManifests], which end in a number.
func byPosition(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) }

// capabilities returns what a chart learns about its cluster. Helm installs crds/ first, so their kinds count as served.
func capabilities(k *wire.Kubernetes, crds []wire.Manifest) *common.Capabilities {
	caps := common.DefaultCapabilities.Copy()
	if k != nil {
		caps.KubeVersion, caps.APIVersions = common.KubeVersion{Version: k.Version, Major: k.Major, Minor: k.Minor}, k.APIVersions
	}
	caps.APIVersions = slices.Clip(caps.APIVersions)
	for _, m := range crds {
		if d, ok := wire.ReadDefinition(m.Object); ok && !d.ServedBy(caps.APIVersions) {
			caps.APIVersions = append(caps.APIVersions, d.APIVersions()...)
		}
	}
	return caps
}

// sortObjects divides the rendered files into objects and hooks.
func sortObjects(files map[string]string, r *rendering) error {
	hooks, manifests, err := releaseutil.SortManifests(files, nil, releaseutil.InstallOrder)
	if err != nil {
		return fmt.Errorf("the chart renders invalid YAML: %w", err)
	}
	r.unread = unreadFiles(files)
	for _, m := range manifests { // Helm adds a line break to each, which a block of text at its end may retain.
		if r.objects, err = appendObjects(r.objects, wire.Manifest{Source: m.Name}, m.Content+"\n"); err != nil {
			return err
		}
	}
	slices.SortStableFunc(hooks, func(a, b *release.Hook) int {
		return cmp.Or(cmp.Compare(a.Weight, b.Weight), cmp.Compare(a.Name, b.Name))
	})
	for _, h := range hooks {
		m := wire.Manifest{Source: h.Path}
		for _, e := range h.Events {
			if e != release.HookTest && e != release.HookPreRollback && e != release.HookPostRollback {
				m.Events = append(m.Events, string(e))
			}
		}
		for _, p := range h.DeletePolicies {
			m.DeletePolicies = append(m.DeletePolicies, string(p))
		}
		if len(m.Events) == 0 {
			continue
		}
		if r.hooks, err = appendObjects(r.hooks, m, h.Manifest); err != nil {
			return err
		}
	}
	return nil
}

// appendObjects appends a manifest like m for each object of a YAML document, which may be empty or a list.
func appendObjects(all []wire.Manifest, m wire.Manifest, document string) ([]wire.Manifest, error) {
	raw, err := yaml.YAMLToJSON([]byte(document))
	if err != nil {
		return nil, fmt.Errorf("the chart renders invalid YAML in %s: %w", m.Source, err)
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(raw, &fields); err != nil {
		return nil, fmt.Errorf("%s has a document that is not a Kubernetes object", m.Source)
	}
	if len(fields) == 0 {
		return all, nil
	}
	items := []json.RawMessage{raw}
	if list, ok := fields["items"]; ok && strings.HasSuffix(string(fields["kind"]), `List"`) {
		if items = nil; json.Unmarshal(list, &items) != nil {
			return nil, fmt.Errorf("%s has a List whose items are not a list", m.Source)
		}
	}
	for _, m.Object = range items {
		all = append(all, m)
	}
	return all, nil
}
