package main

import (
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/radial-project/radial/recipes"
)

var (
	//go:embed peers.sh
	peersScript string
	//go:embed server.tf
	serverModule string
	//go:embed scripts.tf
	scriptsModule string
	//go:embed settings.tf
	settingsModule string
	//go:embed volume.tf
	volumeModule string
	//go:embed backup.tf
	backupModule string
	//go:embed verify.tf
	verifyModule string
)

// writeSharedFiles writes the files that a server's folder needs. A server with replicas has a ready.sh, and one whose backups can be
// verified has a verify.sh.
func writeSharedFiles(dir string) error {
	has := func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err == nil
	}
	job := strings.NewReplacer("${", "$${", "%{", "%%{").Replace(recipes.JobScript)
	isModule := has(recipes.ModuleFile)

	for _, file := range []struct {
		name    string
		needed  bool
		content string
	}{
		{"peers.sh", has("ready.sh"), peersScript},
		{"server.tf", isModule, serverModule + "\n" + scriptsModule + "\n" + settingsModule},
		{"backup.tf", isModule, fmt.Sprintf("%s\nlocals {\n  job_script = <<EOT\n%sEOT\n}\n", backupModule, job)},
		{"volume.tf", isModule && has("ready.sh"), volumeModule},
		{"verify.tf", isModule && has("verify.sh"), verifyModule},
	} {
		if !file.needed {
			continue
		}
		if err := os.WriteFile(filepath.Join(dir, file.name), []byte("# "+notice+"\n\n"+file.content), 0o644); err != nil {
			return err
		}
	}
	return nil
}
