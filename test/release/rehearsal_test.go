//go:build integration && slow

package release

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/ocitest"
	"github.com/radial-project/radial/internal/testenv/podtest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestOwnerPublishesTheRehearsedRelease(t *testing.T) {
	r := startRehearsal(t)
	if r == nil {
		return
	}
	r.owner.run(`cd "$RADIAL_REHEARSAL" && rm -f cosign.key cosign.pub && cosign generate-key-pair`)
	r.owner.run("make --no-print-directory -j1 $PUBLISH_ARGUMENTS")

	// This takes the place of the workflow's last step, which attaches the files to a release on GitHub.
	r.owner.env = append(r.owner.env, "ASSETS="+r.served(t, r.downloads))
	r.owner.run(`rm -rf "$ASSETS" && mkdir -p "$ASSETS" && ln "$RELEASE_DIR"/* "$ASSETS"`)
}

func TestStrangerInstallsTheRehearsedRelease(t *testing.T) {
	r := startRehearsal(t)
	if r == nil {
		return
	}
	s := r.newStranger(t)
	s.download()
	s.verifyImages()

	podtest.PushImage(t, s.hub, "redis:7.4", "library/redis:7.4-bookworm")
	t.Run("with one command", func(t *testing.T) {
		s := s.withCluster(t)
		s.run(s.helmCommand("start/install"), r.downloads+"/install.sh")
		s.runExample()
		s.signIn()
		s.run("radial doctor -A --strict", "No problems found.")
		s.run("radial cluster register east --url https://radial.example.com",
			"radial 'oci://"+r.registry+"/charts/radial' --version '"+r.version+"' ")
	})
	t.Run("with Terraform and a provider", func(t *testing.T) {
		s := s.withCluster(t)
		s.run(s.helmCommand("start/install") + " -f testdata/values.yaml --set-file privateCA=internet.crt")
		s.runExample()
		s.signIn()
		s.useTerraform()
		s.useProvider()
	})
	t.Run("as an upgrade from the last release", func(t *testing.T) {
		s := s.withCluster(t)
		s.installLastRelease()
		s.runExample()
		s.upgrade()
	})
}

// stranger has the owner's public key, the address of the release and the README's example, but neither the clone nor a login.
type stranger struct {
	*terminal
	*rehearsal
	// hub is the address of the registry that mirrors Docker Hub.
	hub string
}

func (r *rehearsal) newStranger(t *testing.T) *stranger {
	home := t.TempDir()
	clone, err := filepath.Abs(root)
	check(t, err)
	r.owner.env = append(r.owner.env, "STRANGER="+home)
	r.owner.run(`mkdir "$STRANGER/bin" && cp "$(type -P cosign)" "$STRANGER/bin"
		cp -r "$RADIAL_REHEARSAL/cosign.pub" "$CERTIFICATE.crt" test/release/testdata "$STRANGER"`)

	example := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindSubmatch(read(t, root, "README.md"))
	if example == nil {
		t.Fatal("the README has no example")
	}
	check(t, os.WriteFile(filepath.Join(home, "example.yaml"), example[1], 0o600))

	return &stranger{rehearsal: r, hub: ocitest.Registry(t, ""), terminal: &terminal{T: t, dir: home, hidden: clone, env: []string{
		"HOME=" + home, fmt.Sprintf("PATH=%s/bin:%[1]s/radial-%s:/usr/bin:/usr/sbin:/bin:/sbin", home, r.version),
		"VERSION=" + r.version, "RELEASE=radial-" + r.version, "DOWNLOADS=" + r.downloads, "NODE=" + nodeAddress,
	}}}
}

// verifyFlags has an empty root of trust, with which cosign does not download that of Sigstore.
const verifyFlags = " --key cosign.pub --trusted-root root.json --insecure-ignore-tlog "

// download verifies install.sh and the krew manifest, and runs the script. The later commands use the archive's Helm and kubectl.
func (s *stranger) download() {
	s.run(`for name in checksums.txt checksums.txt.sigstore.json install.sh radial.yaml; do curl -fsSLO "$DOWNLOADS/$name"; done
		cosign trusted-root create --out root.json
		cosign verify-blob` + verifyFlags + `checksums.txt --bundle checksums.txt.sigstore.json
		sha256sum --check --ignore-missing checksums.txt`)
	s.run("sh install.sh --version 2>/dev/null", "radial v"+s.version)
	s.run(`ln -s "$HOME/$RELEASE/devcluster" bin/kubectl`)
	s.run("radial --help | grep manual", filepath.Join(s.terminal.dir, "radial-"+s.version, "docs"))
	s.run(`curl -fsSI -o /dev/null "$(sed -n "s/^ *uri: '\(.*\)'/\1/p" radial.yaml)"`)
}

