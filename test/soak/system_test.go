//go:build integration && slow

package soak

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/transport"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/crdtest"
	"github.com/radial-project/radial/internal/testenv/ocitest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
	"github.com/radial-project/radial/test/replicated"
)

const (
	apiVersion      = "2023-10-01-preview"
	typeThing       = "Soak.Tests/things"
	typeContainer   = "Applications.Core/containers"
	typeApplication = "Applications.Core/applications"
	typeStack       = "Microsoft.Resources/deploymentStacks"
	typeDeployment  = "Microsoft.Resources/deployments"
)

// The drivers are also the names of the recipes.
const (
	bicep     = "bicep"
	helm      = "helm"
	terraform = "terraform"
)

// system is the installation under test, with its users.
type system struct {
	*replicated.Installation
	t *testing.T
	// survivor is the replica that is never killed or frozen.
	survivor *replicated.Program
	kube     kube.Client
	root     user
	tenants  []*tenant
	// temp is the temporary directory of all servers.
	temp string
	// source is the text of stack.bicep, and template is its compiled form.
	source, template string
	// artifacts is the directory that is served at artifactURL, in place of Flux's source-controller.
	artifacts, artifactURL string
	faults                 map[string]int
}

// user is a caller of the API. Each of its requests has a new connection, so it reaches the next replica and is never sent twice.
type user struct {
	*client.Client
	name      string
	transport http.RoundTripper
}

// tenant is the Owner of a group. The group has an environment and a namespace, and all have the tenant's name.
type tenant struct {
	user
	environment string
}

func (n *tenant) id(resourceType, name string) core.ID {
	return core.GroupID(n.name).Resource(resourceType, name)
}

func startSystem(t *testing.T) *system {
	flags := tofutest.ServerFlags(t)
	registry := ocitest.Registry(t, "")
	// The users of the sandbox cannot pass through the directories of t.TempDir.
	temp, err := os.MkdirTemp("", "soak")
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(temp) })
	must(t, os.Chmod(temp, 0o711))
	s := &system{t: t, temp: temp, artifacts: t.TempDir(), faults: map[string]int{}}
	s.Installation = replicated.Start(t, replicated.Options{
		Dir: t.ArtifactDir(), Replicas: 3, LogLevel: "info", Env: []string{"TMPDIR=" + temp, "GODEBUG=memprofilerate=32768"},
		Flags: append(flags, "--lease", lease.String(), "--allow-private-addresses", registry, "--pprof"),
	})
	s.survivor, s.root = s.Replicas()[0], s.newUser(t, "root", s.Cluster.Config)
	crdtest.Schemaless(t, s.Cluster.Config, "source.toolkit.fluxcd.io", "v1", "GitRepository")
	config := rest.CopyConfig(s.Cluster.Config)
	config.WarningHandler = rest.NoWarnings{}
	log.SetLogger(logr.Discard())
	s.kube, err = kube.New(config, kube.Options{})
	must(t, err)
	files := httptest.NewServer(http.FileServer(http.Dir(s.artifacts)))
	t.Cleanup(files.Close)
	s.artifactURL = files.URL

	s.radial(t, "login %s --name root --ca-file %s --kubeconfig-user", s.URL, s.CAFile())
	s.radial(t, "resource-type create -f testdata/types.yaml")
	s.tenants = []*tenant{s.addTenant(t, "red", registry), s.addTenant(t, "blue", registry)}
	source, err := os.ReadFile("testdata/stack.bicep")
	must(t, err)
	s.source, s.template = string(source), s.radial(t, "bicep build testdata/stack.bicep --stdout")
	return s
}

func (s *system) newUser(t *testing.T, name string, credentials *rest.Config) user {
	tls, err := rest.TLSConfigFor(&rest.Config{TLSClientConfig: rest.TLSClientConfig{
		CAFile: s.CAFile(), CertData: credentials.CertData, KeyData: credentials.KeyData,
		CertFile: credentials.CertFile, KeyFile: credentials.KeyFile,
	}})
	must(t, err)
	u := user{name: name, transport: &http.Transport{TLSClientConfig: tls, DisableKeepAlives: true}}
	if credentials.BearerToken != "" {
		u.transport = transport.NewBearerAuthRoundTripper(credentials.BearerToken, u.transport)
	}
	return u.at(s.URL)
}

// at returns the user as a client of another address.
func (u user) at(url string) user {
	u.Client = client.New(url, client.Options{Transport: u.transport, Timeout: patience})
	return u
}

func (s *system) addTenant(t *testing.T, name, registry string) *tenant {
	must(t, s.apply("", "{apiVersion: v1, kind: Namespace, metadata: {name: %s}}", name))
	must(t, s.apply(name, "{apiVersion: v1, kind: ServiceAccount, metadata: {name: owner}}"))
	n := &tenant{user: s.newUser(t, name, &rest.Config{BearerToken: s.Token(t, name, "owner", "radial")})}
	environment := n.id("Applications.Core/environments", name)
	n.environment = environment.String()
	s.radial(t, "group create %s", name)
	s.radial(t, "role assign serviceAccount:%s/owner Owner -g %[1]s", name)
	s.radial(t, "role assign namespace:%s Contributor -g %[1]s", name)
	_, err := s.root.Put(t.Context(), environment, apiVersion, toJSON(`properties: {
		compute: {kind: kubernetes, namespace: %s}, allowedNamespaces: [%[1]s], drift: {mode: repair}}`, name))
	must(t, err)
	_, err = n.Put(t.Context(), n.id(typeApplication, "shop"), apiVersion, toJSON("properties: {environment: %s}", n.environment))
	must(t, err)
	for driver, path := range map[string]string{bicep: "recipe.bicep", helm: "chart", terraform: "module"} {
		s.radial(t, "recipe register %s -e %s -g %[2]s --resource-type %s --template-path ./testdata/%s --plain-http --publish %s",
			driver, name, typeThing, path, registry+"/"+name+"/"+driver+":1.0.0")
	}
	return n
}

// radial runs a command as root, and returns its standard output.
func (s *system) radial(t *testing.T, format string, args ...any) string {
	t.Helper()
	var messages strings.Builder
	cmd := exec.CommandContext(t.Context(), proctest.Program(t, "radial"), strings.Fields(fmt.Sprintf(format, args...))...)
	cmd.Env, cmd.Stderr = []string{"HOME=" + s.File("home"), "KUBECONFIG=" + s.Cluster.Kubeconfig}, &messages
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, &messages)
	}
	return string(out)
}

// toJSON converts formatted YAML.
func toJSON(format string, args ...any) json.RawMessage {
	converted, err := yaml.YAMLToJSON(fmt.Appendf(nil, strings.ReplaceAll(format, "\t", " "), args...))
	if err != nil {
		panic(err) // The formats are constants of the test.
	}
	return converted
}

// apply applies an object in YAML to a namespace.
func (s *system) apply(namespace, format string, args ...any) error {
	o := new(unstructured.Unstructured)
	if err := o.UnmarshalJSON(toJSON(format, args...)); err != nil {
		return err
	}
	o.SetNamespace(namespace)
	return s.kube.Apply(s.t.Context(), kube.ApplyConfigurationFromUnstructured(o), kube.FieldOwner("soak"))
}

// object returns an empty object with a name.
func object(apiVersion, kind, namespace, name string) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": apiVersion, "kind": kind, "metadata": map[string]any{"namespace": namespace, "name": name},
	}}
}
