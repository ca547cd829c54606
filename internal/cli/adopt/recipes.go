package adopt

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/radapp"
)

// annotationOrigin records what a Recipe was proposed for, so that a later run finds it after its spec was edited.
//
//radial:annotation on proposed Recipes; by `radial adopt`
const annotationOrigin = "radapp.io/adopted-from"

// Recipe is a proposed Recipe that represents an existing server.
type Recipe struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
	// Exists is set if the cluster already has the Recipe. Spec then has only its type.
	Exists bool              `json:"exists"`
	Spec   radapp.RecipeSpec `json:"spec"`

	// proposed is the spec that the namespace suggests. origin is empty if a user wrote or edited the Recipe.
	proposed        radapp.RecipeSpec
	origin, release string
}

// Manifest returns the Recipe as a Kubernetes object. If it is for a namespace rather than a chart, it has the
// metadata that allows the Helm release of its workload to take it over later.
func (r *Recipe) Manifest(namespace string) map[string]any {
	annotations := map[string]string{annotationOrigin: r.origin}
	metadata := map[string]any{"name": r.Name, "annotations": annotations}
	if namespace != "" && r.release != "" {
		annotations[annotationRelease], annotations["meta.helm.sh/release-namespace"] = r.release, namespace
		metadata["labels"] = map[string]string{"app.kubernetes.io/managed-by": "Helm"}
	}
	return map[string]any{"apiVersion": radapp.GroupVersion.String(), "kind": kindRecipe, "metadata": metadata, "spec": r.proposed}
}

// addRecipes proposes one Recipe for each database or server, and connects its users to it.
func (p *Plan) addRecipes(ns Namespace, all []dependency) {
	// The most complete description of a server comes first and provides the Recipe's values.
	slices.SortStableFunc(all, func(a, b dependency) int { return b.completeness() - a.completeness() })
	var groups [][]dependency
	for _, d := range all {
		i := slices.IndexFunc(groups, func(g []dependency) bool {
			return g[0].user.environment() == d.user.environment() && g[0].server(ns.Name) == d.server(ns.Name) &&
				(d.databaseName() == "" || d.databaseName() == g[0].databaseName())
		})
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], d)
	}
	for _, group := range groups {
		r := p.recipeFor(ns, group)
		if !p.hasRecipe(r.Name) {
			p.Recipes = append(p.Recipes, r)
		}
		for _, d := range group {
			d.user.connect(Object{kindRecipe, r.Name}, d.reason())
		}
	}
}

func (p *Plan) hasRecipe(name string) bool {
	return slices.ContainsFunc(p.Recipes, func(r *Recipe) bool { return r.Name == name })
}

// completeness ranks a dependency by whether it names a database, and then by its number of values.
func (d dependency) completeness() int {
	n := len(d.related)
	if d.setting.secret() {
		n += 4
	}
	if d.databaseName() != "" {
		n += 10
	}
	return n
}

// recipeFor returns the existing or a new Recipe for dependencies on the same server.
func (p *Plan) recipeFor(ns Namespace, group []dependency) *Recipe {
	d := group[0]
	spec, omitted := d.spec()
	r := &Recipe{
		Spec: spec, proposed: spec, origin: d.origin(ns.Name), release: d.user.workload.Release(),
		Reason: fmt.Sprintf("%s uses %s, recognized by %s", d.user.Object, d.technology.title, d.evidence),
	}
	for _, member := range group {
		i := slices.IndexFunc(ns.Recipes, func(old radapp.Recipe) bool { return member.representedBy(old, ns.Name) })
		if i < 0 {
			continue
		}
		old := ns.Recipes[i]
		r.Name, r.Exists, r.Spec = old.Name, true, radapp.RecipeSpec{Type: old.Spec.Type}
		r.origin, r.release = old.Annotations[annotationOrigin], old.Annotations[annotationRelease]
		if string(marshal(old.Spec)) != string(marshal(spec)) {
			r.origin = ""
		}
		return r
	}
	base := d.technology.names[0]
	if d.service != nil {
		base = d.service.Name
	}
	r.Name = freeName(base, func(name string) bool {
		return p.hasRecipe(name) || slices.ContainsFunc(ns.Recipes, func(old radapp.Recipe) bool { return old.Name == name }) ||
			ns.awaitsRecipe(name)
	})
	for _, s := range omitted {
		p.note("Recipe %s omits the credentials or value in %s of %s; before you inject its data, "+
			"put its secret values into one Secret and name that in spec.valuesFrom", r.Name, s.place, d.user.Object)
	}
	return r
}

