package conformance

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/tier"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/provider/scripted"
)

var (
	external      = flag.String("external", "", "kubeconfig of the cluster with the provider under test; also set its ANKKA_CLOUD_* variables")
	unimplemented = flag.String("unimplemented", "", "comma-separated kinds that the provider does not implement")
	namePrefix    = flag.String("name-prefix", "conformance", "prefix of bucket names")
	limit         = flag.Duration("limit", 5*time.Minute, "how long to wait for each response of an external provider")
	keep          = flag.Bool("keep", false, "keep the namespaces that scenarios create")
)

func TestMain(m *testing.M) {
	if os.Getenv(runMain) != "" {
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
		code := scripted.Main(ctx, os.Args[1:], os.LookupEnv, os.Stdout, os.Stderr)
		stop()
		os.Exit(code)
	}
	tier.Parallel(4)
	ctrl.SetLogger(logr.Discard())
	klog.SetLogger(logr.Discard())
	clustertest.Main(m)
}

func newClient(c *rest.Config) (client.WithWatch, error) {
	c = rest.CopyConfig(c)
	c.QPS = -1
	return client.NewWithWatch(c, client.Options{Scheme: ankkatest.Scheme()})
}

// TestExternal runs the suite against the provider in an existing cluster. It is skipped without -external, and
// fails if the ANKKA_CLOUD_* variables are missing.
func TestExternal(t *testing.T) {
	if *external == "" {
		t.Skip("-external is not set")
	}
	w, err := externalWorld(*external, os.LookupEnv)
	if err != nil {
		t.Fatal(err)
	}
	ended := 0
	w.Ended = func(r Result) {
		ended++
		fmt.Printf("%d of %d: %s, %s (%s)\n", ended, len(Scenarios()), r.Name, r.Verdict, r.Took.Round(time.Millisecond))
	}
	results := Run(t.Context(), w, Scenarios())
	for _, r := range results {
		t.Run(strings.ReplaceAll(r.Name, " ", "_"), func(t *testing.T) {
			switch r.Verdict {
			case Failed:
				t.Error(strings.Join(r.Failures, "\n"))
			case Skipped, NotImplemented:
				t.Skip(strings.Join(r.Skips, "; "))
			case Passed:
				for _, s := range r.Skips {
					t.Log("step skipped:", s)
				}
			}
		})
	}
	text, err := Report(w, results)
	fmt.Println(text)
	if err != nil {
		t.Error(err)
	}
}

// externalWorld builds a World from a kubeconfig and the environment.
func externalWorld(kubeconfig string, lookup func(string) (string, bool)) (*World, error) {
	var missing []string
	value := func(name string, needed bool) string {
		v, ok := lookup(name)
		if needed && (!ok || v == "") {
			missing = append(missing, name)
		}
		return v
	}
	s := provider.Settings{Provider: value("ANKKA_CLOUD_PROVIDER", true), Account: value("ANKKA_CLOUD_ACCOUNT", true),
		Location: value("ANKKA_CLOUD_LOCATION", true), KMSKey: value("ANKKA_CLOUD_KMS_KEY", false)}
	if len(missing) > 0 {
		return nil, fmt.Errorf("%s must be set to match the installation under test", strings.Join(missing, ", "))
	}
	w := &World{Settings: s, NamePrefix: *namePrefix, Limit: *limit, Keep: *keep}
	if *unimplemented != "" {
		w.Unimplemented = strings.Split(*unimplemented, ",")
	}
	for _, k := range w.Unimplemented {
		if !v1alpha1.KnownKind(k) {
			return nil, fmt.Errorf("-unimplemented: unknown kind %q", k)
		}
	}
	c, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return nil, err
	}
	w.Client, err = newClient(c)
	return w, err
}

func TestExternalNeedsVariables(t *testing.T) {
	all := map[string]string{"ANKKA_CLOUD_PROVIDER": "p", "ANKKA_CLOUD_ACCOUNT": "a", "ANKKA_CLOUD_LOCATION": "l"}
	for name := range all {
		_, err := externalWorld("", func(n string) (string, bool) { v, ok := all[n]; return v, ok && n != name })
		if err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("without %s: got %v, want an error naming it", name, err)
		}
	}
}

// A run that skipped every scenario or checked nothing does not pass.
func TestReportFailsUnlessAScenarioPassed(t *testing.T) {
	w := &World{}
	for name, results := range map[string][]Result{
		"Nothing":     nil,
		"SkippedOnly": {{Verdict: Skipped}, {Verdict: NotImplemented}},
		"OneFailed":   {{Verdict: Passed}, {Verdict: Failed}},
	} {
		if _, err := Report(w, results); err == nil {
			t.Errorf("%s: Report succeeded, want an error", name)
		}
	}
	if got := w.runScenario(t.Context(), Scenario{Name: "sees nothing", run: func(*T) {}}); got.Verdict != Failed {
		t.Errorf("got verdict %s for an empty scenario, want FAILED", got.Verdict)
	}
}

func TestScenariosReferToProtocolHeadings(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/cloud-protocol.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range Scenarios() {
		if len(s.Rules) == 0 {
			t.Errorf("scenario %q refers to no section of the protocol", s.Name)
		}
		for _, heading := range s.Rules {
			if !strings.Contains(string(page), "## "+heading+"\n") {
				t.Errorf("scenario %q refers to %q, which is not a heading of the protocol", s.Name, heading)
			}
		}
	}
}
