package run

import (
	"cmp"
	"context"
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

// findContainer returns the container with a name, or any container if name is empty, that has connection variables.
func findContainer(spec corev1.PodSpec, name string) *corev1.Container {
	for _, c := range slices.Concat(spec.Containers, spec.InitContainers) {
		if (name == "" || name == c.Name) && (slices.ContainsFunc(c.Env, isConnection) || slices.ContainsFunc(c.EnvFrom, isConnectedSecret)) {
			return &c
		}
	}
	return nil
}

// variables are the connection variables of a container, and those that refer to them.
type variables struct {
	values map[string]string
	// aliases are the variables that are nothing but a reference to one of values, with its name.
	aliases map[string]string
}

// lookup returns the value that a variable takes from an object, and false if it has none.
type lookup func(*corev1.EnvVarSource) (string, bool, error)

// readVariables evaluates variables as a kubelet does. It looks up only the values that the connection variables and their
// users need, so the workload's other secrets are not read.
func readVariables(env []corev1.EnvVar, from lookup) (variables, error) {
	v := variables{values: map[string]string{}, aliases: map[string]string{}}
	wanted := map[string]bool{}
	e := evaluation{env: env, from: from, known: map[int]*string{}}
	for i, variable := range env {
		uses := slices.DeleteFunc(reference().FindAllString(variable.Value, -1), func(ref string) bool { return !wanted[nameIn(ref)] })
		if !isConnection(variable) && len(uses) == 0 {
			continue
		}
		value := e.value(i)
		if e.err != nil {
			return v, e.err
		}
		if wanted[variable.Name] = value != nil; value != nil && len(uses) == 1 && uses[0] == variable.Value && !isConnection(variable) {
			v.aliases[variable.Name] = cmp.Or(v.aliases[nameIn(uses[0])], nameIn(uses[0]))
		} else if value != nil {
			v.values[variable.Name] = *value
		}
	}
	return v, nil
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

// expand returns the variables of a container, after one for each key of the Secrets that its connections provide as a whole.
func (r references) expand(c *corev1.Container) (env []corev1.EnvVar, _ error) {
	for _, source := range c.EnvFrom {
		if !isConnectedSecret(source) {
			continue
		}
		data, err := r.read("secrets", source.SecretRef.Name)
		if err != nil {
			return nil, err
		}
		for _, key := range slices.Sorted(maps.Keys(data)) {
			env = append(env, corev1.EnvVar{Name: source.Prefix + key, Value: strings.ReplaceAll(data[key], "$", "$$")})
		}
	}
	return append(env, c.Env...), nil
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
