package promises

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/crdtest"
	"github.com/radial-project/radial/internal/testenv/ocitest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/test/promises/oracle"
	"github.com/radial-project/radial/test/replicated"
)

//go:embed recipes
var recipeFiles embed.FS

// Lease is the servers' lease on operations. It is short, so that the work of a killed server is soon resumed.
const Lease = 3 * time.Second

// These are the users. Root is the cluster's administrator, and the others are ServiceAccounts.
const (
	Root     = "root"
	Red      = "red"
	Blue     = "blue"
	approver = "approver"
)

// Options configure a suite.
type Options struct {
	// Replicas is the number of servers, by default one. Env and Flags are added to each.
	Replicas   int
	Env, Flags []string
	// Terraform turns on that driver, which needs the slow tier.
	Terraform bool
	// EveryKind reads all kinds of the cluster after each request, which is slow. Otherwise only the search for leftovers does.
	EveryKind bool
	// SQLite is the store in place of PostgreSQL. It allows one replica.
	SQLite bool
	// Patience ends a wait that hangs. The default is [wait.Timeout].
	Patience time.Duration
}

// Suite is an installation that runs histories, several at once. Each has namespaces, groups and environments of its own.
// RADIAL_PROGRAMS and RADIAL_MANIFESTS name directories with the programs and the manifests of another version.
type Suite struct {
	*replicated.Installation
	t       *testing.T
	options Options
	// Transports send requests as each user. Each request has a new connection, so it reaches the next replica.
	Transports map[string]http.RoundTripper

	// host has the sites. It is the cluster of member, if there is one.
	host   *clustertest.Cluster
	member *replicated.Member

	reader                        oracle.Reader
	otherKinds                    oracle.Kinds
	azure                         *armtest.Server
	registry                      string
	artifacts, artifactURL        string
	radialProgram, kubectlProgram string
	// recipes is the property of that name of every environment.
	recipes map[string]any
	runs    atomic.Int64
	// shortened has the failures whose histories were shortened, and exposed the sites in which a history has found a secret.
	shortened, exposed sync.Map
	// steps is held exclusively by a step that kills a program, so that the histories beside it do not depend on its timing.
	steps   sync.RWMutex
	barrier upgradeBarrier
	// disturbances counts the faults that are going on.
	disturbances atomic.Int64
	// mu guards counts and histories, which has the steps that were carried out.
	mu        sync.Mutex
	counts    map[string]int
	histories []History
}

// Start runs an installation until the test ends, and then checks its logs and its store for secrets.
func Start(t *testing.T, o Options) *Suite {
	t.Helper()
	o.Patience = cmp.Or(o.Patience, wait.Timeout)
	s := &Suite{
		t: t, options: o, Transports: map[string]http.RoundTripper{}, counts: map[string]int{},
		azure: armtest.Start(t), registry: ocitest.Registry(t, ""), artifacts: t.TempDir(),
	}
	s.azure.SetDelays(armtest.Late)
	s.azure.Unregister("Microsoft.Network")
	flags := append([]string{"--lease", Lease.String(), "--allow-private-addresses", s.registry, "--azure-endpoint", s.azure.URL}, o.Flags...)
	if os.Getenv("RADIAL_PROGRAMS") == "" { // Earlier versions lack the flag.
		flags = append(flags, "--store-mark", "radial")
	} else { // Up to 0.8.0, that is not the default.
		flags = append(flags, "--keep-data")
	}
	if o.Terraform {
		flags = append(flags, tofutest.ServerFlags(t)...)
	}
	s.Installation = replicated.Start(t, replicated.Options{
		Dir: t.ArtifactDir(), Replicas: max(o.Replicas, 1), LogLevel: "info", Flags: flags, SQLite: o.SQLite,
		Env:      append([]string{"SSL_CERT_FILE=" + s.azure.CAFile(t), "AZURE_AUTHORITY_HOST=" + s.azure.URL + "/"}, o.Env...),
		Programs: os.Getenv("RADIAL_PROGRAMS"), Manifests: os.Getenv("RADIAL_MANIFESTS"),
	})
	s.radialProgram, s.kubectlProgram = s.Executable(t, "radial"), proctest.Program(t, "kubectl")
	files := httptest.NewServer(http.FileServer(http.Dir(s.artifacts)))
	t.Cleanup(files.Close)
	s.artifactURL = files.URL
	s.hostSitesIn(s.Cluster)

	r := s.newRun()
	if result := r.guard(r.prepare); result.Failed() {
		t.Fatalf("cannot prepare the installation: %s", result)
	}
	t.Cleanup(func() { s.CheckRecords(t) })
	return s
}

