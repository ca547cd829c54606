package helm

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
	"github.com/radial-project/radial/internal/core/lazyregexp"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// A chart has no outputs, so each entry of a definition's mapping is a text with references to the release's objects. A reference
// has the form {{KIND[/NAME]:FIELD}}, and needs no braces if it is the whole text.

const referencePattern = `([A-Z]\w*)(?:/([^\s{}]+))?:([^\s:{}]+)`

// lowerCaseKind matches a reference whose kind is spelled as for kubectl.
const lowerCaseKind = `[a-z]\w*(/[^\s{}:]+)?:(metadata|spec|data|stringData|status)\.`

var (
	bracedReference = lazyregexp.New(`\{\{\s*` + referencePattern + `\s*\}\}`)
	wholeReference  = lazyregexp.New(`^` + referencePattern + `$`)
	// These match what is meant to be a reference, and is none.
	misspeltBraced = lazyregexp.New(`\{\{\s*([A-Z]|` + lowerCaseKind + `)`)
	misspeltWhole  = lazyregexp.New(`^[A-Z][a-z]\w*([/:]|\.(metadata|spec|data|status)\b)|^` + lowerCaseKind)
)

// part is a piece of an entry: a reference if it has a kind, and otherwise a text that may have placeholders of the context.
type part struct{ text, kind, name, field string }

func parseOutput(text string) (parts []part, _ error) {
	if m := wholeReference().FindStringSubmatch(text); m != nil {
		return []part{{text, m[1], m[2], m[3]}}, nil
	}
	for text != "" {
		at := bracedReference().FindStringIndex(text)
		if at == nil {
			at = []int{len(text), len(text)}
		}
		plain, whole := text[:at[0]], len(parts) == 0 && at[0] == len(text)
		if misspeltBraced().MatchString(plain) || whole && misspeltWhole().MatchString(plain) {
			return nil, fmt.Errorf("%.80q is no reference to an object: write KIND/NAME:FIELD, as in Service/*-primary:spec.ports.0.port", plain)
		}
		if plain != "" {
			parts = append(parts, part{text: plain})
		}
		if m := bracedReference().FindStringSubmatch(text[at[0]:at[1]]); m != nil {
			parts = append(parts, part{m[0], m[1], m[2], m[3]})
		}
		text = text[at[1]:]
	}
	return parts, nil
}

func outputError(name string, err error) error {
	return core.Errorf(core.CodeRecipeOutputs, "the output %q: %w", name, err).WithTarget("outputs." + name)
}

// withDeclaredOutputs gives a definition without outputs those that its chart declares.
func withDeclaredOutputs(def recipe.Definition, declared json.RawMessage) recipe.Definition {
	if len(def.Outputs) == 0 {
		def.Outputs = nil
		_ = document.Unmarshal(declared, &def.Outputs) // It is an object, or missing.
	}
	return def
}

// checkOutputs checks the syntax of a mapping.
func checkOutputs(outputs map[string]any) error {
	for _, m := range (recipe.Definition{Outputs: outputs}).Mappings() {
		if _, err := parseOutput(m.From); err != nil {
			return outputError(m.Name, err)
		}
	}
	return nil
}

// references calls visit for each reference of the release's outputs, with the one object that it selects.
func (r *release) references(visit func(part, *object)) error {
	for _, m := range r.mapped.Mappings() {
		parts, _ := parseOutput(m.From) // The rendering has checked it.
		for _, p := range parts {
			if p.kind == "" {
				continue
			}
			o, err := r.find(p)
			if err != nil {
				return outputError(m.Name, err)
			}
			visit(p, o)
		}
	}
	return nil
}

// checkReferences fails before anything is written if an output names an object that the release does not have.
func (r *release) checkReferences() error { return r.references(func(part, *object) {}) }

// isPredictable reports whether a preview has the final value of every field that an output reads. The cluster allocates addresses and
// node ports anew when the object is really created, and writes a status later.
func (r *release) isPredictable(changes []change.Change) bool {
	predictable := true
	_ = r.references(func(p part, o *object) { // The preview has checked them.
		if len(o.Events) > 0 { // The field of a hook is read from the cluster, where a new revision may replace it.
			predictable = predictable && r.state.Complete
			return
		}
		_, rendered := field(o.content(o.Unstructured.Object), p.field)
		predictable = predictable && (rendered || slices.ContainsFunc(changes, func(c change.Change) bool {
			settled := c.Action == change.None || c.Action == change.Update && !strings.HasPrefix(p.field, "status")
			return settled && c.ID.Equal(o.ref.ID)
		}))
	})
	return predictable
}

