package adopt

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/adopt"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
)

func TestNamespaceGetsItsEnvironmentOrIsSkipped(t *testing.T) {
	id := func(name string) core.ID {
		return core.GroupID("default").Resource("Applications.Core/environments", name)
	}
	environment := func(name string, allowed ...any) arm.Resource {
		return arm.Resource{ID: id(name).String(), Name: name, Properties: map[string]any{"allowedNamespaces": allowed}}
	}
	p := plane{
		cluster:      core.LocalCluster,
		environments: []arm.Resource{environment("default", "shop"), environment("production", "pinned", "pay"), environment("test", "*")},
		teams: []team.Team{
			{Environment: id("production"), Namespace: core.Namespace{Name: "pay"}, Properties: arm.TeamProperties{Application: "billing"}},
			{Environment: id("production"), Namespace: core.Namespace{Cluster: "east", Name: "shop"}},
		},
	}

	for _, c := range []struct{ namespace, pin, flag, annotation, application, obstacle string }{
		{namespace: "shop"},
		{namespace: "shop", flag: "default"},
		{namespace: "shop", flag: "test", annotation: "test"},
		{namespace: "shop", flag: "absent", annotation: "absent", obstacle: "does not exist"},
		{namespace: "other", obstacle: "--allow-namespace other"},
		{namespace: "pinned", pin: "production", flag: "test"},
		{namespace: "pinned", pin: id("production").String()},
		{namespace: "shop", pin: "production", obstacle: `"production" refuses it`},
		{namespace: "pay", flag: "test", annotation: "production", application: "billing"},
	} {
		n := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{
			Name: c.namespace, Annotations: map[string]string{radapp.AnnotationFixedEnvironment: c.pin},
		}}
		o, effective := p.optionsFor(n, adopt.Options{Environment: c.flag})
		obstacle := p.obstacle(n, effective)
		if o.Environment != c.annotation || o.Application != c.application || (obstacle == "") != (c.obstacle == "") ||
			!strings.Contains(obstacle, c.obstacle) {
			t.Errorf("%+v: got the options %+v and the obstacle %q", c, o, obstacle)
		}
	}
}

func TestSystemNamespaces(t *testing.T) {
	for name, want := range map[string]bool{
		"kube-node-lease": true, "radial-system": true, "istio-system": true, "ankka-platform": true,
		"default": false, "kubernetes-course": false, "systems": false,
	} {
		if got := isSystem(adopt.Namespace{Name: name}); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}
