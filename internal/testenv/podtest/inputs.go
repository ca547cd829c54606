package podtest

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

var reference = regexp.MustCompile(`\$\$|\$\([^)]*\)`)

// expand replaces $(NAME) and $$ in a command or a variable, as Kubernetes does.
func expand(text string, env map[string]string) string {
	return reference.ReplaceAllStringFunc(text, func(match string) string {
		if match == "$$" {
			return "$"
		}
		if value, ok := env[match[2:len(match)-1]]; ok {
			return value
		}
		return match
	})
}

// data returns the keys and values of a Secret or a ConfigMap.
func (c *Cluster) data(kind, name string, optional *bool) (map[string]string, error) {
	var secret corev1.Secret
	var configMap corev1.ConfigMap
	err := c.get(kind, name, map[string]any{"Secret": &secret, "ConfigMap": &configMap}[kind])
	if err != nil && !ptr.Deref(optional, false) {
		return nil, err
	}
	values := map[string]string{}
	for key, value := range secret.Data {
		values[key] = string(value)
	}
	maps.Copy(values, secret.StringData)
	maps.Copy(values, configMap.Data)
	return values, nil
}

// environment returns the variables that a container declares.
func (p *Pod) environment(spec corev1.Container) (map[string]string, error) {
	env := map[string]string{}
	for _, source := range spec.EnvFrom {
		values, err := map[string]string(nil), fmt.Errorf("envFrom without secretRef: %w", errUnsupported)
		if ref := source.SecretRef; ref != nil {
			values, err = p.c.data("Secret", ref.Name, ref.Optional)
		}
		if err != nil {
			return nil, err
		}
		for key, value := range values {
			env[source.Prefix+key] = value
		}
	}
	for _, v := range spec.Env {
		if v.ValueFrom == nil {
			env[v.Name] = expand(v.Value, env)
			continue
		}
		values, key, optional, err := p.source(v.ValueFrom, spec)
		if value, ok := values[key]; ok {
			env[v.Name] = value
		} else if err != nil || !ptr.Deref(optional, false) {
			return nil, errors.Join(fmt.Errorf("the variable %s has no source", v.Name), err)
		}
	}
	return env, nil
}

// source returns the values among which a variable finds its own, and its key.
func (p *Pod) source(from *corev1.EnvVarSource, c corev1.Container) (values map[string]string, key string, optional *bool, err error) {
	switch {
	case from.SecretKeyRef != nil:
		key, optional = from.SecretKeyRef.Key, from.SecretKeyRef.Optional
		values, err = p.c.data("Secret", from.SecretKeyRef.Name, optional)
	case from.ConfigMapKeyRef != nil:
		key, optional = from.ConfigMapKeyRef.Key, from.ConfigMapKeyRef.Optional
		values, err = p.c.data("ConfigMap", from.ConfigMapKeyRef.Name, optional)
	case from.ResourceFieldRef != nil:
		key = from.ResourceFieldRef.Resource
		divisor := max(1, from.ResourceFieldRef.Divisor.Value())
		values = map[string]string{"requests.memory": fmt.Sprint((c.Resources.Requests.Memory().Value() + divisor - 1) / divisor)}
	case from.FieldRef != nil:
		key = from.FieldRef.FieldPath
		values = map[string]string{"metadata.name": p.Name, "metadata.namespace": p.c.Namespace, "status.podIP": p.link.address}
		for name, value := range p.template.Labels {
			values["metadata.labels['"+name+"']"] = value
		}
	}
	return values, key, optional, err
}

// mount puts a file or a folder of the machine into a container. Its mode is ro or rw.
type mount struct{ source, target, mode string }

// mounts prepares the volumes of a container. As in containerd, a volume that its image declares hides that folder of a pod's volume,
// unless the pod mounts one at exactly that path.
func (p *Pod) mounts(spec corev1.Container, root string, fsGroup int) ([]mount, error) {
	var all []mount
	for _, m := range spec.VolumeMounts {
		at := slices.IndexFunc(p.template.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == m.Name })
		if at < 0 {
			return nil, fmt.Errorf("the pod has no volume %s", m.Name)
		}
		volume := p.template.Spec.Volumes[at]
		dir, readOnly, err := p.volume(volume, fsGroup)
		dir = filepath.Join(dir, m.SubPath)
		if err == nil {
			err = makeVolumeDir(dir, fsGroup)
		}
		if err != nil {
			return nil, fmt.Errorf("the volume %s: %w", volume.Name, err)
		}
		mode := "rw"
		if readOnly || m.ReadOnly {
			mode = "ro"
		}
		all = append(all, mount{dir, m.MountPath, mode})
	}

	for _, target := range p.images[spec.Image].volumes {
		if slices.ContainsFunc(all, func(m mount) bool { return m.target == target }) {
			continue
		}
		dir := filepath.Join(root, ".volumes", target)
		if err := errors.Join(os.MkdirAll(dir, 0o755), os.Chown(dir, int(p.images[spec.Image].user.id), 0)); err != nil {
			return nil, err
		}
		all = append(all, mount{dir, target, "rw"})
	}
	slices.SortStableFunc(all, func(a, b mount) int { return len(a.target) - len(b.target) })
	return all, nil
}

// volume returns the directory of a volume, with the files of its Secret or ConfigMap.
func (p *Pod) volume(v corev1.Volume, fsGroup int) (dir string, readOnly bool, err error) {
	dir = filepath.Join(p.dir, "volumes", v.Name)
	var files map[string]string
	switch {
	case v.PersistentVolumeClaim != nil:
		dir, readOnly = p.c.Claim(v.PersistentVolumeClaim.ClaimName), v.PersistentVolumeClaim.ReadOnly
	case v.Secret != nil && v.Secret.Items == nil:
		files, err = p.c.data("Secret", v.Secret.SecretName, v.Secret.Optional)
	case v.ConfigMap != nil && v.ConfigMap.Items == nil:
		files, err = p.c.data("ConfigMap", v.ConfigMap.Name, v.ConfigMap.Optional)
	case v.EmptyDir == nil:
		err = errUnsupported
	}
	err = errors.Join(err, makeVolumeDir(dir, fsGroup))
	for name, content := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644))
	}
	return dir, readOnly || files != nil, err
}

// makeVolumeDir creates a directory, unless it exists, that belongs to root and to the pod's fsGroup.
func makeVolumeDir(dir string, fsGroup int) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return errors.Join(os.MkdirAll(dir, 0o755), os.Chown(dir, 0, fsGroup), os.Chmod(dir, 0o775|fs.ModeSetgid))
}
