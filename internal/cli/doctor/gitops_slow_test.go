//go:build integration && slow

package doctor

import (
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/crdtest"
)

func TestMissingHealthChecksAreReportedUntilTheShippedOnesAreAdded(t *testing.T) {
	f := newFixture(t, clustertest.Dedicated(t, 1)[0])
	want := func(causes ...string) {
		t.Helper()
		report, err := Run(t.Context(), f.Options)
		f.must(err)
		var got []string
		for _, finding := range report.Findings {
			if _, lacks, _ := strings.Cut(finding.Cause, ": "); finding.Reason == reasonHealthChecksMissing {
				got = append(got, finding.Object.Kind+": "+lacks)
			}
		}
		if !slices.Equal(got, causes) {
			t.Errorf("got %q, want %q in:\n%s", got, causes, report.Text())
		}
	}
	appliedBy := func(tool, kind, name, annotations string) string {
		return strings.Replace(workloadManifest(kind, name, annotations, ""), "annotations:",
			"labels: {"+tool+".toolkit.fluxcd.io/name: app, "+tool+".toolkit.fluxcd.io/namespace: default}, annotations:", 1)
	}
	f.kubectl("create -f -", "{apiVersion: v1, kind: ConfigMap, metadata: {name: argocd-cm}}",
		appliedBy("kustomize", "CronJob", "report", "radapp.io/connection-db: db"), appliedBy("kustomize", "DaemonSet", "plain", ""),
		appliedBy("kustomize", "Job", "migrate", "radapp.io/connection-db: db"),
		appliedBy("helm", "StatefulSet", "store", "radapp.io/connection-db: db"))
	want()

	crdtest.Schemaless(t, f.cluster.Config, argoApplications.Group, argoApplications.Version, "Application")
	for _, kind := range fluxKinds {
		crdtest.Schemaless(t, f.cluster.Config, kind.resource.Group, kind.resource.Version, kind.name)
		f.kubectl("create -f -", "{apiVersion: "+kind.resource.GroupVersion().String()+", kind: "+kind.name+", metadata: {name: app}}")
	}
	want("ConfigMap: Recipe, Deployment, StatefulSet, DaemonSet, CronJob, Job", "HelmRelease: Radial's check of StatefulSet",
		"Kustomization: wait: true, Radial's check of CronJob")

	const files = " --type merge --patch-file ../../../installation/gitops/"
	f.kubectl("patch configmap argocd-cm" + files + "argocd.yaml")
	f.kubectl("patch kustomization/app helmrelease/app" + files + "flux.yaml")
	f.kubectl(`patch kustomization app --type merge -p {"spec":{"wait":true}}`)
	want()

	f.kubectl(`patch configmap argocd-cm --type merge -p {"data":{"resource.customizations.ignoreDifferences.batch_Job":null}}`)
	want("ConfigMap: self-heal can run a connected Job again and again")
}