// find returns the object that a reference selects. Its name may have wildcards, and may be left out if the kind has one object.
func (r *release) find(p part) (*object, error) {
	var names []string
	for _, candidates := range [][]*object{r.objects, lastOfEach(slices.Clone(r.hooks))} {
		var found []*object
		for _, o := range candidates {
			if o.GetKind() != p.kind {
				continue
			}
			names = append(names, o.GetName())
			if matches, _ := path.Match(p.name, o.GetName()); matches || p.name == "" {
				found = append(found, o)
			}
		}
		if len(found) == 1 {
			return found[0], nil
		} else if len(found) > 1 {
			return nil, fmt.Errorf("%s selects several objects: name one of %s, with * for any text", p.text, strings.Join(names, ", "))
		}
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("the chart renders no %s for %s", p.kind, p.text)
	}
	return nil, fmt.Errorf("%s selects none of %s", p.text, strings.Join(names, ", "))
}

// content returns the fields of one of the object's states as outputs read them: a Secret's data is decoded.
func (o *object) content(state map[string]any) map[string]any {
	if o.is("Secret") && state != nil {
		state = maps.Clone(state)
		data := secretData(state)
		state["data"], state["stringData"] = data, data
	}
	return state
}

// result evaluates the outputs. live has the state of the objects, and that of a hook is read from the cluster.
func (r *release) result(ctx context.Context, live map[string]extension.State) (recipe.Result, error) {
	def, secrets, grants := r.mapped, map[string]any{}, map[string]any{}
	def.Outputs = map[string]any{"secrets": secrets, "grants": grants}
	var outputs []recipe.OutputValue
	for i, m := range r.mapped.Mappings() {
		written, mapping := r.mapped.Outputs, def.Outputs
		if m.Secret {
			written, mapping = written["secrets"].(map[string]any), secrets
		} else if m.Grant {
			written, mapping = written["grants"].(map[string]any), grants
		}
		o := recipe.OutputValue{Name: strconv.Itoa(i), Value: written[m.Name]}
		if text, ok := o.Value.(string); ok {
			if err := r.evaluate(ctx, text, live, &o); err != nil {
				return recipe.Result{}, outputError(m.Name, err)
			}
		}
		outputs, mapping[m.Name] = append(outputs, o), o.Name
	}
	result, err := recipe.ResultFromOutputs(outputs, def)
	if err == nil {
		r.noteIndependent(ctx, result, live)
	}
	return result, err
}

// evaluate sets the value of an output. A single reference or placeholder retains its type.
func (r *release) evaluate(ctx context.Context, text string, live map[string]extension.State, into *recipe.OutputValue) error {
	parts, _ := parseOutput(text) // The rendering has checked it.
	joined := ""
	for _, p := range parts {
		v, secret, err := r.valueOf(ctx, p, live)
		if err != nil {
			return err
		}
		if into.Value, into.Secure = v, into.Secure || secret; len(parts) == 1 {
			break
		}
		piece, isText := v.(string)
		if v == nil {
			return fmt.Errorf("%s has no value", p.text)
		} else if !isText {
			raw, _ := json.Marshal(v) // It was decoded from JSON.
			piece = string(raw)
		}
		joined += piece
		into.Value = joined
	}
	return nil
}

func (r *release) valueOf(ctx context.Context, p part, live map[string]extension.State) (v any, secret bool, _ error) {
	if p.kind == "" {
		expanded, err := recipe.ExpandParameters(map[string]any{"outputs": p.text}, r.run.Context)
		return expanded["outputs"], false, err
	}
	o, err := r.find(p)
	if err != nil {
		return nil, false, err
	}
	state := live[o.symbol].Properties
	if state == nil {
		if state, err = r.cluster.Lookup(ctx, o.GetAPIVersion(), o.GetKind(), o.GetNamespace(), o.GetName()); err != nil {
			return nil, false, err
		}
	}
	registerObject(ctx, state)
	v, found := field(o.content(state), p.field)
	if !found {
		return nil, false, fmt.Errorf("%s has no field %s", o, p.field)
	}
	return v, o.is("Secret") && p.field != "metadata.name" && p.field != "metadata.namespace", nil
}

// field returns the part of a value at a path of keys and indexes. A key may contain dots, as tls.crt does.
func field(v any, path string) (_ any, found bool) {
	for end := range len(path) + 1 {
		if end < len(path) && path[end] != '.' {
			continue
		}
		var inner any
		switch v := v.(type) {
		case map[string]any:
			inner = v[path[:end]]
		case []any:
			if i, err := strconv.Atoi(path[:end]); err == nil && i >= 0 && i < len(v) {
				inner = v[i]
			}
		}
		if end == len(path) {
			return inner, inner != nil
		}
		if inner != nil {
			if value, found := field(inner, path[end+1:]); found {
				return value, true
			}
		}
	}
	return nil, false
}
