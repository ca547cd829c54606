package container

import (
	"cmp"
	"encoding/base64"
	"maps"
	"math"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/validate/content"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/internal/core/identity"
)

// defaultProbeTimeout is the Radius API's default, in seconds. The other probe settings use the Kubernetes
// defaults.
const defaultProbeTimeout = 5

// buildPodSpec renders the container into spec, which initially holds the base's pod spec.
func (b *builder) buildPodSpec(spec *corev1.PodSpec) error {
	// A container should get variables for its connections only, not for every Service in the namespace.
	if spec.EnableServiceLinks == nil {
		links := false
		spec.EnableServiceLinks = &links
	}
	spec.RestartPolicy = cmp.Or(corev1.RestartPolicy(b.props.RestartPolicy), spec.RestartPolicy)
	switch {
	case b.wantsIdentity() || b.base.account != nil:
		spec.ServiceAccountName = b.name
	case spec.ServiceAccountName == "":
		// Set it explicitly, because the API server retains the previous account if the field is empty.
		spec.ServiceAccountName = identity.DefaultAccount
	}
	i := slices.IndexFunc(spec.Containers, func(c corev1.Container) bool { return strings.EqualFold(c.Name, b.name) })
	if i < 0 {
		spec.Containers = append([]corev1.Container{{Name: b.name}}, spec.Containers...)
		i = 0
	}
	c, p := &spec.Containers[i], b.props.Container
	c.Image = p.Image
	c.ImagePullPolicy = cmp.Or(corev1.PullPolicy(p.ImagePullPolicy), c.ImagePullPolicy)
	if len(p.Command) > 0 {
		c.Command = p.Command
	}
	if len(p.Args) > 0 {
		c.Args = p.Args
	}
	c.WorkingDir = cmp.Or(p.WorkingDir, c.WorkingDir)
	addContainerPorts(c, p.Ports)
	var err error
	if p.ReadinessProbe != nil {
		if c.ReadinessProbe, err = p.ReadinessProbe.render("container.readinessProbe"); err != nil {
			return err
		}
	}
	if p.LivenessProbe != nil {
		if c.LivenessProbe, err = p.LivenessProbe.render("container.livenessProbe"); err != nil {
			return err
		}
	}
	if err := b.addVolumes(spec, c); err != nil {
		return err
	}
	return b.setVariables(c)
}

// setVariables sets the environment variables. Connection variables come first so that the user's variables can
// reference them as $(NAME).
func (b *builder) setVariables(c *corev1.Container) error {
	userDefined := map[string]bool{}
	for _, e := range c.Env {
		userDefined[e.Name] = true
	}
	for name := range b.props.Container.Env {
		userDefined[name] = true
	}
	declared, stored, err := b.declaredVariables()
	if err != nil {
		return err
	}
	expanded := slices.Concat(c.Command, c.Args)
	for _, e := range slices.Concat(c.Env, declared) {
		expanded = append(expanded, e.Value)
	}
	injectedNames := b.connectionVariables(userDefined, expanded)
	maps.Copy(b.data, stored)
	var injected []corev1.EnvVar
	if len(b.data) > 0 {
		for _, name := range injectedNames {
			injected = append(injected, fromSecret(name, b.secretName(), name))
		}
		for name := range stored {
			declared = append(declared, fromSecret(name, b.secretName(), name))
		}
		slices.SortFunc(declared, func(a, b corev1.EnvVar) int { return strings.Compare(a.Name, b.Name) })
	}
	// A variable in container.env replaces the base's variable with the same name.
	c.Env = slices.DeleteFunc(c.Env, func(e corev1.EnvVar) bool { _, set := b.props.Container.Env[e.Name]; return set })
	c.Env = slices.Concat(injected, c.Env, declared)
	return nil
}