// hostSitesIn selects the cluster that has the namespaces of the sites.
func (s *Suite) hostSitesIn(c *clustertest.Cluster) {
	crdtest.Schemaless(s.t, c.Config, "source.toolkit.fluxcd.io", "v1", "GitRepository")
	client, err := rest.HTTPClientFor(c.Config)
	if err != nil {
		s.t.Fatal(err)
	}

	s.host, s.reader = c, oracle.Reader{Client: client, Cluster: c.Config.Host, Cloud: s.azure}
	if s.otherKinds, err = s.reader.Discover(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
}

// prepare signs the users in, and fills the store.
func (r *run) prepare() {
	r.check(os.CopyFS(r.File("sources"), recipeFiles))
	r.signIn(Root, r.Cluster.Config, "--kubeconfig-user")
	for _, user := range []string{Red, Blue, approver} {
		r.kubectl(&site{name: "default"}, "create", "serviceaccount", user)
		token := r.Token(r.t, "default", user, "radial")
		r.check(os.WriteFile(r.File(user+".token"), []byte(token), 0o600))
		r.signIn(user, &rest.Config{BearerToken: token}, "--token-file", r.File(user+".token"))
	}
	r.fillStore()
}

// fillStore gives the users their roles, and publishes the type and the recipes.
func (r *run) fillStore() {
	r.must(r.radial(Root, "group", "create", "default"))
	for _, tenant := range []string{Red, Blue} { // Without any role, a tenant could not even list.
		r.must(r.radial(Root, "group", "create", tenant))
		r.must(r.radial(Root, "role", "assign", "serviceAccount:default/"+tenant, "Owner", "-g", tenant))
	}
	r.must(r.radial(Root, "role", "assign", "serviceAccount:default/"+approver, "Approver"))
	r.must(r.radial(Root, "resource-type", "create", "-f", r.File("sources/recipes/types.yaml")))
	r.must(r.radial(Root, "env", "create", "base", "--bundled-recipes", "--recipe-registry", r.registry+"/bundled", "--plain-http"))
	for _, d := range drivers {
		if d.recipe != "" && (d.name != "terraform" || r.options.Terraform) {
			r.must(r.radial(Root, slices.Concat([]string{
				"recipe", "register", d.name, "-e", "base", "--resource-type", typeThing, "--plain-http",
				"--template-path", r.File("sources/recipes/" + d.recipe), "--publish", r.registry + "/" + d.name + ":1.0.0",
			}, d.parameters)...))
		}
	}
	var base struct {
		Properties struct{ Recipes map[string]any }
	}
	r.read(groupID("default")+"/providers/Applications.Core/environments/base", &base)
	r.recipes = base.Properties.Recipes
	used := append(names(drivers, func(d *driver) string { return d.bundled }), typeThing, typeCompute)
	maps.DeleteFunc(r.recipes, func(name string, _ any) bool { return !slices.Contains(used, name) })
	r.must(r.radial(Root, "credential", "register", "azure", "sp", "--tenant-id", armtest.Tenant, "--client-id", armtest.Application,
		"--client-secret", armtest.Password))
}

func (r *run) signIn(user string, credentials *rest.Config, flags ...string) {
	config := rest.AnonymousClientConfig(credentials)
	config.BearerToken = credentials.BearerToken
	config.TLSClientConfig = rest.TLSClientConfig{
		CAFile: r.CAFile(), CertData: credentials.CertData, KeyData: credentials.KeyData,
		CertFile: credentials.CertFile, KeyFile: credentials.KeyFile,
	}
	tls, err := rest.TLSConfigFor(config)
	r.check(err)
	r.Transports[user], err = rest.HTTPWrappersForConfig(config, &http.Transport{TLSClientConfig: tls, DisableKeepAlives: true})
	r.check(err)
	r.must(r.radial("", append([]string{"login", r.URL, "--name", user, "--ca-file", r.CAFile()}, flags...)...))
}

// CheckRecords fails the test if the store or a log has a secret, or a log has a panic.
func (s *Suite) CheckRecords(t *testing.T) {
	t.Helper()
	records, logsErr := s.Logs()
	dump, dumpErr := s.Dump(context.WithoutCancel(t.Context()))
	if err := errors.Join(logsErr, dumpErr); err != nil {
		t.Fatal(err)
	}
	records["the store"] = dump
	for name, text := range records {
		for line := range strings.Lines(text) {
			if len(oracle.CheckSecrecy(name, line)) > 0 && !s.reported(line) || name != "the store" && strings.Contains(line, "panic") {
				t.Errorf("there is a secret or a panic in %s: %.2000s", name, line)
			}
		}
	}
}

// PurgeVolumes deletes the volumes that are in their recovery window.
func (s *Suite) PurgeVolumes() error {
	r := s.newRun()
	result := r.guard(func() { r.must(r.radial(Root, "recovery", "purge", "--all", "--yes")) })
	if result.Failed() {
		return errors.New(result.String())
	}
	return nil
}

// reported tells whether a record is about a site in which a history has found a secret already.
func (s *Suite) reported(record string) bool {
	for site := range s.exposed.Range {
		if strings.Contains(record, site.(string)) {
			return true
		}
	}
	return false
}

// BetweenSteps calls a function while no history is within a step.
func (s *Suite) BetweenSteps(f func()) {
	s.steps.Lock()
	defer s.steps.Unlock()
	f()
}

func (s *Suite) count(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts[fmt.Sprintf(format, args...)]++
}

// Counts returns how often each verb, way in and driver was used, and how many plans of each kind were approved.
func (s *Suite) Counts() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.counts)
}

// LogCounts logs what the histories have covered.
func (s *Suite) LogCounts(t *testing.T) {
	t.Helper()
	counts, text := s.Counts(), ""
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		text += fmt.Sprintf("\n%5d %s", counts[name], name)
	}
	t.Log("the histories had:" + text)
}
