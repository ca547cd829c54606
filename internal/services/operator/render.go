package operator

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// annotationRestarts holds the service's restart count. Increasing the count replaces the instances.
//
//radial:annotation on pod templates of services; by the operator
const annotationRestarts = v1alpha1.Group + "/restarts"

const (
	containerName = "service"
	defaultPort   = 8080
)

// renderInput is the complete input for rendering a service. Without storage, secrets and bindings, the objects
// are the same as in an installation without a cloud.
type renderInput struct {
	Service *v1alpha1.AnkkaService
	// Storage is nil unless the service has a provider's bucket that is ready.
	Storage *storageAccess
	// ClusterStorage is true if the service's Recipe provides the bucket.
	ClusterStorage bool
	// Secrets lists the synced project secrets. References to them are rewritten to the synced Secret.
	Secrets []string
	// CurrentReplicas is the replica count that the autoscaler has set, or 0.
	CurrentReplicas int32
	// FirstBinding is the digest of the identity binding that the Deployment
	// started with. Binding is the current digest if it differs.
	FirstBinding, Binding string
}

// renderedObjects are the desired objects of a service, except its ServiceAccount.
type renderedObjects struct {
	Deployment *unstructured.Unstructured
	// Service and Autoscaler are nil unless the spec requires them.
	Service, Autoscaler *unstructured.Unstructured
}

func (r renderInput) owner() ownerRef {
	return ownerOf(v1alpha1.AnkkaServiceKind, r.Service.ObjectMeta)
}

func (r renderInput) object(apiVersion, kind string, content map[string]any) *unstructured.Unstructured {
	return newObject(apiVersion, kind, r.Service.Namespace, r.Service.Name, subjectLabels(subjectOf(&r.Service.Spec)), r.owner(), content)
}

// serviceAccount renders the ServiceAccount with the provider's identity annotations, which are copied
// verbatim.
func (r renderInput) serviceAccount(annotations map[string]string) *unstructured.Unstructured {
	u := r.object("v1", "ServiceAccount", map[string]any{"automountServiceAccountToken": false})
	if len(annotations) > 0 {
		u.Object["metadata"].(map[string]any)["annotations"] = toAnyMap(annotations)
	}
	return u
}

// render builds the Deployment, Service and autoscaler.
func render(r renderInput) renderedObjects {
	spec := &r.Service.Spec
	bounds, scaled := autoscaling(spec)
	replicas := bounds.min
	switch {
	case spec.Paused:
		replicas = 0
	case scaled:
		// Preserve the autoscaler's count. Omitting the field would reset it to its default once and stop
		// instances that are needed.
		replicas = min(max(r.CurrentReplicas, bounds.min), bounds.max)
	}
	selector := toAnyMap(map[string]string{v1alpha1.LabelProject: spec.ProjectID, v1alpha1.LabelService: spec.ServiceName})
	o := renderedObjects{Deployment: r.object(appsv1.SchemeGroupVersion.String(), "Deployment", map[string]any{"spec": map[string]any{
		"replicas":             int64(replicas),
		"revisionHistoryLimit": int64(5),
		"selector":             map[string]any{"matchLabels": selector},
		"strategy": map[string]any{
			"type": "RollingUpdate", "rollingUpdate": map[string]any{"maxSurge": int64(1), "maxUnavailable": int64(0)},
		},
		"template": map[string]any{"metadata": r.podMetadata(), "spec": r.podSpec()},
	}})}
	if r.FirstBinding != "" {
		o.Deployment.SetAnnotations(map[string]string{annotationFirstBinding: r.FirstBinding})
	}
	if spec.HTTP {
		o.Service = r.object("v1", "Service", map[string]any{"spec": map[string]any{
			"selector": selector,
			"ports":    []any{map[string]any{"name": "http", "port": int64(80), "targetPort": "http", "protocol": "TCP"}},
		}})
	}
	if needsAutoscaler(spec) {
		o.Autoscaler = r.object(autoscalingv2.SchemeGroupVersion.String(), "HorizontalPodAutoscaler", map[string]any{"spec": map[string]any{
			"scaleTargetRef": map[string]any{"apiVersion": "apps/v1", "kind": "Deployment", "name": r.Service.Name},
			"minReplicas":    int64(bounds.min), "maxReplicas": int64(bounds.max),
			"metrics": []any{map[string]any{"type": "Resource", "resource": map[string]any{
				"name": "cpu", "target": map[string]any{"type": "Utilization", "averageUtilization": int64(80)}}}},
		}})
	}
	return o
}

// needsAutoscaler reports whether a service has an autoscaler. A paused service has none, because it would scale it up.
func needsAutoscaler(spec *v1alpha1.AnkkaServiceSpec) bool {
	_, scaled := autoscaling(spec)
	return scaled && !spec.Paused
}

type replicaRange struct{ min, max int32 }

