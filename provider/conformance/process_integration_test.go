//go:build integration

package conformance

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/testenv/proctest"
)

// The process serves its probes, exports metrics without user input in their labels, and exits with 0 on
// SIGTERM.
func TestProcessServesProbesAndMetrics(t *testing.T) {
	t.Parallel()
	s := newHarness(t, -1)
	health, metrics := proctest.FreeAddress(t), proctest.FreeAddress(t)
	s.args = []string{"--health-listen", health, "--metrics-listen", metrics}
	s.start()
	get := func(url string) (int, string) {
		r, err := http.Get(url) //nolint:noctx // test code
		if err != nil {
			return 0, ""
		}
		defer r.Body.Close()
		raw, _ := io.ReadAll(r.Body)
		return r.StatusCode, string(raw)
	}
	x := &T{World: s.world, ctx: t.Context()}
	x.do(func(x *T) {
		x.eventually("/readyz is ready", func() bool { code, _ := get("http://" + health + "/readyz"); return code == http.StatusOK })
		svc := x.service(x.project(), "reports")
		x.expectReady(x.identity(svc))
		x.expectFailed(x.request(svc, "kind-of-a-stranger", nil), "not implemented")
		if code, _ := get("http://" + health + "/healthz"); code != http.StatusOK {
			t.Errorf("/healthz returned %d, want 200", code)
		}
		var text string
		for _, want := range []string{
			`radial_provider_answers_total{kind="identity",phase="Ready"} 1`, `radial_provider_answers_total{kind="unknown",phase="Failed"} 1`,
			`radial_provider_cloud_calls_total{call="ensure_identity",outcome="ok"} 1`,
		} {
			// The watch may deliver a status before the provider has counted it.
			x.eventually("/metrics contains "+want, func() bool {
				_, text = get("http://" + metrics + "/metrics")
				return strings.Contains(text, want)
			})
		}
		for _, no := range []string{svc.Project, "stranger", svc.namespace()} {
			if strings.Contains(text, no) {
				t.Errorf("/metrics contains the user input %q", no)
			}
		}
		start := time.Now()
		s.Stop(t)
		t.Logf("exited %s after SIGTERM", time.Since(start).Round(time.Millisecond))
	})
	for _, f := range x.failures {
		t.Error(f)
	}
}
