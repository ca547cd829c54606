//go:build integration && slow

package why

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/diagnose"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// mechanisms names one fault for each source that an explanation reads, and for each format of a real component that
// it depends on. The tables of internal/engine/diagnose have the rules, and the benchmark injects all faults.
var mechanisms = []string{
	"crash", "cpu", "no-class", "quota", "pod-security", "account", "readiness", "cron-fails", "no-recipe",
	"no-template", "syntax", "expression", "rejected", "no-kind", "forbidden", "hangs", "times-out", "crashes-later", "canceled",
	"cloud-refuses", "cloud-waits", "service-crashes",
}

// TestWhyOnARealInstallation shares one stack among its subtests, because it takes most of the time.
func TestWhyOnARealInstallation(t *testing.T) {
	var bin string
	for _, name := range []string{"radial", "radial-server", "radial-controller", "radial-operator", "devcluster"} {
		bin = filepath.Dir(proctest.Program(t, name))
	}
	s, err := Start(t.Context(), bin, filepath.Join(t.TempDir(), "radial"))
	t.Cleanup(func() { must(t, s.Stop()) })
	must(t, err)
	healthy := provisioned(Fault{Name: "healthy"}, serverTemplate("", "1h"))
	var faults []Fault
	for _, name := range mechanisms {
		faults = append(faults, fault(name))
	}
	must(t, s.Inject(t.Context(), append(faults, healthy)))

	for _, f := range faults {
		t.Run("names the root cause of "+f.Name, func(t *testing.T) {
			await(t, f, func() (arm.Explanation, error) { return s.Route(t.Context(), f.ID()) })
			t.Log(diagnose.Text(await(t, f, func() (arm.Explanation, error) { return s.Command(t.Context(), f.Args()...) })))
		})
	}
	t.Run("a ready subject is the only link and has its latest operation", func(t *testing.T) { testReady(t, s, healthy) })
	t.Run("the chain has every link, its operation and its events", func(t *testing.T) { testChain(t, s) })
	t.Run("every node of the topology has an explanation", func(t *testing.T) { testEveryNode(t, s) })
	t.Run("bad input is refused with the documented exit codes", func(t *testing.T) { testBadInput(t, s) })
	t.Run("it answers without the server", func(t *testing.T) { testWithoutServer(t, s) })
	t.Run("it answers without permission to list pods", func(t *testing.T) { testWithoutPermission(t, s) })
	t.Run("it names a controller that cannot process changes", func(t *testing.T) { testWithoutController(t, s) })
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// await waits until an explanation names the fault. No explanation on the way may contain the canary.
func await(t *testing.T, f Fault, explain func() (arm.Explanation, error)) (e arm.Explanation) {
	t.Helper()
	must(t, Eventually(t.Context(), func() (err error) {
		if e, err = explain(); err != nil {
			return err
		}
		if raw, _ := json.Marshal(e); strings.Contains(string(raw), Canary) {
			t.Fatalf("the explanation contains a secret: %s", raw)
		}
		return f.Check(e)
	}))
	return e
}

func fault(name string) Fault {
	all := Faults()
	return all[slices.IndexFunc(all, func(f Fault) bool { return f.Name == name })]
}

func testReady(t *testing.T, s *Stack, healthy Fault) {
	must(t, Eventually(t.Context(), func() error { _, err := s.Radial(t.Context(), healthy.Args()...); return err }))
	resource := core.GroupID("default-healthy").Resource(extenders, "db").String()
	for _, args := range []string{"deploy/web", "deployments.apps web", "recipe/db", "extenders/db -g default-healthy", resource} {
		e, err := s.Command(t.Context(), strings.Fields("why -n healthy "+args)...)
		if err != nil || !e.Ready || len(e.Chain) != 1 || e.NextStep != "" || e.Operation == nil || e.Operation.Status != "Succeeded" {
			t.Errorf("radial why %s returned %+v and %v, want one ready link and an operation that has succeeded", args, e, err)
		}
	}
}

func testEveryNode(t *testing.T, s *Stack) {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.API.URL()+arm.TopologyPath, nil)
	must(t, err)
	response, err := http.DefaultClient.Do(request)
	must(t, err)
	defer response.Body.Close()
	stream := json.NewDecoder(response.Body)
	missing := map[string]bool{arm.LayerApplication: true, arm.LayerEnvironment: true, arm.LayerWorkload: true, arm.LayerResource: true,
		arm.LayerRecipe: true, arm.LayerObject: true, arm.LayerCloudRequest: true, arm.LayerCredential: true}
	for synced := false; !synced; {
		var event arm.TopologyEvent
		must(t, stream.Decode(&event))
		synced = event.Synced
		for _, node := range event.Nodes {
			delete(missing, node.Layer)
			e, err := s.Route(t.Context(), core.MustParseID(node.ID))
			if err != nil || len(e.Chain) == 0 || e.Ready != (e.NextStep == "") || strings.Contains(fmt.Sprint(e), Canary) {
				t.Errorf("the explanation of %s is %+v with %v, want a chain, a next step unless it is ready, and no secret", node.ID, e, err)
			}
			if e.Ready && node.Health == arm.HealthFailed {
				t.Errorf("%s has failed in the topology (%s), but is explained as ready", node.ID, node.Reason)
			}
		}
	}
	if len(missing) > 0 {
		t.Errorf("the topology has no node in the layers %v", missing)
	}
}

