//go:build integration && slow

package cli_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// findingsOf returns what the API lists for a person.
func (c company) findingsOf(person string) arm.FindingList {
	c.t.Helper()
	certificate, err := os.ReadFile(filepath.Join(c.dir, "tls/ca.crt"))
	if err != nil {
		c.t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certificate)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}

	token := c.mustKubectl("root", "", "create token default --audience radial -n "+person)
	return readFindings(c.t, client, c.address, strings.TrimSpace(token))
}

// plantFindings gives the team shop a Recipe for each kind of finding that needs a cluster, and returns their reasons by their names.
func (c company) plantFindings() map[string]string {
	asRoot := func(line string) string { return strings.TrimSpace(c.mustKubectl("root", "", "-n shop "+line)) }
	reasons := map[string]string{
		"running": "PVCTerminating", "gone": "ServerDeleted", "emptied": "DataAbandoned", "edited": "Drifted", "used": "DeletionPending",
		"bare": "NoVolume", "saved": "BackupStopped",
	}
	parameters := map[string]string{"bare": `storage: ""`, "saved": "backupSchedule: '0 3 29 2 *'"}
	for name := range reasons {
		recipe := fmt.Sprintf("{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: %s}, spec: {type: Radius.Data/redisCaches, "+
			"environment: production, secretName: %[1]s, parameters: {%s}}}", name, parameters[name])
		wait.For(c.t, "the rights of the member", func() error {
			_, err := c.kubectl("ann", recipe, "apply -f - -n shop")
			return err
		})
	}
	c.mustKubectl("ann", `{apiVersion: apps/v1, kind: Deployment,
  metadata: {name: web, annotations: {radapp.io/environment: production, radapp.io/connection-a: used, radapp.io/connection-b: emptied}},
  spec: {selector: {matchLabels: {app: web}},
    template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: example.test/web}]}}}}`, "apply -f - -n shop")

	sets := map[string]string{}
	for name := range reasons {
		c.run("wait recipe/" + name + " -n shop --kubeconfig ann --context ann")
		host := c.run("resource show redisCaches/" + name + " -g production-shop --context ann -o jsonpath={.properties.host}")
		sets[name], _, _ = strings.Cut(host, ".")
	}
	c.run("wait deployment/web -n shop --kubeconfig ann --context ann")

	asRoot("delete pvc data-" + sets["running"] + "-0 data-" + sets["emptied"] + "-0 --wait=false")
	asRoot("delete statefulset/" + sets["gone"] + " pod/" + sets["emptied"] + "-0 recipe/used")
	asRoot("patch service " + sets["edited"] + ` --type=json -p [{"op":"replace","path":"/spec/ports/0/name","value":"other"}]`)
	for cronJob := range strings.FieldsSeq(asRoot("get cronjobs -o name")) {
		asRoot("patch " + cronJob + ` -p {"spec":{"suspend":true}}`)
	}
	return reasons
}

// The dashboard's part is in web/e2e/recovery.spec.ts.
func TestEveryViewHasTheFindingsOfATeamAndNoneOfAnother(t *testing.T) {
	c := newCompany(t, "ann", "bob")
	c.run(createTeam("shop", "ann"))
	c.run(createTeam("billing", "bob"))
	reasons := c.plantFindings()

	var planted []arm.Finding
	wait.For(t, "a finding of each kind", func() error {
		list := c.findingsOf("ann")
		planted = slices.DeleteFunc(slices.Clone(list.Value), func(f arm.Finding) bool { return reasons[f.Subject.Owner.Name] != f.Reason })
		return wait.Unless(len(planted) == len(reasons) && len(list.Unanswered) == 0, "got %+v", list)
	})
	if list := c.findingsOf("bob"); len(list.Value)+len(list.Unanswered) > 0 {
		t.Errorf("the other team gets %+v", list)
	}

	for person, isOfTeam := range map[string]bool{"ann": true, "bob": false} {
		said := func(line string) string {
			out, _ := c.command(line+" --context "+person, "KUBECONFIG="+person).CombinedOutput() // Only the text matters here.
			return string(out)
		}
		views := map[string]string{}
		for _, line := range []string{"doctor -n shop", "why app/shop -e production", "show shop -e production"} {
			views[line] = said(line)
		}
		for _, f := range planted {
			views["why for the Recipe"] = said("why recipe/" + f.Subject.Owner.Name + " -n shop")
			for view, out := range views {
				if strings.Contains(out, f.Summary) != isOfTeam {
					t.Errorf("radial %s says %q to %s: %t, want %t\n%s", view, f.Summary, person, !isOfTeam, isOfTeam, out)
				}
			}
		}
	}
}
