//go:build integration && slow && linux

package main

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/fstest"

	"github.com/radial-project/radial/internal/engine/recipe/helm/source"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/race"
)

// secretsOfManyLines renders twelve Secrets of 45,000 lines, which is within all limits of a chart.
const secretsOfManyLines = `{{- range $i := until 12 }}
---
apiVersion: v1
kind: Secret
metadata: {name: s{{ $i }}}
stringData:
  list: |
{{- range until 45000 }}
    {{ $i }}<"?~ @>{{ . }}:x
{{- end }}
{{- end }}`

// serveCostlyCharts returns the URL below which NAME.tgz is a chart that is small, or within its limits, and costly to work on.
func serveCostlyCharts(t *testing.T, aliases string) string {
	noise := make([]byte, 3<<20+1<<19)
	archives := fstest.MapFS{}
	for name, files := range map[string]map[string]string{
		"aliases": {"Chart.yaml": "apiVersion: v2\nname: app\nversion: 1.0.0\n" + aliases},
		"secrets": {"templates/a.yaml": secretsOfManyLines},
		"large":   {"values.yaml": "size: 1", "a.bin": "", "b.bin": ""},
	} {
		folder := fstest.MapFS{"Chart.yaml": {Data: []byte("{apiVersion: v2, name: app, version: 1.0.0}")}}
		for file, text := range files {
			if text == "" {
				_, _ = rand.NewChaCha8([32]byte{file[0]}).Read(noise) // It never fails.
				text = string(noise)
			}
			folder[file] = &fstest.MapFile{Data: []byte(text)}
		}
		archive, err := source.Pack(folder)
		if err != nil {
			t.Fatal(err)
		}
		archives[name+".tgz"] = &fstest.MapFile{Data: archive}
	}
	server := httptest.NewServer(http.FileServerFS(archives))
	t.Cleanup(server.Close)
	return server.URL
}

func TestCostlyInputsOfOneTenantStayWithinTheMemoryLimit(t *testing.T) {
	race.SkipMemoryTest(t)
	cluster := clustertest.Start(t)
	t.Parallel()
	aliases := "description: &a " + strings.Repeat("x", 100_000) + "\nkeywords: [" + strings.Repeat("*a,", 8000) + "]\n"
	charts := serveCostlyCharts(t, aliases)
	// The server collects garbage as it does in its pod, and not as rarely as the tests do.
	ann, bob := launchWithRootsAndEnv(t, "user:ann,user:bob", append(withHelm(t), "GOGC="), "--kubeconfig", cluster.Kubeconfig,
		"--allow-private-addresses", strings.TrimPrefix(charts, "http://"))
	var recipes []string
	for _, name := range []string{"aliases", "secrets", "large"} {
		recipes = append(recipes, fmt.Sprintf(`%q:{"templateKind":"helm","plainHttp":true,"templatePath":"%s/%[1]s.tgz"}`, name, charts))
	}
	environment, application := group+"/providers/Applications.Core/environments/e", group+"/providers/Applications.Core/applications/a"
	ann.expect(200, "", "PUT", group+ucp, `{}`)
	ann.expect(200, "", "PUT", environment+ucp, fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":%q},
		"recipes":{"Applications.Core/extenders":{%s}}}}`, cluster.Namespace(t, "costly"), strings.Join(recipes, ",")))
	ann.expect(200, "", "PUT", application+ucp, `{"properties":{"environment":"`+environment+`"}}`)
	container := group + "/providers/Applications.Core/containers/web" + ucp
	withBase := func(base string) string {
		return fmt.Sprintf(`{"properties":{"application":%q,"container":{"image":"a"},"runtimes":{"kubernetes":{"base":%q}}}}`,
			application, "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\n"+base)
	}
	whatIf := fmt.Sprintf(`{"properties":{"mode":"Incremental","template":{"contentVersion":"1.0.0.0","languageVersion":"2.0",
		"imports":{"r":{"provider":"Radius","version":"latest"}},"resources":{"x":{"import":"r",
		"type":"Applications.Core/extenders@2023-10-01-preview",
		"properties":{"name":"x","properties":{"environment":%q,"recipe":{"name":"secrets"}}}}}}}}`, environment)
	validate := strings.Replace(whatIf, `{"name":"secrets"}`, `{"name":"large","parameters":{"size":2}}`, 1)
	for _, c := range []struct {
		name, method, path, body, want string
		copies                         int
	}{
		{"aliases in a base", "PUT", container, withBase(aliases), "aliases add more", 10},
		{"many values in a base", "PUT", container, withBase("spec: {" + strings.Repeat("a,", 500_000) + "}"), "more than 50000 values", 4},
		{"many containers in a base", "PUT", container,
			withBase("spec: {template: {spec: {containers: [" + strings.Repeat("{},", 190_000) + "]}}}"), "more than 50000 values", 10},
		{"aliases in a chart", "POST", environment + "/getMetadata" + ucp,
			`{"name":"aliases","resourceType":"Applications.Core/extenders"}`, "--helm-memory", 10},
		{"parameters of a large chart", "POST", templates + "deployments/d/validate" + templateVersion, validate, "Succeeded", 8},
		{"descriptions of a large chart", "POST", environment + "/getMetadata" + ucp,
			`{"name":"large","resourceType":"Applications.Core/extenders"}`, "size", 10},
		{"Secrets of many lines", "POST", templates + "deployments/d/whatIf" + templateVersion, whatIf, `"changeType":"Create"`, 2},
	} {
		var all sync.WaitGroup
		for range c.copies {
			all.Go(func() {
				status, text := ann.try(ann.request(c.method, c.path, strings.NewReader(c.body)))
				if !strings.Contains(text, c.want) && status != http.StatusTooManyRequests { // A request may not have got its turn.
					t.Errorf("%s: got %d %s, want an answer with %q", c.name, status, text, c.want)
				}
			})
		}
		bob.expect(200, "", "PUT", group+"-other"+ucp, `{}`)
		all.Wait()
		ann.checkMemory(c.name)
	}
}
