package adoption

import (
	"testing"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
)

func TestJobIsBlockedOnlyIfNoSelectedContainerIsConnected(t *testing.T) {
	const web, proxy = `{name: web, envFrom: [{secretRef: {name: job` + jobSecretSuffix + `}}]}`, `{name: proxy}`
	const warning = radapp.ConditionContainersNotConnected
	for name, c := range map[string]struct{ pod, selected, want string }{
		"every container is connected":   {"containers: [" + web + "]", "", ""},
		"an injected sidecar":            {"containers: [" + web + "," + proxy + "]", "", warning},
		"an injected init container":     {"initContainers: [" + proxy + "], containers: [" + web + "]", "", warning},
		"a sidecar that is not selected": {"containers: [" + web + "," + proxy + "]", "web", ""},
		"only the sidecar is selected":   {"containers: [" + web + "," + proxy + "]", "proxy", radapp.ReasonJobImmutable},
		"connected after its creation":   {"containers: [" + proxy + "]", "", radapp.ReasonJobImmutable},
	} {
		job := jobKind.parse(t, "shop", "", c.pod)
		if c.selected != "" {
			job.GetAnnotations()[radapp.AnnotationContainers] = c.selected
		}
		p := &pass{current: observe(job), intent: workload.ParseIntent(job.GetAnnotations())}
		must(t, p.checkJobContainers(t.Context()))
		d := decide(p.facts)
		got := string(d.reason)
		for _, condition := range p.report.warnings {
			got += condition.Type
		}
		if got != c.want || d.proceeds() == (c.want == radapp.ReasonJobImmutable) {
			t.Errorf("%s: got %q (%s), want %q", name, got, d.action, c.want)
		}
	}
}
