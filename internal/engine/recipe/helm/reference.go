package helm

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/version"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// A chart has no outputs, so each entry of a definition's mapping is a text with references to the release's objects. A reference
// has the form {{KIND[/NAME]:FIELD}}, and needs no braces if it is the whole text.

// lowerCaseKind matches a reference whose kind is spelled as for kubectl.
const lowerCaseKind = `[a-z]\w*(/[^\s{}:]+)?:(metadata|spec|data|stringData|status)\.`

var (
	bracedReference = lazyregexp.New(`\{\{\s*` + recipe.ReferencePattern + `\s*\}\}`)
	wholeReference  = lazyregexp.New(`^` + recipe.ReferencePattern + `$`)
	placeholder     = lazyregexp.New(`\{\{ *([\w.-]+) *\}\}`)
	// These match what is meant to be a reference, and is none.
	misspeltBraced = lazyregexp.New(`\{\{\s*([A-Z]|` + lowerCaseKind + `)`)
	misspeltWhole  = lazyregexp.New(`^[A-Z][a-z]\w*([/:]|\.(metadata|spec|data|status)\b)|^` + lowerCaseKind)
)

// part is a piece of an entry: a reference if it has a kind, one of the chart's values if it has only a field, and otherwise a text
// that may have placeholders of the release and the context.
type part struct{ text, kind, name, field string }

func (p part) isValue() bool { return p.kind == "" && p.field != "" }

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
		between, err := parsePlain(plain)
		if err != nil {
			return nil, err
		}
		parts = append(parts, between...)
		if m := bracedReference().FindStringSubmatch(text[at[0]:at[1]]); m != nil {
			parts = append(parts, part{m[0], m[1], m[2], m[3]})
		}
		text = text[at[1]:]
	}
	return parts, nil
}

// withRelease replaces the placeholders of the release in a text.
func (r *release) withRelease(text string) string {
	return placeholder().ReplaceAllStringFunc(text, func(written string) string {
		switch placeholder().FindStringSubmatch(written)[1] {
		case "release.name":
			return r.state.Name
		case "release.fullname":
			return r.fullName
		}
		return written
	})
}

// nameOf returns the first of a reference's names, which | separates, whose placeholders all have a value.
func (r *release) nameOf(p part) (_ string, err error) {
	for written := range strings.SplitSeq(r.withRelease(p.name), "|") {
		complete := true
		name := placeholder().ReplaceAllStringFunc(written, func(text string) string {
			var v any
			switch root, path, _ := strings.Cut(placeholder().FindStringSubmatch(text)[1], "."); root {
			case "values":
				v = r.valueAt(path)
			case "context":
				expanded, refusal := recipe.ExpandParameters(map[string]any{"outputs": text}, r.run.Context)
				v, err = expanded["outputs"], cmp.Or(err, refusal)
			default:
				err = fmt.Errorf("%s in %s is none of release.name, release.fullname, values.PATH and context.PATH", text, p.text)
			}
			complete = complete && v != nil && v != ""
			return fmt.Sprint(v)
		})
		if complete || err != nil {
			return name, err
		}
	}
	return "", fmt.Errorf("a placeholder in the name of %s has no value: set it, or add another name after |", p.text)
}

// find returns the one object of the release that a reference selects. Its name may have wildcards, and may be left out if the kind has
// one object. If the release has none, find returns the names of the other objects that the reference can mean.
func (r *release) find(p part) (own *object, others []*object, _ error) {
	name, err := r.nameOf(p)
	if err != nil {
		return nil, nil, err
	}
	matches := func(candidate string) bool {
		matched, _ := path.Match(name, candidate)
		return matched || name == ""
	}
	var names []string
	for _, candidates := range [][]*object{
		slices.Concat(r.objects, r.renderedOnce(false)), slices.Concat(lastOfEach(slices.Clone(r.hooks)), r.renderedOnce(true)),
	} {
		var found []*object
		for _, o := range candidates {
			if o.GetKind() != p.kind {
				continue
			}
			if names = append(names, o.GetName()); matches(o.GetName()) {
				found = append(found, o)
			}
		}
		if len(found) == 1 {
			return found[0], nil, nil
		} else if len(found) > 1 {
			return nil, nil, errSeveral(p, names)
		}
	}
	if others = r.outside(p.kind, name, matches); len(others) > 0 {
		return nil, others, nil
	} else if len(names) == 0 {
		return nil, nil, fmt.Errorf("the chart renders no %s for %s", p.kind, p.text)
	}
	return nil, nil, fmt.Errorf("%s selects none of %s", p.text, strings.Join(names, ", "))
}

