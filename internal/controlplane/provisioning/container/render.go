package container

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// renderInput holds the data needed to render a container.
type renderInput struct {
	ID core.ID
	// Properties are in plaintext.
	Properties  map[string]any
	Application *core.Resource
	Environment core.Resource
	// Namespace is the namespace of the rendered objects.
	Namespace string
	// ConnectionData is keyed by connection name. A connection without an entry provides no data.
	ConnectionData map[string]map[string]any
	// Stores holds the referenced secret stores, including their values, keyed by [core.ID.Key].
	Stores map[string]core.Resource
	// HashKey is the key for hashing the connection data.
	HashKey []byte
	// Identity is the identity that has the roles of the container's connections, or nil.
	Identity *arm.WorkloadIdentity
	// Paused renders a Deployment that starts no pods, and for which nothing waits.
	Paused bool
	// ValidateOnly means that connection data and secret stores are not available yet, so only the container's
	// own properties are checked.
	ValidateOnly bool
}

// renderedObject is a Kubernetes object to apply.
type renderedObject struct {
	// Symbol identifies the object within the rendering and is its local ID in the inventory.
	Symbol string
	// Type is the object's type in the Kubernetes extension, such as apps/Deployment@v1.
	Type string
	// Body is the object without apiVersion and kind.
	Body map[string]any
	// DependsOn lists the symbols of the objects that must be applied first.
	DependsOn []string
}

// rendering is the result of rendering a container.
type rendering struct {
	Objects []renderedObject
	// References lists the IDs in properties.resources, which are managed elsewhere.
	References []string
	// Warnings are reported to the user.
	Warnings []string
}

// Symbols of objects.
const (
	symbolDeployment = "Deployment"
	symbolService    = "Service"
	symbolAccount    = "ServiceAccount"
	symbolSecret     = "Secret"
)

// objectName matches the names that are valid for both a Deployment and a Service.
var objectName = lazyregexp.New(`^[a-z]([-a-z0-9]{0,61}[a-z0-9])?$`)

// builder holds the state of one call to render.
type builder struct {
	in    renderInput
	props properties
	name  string
	base  baseObjects
	meta  commonMetadata

	out rendering
	// data is the content of the connection Secret. dependsOn lists the Deployment's dependencies.
	data      map[string]string
	dependsOn []string
}

// render returns the Kubernetes objects of a container, or an error that names the property that cannot be
// rendered.
func render(in renderInput) (rendering, error) {
	b := &builder{in: in, name: strings.ToLower(in.ID.Name()), data: map[string]string{}}
	if err := decode(in.Properties, &b.props); err != nil {
		return rendering{}, err
	}
	for _, step := range []func() error{b.validate, b.readBase, b.readMetadata} {
		if err := step(); err != nil {
			return rendering{}, err
		}
	}
	d, err := b.buildDeployment()
	if err != nil {
		return rendering{}, err
	}
	for _, step := range []func() error{b.addServiceAccount, b.addService, b.addConfigObjects, b.addSecret} {
		if err := step(); err != nil {
			return rendering{}, err
		}
	}
	if err := b.add(symbolDeployment, "apps/Deployment@v1", d, b.dependsOn...); err != nil {
		return rendering{}, err
	}
	for _, r := range b.props.Resources {
		b.out.References = append(b.out.References, r.ID)
	}
	return b.out, nil
}

// validate rejects invalid or unsupported properties that no later step checks.
func (b *builder) validate() error {
	switch {
	case !objectName().MatchString(b.name):
		return core.Errorf(core.CodeInvalidContent, "the name of container %s is not valid for a Deployment and a Service: "+
			"it must start with a letter and consist of at most 63 letters, digits and hyphens. Choose another name", b.in.ID).WithTarget("name")
	case b.props.Container == nil:
		return invalidProperty("container", "is missing: specify an image, or set properties.resourceProvisioning to %q and list "+
			"the workload in properties.resources", modeManual)
	case b.props.RestartPolicy != "" && b.props.RestartPolicy != string(corev1.RestartPolicyAlways):
		return invalidProperty("restartPolicy",
			"a Deployment supports only the restart policy Always: remove it, or run a Job with your own tools")
	case len(b.props.Runtimes.ACI) > 0:
		return invalidProperty("runtimes.aci", "containers run on Kubernetes only: remove it")
	case len(b.props.Recipe) > 0:
		return invalidProperty("recipe", "this container type does not use recipes: remove it, or use Radius.Compute/containers, which does")
	}
	return b.validateIdentity()
}

