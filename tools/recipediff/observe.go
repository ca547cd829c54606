package main

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/runtime/redact"
)

const namespace = "shop"

// version is one of the two templates. Its engine keeps the parsed template, and works on the cluster of the present case.
type version struct {
	text    []byte
	parsed  *template.Template
	engine  *recipe.Engine
	cluster *cluster
}

func load(path string) (*version, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}

	v := &version{text: text}
	driver := arm.New(arm.Options{Fetcher: v, Resolver: v, Now: time.Now, NewGUID: func() string { return v.cluster.newGUID() }})
	v.engine = recipe.NewEngine(authority.Unconfined, recipe.Options{Drivers: map[string]recipe.Driver{"template": driver}})
	content, _, err := driver.Fetch(context.Background(), recipe.Run{})
	if err != nil {
		return nil, err
	}
	v.parsed = content.(*template.Template)
	return v, nil
}

// Fetch implements [arm.Fetcher].
func (v *version) Fetch(context.Context, oci.Reference) (oci.Content, error) {
	return oci.Content{Data: v.text, Digest: fmt.Sprintf("sha256:%064x", len(v.text))}, nil
}

// Resolve implements [extension.Resolver].
func (v *version) Resolve(
	ctx context.Context, cache *extension.RunCache, scope extension.Scope, secrets extension.Secrets,
) (extension.Target, error) {
	target, err := v.cluster.objects.Resolve(ctx, cache, scope, secrets)
	return editedTarget{target, v.cluster.edit}, err
}

// cluster holds the objects and the inventory of one resource.
type cluster struct {
	objects kubernetes.Offline
	edit    edit
	guids   atomic.Int32

	mu        sync.Mutex
	inventory map[string]core.Output
}

// newGUID returns the same sequence in every cluster, so that generated passwords can be compared.
func (c *cluster) newGUID() string {
	return uuid.NewSHA1(uuid.NameSpaceOID, fmt.Append(nil, c.guids.Add(1))).String()
}

func (c *cluster) record(_ context.Context, put []core.Output, drop []core.ID) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, o := range put {
		c.inventory[o.ID.Key()] = o
	}
	for _, id := range drop {
		delete(c.inventory, id.Key())
	}
	return nil
}

// editedTarget shows a template the objects as an edit leaves them.
type editedTarget struct {
	extension.Target
	edit edit
}

func (t editedTarget) Get(ctx context.Context, ref extension.Ref) (extension.State, error) {
	state, err := t.Target.Get(ctx, ref)
	if name := ref.ID.Name(); name == "keys" || strings.HasSuffix(name, "-ca") { // A user or an operator writes these Secrets.
		data := values{"accountKey": base64.StdEncoding.EncodeToString([]byte("\ufeffa key\r\n")), "ca.crt": "Y2E="}
		state = extension.State{Ref: ref, Properties: values{"kind": "Secret", "metadata": values{"name": name}, "data": data}}
		err = nil
	}
	if t.edit != nil && state.Properties != nil && !t.edit(state.Properties) {
		return extension.State{}, core.Errorf(core.CodeNotFound, "%s does not exist", ref.ID.Name())
	}
	return state, err
}

// Preview gives a Secret the data that it has or would get, as a cluster does.
func (t editedTarget) Preview(ctx context.Context, r extension.Resource) (extension.State, error) {
	state, err := t.Target.Preview(ctx, r)
	if state.Properties["kind"] != "Secret" {
		return state, err
	}
	if live, err := t.Get(ctx, state.Ref); err == nil {
		return live, nil
	}

	for key, text := range at(state.Properties, "stringData") {
		at(state.Properties, "data")[key] = base64.StdEncoding.EncodeToString([]byte(text.(string)))
	}
	delete(state.Properties, "stringData")
	return state, err
}

func (t editedTarget) Apply(ctx context.Context, r extension.Resource) (extension.State, error) {
	state, err := t.Target.Apply(ctx, r)
	if t.edit != nil && state.Properties["kind"] == "Secret" {
		t.edit(state.Properties)
	}
	return state, err
}

// observation is what users can see of a run.
type observation struct {
	// Validation holds the mistakes by the parameter that is unknown.
	Validation map[string]string
	// Known holds the parts of the objects that are known before a run.
	Known map[string]any

	Changes         map[string]change.Change
	PreviewedResult any
	PreviewError    string

	Objects      map[string]any
	Dependencies map[string][]string
	Result       any
	Error        string
	// Secrets lists the texts of the objects that are redacted in messages.
	Secrets []string
}