// awaitsRecipe reports whether a connection names a Recipe. Creating that Recipe would start a rollout.
func (ns Namespace) awaitsRecipe(name string) bool {
	for _, w := range ns.Workloads {
		for key, value := range w.Annotations {
			if strings.HasPrefix(key, radapp.AnnotationConnection) && strings.TrimPrefix(strings.TrimSpace(value), ns.Name+"/") == name {
				return true
			}
		}
	}
	return false
}

// origin identifies a dependency across runs. It contains no secret value.
func (d dependency) origin(namespace string) string {
	reference := func(s setting) string { return "secret/" + s.from.Name + "/" + s.key }
	values, _, _ := d.values()
	origin := shortHost(d.host, namespace)
	if d.setting.secret() {
		origin = reference(d.setting)
	} else if port := values["port"]; port != nil && port != d.technology.port {
		origin += fmt.Sprint(":", port)
	}
	if s := d.related["database"]; s.secret() {
		origin += "/" + reference(s)
	} else if database, ok := values["database"].(string); ok {
		origin += "/" + database
	}
	return origin
}

// representedBy reports whether an existing Recipe represents the dependency.
func (d dependency) representedBy(r radapp.Recipe, namespace string) bool {
	if cmp.Or(r.Spec.Environment, defaultEnvironment) != d.user.environment() {
		return false
	}
	if r.Annotations[annotationOrigin] == d.origin(namespace) {
		return true
	}
	var values struct {
		Host, Database string
		Port           json.Number
	}
	if r.Spec.Values != nil && json.Unmarshal(r.Spec.Values.Raw, &values) != nil ||
		values.Database != "" && d.databaseName() != "" && values.Database != d.databaseName() {
		return false
	}
	if from := r.Spec.ValuesFrom; from != nil && d.setting.from == (Object{kindSecret, from.SecretName}) {
		if len(from.Keys) == 0 && r.Spec.Type == d.technology.resourceType ||
			slices.ContainsFunc(slices.Sorted(maps.Keys(from.Keys)), func(name string) bool { return from.Keys[name] == d.setting.key }) {
			return true
		}
	}
	other := dependency{address: address{host: values.Host, port: parsePort(values.Port.String())}, technology: d.technology}
	return values.Host != "" && other.server(namespace) == d.server(namespace)
}

// values divides the connection data into public values, references to one Secret, and the settings that fit neither.
// This is the only function that copies values into a plan.
func (d dependency) values() (public map[string]any, from *radapp.ValuesSource, omitted []setting) {
	public = map[string]any{}
	refer := func(property string, s setting) {
		if from == nil {
			from = &radapp.ValuesSource{SecretName: s.from.Name, Keys: map[string]string{}}
		}
		if from.SecretName == s.from.Name {
			from.Keys[property] = s.key
		} else {
			omitted = append(omitted, s)
		}
	}
	switch {
	case d.setting.secret() && d.bare:
		refer("host", d.setting)
	case d.setting.secret():
		refer(d.technology.urlProperty, d.setting)
	default:
		public["host"] = d.host
		if !d.related["port"].secret() {
			public["port"] = cmp.Or(d.effectivePort(), d.technology.port)
		}
		if d.database != "" && d.databaseName() != "" {
			public["database"] = d.database
		}
		if d.credentials && !d.related["password"].secret() {
			omitted = append(omitted, d.setting)
		}
	}
	for _, property := range []string{"password", "username", "database", "port"} {
		switch s := d.related[property]; {
		case s.secret():
			refer(property, s)
		case s.value == "" || public[property] != nil:
		case property == "password" || !plainValue().MatchString(s.value):
			omitted = append(omitted, s)
		case property == "port":
			public[property] = cmp.Or(parsePort(s.value), d.technology.port)
		default:
			public[property] = s.value
		}
	}
	return public, from, omitted
}

// spec always has values or valuesFrom, so that nothing is provisioned.
func (d dependency) spec() (radapp.RecipeSpec, []setting) {
	public, from, omitted := d.values()
	spec := radapp.RecipeSpec{
		Type: d.technology.resourceType, ValuesFrom: from,
		Application: d.user.Annotations[radapp.AnnotationApplication], Environment: d.user.Annotations[radapp.AnnotationEnvironment],
	}
	if spec.Type == typeMySQL && (public["username"] == nil || from == nil || from.Keys["password"] == "") {
		spec.Type = typeSQL // The MySQL type requires a public user name and a password.
	}
	if len(public) > 0 {
		spec.Values = &runtime.RawExtension{Raw: marshal(public)}
	}
	return spec, omitted
}

// marshal encodes a value that consists of strings, numbers and valid JSON, which cannot fail.
func marshal(v any) []byte {
	raw, _ := json.Marshal(v)
	return raw
}