func errSeveral(p part, names []string) error {
	return fmt.Errorf("%s selects several objects: name one of %s, with * for any text", p.text, strings.Join(names, ", "))
}

// outside returns the objects in the release's namespace that a name can mean. A wildcard never reaches what merely shares that namespace.
// It stands for the name of a custom resource, after which operators name what they create, or matches an object that the chart uses.
func (r *release) outside(kind, name string, matches func(string) bool) (all []*object) {
	names := []string{name}
	if name == "" || strings.ContainsAny(name, "*?[") {
		names = nil
		for _, o := range slices.Concat(r.objects, r.hooks) {
			if names = append(names, mentioned(o.Unstructured.Object, "", kind)...); o.stage() == customStage && strings.Count(name, "*") == 1 {
				names = append(names, strings.Replace(name, "*", o.GetName(), 1))
			}
		}
		for _, l := range r.lookedUp {
			if l.Kind == kind && l.Name != "" && l.Namespace == r.run.Scope.Namespace {
				names = append(names, l.Name)
			}
		}
	}
	apiVersion := r.apiVersionOf(kind)
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if apiVersion != "" && matches(name) {
			all = append(all, &object{Unstructured: &unstructured.Unstructured{Object: map[string]any{
				"apiVersion": apiVersion, "kind": kind, "metadata": map[string]any{"namespace": r.run.Scope.Namespace, "name": name},
			}}})
		}
	}
	return all
}

// mentioned returns the names of the Secrets or the ConfigMaps that a field uses, such as secretKeyRef.name or superuserSecret.name.
func mentioned(v any, key, kind string) (names []string) {
	refers := func(suffix string) bool {
		return strings.HasSuffix(strings.ToLower(key), strings.ToLower(kind+suffix)) && !strings.HasPrefix(key, "imagePull")
	}
	switch v := v.(type) {
	case map[string]any:
		if name := core.StringAt(v, "name"); name != "" && (refers("") || refers("Ref") || refers("KeyRef")) {
			names = append(names, name)
		}
		for key, inner := range v {
			names = append(names, mentioned(inner, key, kind)...)
		}
	case []any:
		for _, item := range v {
			names = append(names, mentioned(item, key, kind)...)
		}
	case string:
		if v != "" && refers("Name") {
			names = append(names, v)
		}
	}
	return names
}

// apiVersionOf returns a version of the kind with a name, or "" if no group or several groups have one. The core group wins.
func (r *release) apiVersionOf(kind string) string {
	if slices.Contains([]string{"Secret", "ConfigMap", "Service"}, kind) || r.served.APIVersions.Has("v1/"+kind) {
		return "v1" // A test without a cluster has no list of kinds.
	}
	var found schema.GroupVersion
	for served := range r.served.APIVersions {
		apiVersion, ok := strings.CutSuffix(served, "/"+kind)
		gv, _ := schema.ParseGroupVersion(apiVersion) // The cluster has named it.
		if ok && !found.Empty() && gv.Group != found.Group {
			return ""
		} else if ok && (found.Empty() || version.CompareKubeAwareVersionStrings(gv.Version, found.Version) > 0) {
			found = gv
		}
	}
	return found.String()
}

// field returns the part of a value at a path of keys, and of the indexes or names of items. A key may contain dots, as tls.crt does.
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
			} else if i := slices.IndexFunc(v, func(item any) bool {
				fields, _ := item.(map[string]any)
				return fields["name"] == path[:end]
			}); i >= 0 {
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