// autoscaling returns the replica range and whether an autoscaler is needed. Autoscaling requires a CPU
// request; without one, the service runs the minimum number of instances.
func autoscaling(spec *v1alpha1.AnkkaServiceSpec) (b replicaRange, scaled bool) {
	b = replicaRange{1, 1}
	if spec.Resources == nil || spec.Resources.Autoscaling == nil {
		return b, false
	}
	a := spec.Resources.Autoscaling
	if a.MinInstances != nil {
		b.min = *a.MinInstances
	}
	b.max = b.min
	if a.MaxInstances != nil {
		b.max = max(b.min, *a.MaxInstances)
	}
	return b, b.max > b.min && spec.Resources.CPU != ""
}

// podMetadata returns the user's labels and annotations, overridden by the operator's. It omits the generations
// of the spec and the requests, so that a new generation alone causes no rollout.
func (r renderInput) podMetadata() map[string]any {
	spec := &r.Service.Spec
	l, a := withoutPlatformKeys(spec.Labels), withoutPlatformKeys(spec.Annotations)
	maps.Copy(l, subjectLabels(subjectOf(spec)))
	if spec.Restarts > 0 {
		a[annotationRestarts] = strconv.FormatInt(spec.Restarts, 10)
	}
	if r.Binding != "" {
		a[annotationBinding] = r.Binding
	}
	if r.Storage != nil {
		a[v1alpha1.AnnotationCredentialGeneration] = strconv.FormatInt(r.Storage.CredentialGeneration, 10)
	}
	m := map[string]any{"labels": toAnyMap(l)}
	if len(a) > 0 {
		m["annotations"] = toAnyMap(a)
	}
	return m
}

// withoutPlatformKeys returns a copy of m without the keys that the platform reserves.
func withoutPlatformKeys(m map[string]string) map[string]string {
	out := map[string]string{}
	for k, v := range m {
		if !strings.HasPrefix(k, v1alpha1.Group+"/") {
			out[k] = v
		}
	}
	return out
}

func (r renderInput) podSpec() map[string]any {
	spec := &r.Service.Spec
	c := map[string]any{
		"name": containerName, "image": spec.Image,
		"securityContext": map[string]any{"allowPrivilegeEscalation": false},
	}
	if env := r.env(); len(env) > 0 {
		c["env"] = env
	}
	if spec.HTTP {
		port := int64(defaultPort)
		if spec.Port != nil {
			port = int64(*spec.Port)
		}
		c["ports"] = []any{map[string]any{"name": "http", "containerPort": port, "protocol": "TCP"}}
		c["readinessProbe"] = map[string]any{"tcpSocket": map[string]any{"port": "http"}, "periodSeconds": int64(5)}
	}
	if requests := resourceRequests(spec.Resources); len(requests) > 0 {
		c["resources"] = map[string]any{"requests": requests}
	}
	return map[string]any{
		"serviceAccountName": r.Service.Name, "automountServiceAccountToken": false, "enableServiceLinks": false,
		"securityContext": map[string]any{"seccompProfile": map[string]any{"type": string(corev1.SeccompProfileTypeRuntimeDefault)}},
		"containers":      []any{c},
	}
}

func resourceRequests(res *v1alpha1.ServiceResources) map[string]any {
	m := map[string]any{}
	if res != nil && res.CPU != "" {
		m["cpu"] = res.CPU
	}
	if res != nil && res.Memory != "" {
		m["memory"] = res.Memory
	}
	return m
}

// env returns the user's variables in order, followed by the platform's. Credentials are referenced by key, so
// that other entries of their Secret do not become variables.
func (r renderInput) env() []any {
	var env []any
	reference := func(name, secret, key string) {
		env = append(env, map[string]any{"name": name, "valueFrom": map[string]any{"secretKeyRef": map[string]any{"name": secret, "key": key}}})
	}
	for _, e := range r.Service.Spec.Env {
		if e.SecretName == "" {
			env = append(env, map[string]any{"name": e.Name, "value": e.Value})
			continue
		}
		secret := e.SecretName
		if slices.Contains(r.Secrets, secret) {
			secret = v1alpha1.SyncedSecretName(secret)
		}
		reference(e.Name, secret, e.SecretKey)
	}
	if s := r.Storage; s != nil {
		for _, v := range [][2]string{
			{v1alpha1.VariableEndpoint, s.Endpoint}, {v1alpha1.VariableRegion, s.Region}, {v1alpha1.VariableBucket, s.Bucket},
		} {
			env = append(env, map[string]any{"name": v[0], "value": escapeExpansion(v[1])})
		}
		reference(v1alpha1.EntryAccessKey, s.SecretName, v1alpha1.EntryAccessKey)
		reference(v1alpha1.EntrySecretKey, s.SecretName, v1alpha1.EntrySecretKey)
	}
	if r.ClusterStorage {
		for _, pair := range storageKeys {
			reference(pair[0], r.Service.Name+clusterStorageSecretEnding, pair[1])
		}
	}
	return env
}

// escapeExpansion escapes a provider output for use as a variable value. Otherwise Kubernetes would expand
// $(NAME) in it, which could send a password to an endpoint that the provider chose.
func escapeExpansion(result string) string { return strings.ReplaceAll(result, "$", "$$") }
