package s3

import (
	"flag"
	"io/fs"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/providers/s3/installation"
)

func manifest(t *testing.T, file string, into any) {
	t.Helper()
	raw, err := installation.Files.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.UnmarshalStrict(raw, into); err != nil {
		t.Fatalf("parse %s: %v", file, err)
	}
}

// The installation consists of a Deployment and its settings. The key is mounted as a file.
func TestManifestsConfigureUnprivilegedProvider(t *testing.T) {
	files, err := fs.Glob(installation.Files, "*.yaml")
	if err != nil || !slices.Equal(files, []string{"deployment.yaml", "kustomization.yaml", "settings.yaml"}) {
		t.Fatalf("got manifests %v, %v; want the deployment, kustomization and settings", files, err)
	}
	var k struct {
		APIVersion, Kind string
		Resources        []string
	}
	manifest(t, "kustomization.yaml", &k)
	if slices.Sort(k.Resources); !slices.Equal(k.Resources, []string{"deployment.yaml", "settings.yaml"}) {
		t.Errorf("the kustomization lists %v, want the deployment and settings", k.Resources)
	}
	var d appsv1.Deployment
	var settings corev1.ConfigMap
	manifest(t, "deployment.yaml", &d)
	manifest(t, "settings.yaml", &settings)
	pod := d.Spec.Template.Spec
	if d.Namespace != v1alpha1.ProviderNamespace || settings.Namespace != d.Namespace || pod.ServiceAccountName != v1alpha1.ProviderAccount {
		t.Errorf("got namespace %s, ServiceAccount %s and settings in %s; want the provider's namespace and ServiceAccount",
			d.Namespace, pod.ServiceAccountName, settings.Namespace)
	}
	if *d.Spec.Replicas != 1 || d.Spec.Strategy.Type != appsv1.RecreateDeploymentStrategyType || len(pod.Containers) != 1 {
		t.Errorf("got %+v, want one replica with one container and strategy Recreate", d.Spec)
	}
	c := pod.Containers[0]
	var from []string
	for _, e := range c.EnvFrom {
		if e.ConfigMapRef == nil {
			t.Fatalf("envFrom %+v: a key must not be in the environment", e)
		}
		from = append(from, e.ConfigMapRef.Name)
	}
	if !slices.Equal(from, []string{v1alpha1.ProviderConfigMap, settings.Name, "radial-network"}) ||
		len(c.Env) != 1 || c.Env[0].Name != "NO_PROXY" {
		t.Errorf("got envFrom %v and env %v, want only the three ConfigMaps and NO_PROXY", from, c.Env)
	}
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	new(Config).flags(flags)
	variables := map[string]string{}
	flags.VisitAll(func(f *flag.Flag) {
		variables["RADIAL_PROVIDER_"+strings.ToUpper(strings.ReplaceAll(f.Name, "-", "_"))] = f.Name
	})
	for key := range settings.Data {
		if _, ok := variables[key]; !ok && key != provider.EnvInstallation {
			t.Errorf("settings.yaml sets unknown variable %s", key)
		}
	}
	if _, ok := settings.Data[provider.EnvInstallation]; !ok {
		t.Errorf("settings.yaml does not have %s", provider.EnvInstallation)
	}
	if err := flags.Parse(c.Args); err != nil || flags.Lookup("credentials-file").Value.String() == "" {
		t.Errorf("got args %v (error: %v), want valid flags including --credentials-file", c.Args, err)
	}
	mount := c.VolumeMounts[0]
	if !strings.HasPrefix(flags.Lookup("credentials-file").Value.String(), mount.MountPath+"/") || !mount.ReadOnly ||
		pod.Volumes[0].Secret == nil || pod.Volumes[0].Name != mount.Name {
		t.Errorf("the key is read from %s, want a file in a read-only Secret volume at %s", flags.Lookup("credentials-file").Value,
			mount.MountPath)
	}
	sc := c.SecurityContext
	if !*pod.SecurityContext.RunAsNonRoot || *sc.AllowPrivilegeEscalation || !*sc.ReadOnlyRootFilesystem ||
		!slices.Equal(sc.Capabilities.Drop, []corev1.Capability{"ALL"}) {
		t.Error("the security context grants unnecessary privileges")
	}
}