func (b *builder) validateIdentity() error {
	i := b.props.Identity
	if i == nil {
		return nil
	}
	for name, isSet := range map[string]bool{
		"oidcIssuer": i.OIDCIssuer != "" && i.Kind != identity.KindAzure,
		"resource":   i.Resource != "", "managedIdentity": len(i.ManagedIdentity) > 0,
	} {
		if isSet {
			return invalidProperty("identity."+name, "is determined by the environment or by the installation's cloud provider: remove it")
		}
	}
	if i.Kind != identityNone && i.Kind != identitySystemAssigned && i.Kind != identity.KindAzure {
		return invalidProperty("identity.kind", "unsupported value %q: use %q for a dedicated identity created by the installation's "+
			"cloud provider, %q for one in Azure, or %q for none", i.Kind, identitySystemAssigned, identity.KindAzure, identityNone)
	}
	return nil
}

// wantsIdentity reports whether the container gets an identity, from its grants or from the operator.
func (b *builder) wantsIdentity() bool {
	return b.in.Identity != nil || b.props.Identity != nil && b.props.Identity.Kind != identityNone
}

// bindPods adds what gives the pods their identity.
func (b *builder) bindPods(d *appsv1.Deployment) {
	switch id, t := b.in.Identity, &d.Spec.Template; {
	case id != nil:
		metav1.SetMetaDataAnnotation(&t.ObjectMeta, identity.AnnotationBound, id.ID)
		if id.Kind == arm.GrantAzure {
			t.Labels[identity.AzureLabel] = "true"
		}
	case b.props.Identity != nil && b.props.Identity.Kind == identitySystemAssigned:
		if d.Annotations == nil {
			d.Annotations = map[string]string{}
		}
		identity.Request(d.Annotations)
	}
	if b.in.Paused {
		d.Spec.Paused = true
		metav1.SetMetaDataAnnotation(&d.ObjectMeta, radapp.AnnotationReadyTimeout, "0")
	}
}

// buildDeployment returns the Deployment and collects the data for the connection Secret.
func (b *builder) buildDeployment() (*appsv1.Deployment, error) {
	d := b.base.deployment
	b.meta.apply(&d.ObjectMeta, b.name)
	for _, x := range b.props.Extensions {
		if x.Kind == extensionScaling {
			d.Spec.Replicas = x.Replicas
		}
	}
	// A selector is immutable, so it uses a label that never changes.
	if d.Spec.Selector == nil {
		d.Spec.Selector = &metav1.LabelSelector{}
	}
	d.Spec.Selector.MatchLabels = merge(d.Spec.Selector.MatchLabels, map[string]string{labelResource: b.name})
	t := &d.Spec.Template
	baseLabels := t.Labels
	b.meta.apply(&t.ObjectMeta, "")
	t.Labels = merge(t.Labels, d.Spec.Selector.MatchLabels, map[string]string{labelApplication: b.meta.application})
	for k, v := range d.Spec.Selector.MatchLabels {
		if value, ok := baseLabels[k]; ok && value != v {
			return nil, invalidProperty("runtimes.kubernetes.base", "the pod label %s conflicts with the Deployment's selector: remove it", k)
		}
	}
	b.annotateForDapr(t)
	if err := b.buildPodSpec(&t.Spec); err != nil {
		return nil, err
	}
	b.bindPods(d)
	if len(b.data) > 0 {
		metav1.SetMetaDataAnnotation(&t.ObjectMeta, connection.HashAnnotation, b.hash())
	}
	if err := b.patchPod(&t.Spec); err != nil {
		return nil, err
	}
	return d, nil
}

func (b *builder) hash() string {
	return connection.Hash(b.in.HashKey, b.in.Namespace+"/"+b.name, b.data)
}

func (b *builder) secretName() string { return connection.SecretName(b.name, b.hash()) }

