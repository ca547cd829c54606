package adopt

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/lazyregexp"
)

const (
	kindSecret    = "Secret"
	kindConfigMap = "ConfigMap"
	kindRecipe    = "Recipe"
	// maxValue is the length in bytes above which a value is not taken for an address.
	maxValue = 4096
)

var (
	sensitiveName = lazyregexp.New(`(?i)(pass(word|wd|phrase)?|pwd?|secret|token|key|auth|credentials?)[_\d]*$`)
	variableUse   = lazyregexp.New(`\$\([\w.-]+\)`)
	flagArgument  = lazyregexp.New(`^(--?[a-zA-Z][\w.-]*)(?:=(.*))?$`)
	urlInText     = lazyregexp.New(`\b[a-z][a-z0-9+]*://\S+`)
)

// setting is a value that a container is configured with.
type setting struct {
	// name is that of a variable or a flag. It is empty for a URL inside a longer text.
	name, value string
	// place describes the setting to the user.
	place string
	// from and key locate a value in a Secret or a ConfigMap. unread is set if that object could not be read.
	from   Object
	key    string
	unread bool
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

// settings returns the settings of each container, followed by the URLs in the mounted ConfigMaps.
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
		if v.ConfigMap == nil {
			continue
		}
		files, _ := read(Object{kindConfigMap, v.ConfigMap.Name})
		for _, key := range slices.Sorted(maps.Keys(files)) {
			if items := v.ConfigMap.Items; len(items) == 0 || slices.ContainsFunc(items, func(i corev1.KeyToPath) bool { return i.Key == key }) {
				groups = append(groups, urlsIn(files[key], "file "+key+" of ConfigMap "+v.ConfigMap.Name))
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
			all[e.Name] = setting{name: e.Name, value: expand(e.Value, all), place: "variable " + e.Name}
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

// expand replaces $(NAME) with the values of public variables, so that the result is no more secret than text.
func expand(text string, variables map[string]setting) string {
	if len(text) > maxValue {
		return text
	}
	return variableUse().ReplaceAllStringFunc(text, func(use string) string {
		s, ok := variables[use[2:len(use)-1]]
		if !ok || s.unread || s.secret() || sensitiveName().MatchString(s.name) || len(s.value) > maxValue {
			return use
		}
		return s.value
	})
}

// arguments returns the flags of a container's command line, and the URLs in its other arguments.
func arguments(c corev1.Container, variables map[string]setting) (all []setting) {
	args := slices.Concat(c.Command, c.Args)
	for i := 0; i < len(args); i++ {
		// A flag's name is not shown, because it may contain a value, as in -pPASSWORD.
		place := "an argument of container " + c.Name
		m := flagArgument().FindStringSubmatch(args[i])
		if m == nil {
			all = append(all, urlsIn(expand(args[i], variables), place)...)
			continue
		}
		if m[0] == m[1] && i+1 < len(args) && !strings.HasPrefix(args[i+1], "-") && !strings.Contains(args[i+1], " ") {
			i++
			m[2] = args[i]
		}
		all = append(all, setting{name: m[1], value: expand(m[2], variables), place: place})
	}
	return all
}

// urlsIn returns the URLs in a script or a configuration file, except for those in comment lines.
func urlsIn(text, place string) (all []setting) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "#") || strings.HasPrefix(line, "//") {
			continue
		}
		for _, url := range urlInText().FindAllString(line, -1) {
			all = append(all, setting{value: strings.TrimRight(url, `"',;)]}`), place: place})
		}
	}
	return all
}