func testChain(t *testing.T, s *Stack) {
	f := fault("hangs")
	e := await(t, f, func() (arm.Explanation, error) { return s.Command(t.Context(), f.Args()...) })
	var kinds []string
	for _, c := range e.Chain {
		kinds = append(kinds, c.Kind)
	}
	if want := []string{"Deployment", "Connection", "Recipe", extenders, "Operation", "Deployment", "Pod"}; !slices.Equal(kinds, want) {
		t.Fatalf("got the links %q, want %q", kinds, want)
	}
	if e.Operation == nil || e.Operation.Name != e.Chain[4].Name || len(e.Skipped) > 0 {
		t.Errorf("got the operation %+v and skipped %q, want the running operation and nothing skipped", e.Operation, e.Skipped)
	}
	if !slices.ContainsFunc(e.Events, func(e arm.Event) bool { return e.Reason == "Scheduled" && e.Message != "" }) {
		t.Errorf("got the events %+v, want that of the pod's scheduling", e.Events)
	}
	_, err := s.Radial(t.Context(), f.Args()...)
	if err == nil || !strings.HasSuffix(err.Error(), "\nNext: "+e.NextStep+"\n") {
		t.Errorf("got %v, want the output to end with the next step", err)
	}
	// The resource is a subject too, and so is an object that the command can reach only through the server.
	for _, id := range []string{e.Chain[3].ID, e.Chain[5].ID} {
		f := Fault{Reason: f.Reason, Object: f.Object}
		await(t, f, func() (arm.Explanation, error) { return s.Command(t.Context(), "why", id) })
	}
}

func testBadInput(t *testing.T, s *Stack) {
	for args, want := range map[string]struct {
		code int
		text string
	}{
		"deployment/wbe -n crash":         {4, "did you mean web?"},
		"extenders/bd -g default-healthy": {4, "did you mean db?"},
		"extendres/db":                    {4, "extenders"},
		"service/wbe -p cloud-waits":      {4, "did you mean web?"},
		"web":                             {2, "more than one resource"},
		"deployment/<b>":                  {2, "invalid name"},
		"service/web":                     {4, "--project"},
	} {
		_, err := s.Radial(t.Context(), strings.Fields("why "+args)...)
		if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != want.code || !strings.Contains(err.Error(), want.text) {
			t.Errorf("got %v, want the exit code %d and %q", err, want.code, want.text)
		}
	}
}

func wantSkipped(t *testing.T, e arm.Explanation, text string) {
	t.Helper()
	if !strings.Contains(strings.Join(e.Skipped, "\n"), text) {
		t.Errorf("got the skipped checks %q, want one with %q", e.Skipped, text)
	}
}

func testWithoutServer(t *testing.T, s *Stack) {
	for _, f := range []Fault{
		fault("crash"), {Name: "no-template", Reason: "ProvisioningFailed", Object: "Recipe no-template/db", Says: "no-template.json"},
	} {
		args := append(f.Args(), "--server", clustertest.RejectingURL(t), "--kubeconfig", s.kubeconfig())
		wantSkipped(t, await(t, f, func() (arm.Explanation, error) { return s.Command(t.Context(), args...) }), "cannot reach the Radial server")
	}
}

func testWithoutPermission(t *testing.T, s *Stack) {
	var token string
	for _, args := range []string{"create role viewer --verb get --resource deployments",
		"create rolebinding viewer --role viewer --serviceaccount crash:default", "create token default"} {
		var err error
		token, err = s.Kubectl(t.Context(), "-n crash "+args)
		must(t, err)
	}
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	clustertest.WriteKubeconfig(t, kubeconfig, clustertest.WithToken(s.Config, strings.TrimSpace(token)))
	f := Fault{Name: "crash", Reason: "PodsUnavailable", Object: "Deployment crash/web", Says: "0 of 1"}
	e := await(t, f, func() (arm.Explanation, error) {
		return s.Command(t.Context(), append(f.Args(), "--kubeconfig", kubeconfig)...)
	})
	wantSkipped(t, e, "the Pods of namespace crash: permission")
}

func testWithoutController(t *testing.T, s *Stack) {
	_, err := s.Kubectl(t.Context(), "delete clusterrolebinding radial-controller")
	must(t, err)
	must(t, Eventually(t.Context(), func() error {
		out, _ := s.Kubectl(t.Context(), "auth can-i patch deployments --as system:serviceaccount:radial-system:radial-controller")
		if out != "no\n" {
			return fmt.Errorf("the controller may still write: %q", out)
		}
		return nil
	}))
	_, err = s.Kubectl(t.Context(), "-n healthy set image deployment/web main=app:2")
	must(t, err)
	f := Fault{Name: "healthy", Reason: "ControllerInactive", Object: "Controller", Next: "radial doctor"}
	await(t, f, func() (arm.Explanation, error) { return s.Command(t.Context(), f.Args()...) })
}
