package run

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/cli/pods"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

const connectionPrefix = "CONNECTION_"

// reference matches $(NAME), and $$, with which Kubernetes escapes a dollar sign.
var reference = lazyregexp.New(`\$\$|\$\([^)]*\)`)

func isConnection(e corev1.EnvVar) bool { return strings.HasPrefix(e.Name, connectionPrefix) }

// isConnectedSecret reports whether a source gives a container each key of a Secret as a connection variable.
func isConnectedSecret(s corev1.EnvFromSource) bool {
	return s.SecretRef != nil && strings.HasPrefix(s.Prefix, connectionPrefix)
}

// findContainer returns the container with a name, or any container if name is empty, that has connection variables or reads the Secret
// of a connected Recipe.
func findContainer(spec corev1.PodSpec, name string, secrets recipeSecrets) *corev1.Container {
	isVariable := func(e corev1.EnvVar) bool {
		inSecret, _ := secrets.feeds(e)
		return inSecret || isConnection(e)
	}
	isSource := func(s corev1.EnvFromSource) bool { return isConnectedSecret(s) || secrets.isSource(s) }
	for _, c := range slices.Concat(spec.Containers, spec.InitContainers) {
		if (name == "" || name == c.Name) && (slices.ContainsFunc(c.Env, isVariable) || slices.ContainsFunc(c.EnvFrom, isSource)) {
			return &c
		}
	}
	return nil
}

// origin says whether a program gets a variable, and why. A variable that refers to others has the greatest of their origins.
type origin int

const (
	unrelated origin = iota
	fromRecipe
	// withheld is a key in a Recipe's Secret that the Recipe does not write.
	withheld
	fromConnection
)

// variables are those that a container has from its connections and from the Secrets of its Recipes, and those that refer to them.
type variables struct {
	values map[string]string
	// aliases are the variables that are nothing but a reference to one of values, with its name.
	aliases map[string]string
	// fromRecipes has the names of the values and aliases that come from no connection variable.
	fromRecipes []string
	// foreign has the names that are left out because they need a key that no Recipe writes, and unsafe those that control a program.
	foreign, unsafe []string
}

// lookup returns the value that a variable takes from an object, and false if it has none.
type lookup func(*corev1.EnvVarSource) (string, bool, error)

// originOf returns the origin of a variable, given those of the variables before it. secret has the names of those with another
// Secret's value.
func originOf(variable corev1.EnvVar, secrets recipeSecrets, earlier map[string]origin, secret map[string]bool) (o origin) {
	inSecret, written := secrets.feeds(variable)
	switch {
	case isConnection(variable):
		return fromConnection
	case written:
		return fromRecipe
	case inSecret:
		return withheld
	}

	for _, name := range referencesIn(variable) {
		o = max(o, earlier[name])
	}
	if o == fromRecipe && slices.ContainsFunc(referencesIn(variable), func(name string) bool { return secret[name] }) {
		return withheld
	}
	return o
}

func referencesIn(variable corev1.EnvVar) (names []string) {
	for _, ref := range reference().FindAllString(variable.Value, -1) {
		names = append(names, nameIn(ref))
	}
	return names
}

// readVariables evaluates variables as a kubelet does, so the last of a name counts. It looks up only the values that the program's
// variables need, so the workload's other secrets are not read.
func readVariables(env []corev1.EnvVar, secrets recipeSecrets, from lookup) (variables, error) {
	v := variables{values: map[string]string{}, aliases: map[string]string{}}
	origins, secret := map[string]origin{}, map[string]bool{}
	e := evaluation{env: env, from: from, known: map[int]*string{}}
	for i, variable := range env {
		name, o := variable.Name, originOf(variable, secrets, origins, secret)
		var value *string
		if o == fromRecipe || o == fromConnection {
			value = e.value(i)
			if e.err != nil {
				return v, e.err
			}
			if value == nil { // An optional key is missing, so an earlier variable of that name stays.
				continue
			}
		}

		isSecret := variable.ValueFrom != nil && variable.ValueFrom.SecretKeyRef != nil
		secret[name] = o == unrelated && (isSecret || slices.ContainsFunc(referencesIn(variable), func(n string) bool { return secret[n] }))
		origins[name] = o
		v.set(variable, value)
	}

	for _, name := range slices.Sorted(maps.Keys(origins)) {
		switch o := origins[name]; {
		case o == unrelated:
		case controlsProgram(name):
			v.unsafe = append(v.unsafe, name)
			v.set(corev1.EnvVar{Name: name}, nil)
		case o == withheld:
			v.foreign = append(v.foreign, name)
		case o == fromRecipe:
			v.fromRecipes = append(v.fromRecipes, name)
		}
	}
	return v, nil
}