// annotateForDapr adds the annotations that make Dapr's admission webhook inject its sidecar.
func (b *builder) annotateForDapr(t *corev1.PodTemplateSpec) {
	for _, x := range b.props.Extensions {
		if x.Kind != extensionDapr {
			continue
		}
		a := map[string]string{"dapr.io/enabled": "true", "dapr.io/app-id": x.AppID}
		if x.AppPort != 0 {
			a["dapr.io/app-port"] = fmt.Sprint(x.AppPort)
		}
		if x.Config != "" {
			a["dapr.io/config"] = x.Config
		}
		if x.Protocol != "" {
			a["dapr.io/app-protocol"] = x.Protocol
		}
		t.Annotations = merge(t.Annotations, a)
	}
}

// addServiceAccount adds a dedicated ServiceAccount if the container requests an identity or its base defines
// one.
func (b *builder) addServiceAccount() error {
	sa := b.base.account
	if sa == nil {
		if !b.wantsIdentity() {
			return nil
		}
		sa = &corev1.ServiceAccount{}
	}
	b.meta.apply(&sa.ObjectMeta, b.name)
	if id := b.in.Identity; id != nil {
		if key := identity.BindingIn(sa.Annotations, id.Kind); key != "" {
			return invalidProperty(pathBase, "the ServiceAccount already has the annotation %s, and the connections need another identity: "+
				"remove the annotation, or decline their roles with iam.kind %q", key, identity.None)
		}
		sa.Annotations = merge(sa.Annotations, id.Annotations)
	}
	b.dependsOn = append(b.dependsOn, symbolAccount)
	return b.add(symbolAccount, "core/ServiceAccount@v1", sa)
}

// addService adds a Service if the container has ports or its base defines one.
func (b *builder) addService() error {
	s := b.base.service
	if s == nil {
		if len(b.props.Container.Ports) == 0 {
			return nil
		}
		s = &corev1.Service{}
	}
	b.meta.apply(&s.ObjectMeta, b.name)
	s.Spec.Selector = merge(s.Spec.Selector, map[string]string{labelResource: b.name})
	if err := addServicePorts(&s.Spec, b.props.Container.Ports); err != nil {
		return err
	}
	return b.add(symbolService, "core/Service@v1", s)
}

// addConfigObjects adds the ConfigMaps and Secrets of the base.
func (b *builder) addConfigObjects() error {
	for _, o := range b.base.configs {
		o.metadata.SetNamespace(b.in.Namespace)
		symbol := o.kind + "-" + o.metadata.GetName()
		b.dependsOn = append(b.dependsOn, symbol)
		if err := b.add(symbol, "core/"+o.kind+"@v1", o.object); err != nil {
			return err
		}
	}
	return nil
}

// addSecret adds the Secret with the connection data. It is immutable and named after the hash of its content.
func (b *builder) addSecret() error {
	if len(b.data) == 0 {
		return nil
	}
	immutable := true
	s := &corev1.Secret{Type: corev1.SecretTypeOpaque, Immutable: &immutable, Data: map[string][]byte{}}
	s.Name, s.Labels = b.secretName(), map[string]string{labelManagedBy: managedBy}
	for k, v := range b.data {
		s.Data[k] = []byte(v)
	}
	b.dependsOn = append(b.dependsOn, symbolSecret)
	return b.add(symbolSecret, "core/Secret@v1", s)
}

// add appends an object to the rendering.
func (b *builder) add(symbol, kind string, o any, dependsOn ...string) error {
	body, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		return core.Errorf(core.CodeInternal, "cannot encode the %s of container %s: %w", symbol, b.in.ID, err)
	}
	delete(body, "apiVersion")
	delete(body, "kind")
	delete(body, "status")
	meta, _ := body["metadata"].(map[string]any)
	meta["namespace"] = b.in.Namespace
	b.out.Objects = append(b.out.Objects, renderedObject{
		Symbol: symbol, Type: kind, Body: dropNulls(body).(map[string]any), DependsOn: slices.Clone(dependsOn),
	})
	return nil
}

