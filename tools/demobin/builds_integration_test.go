//go:build integration

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The changelog is part of the module from which the development cluster is compiled.
func TestArchivesOfKubernetesAreThoseOfItsChangelog(t *testing.T) {
	module, err := exec.Command("go", "list", "-C", "../../devcluster", "-m", "-f={{.Dir}}", "k8s.io/kubernetes").Output()
	if err != nil {
		t.Fatal(err)
	}
	archives := 0
	for _, b := range kubernetesBuilds.builds {
		if b.url == "" {
			continue
		}
		archives++
		minor := b.version[:strings.LastIndex(b.version, ".")]
		changelog, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(module)), "CHANGELOG", "CHANGELOG-"+minor+".md"))
		if err != nil {
			t.Fatalf("pin a build of the minor release in devcluster/go.mod: %v", err)
		}
		if row := "(" + b.url + ") | " + b.archiveSum + "\n"; !strings.Contains(strings.ReplaceAll(string(changelog), "`", ""), row) {
			t.Errorf("the changelog has no row that ends in %s", row)
		}
	}
	if archives == 0 {
		t.Error("no archive is pinned")
	}
}