// set replaces a variable with its value, or removes it if that is nil. The aliases of the earlier value keep that.
func (v variables) set(variable corev1.EnvVar, value *string) {
	name := variable.Name
	for alias, target := range v.aliases {
		if target == name {
			v.values[alias] = v.values[name]
			delete(v.aliases, alias)
		}
	}
	delete(v.values, name)
	delete(v.aliases, name)

	target := nameIn(variable.Value)
	target = cmp.Or(v.aliases[target], target)
	_, isPassed := v.values[target]
	switch {
	case value == nil:
	case isPassed && strings.HasPrefix(variable.Value, "$(") && strings.HasSuffix(variable.Value, ")") && !isConnection(variable):
		v.aliases[name] = target
	default:
		v.values[name] = *value
	}
}

func nameIn(reference string) string {
	return strings.TrimSuffix(strings.TrimPrefix(reference, "$("), ")")
}

// evaluation holds the values of variables by their index. They are nil for those that are not set.
type evaluation struct {
	env   []corev1.EnvVar
	from  lookup
	known map[int]*string
	err   error
}

// maxValueBytes is the most that Linux passes in one variable. References could otherwise double a value many times.
const maxValueBytes = 128 << 10

func (e *evaluation) value(i int) *string {
	if value, ok := e.known[i]; ok || e.err != nil {
		return value
	}
	if source := e.env[i].ValueFrom; source != nil {
		value, ok, err := e.from(source)
		if e.known[i], e.err = nil, err; ok {
			e.known[i] = &value
		}
		return e.known[i]
	}
	size := 0
	e.known[i] = new(reference().ReplaceAllStringFunc(e.env[i].Value, func(ref string) string {
		if ref == "$$" {
			return "$"
		}
		for j := i - 1; j >= 0; j-- { // A reference sees only the variables before it.
			if e.env[j].Name != nameIn(ref) || e.value(j) == nil {
				continue
			}
			if size += len(*e.value(j)); size <= maxValueBytes {
				return *e.value(j)
			}
			e.err = core.Errorf(core.CodeTooLarge, "variable %s is larger than %d KiB", e.env[i].Name, maxValueBytes>>10)
		}
		return ref
	}))
	return e.known[i]
}

// references reads the Secrets and ConfigMaps of a namespace. It reads each once, so that the values of one connection are of one
// version.
type references struct {
	namespace string
	// read returns the data of an object, which is empty if that does not exist.
	read func(resource, name string) (map[string]string, error)
}

func newReferences(ctx context.Context, cluster *pods.Cluster, namespace string) references {
	api, cache := cluster.Typed.CoreV1(), map[[2]string]map[string]string{}
	fetch := func(resource, name string) (map[string]string, error) {
		if resource == "configmaps" {
			configMap, err := api.ConfigMaps(namespace).Get(ctx, name, metav1.GetOptions{})
			return configMap.Data, err
		}
		secret, err := api.Secrets(namespace).Get(ctx, name, metav1.GetOptions{})
		data := map[string]string{}
		for key, value := range secret.Data {
			data[key] = string(value)
		}
		return data, err
	}
	return references{namespace, func(resource, name string) (data map[string]string, err error) {
		data, cached := cache[[2]string{resource, name}]
		if !cached {
			if data, err = fetch(resource, name); err != nil && !apierrors.IsNotFound(err) {
				return nil, pods.Explain(err, "get", resource, namespace)
			}
			cache[[2]string{resource, name}] = data
		}
		return data, nil
	}}
}

