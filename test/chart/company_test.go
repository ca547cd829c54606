//go:build integration

package chart

import (
	"fmt"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/http/httpproxy"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/testenv/safeguardtest"
)

// everyProgram holds the values with which the chart runs each of its programs.
var everyProgram = valueSets["postgres with separate workers"] + `
terraform: {enabled: true}
dynamicrp: {buildkit: {enabled: true}}
services: {enabled: true, platform: {cloudProvider: s3, cloudAccount: a, cloudLocation: b}}
`

var deployments = []string{"radial-server", "radial-workers", "radial-controller", "ankka-operator"}

func variablesOf(t *testing.T, c corev1.Container) map[string]string {
	variables := map[string]string{}
	for _, v := range c.Env {
		if _, twice := variables[v.Name]; twice {
			t.Errorf("%s sets %s twice, which server-side apply refuses", c.Name, v.Name)
		}
		variables[v.Name] = v.Value
	}
	return variables
}

func TestPrivateCAAndProxyReachEveryProgram(t *testing.T) {
	t.Parallel()
	objects := render(t, "radial", everyProgram+`
privateCA: "-----BEGIN CERTIFICATE-----\nx\n"
proxy: {url: "http://proxy.example:3128", noProxy: [.corp.example]}
controller: {env: [{name: HTTP_PROXY, value: "http://other.example"}]}`)
	for _, name := range deployments {
		pod := renderedPod(t, objects, name)
		if pod.Annotations["checksum/private-ca"] == "" {
			t.Errorf("%s does not restart when the CA changes", name)
		}
		for _, c := range pod.Spec.Containers {
			v := variablesOf(t, c)
			mounted := slices.ContainsFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool {
				return m.Name == "private-ca" && m.SubPath != "" && strings.HasPrefix(m.MountPath, v["SSL_CERT_DIR"]+"/")
			})
			if !mounted || v["SSL_CERT_DIR"] == "" || v["HTTPS_PROXY"] != "http://proxy.example:3128" ||
				!strings.HasPrefix(v["NO_PROXY"], "$(KUBERNETES_SERVICE_HOST),") || !strings.HasSuffix(v["NO_PROXY"], ",.corp.example") {
				t.Errorf("%s/%s has the variables %v and the mounts %v, want the proxy and the CA", name, c.Name, v, c.VolumeMounts)
			}
		}
	}
	for _, namespace := range []string{"radial", "ankka-platform", "ankka-cloud-provider"} {
		if !slices.ContainsFunc(objects, func(o *unstructured.Unstructured) bool {
			return o.GetName() == "radial-private-ca" && o.GetNamespace() == namespace
		}) {
			t.Errorf("namespace %s lacks the CA", namespace)
		}
	}
	if data := fmt.Sprint(find(t, objects, "ConfigMap", "radial-network").Object["data"]); !strings.Contains(data, "HTTPS_PROXY:http") {
		t.Errorf("providers get %s, want the proxy", data)
	}
}

func TestArtifactsOfFluxAreNotRequestedFromTheProxy(t *testing.T) {
	t.Parallel()
	objects := render(t, "radial", `proxy: {url: "http://proxy.example:3128"}`)
	v := variablesOf(t, renderedPod(t, objects, "radial-controller").Spec.Containers[0])
	proxyOf := (&httpproxy.Config{HTTPProxy: v["HTTP_PROXY"], NoProxy: v["NO_PROXY"]}).ProxyFunc()
	for host, want := range map[string]bool{
		"source-controller.flux-system.svc.cluster.local.": false, "source-controller.flux-system.svc.": false, "example.test": true,
	} {
		if proxy, err := proxyOf(&url.URL{Scheme: "http", Host: host}); err != nil || (proxy != nil) != want {
			t.Errorf("%s has the proxy %v (%v), want one: %t", host, proxy, err, want)
		}
	}
}

func TestChartMeetsTheDeploymentSafeguardsOfAKS(t *testing.T) {
	t.Parallel()
	// BuildKit and the host's network need more than the baseline Pod Security Standard, as their values say.
	values := writeValues(t, everyProgram+"monitoring: {serviceMonitor: {enabled: true}}")
	out, message, err := helm(t.Context(), t, "template", "radial", chartDir, "--values", values, "--set", "dynamicrp.buildkit.enabled=false",
		"--kube-version", "1.34.0") // This version needs the webhook's Service.
	if err != nil {
		t.Fatal(err, message)
	}
	safeguardtest.Check(t, parse(t, out))
	safeguardtest.Check(t, render(t, "radial", ""))
}

func TestDiskOfTerraformIsRequestedUnlessAnAmountIsSet(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]string{
		``:                             "0",
		`{terraform: {enabled: true}}`: "6Gi", // A default node of EKS has room for two servers, as a rollout needs.
		`{terraform: {enabled: true, cacheSize: 8Gi}, server: {resources: {requests: null}}}`:     "8Gi",
		`{terraform: {enabled: true}, server: {resources: {requests: {ephemeral-storage: 1Gi}}}}`: "1Gi",
		`{terraform: {enabled: true}, server: {resources: {limits: {ephemeral-storage: 5Gi}}}}`:   "0",
	} {
		requests := renderedPod(t, render(t, "radial", values), "radial-server").Spec.Containers[0].Resources.Requests
		if got := requests.StorageEphemeral().String(); got != want {
			t.Errorf("%s: the request is %s, want %s", values, got, want)
		}
	}
}