// verifyImages verifies the signatures of the chart, and of every image that it and the manifests name. It needs no cluster, so a
// missing image ends the test early.
func (s *stranger) verifyImages() {
	chart := s.registry + "/charts/radial"
	named := s.run(`render() { helm template radial oci://` + chart + ` --version "$VERSION" -n radial-system "$@"; }
		{
			render
			render -f testdata/values.yaml
			render -f "$RELEASE/examples/production/values.yaml"
			cat "$RELEASE"/installation/ankka/base/*.yaml "$RELEASE"/providers/*/installation/*.yaml
		} | sed -nE 's|^ *image: "?([^" ]*/radial[^" ]*).*|\1|p' | sort -u`)

	references := strings.Fields(named)
	if len(references) <= len(images) {
		s.Fatalf("the release names the images %v, want the worker's and %v", references, images)
	}
	for _, reference := range append(references, chart+":"+s.version) {
		if !strings.HasPrefix(reference, s.registry+"/") || !strings.HasSuffix(reference, ":"+s.version) {
			s.Fatalf("the release names %s, which is not one of its own images", reference)
		}
		s.run("cosign verify" + verifyFlags + reference + " 2>&1 >/dev/null")
	}
}

// helmCommand returns the command with which a page of the downloaded manual installs or upgrades the published chart.
func (s *stranger) helmCommand(page string) string {
	text := strings.ReplaceAll(string(read(s.T, s.terminal.dir, "radial-"+s.version+"/docs/"+page+".md")), "\\\n", "")
	command := regexp.MustCompile(`helm \w+ radial oci://.*`).FindString(text)
	if command == "" {
		s.Fatalf("%s has no command with the published chart", page)
	}
	return strings.ReplaceAll(command, "VERSION", s.version)
}

// withCluster returns a copy of the stranger with a new cluster, which lasts until the end of t.
func (s *stranger) withCluster(t *testing.T) *stranger {
	s = new(*s)
	s.terminal = new(*s.terminal)
	s.T = t
	cluster := clustertest.RealNode(t, "--registry-mirror", "docker.io=http://"+s.hub)
	s.env = append(s.env, "KUBECONFIG="+cluster.Kubeconfig)
	s.run("ip route add default dev devcluster0") // The API server connects to the addresses of Services.

	t.Cleanup(func() {
		if t.Failed() {
			_, _ = s.try(`kubectl get pods,recipes,pv -A; kubectl get events -A --field-selector type=Warning | tail -n 30
				for namespace in radial-system ankka-platform ankka-cloud-provider; do
					for pod in $(kubectl -n $namespace get pods -o name); do kubectl -n $namespace logs --tail 20 $pod || :; done
				done`)
		}
	})
	return s
}

// runExample applies the README's example, and waits until its pod counts in its Redis.
func (s *stranger) runExample() {
	s.run("kubectl apply -f example.yaml && kubectl wait deployment --all --for=condition=Available --timeout=5m")
	s.awaitCount(1)
}

// awaitCount waits until the example's counter exceeds a value, and returns it.
func (s *stranger) awaitCount(above int) (count int) {
	wait.For(s.T, "the example's counter", func() error {
		out, err := s.try(`kubectl logs --tail=1 "$(kubectl get deployment -o name)"`)
		if err != nil {
			return err
		}
		if count, err = strconv.Atoi(strings.TrimSpace(out)); err != nil {
			return err
		}
		return wait.Unless(count > above, "it is %d", count)
	})
	return count
}

// start runs a server until the test ends, and waits for a line of its output.
func (s *stranger) start(ready, program string, args ...string) {
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Env = s.terminal.dir, s.env
	log := filepath.Join(s.TempDir(), "log")
	server, err := proctest.Start(cmd, log)
	check(s.T, err)
	s.Cleanup(server.Terminate)
	_, err = server.WaitFor(log, ready)
	check(s.T, err)
}

func (s *stranger) signIn() {
	s.start("Forwarding from", filepath.Join(s.terminal.dir, "bin/kubectl"), "-n", "radial-system", "port-forward", "service/radial-server",
		"8443:443")
	s.run(`rm -rf .radial
		kubectl -n radial-system get configmap radial-server-tls-ca -o 'jsonpath={.data.ca\.crt}' >radial-ca.crt
		radial login https://localhost:8443 --ca-file radial-ca.crt --kubeconfig-user`)
}

