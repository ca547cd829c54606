package validation

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

// Kubernetes gives pods a variable NAME_PORT=tcp://ADDRESS:PORT for each Service of their namespace.

// customaryPrefixes start the names of variables from which many applications read the number of a port.
var customaryPrefixes = []string{
	"DB", "DATABASE", "SQL", "PG", "POSTGRES", "POSTGRESQL", "MYSQL", "MARIADB", "MONGO", "MONGODB", "NEO4J",
	"CACHE", "REDIS", "VALKEY", "AMQP", "BROKER", "RABBIT", "RABBITMQ", "MINIO", "S3",
}

// checkServiceName finds a name of a Recipe's Service that gives its clients a variable which they are likely to take for a number.
func (c *checker) checkServiceName(recipe Object) {
	service := core.StringAt(recipe.Object, "spec", "parameters", "serviceName")
	if service == "" {
		return
	}

	prefix := strings.ToUpper(strings.ReplaceAll(service, "-", "_"))
	variable, customary := prefix+"_PORT", slices.Contains(customaryPrefixes, prefix)
	clients := c.clientsOf(recipe)
	isMisled := func(o Object) bool {
		pod := workload.Of(&o.Unstructured).Template().Spec
		containers := slices.Concat(pod.InitContainers, pod.Containers)
		sets := slices.ContainsFunc(containers, func(in corev1.Container) bool { return c.setsVariable(o, in, variable) })
		reads := customary || slices.ContainsFunc(containers, func(in corev1.Container) bool { return mentions(in, variable) })
		return reads && !sets && ptr.Deref(pod.EnableServiceLinks, true)
	}

	if slices.ContainsFunc(clients, isMisled) || (customary && len(clients) == 0) {
		c.warn(recipe, "spec.parameters.serviceName", fmt.Sprintf("gives pods the variable %s=tcp://…, which is no port number: "+
			"choose another name, set that variable in the pods, or give them enableServiceLinks: false", variable))
	}
}

// clientsOf returns the workloads in the namespace of a Recipe that use it. If none is known to, it returns all of them.
func (c *checker) clientsOf(recipe Object) []Object {
	var all, clients []Object
	for _, o := range c.objects {
		w := workload.Of(&o.Unstructured)
		if w == nil || !mayBeSame(c.namespaceOf(o), c.namespaceOf(recipe)) {
			continue
		}

		all = append(all, o)
		if slices.ContainsFunc(c.recipesOf(o, w), func(used Object) bool { return used.GetName() == recipe.GetName() }) {
			clients = append(clients, o)
		}
	}

	if len(clients) == 0 {
		return all
	}
	return clients
}

// setsVariable reports whether the input gives a container of a workload a variable, which takes precedence over that of a Service.
func (c *checker) setsVariable(o Object, container corev1.Container, variable string) bool {
	if slices.ContainsFunc(container.Env, func(v corev1.EnvVar) bool { return v.Name == variable }) {
		return true
	}

	for _, from := range container.EnvFrom {
		var sources []Object
		if from.SecretRef != nil {
			sources = c.writersOf(from.SecretRef.Name, o)
		} else if from.ConfigMapRef != nil {
			sources = slices.DeleteFunc(slices.Clone(c.objects), func(other Object) bool {
				return other.GetKind() != "ConfigMap" || other.GetName() != from.ConfigMapRef.Name
			})
		}

		for _, source := range sources {
			keys, _ := keysOf(source)
			if slices.ContainsFunc(keys, func(key string) bool { return from.Prefix+key == variable }) {
				return true
			}
		}
	}
	return false
}

// mentions reports whether a container refers to a variable in its command or in the value of another variable.
func mentions(container corev1.Container, variable string) bool {
	texts := slices.Concat(container.Command, container.Args)
	for _, v := range container.Env {
		texts = append(texts, v.Value)
	}

	text := strings.Join(texts, " ")
	return slices.ContainsFunc([]string{"$", "$(", "${"}, func(start string) bool { return strings.Contains(text, start+variable) })
}
