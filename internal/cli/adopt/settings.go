package adopt

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

const (
	kindSecret    = "Secret"
	kindConfigMap = "ConfigMap"
	kindRecipe    = "Recipe"
	kindService   = "Service"
	// maxValue is the length in bytes above which a value is not taken for an address.
	maxValue = 4096
)

var (
	variableUse  = lazyregexp.New(`\$\([\w.-]+\)`)
	shellUse     = lazyregexp.New(`\$\([\w.-]+\)|\$\{\w+\}|\$\w+`)
	shellName    = lazyregexp.New(`(^|/)(ba)?sh$`)
	flagArgument = lazyregexp.New(`^(--?[a-zA-Z][\w.-]*)(?:=(.*))?$`)
)

// setting is a value that a container is configured with.
type setting struct {
	// name is that of a variable or a flag. It is empty for a whole command line or file.
	name, value string
	// place describes the setting to the user.
	place string
	// from and key locate a value in a Secret or a ConfigMap. unread is set if that object could not be read.
	from   Object
	key    string
	unread bool
	// embedded is set for a part of a longer text, and confined if only the name of a Service may be taken from it.
	embedded, confined bool
}

func (s setting) secret() bool { return s.from.Kind == kindSecret }

// dataReader returns the content of a Secret or a ConfigMap, and whether it is known.
type dataReader func(Object) (map[string]string, bool)

// References returns the Secrets and ConfigMaps whose content [Propose] needs for the workload.
func (w Workload) References() (objects []Object) {
	if w.skipReason() == "" {
		w.settings(func(o Object) (map[string]string, bool) {
			objects = append(objects, o)
			return nil, false
		})
	}
	return objects
}

// settings returns the settings of each container, followed by the files of the mounted ConfigMaps and Secrets.
func (w Workload) settings(read dataReader) (groups [][]setting) {
	pod := w.Template.Spec
	for _, c := range slices.Concat(pod.Containers, pod.InitContainers) {
		variables := w.variables(c, read)
		var all []setting
		for _, name := range slices.Sorted(maps.Keys(variables)) {
			all = append(all, variables[name])
		}
		groups = append(groups, append(all, arguments(c, variables)...))
	}
	for _, v := range pod.Volumes {
		mount := func(from Object, items []corev1.KeyToPath) {
			files, _ := read(from)
			for _, key := range slices.Sorted(maps.Keys(files)) {
				if len(items) == 0 || slices.ContainsFunc(items, func(i corev1.KeyToPath) bool { return i.Key == key }) {
					groups = append(groups, []setting{{value: files[key], place: "file " + key + " of " + from.String(), from: from, key: key}})
				}
			}
		}
		switch {
		case v.ConfigMap != nil:
			mount(Object{kindConfigMap, v.ConfigMap.Name}, v.ConfigMap.Items)
		case v.Secret != nil:
			mount(Object{kindSecret, v.Secret.SecretName}, v.Secret.Items)
		case v.Projected != nil:
			for _, part := range v.Projected.Sources {
				if part.ConfigMap != nil {
					mount(Object{kindConfigMap, part.ConfigMap.Name}, part.ConfigMap.Items)
				} else if part.Secret != nil {
					mount(Object{kindSecret, part.Secret.Name}, part.Secret.Items)
				}
			}
		}
	}
	return groups
}

// variables resolves a container's environment with the precedence of Kubernetes, without what Radial injected.
func (w Workload) variables(c corev1.Container, read dataReader) map[string]setting {
	all := map[string]setting{}
	add := func(name string, from Object, key string) {
		data, known := read(from)
		if value, ok := data[key]; ok || !known {
			all[name] = setting{name: name, value: value, place: "variable " + name + " from " + from.String(), from: from, key: key, unread: !known}
		}
	}
	for _, e := range c.EnvFrom {
		var from Object
		switch {
		case e.ConfigMapRef != nil:
			from = Object{kindConfigMap, e.ConfigMapRef.Name}
		case e.SecretRef != nil && !strings.HasSuffix(e.SecretRef.Name, ".connections.radapp.io"):
			from = Object{kindSecret, e.SecretRef.Name}
		default:
			continue
		}
		data, _ := read(from)
		for key := range data {
			add(e.Prefix+key, from, key)
		}
	}
	for _, e := range c.Env {
		switch from := e.ValueFrom; {
		case from == nil:
			all[e.Name] = setting{name: e.Name, value: expand(e.Value, variableUse(), all), place: "variable " + e.Name}
		case from.ConfigMapKeyRef != nil:
			add(e.Name, Object{kindConfigMap, from.ConfigMapKeyRef.Name}, from.ConfigMapKeyRef.Key)
		case from.SecretKeyRef != nil && !connection.IsSecretName(w.Name, from.SecretKeyRef.Name):
			add(e.Name, Object{kindSecret, from.SecretKeyRef.Name}, from.SecretKeyRef.Key)
		case from.FieldRef != nil && from.FieldRef.FieldPath == "metadata.namespace":
			all[e.Name] = setting{name: e.Name, value: w.Namespace, place: "variable " + e.Name}
		default:
			delete(all, e.Name)
		}
	}
	return all
}

// expand replaces the uses of public variables with their values, so that the result is no more secret than text. It
// also knows the variables with the host of each Service, which Kubernetes sets.
func expand(text string, uses *regexp.Regexp, variables map[string]setting) string {
	if len(text) > maxValue {
		return text
	}
	return uses.ReplaceAllStringFunc(text, func(use string) string {
		name := strings.Trim(use, "$(){}")
		s, ok := variables[name]
		if service, isHost := strings.CutSuffix(name, "_SERVICE_HOST"); isHost && !ok {
			return toName(service)
		}
		if !ok || s.unread || s.secret() || sensitiveName().MatchString(s.name) || len(s.value) > maxValue {
			return use
		}
		return s.value
	})
}

// arguments returns the flags of a container's command line, followed by the whole line.
func arguments(c corev1.Container, variables map[string]setting) (all []setting) {
	args := slices.Concat(c.Command, c.Args)
	// A flag's name is not shown, because it may contain a value, as in -pPASSWORD.
	place := "an argument of container " + c.Name
	for i, arg := range args {
		args[i] = expand(arg, shellUse(), variables)
	}
	if len(args) > 0 && isClient(args[0]) { // Its flags are read from the whole line.
		return []setting{{value: commandLine(args), place: place}}
	}
	for i := 0; i < len(args); i++ {
		m := flagArgument().FindStringSubmatch(args[i])
		if m == nil {
			continue
		}
		if m[0] == m[1] && i+1 < len(args) && !strings.HasPrefix(args[i+1], "-") && !strings.Contains(args[i+1], " ") {
			i++
			m[2] = args[i]
		}
		all = append(all, setting{name: m[1], value: m[2], place: place})
	}
	return append(all, setting{value: commandLine(args), place: place})
}

// commandLine joins arguments. Those of a database client are quoted if they would otherwise become several words.
func commandLine(args []string) string {
	args = slices.Clone(args)
	for i := slices.IndexFunc(args, isClient); i >= 0 && i < len(args) && !shellName().MatchString(args[i]); i++ {
		if fields := strings.Fields(args[i]); len(fields) > 1 {
			args[i] = "'" + strings.ReplaceAll(strings.Join(fields, " "), "'", " ") + "'"
		}
	}
	return strings.Join(args, " ")
}
