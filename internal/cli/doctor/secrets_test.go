package doctor

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

func TestWorkloadsWithASecretInPlainTextAreReported(t *testing.T) {
	const password, extenders = "canary-41c7-f00d", "Applications.Core/extenders"
	plane, environment := servertest.Start(t), servertest.EnvironmentID("default")
	plane.Environment("default")
	db, web := core.GroupID("default").Resource(extenders, "db"), core.GroupID("default").Resource(extenders, "web")
	manual := `{"properties":{"environment":"` + environment + `","resourceProvisioning":"manual",`
	plane.Put(db.String(), servertest.APIVersion, manual+`"secrets":{"password":"`+password+`","pin":"redis"}}}`)
	plane.Put(web.String(), servertest.APIVersion, manual+`"connections":{"db":{"source":"`+db.String()+`"}}}}`)
	for name, c := range map[string]struct {
		container corev1.Container
		want      string
	}{
		"a variable":       {corev1.Container{Env: []corev1.EnvVar{{Name: "URL", Value: "redis://:" + password}}}, "connection db in URL"},
		"an argument":      {corev1.Container{Name: "app", Args: []string{"--auth=" + password}}, "the command of container app"},
		"a weak secret":    {corev1.Container{Env: []corev1.EnvVar{{Name: "PIN", Value: "redis"}}}, "connection db in PIN"},
		"a word of a host": {corev1.Container{Env: []corev1.EnvVar{{Name: "HOST", Value: "redis.shop.svc"}}}, ""},
	} {
		e := &examination{api: client.New(plane.URL, client.Options{})}
		texts := textsOf(corev1.PodSpec{Containers: []corev1.Container{c.container}})
		e.literals = []literals{{Object{Kind: "Deployment", Name: "web"}, web, texts}}
		e.checkPlainSecrets(t.Context())
		var causes string
		for _, f := range e.report.Findings {
			causes += f.Cause
		}
		if (causes == "") != (c.want == "") || !strings.Contains(causes, c.want) || strings.Contains(causes, password) {
			t.Errorf("%s: got %q, want %q without the secret", name, causes, c.want)
		}
	}
}