// expand returns the variables of a container, after one for each key of the Secrets that its connections and its Recipes provide as a
// whole. The keys of any other source matter only if they replace one of those. It passes warn the error of a Recipe's Secret.
func (r references) expand(c *corev1.Container, secrets recipeSecrets, warn func(secret string, err error)) (env []corev1.EnvVar, _ error) {
	followsRecipe := false
	for _, source := range c.EnvFrom {
		followsRecipe = followsRecipe || secrets.isSource(source)
		if !isConnectedSecret(source) && !followsRecipe {
			continue
		}

		keys, err := r.variablesIn(source)
		if err != nil {
			if isConnectedSecret(source) {
				return nil, err
			}
			if secrets.isSource(source) {
				warn(source.SecretRef.Name, err)
			}
		} else if len(keys) == 0 && secrets.isSource(source) {
			warn(source.SecretRef.Name, errors.New("it is not written yet"))
		}
		env = append(env, keys...)
	}
	return append(env, c.Env...), nil
}

// variablesIn returns a variable that refers to each key of a Secret or a ConfigMap.
func (r references) variablesIn(source corev1.EnvFromSource) (env []corev1.EnvVar, err error) {
	var data map[string]string
	if source.SecretRef != nil {
		data, err = r.read("secrets", source.SecretRef.Name)
	} else if source.ConfigMapRef != nil {
		data, err = r.read("configmaps", source.ConfigMapRef.Name)
	}

	for _, key := range slices.Sorted(maps.Keys(data)) {
		from := &corev1.EnvVarSource{}
		if source.SecretRef != nil {
			from.SecretKeyRef = &corev1.SecretKeySelector{LocalObjectReference: source.SecretRef.LocalObjectReference, Key: key}
		} else {
			from.ConfigMapKeyRef = &corev1.ConfigMapKeySelector{LocalObjectReference: source.ConfigMapRef.LocalObjectReference, Key: key}
		}
		env = append(env, corev1.EnvVar{Name: source.Prefix + key, ValueFrom: from})
	}
	return env, err
}

// withoutUnreadable returns the Secrets with no keys for those that the user cannot read, and passes warn their errors. A role that
// was enough for the connection variables stays enough for them.
func (r references) withoutUnreadable(secrets recipeSecrets, c *corev1.Container, warn func(secret string, err error)) recipeSecrets {
	readable := maps.Clone(secrets)
	for _, variable := range c.Env {
		if _, written := readable.feeds(variable); !written {
			continue
		}
		name := variable.ValueFrom.SecretKeyRef.Name
		data, err := r.read("secrets", name)
		if err != nil {
			warn(name, err)
		}
		readable[name] = slices.DeleteFunc(slices.Clone(readable[name]), func(key string) bool {
			_, exists := data[key]
			return !exists
		})
	}
	return readable
}

// lookup is the [lookup] in the namespace.
func (r references) lookup(source *corev1.EnvVarSource) (string, bool, error) {
	if ref := source.SecretKeyRef; ref != nil {
		return r.get("secrets", ref.Name, ref.Key, ref.Optional)
	}
	if ref := source.ConfigMapKeyRef; ref != nil {
		return r.get("configmaps", ref.Name, ref.Key, ref.Optional)
	}
	return "", false, nil // The fields of a pod mean nothing outside it.
}

func (r references) get(resource, name, key string, optional *bool) (string, bool, error) {
	data, err := r.read(resource, name)
	if value, ok := data[key]; ok || err != nil || optional != nil && *optional {
		return value, ok, err
	}
	return "", false, core.Errorf(core.CodeNotFound, "%s/%s in namespace %s does not exist or has no key %s (see radial why)",
		resource, name, r.namespace, key)
}
