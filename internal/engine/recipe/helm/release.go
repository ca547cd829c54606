package helm

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/jsonvalue"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

const (
	// maxLookups limits the objects and lists that one rendering looks up.
	maxLookups = 1000
	// maxHeldSecrets limits the Secrets that one rendering reads only once.
	maxHeldSecrets = 16
	// minSecret is the length from which a generated text counts as a secret.
	minSecret = 8
)

// release is a chart that has been rendered for a run. Nothing has been written or stored yet.
type release struct {
	*installer
	options releaseOptions
	served  kubernetes.Capabilities
	// definition is the recipe's definition with the chart's digest. mapped is the same with the outputs that the chart declares.
	definition, mapped recipe.Definition
	// crds holds the objects of crds/ that the cluster lacks.
	crds, objects, hooks []*object
	// once holds the objects that the chart renders only for an installation, only while they are missing, or perhaps unread.
	once []*object
	// values are the values that were given to the chart. fullName is the name that the helper of helm create would give its objects.
	values   json.RawMessage
	fullName string
	// lookedUp holds the lookups of the rendering that have found something.
	lookedUp []wire.Lookup
	// fresh reports that the rendering has generated a value that no earlier run has stored.
	fresh    bool
	warnings []string
	// live holds what the release would do to the live values, and generation describes its own.
	live       *recipe.LiveValues
	generation recipe.Generation
	// control renders the chart with other secrets, at most once.
	control func() *control
}

// render renders a chart for a run, and checks that the run may write its objects.
func (d *Driver) render(ctx context.Context, run recipe.Run) (*release, error) {
	chart := run.Content.(oci.Content)
	values, options, err := valuesOf(ctx, run, chart.Data)
	if err != nil {
		return nil, err
	}
	r := &release{options: options, values: values, definition: run.Definition}
	if r.installer, err = d.newInstaller(ctx, run); err != nil {
		return nil, err
	}
	r.timeout = options.timeout
	if err := r.loadState(ctx); err != nil {
		return nil, err
	}
	if err := r.followRebuild(ctx); err != nil {
		return nil, err
	}
	if r.served, err = r.cluster.Capabilities(ctx); err != nil {
		return nil, err
	}
	if run.Started.IsZero() {
		run.Started = d.o.Now()
	}
	r.state.begin(options.Name, chart.Digest, values, run.Started)
	return d.renderWithLiveValues(ctx, *r, chart)
}

// renderObjects executes the chart's templates with the state of a release.
func (d *Driver) renderObjects(ctx context.Context, r *release, chart oci.Content) error {
	request := wire.Request{Chart: chart.Data, Values: r.values, Release: r.describe()}
	rendered, err := d.call(ctx, request, r.lookups())
	if err != nil {
		return err
	}
	r.control = sync.OnceValue(func() *control { return d.renderControl(ctx, request) })
	if !rendered.Secrets.IsPublic() {
		given, _ := jsonvalue.Decode(r.values) // The rendering has read them.
		recipe.RegisterSecrets(ctx, rendered.Secrets, given)
	}
	err = r.read(ctx, rendered)
	r.noteGenerated(ctx, rendered.Generated)
	if err == nil && rendered.Error != "" {
		err = invalid("%s", chartError(ctx, rendered.Error))
	}
	if err == nil {
		err = d.findRenderedOnce(ctx, r, request)
	}
	r.mapped, r.warnings, r.fullName = withDeclaredOutputs(r.definition, rendered.Outputs), rendered.Warnings, rendered.FullName
	r.keepUnread(rendered.Unread)
	return cmp.Or(redact.From(ctx).Err(), err, checkOutputs(r.mapped.Outputs))
}

// quotedTemplate matches the text that Helm quotes if the function tpl fails.
var quotedTemplate = lazyregexp.New(`(execution for|parse template) "(?:[^"\\]|\\.)*"`)

// chartError returns the error of a rendering as one line without secrets. A secret is recognized only before its white space is
// changed. A text for tpl is left out if it has any part of one, because the chart may have indented or folded the rest.
func chartError(ctx context.Context, message string) string {
	message = quotedTemplate().ReplaceAllStringFunc(message, func(quote string) string {
		if redact.Text(ctx, quote) == quote {
			return quote
		}
		intro, _, _ := strings.Cut(quote, `"`)
		return intro + redact.Mark
	})
	return strings.Join(strings.Fields(redact.Text(ctx, message)), " ")
}

// loadState reads the state of the release. Its values are in the Secrets of its namespace, so only a run that may write those gets it.
func (r *release) loadState(ctx context.Context) (err error) {
	if r.state, err = loadState(ctx, r.run.State, r.run.Scope); err != nil || len(r.state.Generated) == 0 {
		return err
	}
	secret := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "Secret"}}
	secret.SetNamespace(r.run.Scope.Namespace)
	secret.SetName(r.options.Name)
	if _, err = r.cluster.Reference(ctx, secret, r.run.Owner); err != nil || r.state.Placed {
		return err
	}
	return r.locateStored(ctx)
}