// observe runs a case with the template now, after earlier has created the state that it starts from.
func observe(c testCase, earlier, now *version) (o observation) {
	state := &cluster{inventory: map[string]core.Output{}}
	earlier.cluster = state
	now.cluster = state
	if c.earlier != nil {
		ctx, _ := c.earlier.context()
		_, _ = earlier.engine.Execute(ctx, c.request(*c.earlier, state)) // A refused run leaves a state too.
		state.edit = edits[c.edit]
	} else {
		o.Validation, o.Known = validate(c, now), known(c, now)
	}

	ctx, _ := c.context()
	preview, err := now.engine.Preview(ctx, c.request(c.input, state))
	o.PreviewError, o.Changes = describe(err), map[string]change.Change{}
	o.PreviewedResult = []any{visible(preview.Result), preview.Names}
	for _, one := range preview.Changes {
		one.Address, one.Affected.Symbol = "", "" // The name of a symbol is no behaviour.
		one.Detail = position.ReplaceAllString(one.Detail, "")
		o.Changes[one.ID.String()] = one
	}

	ctx, secrets := c.context()
	result, err := now.engine.Execute(ctx, c.request(c.input, state))
	o.Error, o.Result = describe(err), visible(&result)
	o.Objects, o.Dependencies = map[string]any{}, map[string][]string{}
	for key, output := range state.inventory {
		if object := state.objects.Object(output.ID); object != nil {
			o.Objects[key] = object.Object
		}
		for _, id := range output.DependsOn {
			o.Dependencies[key] = append(o.Dependencies[key], id.Name()+" "+id.Type())
		}
		slices.Sort(o.Dependencies[key])
	}

	redact.MapFields("", o.Objects, func(_ string, value any) any {
		if text, _ := value.(string); secrets.Has(text) {
			o.Secrets = append(o.Secrets, text)
		}
		return nil
	})
	slices.Sort(o.Secrets)
	o.Secrets = slices.Compact(o.Secrets)
	return o
}

func visible(r *recipe.Result) any {
	if r == nil {
		return nil
	}
	return []any{r.Values, r.Secrets, r.Sealed, r.RecipeWarning, r.Warnings, r.StateLoss}
}

// validate validates a case as it is and, if that finds a mistake, also without knowing each of the parameters.
func validate(c testCase, v *version) map[string]string {
	found := map[string]string{}
	check := func(unknown ...string) string {
		mistakes, err := v.engine.Validate(context.Background(), c.request(c.input, v.cluster), unknown)
		text := describe(err)
		for _, m := range mistakes {
			text += m.Target + ": " + describe(&m)
		}
		return text
	}

	if found[""] = check(); found[""] != "" {
		for _, p := range v.parsed.Parameters() {
			if p.Name != "context" {
				found[p.Name] = check(p.Name)
			}
		}
	}
	v.cluster.guids.Store(0)
	return found
}

// known returns the declarations of the parameters, and the fields of the objects that need no live object.
func known(c testCase, v *version) map[string]any {
	all := map[string]any{}
	for _, p := range v.parsed.Parameters() {
		var declaration map[string]any
		_ = json.Unmarshal(p.Definition, &declaration) // The template has been parsed.
		if p.Secure {
			delete(declaration, "defaultValue") // Nobody is shown it.
		}
		all["parameter "+p.Name] = declaration
	}

	parameters := values{"context": values{
		"resource": values{"id": "/db", "name": "db", "type": c.resourceType, "properties": c.properties},
		"runtime":  values{"kubernetes": values{"namespace": namespace}},
	}}
	maps.Copy(parameters, c.parameters)
	expansion, err := v.parsed.Expand(template.Options{Parameters: parameters, NewGUID: func() string { return "guid" }, Partial: true})
	if err == nil {
		err = expansion.Predict(func(p template.Prediction) map[string]any {
			all[p.Resource.Type+" "+core.StringAt(p.Body, "metadata", "name")+fmt.Sprint(p.Resource.Existing)] = []any{
				p.Body, slices.Sorted(slices.Values(p.Unknown)),
			}
			return nil
		})
	}
	if err != nil {
		return map[string]any{"error": describe(err)}
	}
	return all
}

// position matches the place in a template that an error names, and a list of resources in the template's order.
var position = regexp.MustCompile(`\S+ \(line \d+, column \d+\): |; skipped as a result: .*`)

// describe returns the messages of an error and of its details, without positions.
func describe(err error) string {
	if err == nil {
		return ""
	}

	e := core.AsError(err)
	if len(e.Details) == 0 {
		return fmt.Sprint(e.Code, " ", position.ReplaceAllString(e.Message, ""))
	}
	var lines []string
	for _, detail := range e.Details {
		lines = append(lines, describe(&detail))
	}
	slices.Sort(lines)
	return fmt.Sprint(e.Code, ": ", strings.Join(lines, "\n"))
}

// context returns the context of a run, in which the password and the input's secret are known as secrets.
func (in input) context() (context.Context, *redact.Values) {
	ctx, secrets := redact.With(context.Background())
	for _, name := range []string{"password", in.secret} {
		secrets.Add([]any{in.properties[name], in.parameters[name]})
	}
	return ctx, secrets
}

func (c testCase) request(in input, state *cluster) recipe.Request {
	id := core.GroupID("g").Resource(c.resourceType, "db")
	environment, _ := json.Marshal(values{ // The cases hold only values of JSON.
		"compute": values{"kind": "kubernetes", "namespace": namespace},
		"recipes": values{c.resourceType: values{"default": values{
			"templateKind": "template", "templatePath": "registry.test/recipe:1", "parameters": in.parameters,
		}}},
	})
	return recipe.Request{
		Execution: execution.Local, Resource: core.Resource{ID: id}, Properties: in.properties,
		Environment: core.Resource{ID: id.Scope().Resource("Applications.Core/environments", "dev"), Properties: environment},
		Previous:    slices.Collect(maps.Values(state.inventory)), Record: state.record, State: recipe.NewMemoryState(),
	}
}
