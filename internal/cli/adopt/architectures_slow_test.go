//go:build integration && slow

package adopt

import (
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
)

func kustomize(t *testing.T, dir string) []byte {
	resources, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(filesys.MakeFsOnDisk(), dir)
	if err != nil {
		t.Fatal(err)
	}
	out, err := resources.AsYaml()
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// databaseManifests returns a server with its Service, for an application whose instructions install its database separately.
func databaseManifests(name, image string, port int) []byte {
	return fmt.Appendf(nil, `
---
apiVersion: v1
kind: Service
metadata: {name: %[1]s}
spec: {selector: {app: %[1]s}, ports: [{port: %[3]d}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: %[1]s}
spec: {template: {metadata: {labels: {app: %[1]s}}, spec: {containers: [{name: main, image: %[2]s}]}}}
`, name, image, port)
}

// setEach returns the flags of Helm that set some values.
func setEach(values ...string) []string { return []string{"--set", strings.Join(values, ",")} }

// architectureClusters returns the namespaces of each application of architectures.yaml, from the checkouts in a folder.
func architectureClusters(t *testing.T, dir string) map[string]map[string]Namespace {
	in := func(name string) string { return filepath.Join(dir, name) }
	chart := func(name, folder string, flags ...string) []byte {
		return helmTemplate(t, name, name, in(folder), flags...)
	}

	const stores, postgres = "server.config.persistence.datastores.", ".sql.connectAddr=pg-postgresql.data.svc.cluster.local:5432"
	manifests := map[string][]byte{
		"heroes": slices.Concat(manifestsBelow(t, in("quarkus-super-heroes/deploy/k8s/java25-kubernetes.yml")),
			manifestsBelow(t, in("quarkus-super-heroes/deploy/k8s/monitoring-kubernetes.yml"))),
		"hotel":  chart("hotel", "DeathStarBench/hotelReservation/helm-chart/hotelreservation"),
		"social": chart("social", "DeathStarBench/socialNetwork/helm-chart/socialnetwork"),
		"pizza":  kustomize(t, in("quickpizza/deployments/kubernetes/basic")),
		"petclinic": slices.Concat(manifestsBelow(t, in("spring-petclinic-cloud/k8s")), databaseManifests("vets-db-mysql", "mysql", 3306),
			databaseManifests("visits-db-mysql", "mysql", 3306), databaseManifests("customers-db-mysql", "mysql", 3306)),
		"mastodon": chart("mastodon", "mastodon", "-f", in("mastodon/dev-values.yaml"), "--set", "elasticsearch.enabled=false"),
		"sentry":   chart("sentry", "sentry/charts/sentry", "--set", "asHook=false"),
		"temporal": chart("temporal", "temporal/charts/temporal", append(setEach(stores+"default"+postgres, stores+"visibility"+postgres),
			"-f", in("temporal/charts/temporal/values/values.postgresql.yaml"))...),
		"loki": chart("loki", "grafana/charts/loki-distributed", setEach("ruler.enabled=true", "queryScheduler.enabled=true",
			"indexGateway.enabled=true", "compactor.enabled=true", "memcachedChunks.enabled=true", "memcachedFrontend.enabled=true")...),
		"tickets": manifestsBelow(t, in("train-ticket/deployment/kubernetes-manifests/quickstart-k8s")),
	}

	clusters := map[string]map[string]Namespace{}
	for name, text := range manifests {
		ns := namespaceOf(t, text)
		if name != "petclinic" { // Its manifests name their namespace.
			ns.Name = name
		}
		for i, w := range ns.Workloads {
			ns.Workloads[i].Finished = w.Kind == "Job" // As in a cluster that runs the application.
		}

		namespaces := []Namespace{renamed(ns, ns.Name)}
		if name == "temporal" {
			namespaces = append(namespaces, renamed(namespaceOf(t, databaseManifests("pg-postgresql", "postgres", 5432)), "data"))
		}
		clusters[name] = clusterOf(namespaces...)
	}
	return clusters
}

// tally counts the edges of some applications.
type tally struct{ labelled, trueOwn, trueShared, falseOwn, falseShared int }

func (c tally) String() string {
	return fmt.Sprintf("%d true edges, of which %d are found as own and %d as shared; %d false ones as own and %d as shared",
		c.labelled, c.trueOwn, c.trueShared, c.falseOwn, c.falseShared)
}

// falseAmong returns the edges that are not labelled as true, and that match none of some patterns.
func falseAmong(edges, labelled, unjudged []string) []string {
	return slices.DeleteFunc(without(edges, labelled), func(edge string) bool {
		return slices.ContainsFunc(unjudged, func(pattern string) bool {
			matches, _ := path.Match(pattern, edge) // A malformed pattern matches nothing.
			return matches
		})
	})
}

func compareArchitectures(t *testing.T, dir string) {
	labels, unjudged := labelsIn(t, "architectures.yaml"), labelsIn(t, "unjudged.yaml")
	clusters := architectureClusters(t, dir)

	var all tally
	for _, name := range slices.Sorted(maps.Keys(clusters)) {
		own, shared := foundEdges(clusters[name])
		labelled := labels[name]
		wrong := falseAmong(own, labelled, unjudged[name])
		c := tally{
			labelled: len(labelled), trueOwn: len(own) - len(without(own, labelled)), trueShared: len(shared) - len(without(shared, labelled)),
			falseOwn: len(wrong), falseShared: len(falseAmong(shared, labelled, unjudged[name])),
		}
		t.Logf("%s: %s; false as own: %s", name, c, wrong)

		all.labelled += c.labelled
		all.trueOwn += c.trueOwn
		all.trueShared += c.trueShared
		all.falseOwn += c.falseOwn
		all.falseShared += c.falseShared
	}

	t.Logf("in all: %s", all)
	if all.falseOwn > 5 || all.trueOwn < 51 || all.trueOwn+all.trueShared < 102 {
		t.Error("want at most 5 false edges as own, and at least 102 true ones, 51 of them as own")
	}
}