// useTerraform provisions a resource with the OpenTofu of the worker's image.
func (s *stranger) useTerraform() {
	s.owner.run(`tar -czf "$RADIAL_REHEARSAL/web/module.tar.gz" -C test/release/testdata main.tf`)
	s.run(`radial recipe register tofu -e default --resource-type Radius.Data/redisCaches --template-kind terraform \
			--template-path "https://$NODE/module.tar.gz"
		kubectl apply -f testdata/terraform.yaml
		kubectl wait recipe/cache --for=condition=Ready --timeout=5m
		radial resource show cache -o json`, "cache.provisioned.example.com")
}

// useProvider installs the S3 provider from the archive's manifests, and has it create a bucket in a real object store.
func (s *stranger) useProvider() {
	store, versitygw := s.TempDir(), proctest.Program(s.T, "versitygw")
	s.run("mkdir " + store + "/{iam,side,data}")
	flags := func(port string, args ...string) []string {
		return append([]string{"--access", "provider", "--secret", "provider-secret", "--cert", s.certificate + ".crt",
			"--key", s.certificate + ".key", "--port", nodeAddress + port}, args...)
	}
	s.start(":7001", versitygw, flags(":7001", "iam", "--dir", store+"/iam", "--private-ports", "@iam")...)
	s.start(":7000", versitygw, flags(":7000", "--iam-standalone-endpoint", "@iam", "posix", "--sidecar", store+"/side", store+"/data")...)

	s.run(`printf '[default]\naws_access_key_id = provider\naws_secret_access_key = provider-secret\n' >credentials
		kubectl -n ankka-cloud-provider create secret generic radial-provider-s3 --from-file=credentials
		cp -r "$RELEASE/providers/s3/installation" provider
		sed -i "s/s3.storage.example/$NODE:7000/; s/iam.storage.example/$NODE:7001/" provider/settings.yaml
		kubectl apply -k provider
		kubectl -n ankka-cloud-provider rollout status deployment/radial-provider-s3 --timeout=5m`)
	s.run(`radial organizations create acme
		radial projects create shop -O acme
		radial services apply -f testdata/service.yaml -p shop`)
	wait.For(s.T, "the service's bucket", func() error {
		buckets, _ := filepath.Glob(store + "/data/acme*reports*") // The pattern is valid.
		return wait.Unless(len(buckets) == 1, "the store has %v", buckets)
	})
}

// installLastRelease installs that release as its manual says, with images that its user has built and pushed.
func (s *stranger) installLastRelease() {
	host, _, _ := strings.Cut(s.registry, "/")
	s.owner.run(`mkdir -p "$STRANGER/old/programs" && cp -r "$RADIAL_BIN/last-release/chart" "$STRANGER/old"
		ln -s "$RADIAL_BIN/last-release" "$STRANGER/old/programs/` + hostPlatform + `"
		for name in radial-server radial-controller; do
			mkimage -program $name -from "$STRANGER/old/programs" -push ` + host + `/own/$name:dev
		done`)
	s.run(`helm install radial old/chart --namespace radial-system --create-namespace --wait \
		--set-string image.registry=` + host + `/own,image.tag=dev`)
}

// upgrade upgrades to the published chart. The example's pods must go on counting, and a new Recipe must be provisioned.
func (s *stranger) upgrade() {
	const pods = "kubectl get pods -o 'jsonpath={range .items[*]}{.metadata.uid} {.status.containerStatuses[*].restartCount} {end}'"
	before := s.run(pods)

	s.run(s.helmCommand("reference/distribution"))
	s.run("kubectl -n radial-system get deployments -o wide",
		s.registry+"/radial-server:"+s.version, s.registry+"/radial-controller:"+s.version)
	s.signIn()
	s.run("radial resource list -e default", "Radius.Data/redisCaches", "Succeeded")
	s.awaitCount(s.awaitCount(0))
	if after := s.run(pods); after != before {
		s.Errorf("the upgrade has replaced or restarted the example's pods: their ids and restarts were %s, and are %s", before, after)
	}

	s.run(`echo '{"apiVersion": "radapp.io/v1", "kind": "Recipe", "metadata": {"name": "second"},
			"spec": {"type": "Radius.Data/redisCaches"}}' | kubectl create -f -
		kubectl wait recipe/second --for=condition=Ready --timeout=5m`)
}