// declaredVariables reads container.env. It returns values from secret stores separately, because they go into the Secret.
func (b *builder) declaredVariables() ([]corev1.EnvVar, map[string]string, error) {
	stored := map[string]string{} // The values for the Secret, keyed by variable name.
	var declared []corev1.EnvVar
	for _, name := range slices.Sorted(maps.Keys(b.props.Container.Env)) {
		target := "container.env." + name
		if errs := validation.IsEnvVarName(name); len(errs) > 0 {
			return nil, nil, invalidProperty(target, "invalid variable name: %s", strings.Join(errs, "; "))
		}
		v := b.props.Container.Env[name]
		switch {
		case v.Value != nil && v.ValueFrom != nil:
			return nil, nil, invalidProperty(target, "value and valueFrom are mutually exclusive: remove one of them")
		case v.Value != nil:
			declared = append(declared, corev1.EnvVar{Name: name, Value: *v.Value})
		case v.ValueFrom == nil || v.ValueFrom.SecretRef == nil:
			return nil, nil, invalidProperty(target, "either value or valueFrom.secretRef is required")
		case strings.HasPrefix(v.ValueFrom.SecretRef.Source, "/"):
			ref := v.ValueFrom.SecretRef
			value, secret, err := b.storeValue(target+".valueFrom.secretRef", ref.Source, ref.Key)
			if err != nil {
				return nil, nil, err
			}
			if errs := validation.IsConfigMapKey(name); len(errs) > 0 {
				return nil, nil, invalidProperty(target, "the name of a variable from a secret store must be a valid Secret key: %s",
					strings.Join(errs, "; "))
			}
			if secret != "" {
				declared = append(declared, fromSecret(name, secret, ref.Key))
				continue
			}
			stored[name] = value
		default:
			ref := v.ValueFrom.SecretRef
			if errs := validation.IsDNS1123Subdomain(ref.Source); len(errs) > 0 {
				return nil, nil, invalidProperty(target+".valueFrom.secretRef.source",
					"must be the name of a Secret in the container's namespace, or the ID of a resource of type %s", typeSecretStore)
			}
			declared = append(declared, fromSecret(name, ref.Source, ref.Key))
		}
	}
	return declared, stored, nil
}

func fromSecret(name, secret, key string) corev1.EnvVar {
	return corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{
		LocalObjectReference: corev1.LocalObjectReference{Name: secret}, Key: key}}}
}

func decodeValue(v, encoding string) (string, error) {
	if encoding != "base64" {
		return v, nil
	}
	raw, err := base64.StdEncoding.DecodeString(v)
	return string(raw), err
}

// addVolumes adds the container's volumes and mounts. Only ephemeral volumes are supported.
func (b *builder) addVolumes(spec *corev1.PodSpec, c *corev1.Container) error {
	for _, name := range slices.Sorted(maps.Keys(b.props.Container.Volumes)) {
		v := b.props.Container.Volumes[name]
		target := "container.volumes." + name
		switch {
		case v.Kind != "ephemeral":
			return invalidProperty(target+".kind", "Radial does not provision volumes of kind %s: "+
				"create a PersistentVolumeClaim and mount it with properties.runtimes.kubernetes.pod", v.Kind)
		case len(validation.IsDNS1123Label(name)) > 0:
			return invalidProperty(target, "a volume name must consist of at most 63 lowercase letters, digits and hyphens: rename it")
		case !strings.HasPrefix(v.MountPath, "/"):
			return invalidProperty(target+".mountPath", "must be the absolute path where the volume is mounted")
		case slices.ContainsFunc(spec.Volumes, func(o corev1.Volume) bool { return o.Name == name }):
			return invalidProperty(target, "properties.runtimes.kubernetes.base has a volume of that name: rename one of them")
		}
		medium := corev1.StorageMediumDefault
		if v.ManagedStore == "memory" {
			medium = corev1.StorageMediumMemory
		}
		spec.Volumes = append(spec.Volumes,
			corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{Medium: medium}}})
		c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: v.MountPath})
	}
	return nil
}

func (p port) protocol() corev1.Protocol {
	return cmp.Or(corev1.Protocol(p.Protocol), corev1.ProtocolTCP)
}

func addContainerPorts(c *corev1.Container, ports map[string]port) {
	for _, name := range slices.Sorted(maps.Keys(ports)) {
		p := ports[name]
		if !slices.ContainsFunc(c.Ports, func(o corev1.ContainerPort) bool {
			return o.ContainerPort == p.ContainerPort && (o.Protocol == p.protocol() || o.Protocol == "" && p.protocol() == corev1.ProtocolTCP)
		}) {
			c.Ports = append(c.Ports, corev1.ContainerPort{ContainerPort: p.ContainerPort, Protocol: p.protocol()})
		}
	}
}