func TestMemoryOfATerraformRunIsRequestedUnlessAnAmountIsSet(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]string{
		``:                             "128Mi",
		`{terraform: {enabled: true}}`: "1Gi",
		`{terraform: {enabled: true}, server: {resources: {requests: {memory: 200Mi}}}}`: "200Mi",
		`{terraform: {enabled: true}, server: {resources: {limits: {memory: 900Mi}}}}`:   "128Mi",
	} {
		requests := renderedPod(t, render(t, "radial", values), "radial-server").Spec.Containers[0].Resources.Requests
		if got := requests.Memory().String(); got != want {
			t.Errorf("%s: the request is %s, want %s", values, got, want)
		}
	}
}

func TestNetworkAgentOfEKSCanStoreTheExceptionsForMetadata(t *testing.T) {
	t.Parallel()
	out, message, err := helm(t.Context(), t, "template", "radial", chartDir, "--set", "networkPolicy.blockMetadata=true",
		"--kube-version", "1.34.0", "--show-only", "templates/network.yaml")
	if err != nil {
		t.Fatal(err, message)
	}

	blocksGoogle := false
	for _, text := range regexp.MustCompile(`[0-9a-f.:]+/\d+`).FindAllString(out, -1) {
		prefix := netip.MustParsePrefix(text)
		if prefix.Bits() > 32 {
			t.Errorf("the exception %s has more than 32 bits", prefix)
		}
		blocksGoogle = blocksGoogle || (prefix.Bits() > 0 && prefix.Contains(netip.MustParseAddr("fd20:ce::254")))
	}
	if !blocksGoogle {
		t.Error("the metadata service of Google Cloud is not blocked for IPv6")
	}
}

func TestOpenShiftAssignsTheIDsOfEveryProgramButBuildKit(t *testing.T) {
	t.Parallel()
	objects := render(t, "radial", everyProgram+"openShift: true")
	for _, name := range deployments {
		pod := renderedPod(t, objects, name).Spec
		s, own := pod.SecurityContext, pod.Containers[0].SecurityContext
		if s.RunAsUser != nil || s.RunAsGroup != nil || s.FSGroup != nil || own.RunAsUser != nil || len(own.Capabilities.Add) > 0 {
			t.Errorf("%s has the security contexts %v and %v, want no ids and no capabilities", name, s, own)
		}
	}
}

func TestWebhookListensOnTheHostsNetwork(t *testing.T) {
	t.Parallel()
	out, message, err := helm(t.Context(), t, "template", "radial", chartDir, "--kube-version", "1.34.0",
		"--set", "controller.hostNetwork=true,controller.ports.webhook=10260,controller.ports.metrics=10261")
	if err != nil {
		t.Fatal(err, message)
	}
	objects := parse(t, out)
	pod := renderedPod(t, objects, "radial-controller").Spec
	c := pod.Containers[0]
	if !pod.HostNetwork || pod.DNSPolicy != corev1.DNSClusterFirstWithHostNet || c.Ports[2].ContainerPort != 10260 ||
		!slices.Contains(c.Args, "--webhook-listen=:10260") || !slices.Contains(c.Args, "--metrics-listen=:10261") {
		t.Errorf("got %v, want the host's network, the cluster's DNS and the chosen ports", pod)
	}
	spec := find(t, objects, "Deployment", "radial-controller").Object
	if surge, _, _ := unstructured.NestedFieldNoCopy(spec, "spec", "strategy", "rollingUpdate", "maxSurge"); fmt.Sprint(surge) != "0" {
		t.Errorf("maxSurge is %v, so a rollout needs a spare node", surge)
	}
}

func TestMemoryLimitGrowsWithTerraformUnlessItIsSet(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]string{
		``: "1Gi",
		`{terraform: {enabled: true, concurrency: 3}}`:                               "4Gi",
		`{terraform: {enabled: true}, server: {resources: {limits: {memory: 1Gi}}}}`: "1Gi",
		`{terraform: {enabled: true}, server: {resources: {limits: null}}}`:          "0",
	} {
		limits := renderedPod(t, render(t, "radial", values), "radial-server").Spec.Containers[0].Resources.Limits
		if got := limits.Memory().String(); got != want {
			t.Errorf("%s: the limit is %s, want %s", values, got, want)
		}
	}
}

func TestMetadataAddressesCanBeBlocked(t *testing.T) {
	t.Parallel()
	policy := find(t, render(t, "radial", "networkPolicy: {blockMetadata: true}"), "NetworkPolicy", "radial-block-metadata")
	for _, want := range []string{"policyTypes:[Egress]", "except:[169.254.0.0/16", "radial-server radial-workers", "port:53"} {
		if spec := fmt.Sprint(policy.Object["spec"]); !strings.Contains(spec, want) {
			t.Errorf("the policy lacks %s: %s", want, spec)
		}
	}
}