// locateStored finds the generated values of 0.3.0 in the release's Secrets, also if a chart has shortened, hashed or encoded them.
func (r *release) locateStored(ctx context.Context) error {
	var secrets []map[string]any
	for _, o := range r.recorded() {
		if !o.is("Secret") {
			continue
		}
		live, err := r.lookup(ctx, o)
		if err != nil && !core.IsCode(err, core.CodeForbidden) {
			return err
		}
		secrets = append(secrets, live)
	}
	texts := map[string][]string{}
	for key, g := range r.state.Generated {
		if g.Kind != "" { // A recovery has brought it back with its places.
			continue
		}
		for _, text := range g.Texts() {
			texts[key] = append(texts[key], text)
			encoded, hashed := base64.StdEncoding.EncodeToString([]byte(text)), fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
			for _, form := range []string{text, strings.ToLower(text), strings.ToUpper(text), encoded, hashed} {
				if !bytes.Contains(g.Value, []byte("-----")) && !strings.Contains(text, "$2a$") { // Keys and hashes begin alike.
					texts[key] = append(texts[key], form[:min(len(form), minSecret)])
				}
			}
		}
	}
	for key, places := range wire.Locate(secrets, r.run.Scope.Namespace, texts) {
		g := r.state.Generated[key]
		g.Places = places
		r.state.Generated[key] = g
	}
	return nil
}

func (r *release) describe() *wire.Release {
	s := r.state
	described := &wire.Release{
		Name: s.Name, Namespace: r.run.Scope.Namespace, Revision: s.Revision, Install: !s.Upgrade, Time: s.Time, Generated: s.Generated,
		Seed: r.run.Seed,
	}
	if len(described.Seed) == 0 {
		described.Seed = []byte(rand.Text())
	}
	if v := r.served.Version; v.GitVersion != "" {
		described.Kubernetes = &wire.Kubernetes{
			Version: v.GitVersion, Major: v.Major, Minor: v.Minor, APIVersions: sets.List(r.served.APIVersions),
		}
	}
	return described
}

// lookups returns the function that answers the lookups of one rendering with the rights of the run.
func (r *release) lookups() lookupFunc {
	requests, secrets := 0, map[wire.Lookup]map[string]any{}
	return func(ctx context.Context, l wire.Lookup) (map[string]any, error) {
		if object, ok := secrets[l]; ok {
			return object, nil
		}
		if requests++; requests > maxLookups {
			return nil, invalid("the chart looks up more than %d objects", maxLookups)
		}
		object, err := r.cluster.Lookup(ctx, l.APIVersion, l.Kind, l.Namespace, l.Name)
		if err != nil {
			return nil, core.Errorf(core.CodeOf(err), "the chart's lookup failed: %w", err)
		}
		if registerObject(ctx, object); object != nil {
			r.lookedUp = append(r.lookedUp, l)
		}
		if l.Kind == "Secret" && l.Name != "" && len(secrets) < maxHeldSecrets { // Charts look a Secret up for each of its keys.
			secrets[l] = object
		}
		return object, nil
	}
}

// read decodes the objects of a rendering.
func (r *release) read(ctx context.Context, rendered wire.Response) (err error) {
	manifests := reader{cluster: r.cluster, served: r.served, namespace: r.run.Scope.Namespace, owner: r.run.Owner}
	manifests.define(slices.Concat(rendered.CRDs, rendered.Objects, rendered.Hooks))
	if r.objects, err = manifests.read(ctx, rendered.Objects, ""); err != nil {
		return err
	}
	r.objects = lastOfEach(r.objects)
	for _, o := range r.objects { // Helm adds these.
		o.SetLabels(labels.Merge(o.GetLabels(), labels.Set{"app.kubernetes.io/managed-by": "Helm"}))
		o.SetAnnotations(labels.Merge(o.GetAnnotations(),
			labels.Set{kubernetes.HelmReleaseKey: r.state.Name, kubernetes.HelmNamespaceKey: r.run.Scope.Namespace}))
	}
	if r.hooks, err = manifests.readHooks(ctx, rendered.Hooks); err != nil {
		return err
	}
	// A run that may not read definitions still learns from discovery that one exists.
	served := sets.List(r.served.APIVersions)
	crds, err := manifests.read(ctx, slices.DeleteFunc(rendered.CRDs, func(m wire.Manifest) bool {
		d, ok := wire.ReadDefinition(m.Object)
		return ok && d.ServedBy(served)
	}), "")
	for _, o := range lastOfEach(crds) {
		live, err := r.lookup(ctx, o)
		if err != nil {
			return core.Errorf(core.CodeOf(err), "%s: %w", o.Source, err)
		}
		if live == nil {
			r.crds = append(r.crds, o)
		}
	}
	return err
}

// noteGenerated adds generated values to the state, and registers them as secrets unless they are part of a name. One in the name of
// a Job or a Pod is there to make it run again, so it lasts for one revision.
func (r *release) noteGenerated(ctx context.Context, generated map[string]wire.Generated) {
	all := slices.Concat(r.objects, r.hooks)
	for key, g := range generated {
		var value any
		_ = json.Unmarshal(g.Value, &value) // It was part of a valid message.
		if certificate, ok := value.(map[string]any); ok {
			value = certificate["Key"]
		}
		text, _ := value.(string)
		part := strings.ToLower(text[:min(len(text), minSecret)]) // A chart may shorten it.
		named := slices.DeleteFunc(slices.Clone(all), func(o *object) bool { return !strings.Contains(o.GetName(), part) })
		switch {
		case text == "":
		case len(named) == 0 && len(text) >= minSecret:
			redact.Add(ctx, text)
		case len(named) > 0 && !slices.ContainsFunc(named, func(o *object) bool { return !o.runsToEnd() }):
			g.Renew = r.state.Time
			generated[key] = g
		}
	}
	r.fresh = r.state.remember(generated)
}

// events returns the events of the hooks that run before and after the objects are written.
func (r *release) events() (before, after string) {
	switch {
	case r.state.Complete:
		return "", ""
	case r.state.Upgrade:
		return "pre-upgrade", "post-upgrade"
	}
	return "pre-install", "post-install"
}