// addServicePorts adds the container's ports to a Service. They replace base ports with the same name or
// number.
func addServicePorts(s *corev1.ServiceSpec, ports map[string]port) error {
	type number struct {
		port     int32
		protocol corev1.Protocol
	}
	for i, o := range s.Ports { // Default the base's ports as the API server would.
		if o.TargetPort == (intstr.IntOrString{}) {
			s.Ports[i].TargetPort = intstr.FromInt32(o.Port)
		}
	}
	usedBy := map[number]string{}
	for _, key := range slices.Sorted(maps.Keys(ports)) {
		p, name := ports[key], strings.ToLower(key)
		target := "container.ports." + key
		n := number{cmp.Or(p.Port, p.ContainerPort), p.protocol()}
		switch {
		case len(validation.IsDNS1123Label(name)) > 0:
			return invalidProperty(target, "a port name must consist of at most 63 lowercase letters, digits and hyphens: rename it")
		case usedBy[n] != "":
			return invalidProperty(target+".port", "%d/%s is already used by port %s: choose another number", n.port, n.protocol, usedBy[n])
		}
		usedBy[n] = key
		servicePort := corev1.ServicePort{Name: name, Port: n.port, Protocol: n.protocol, TargetPort: intstr.FromInt32(p.ContainerPort)}
		if p.Scheme != "" {
			if len(content.IsLabelKey(p.Scheme)) > 0 {
				return invalidProperty(target+".scheme", "must be a URL scheme, such as http")
			}
			scheme := strings.ToLower(p.Scheme)
			servicePort.AppProtocol = &scheme
		}
		s.Ports = slices.DeleteFunc(s.Ports, func(o corev1.ServicePort) bool {
			return strings.EqualFold(o.Name, name) ||
				o.Port == n.port && (o.Protocol == n.protocol || o.Protocol == "" && n.protocol == corev1.ProtocolTCP)
		})
		s.Ports = append(s.Ports, servicePort)
	}
	return nil
}

// render converts the probe to a Kubernetes probe.
func (p probe) render(target string) (*corev1.Probe, error) {
	out := &corev1.Probe{TimeoutSeconds: defaultProbeTimeout}
	for _, n := range []struct {
		name string
		from *float64
		to   *int32
	}{
		{"initialDelaySeconds", p.InitialDelaySeconds, &out.InitialDelaySeconds}, {"failureThreshold", p.FailureThreshold, &out.FailureThreshold},
		{"periodSeconds", p.PeriodSeconds, &out.PeriodSeconds}, {"timeoutSeconds", p.TimeoutSeconds, &out.TimeoutSeconds},
	} {
		if n.from == nil {
			continue
		}
		if *n.from != math.Trunc(*n.from) || *n.from < 0 || *n.from > math.MaxInt32 {
			return nil, invalidProperty(target+"."+n.name, "Kubernetes accepts only whole numbers: round it")
		}
		*n.to = int32(*n.from)
	}
	switch p.Kind {
	case "httpGet":
		get := &corev1.HTTPGetAction{Path: p.Path, Port: intstr.FromInt32(p.ContainerPort)}
		for _, name := range slices.Sorted(maps.Keys(p.Headers)) {
			get.HTTPHeaders = append(get.HTTPHeaders, corev1.HTTPHeader{Name: name, Value: p.Headers[name]})
		}
		out.HTTPGet = get
	case "tcp":
		out.TCPSocket = &corev1.TCPSocketAction{Port: intstr.FromInt32(p.ContainerPort)}
	case "exec":
		command := strings.Fields(p.Command)
		if len(command) == 0 {
			return nil, invalidProperty(target+".command", "must not be empty: specify the command to run")
		}
		out.Exec = &corev1.ExecAction{Command: command}
	default:
		return nil, invalidProperty(target+".kind", "must be httpGet, tcp or exec")
	}
	return out, nil
}