// dropNulls removes null fields, because applying them would claim ownership of fields that were never set.
func dropNulls(v any) any {
	switch v := v.(type) {
	case map[string]any:
		for k, e := range v {
			if e == nil {
				delete(v, k)
				continue
			}
			v[k] = dropNulls(e)
		}
	case []any:
		for i, e := range v {
			v[i] = dropNulls(e)
		}
	}
	return v
}

// connectionVariables adds the variables of all connections to the Secret data and returns the names of those
// to inject into the container. expanded has the texts of the container that may refer to variables.
func (b *builder) connectionVariables(userDefined map[string]bool, expanded []string) []string {
	data := map[string]map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(b.props.Connections)) {
		c := b.props.Connections[name]
		if c.DisableDefaultEnvVars || azureid.IsARMID(c.Source) {
			continue
		}
		if !strings.HasPrefix(c.Source, "/") {
			data[name] = urlValues(c.Source)
			continue
		}
		values, available := b.in.ConnectionData[name]
		if !available && !b.in.ValidateOnly {
			b.out.Warnings = append(b.out.Warnings,
				fmt.Sprintf("connection %s refers to %s, which is in another application and environment, so it provides no data", name, c.Source))
		}
		data[name] = values
	}
	variables, collisions := connection.Merge(connection.WithDerived(data, func(variable string) bool {
		return !userDefined[variable] && connection.Refers(variable, expanded...)
	}))
	for _, c := range collisions {
		b.out.Warnings = append(b.out.Warnings, c.String())
	}
	maps.Copy(b.data, variables)
	names, skipped := connection.Usable(variables)
	b.out.Warnings = append(b.out.Warnings, skipped...)
	injected, overridden := connection.Partition(names, func(name string) bool { return userDefined[name] })
	for _, name := range overridden {
		b.out.Warnings = append(b.out.Warnings, fmt.Sprintf("%s is set by container.env, which overrides the connection's value", name))
	}
	return injected
}

// urlValues returns the connection data for a URL. Credentials in the URL are omitted.
func urlValues(source string) map[string]any {
	u, err := url.Parse(source)
	if err != nil {
		return nil
	}
	values := map[string]any{"scheme": u.Scheme, "hostname": u.Hostname()}
	if u.Port() != "" {
		values["port"] = u.Port()
	}
	return values
}

// storeValue looks up a key in a secret store. It returns either the value or, if the store refers to a
// Kubernetes Secret, that Secret's name.
func (b *builder) storeValue(target, source, key string) (string, string, error) {
	id, err := core.ParseID(source)
	if err != nil || !strings.EqualFold(id.Type(), typeSecretStore) {
		return "", "", invalidProperty(target+".source",
			"must be the name of a Secret in the container's namespace, or the ID of a resource of type %s", typeSecretStore)
	}
	if b.in.ValidateOnly {
		return "", "", nil
	}
	r, ok := b.in.Stores[id.Key()]
	if !ok {
		return "", "", invalidProperty(target+".source", "%s was not found", id)
	}
	var stored struct {
		Resource string `json:"resource"`
		Data     map[string]struct {
			Value    *string `json:"value"`
			Encoding string  `json:"encoding"`
		} `json:"data"`
	}
	if err := json.Unmarshal(r.Properties, &stored); err != nil {
		return "", "", core.Errorf(core.CodeInternal, "cannot read the properties of %s", id)
	}
	entry, ok := stored.Data[key]
	if !ok {
		return "", "", invalidProperty(target+".key", "%s has no key %q", id, key)
	}
	if entry.Value != nil {
		v, err := decodeValue(*entry.Value, entry.Encoding)
		if err != nil {
			return "", "", invalidProperty(target+".key", "the value of key %q in %s is declared as base64 but cannot be decoded", key, id)
		}
		return v, "", nil
	}
	ns, name, ok := strings.Cut(stored.Resource, "/")
	if !ok {
		ns, name = b.in.Namespace, stored.Resource
	}
	if name == "" || ns != b.in.Namespace {
		return "", "", invalidProperty(target+".source", "%s provides no value for %q to containers in namespace %s: "+
			"its Secret %q is in another namespace, or the secret store is in another application and environment", id, key,
			b.in.Namespace, stored.Resource)
	}
	return "", name, nil
}
