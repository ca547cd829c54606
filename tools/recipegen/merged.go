package main

import (
	"bytes"
	"embed"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/recipes"
)

//go:embed *.yaml servers
var parts embed.FS

// writeMerged writes the files of the servers whose source is not Bicep yet.
func writeMerged() error {
	entries, err := parts.ReadDir("servers")
	for _, entry := range entries {
		dir := strings.TrimSuffix(entry.Name(), ".yaml")
		err = errors.Join(err, writeSharedFiles(dir), writeTemplate(dir))
	}
	return err
}

// writeTemplate merges the parts in YAML and the scripts of a folder into its template.
func writeTemplate(dir string) error {
	scripts := map[string]any{"job": recipes.JobScript, "ready": "", "rotate": ""}
	peers := ""
	for _, name := range []string{"peers", "start", "ready", "backup", "identify", "restore", "rotate", "verify"} {
		switch script, err := os.ReadFile(filepath.Join(dir, name+".sh")); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return err
		case name == "peers":
			peers = string(script)
		case name == "start":
			scripts[name] = peers + string(script)
		default:
			scripts[name] = string(script)
		}
	}

	template := map[string]any{"metadata": map[string]any{"comments": notice}, "variables": map[string]any{"scripts": scripts}}
	for _, name := range []string{"server", "scripts", "settings", "volume", "backup", "verify", "rotation", "servers/" + dir} {
		if name == "verify" && scripts[name] == nil {
			continue
		}
		var part map[string]any
		source, err := parts.ReadFile(name + ".yaml")
		if err := errors.Join(err, yaml.Unmarshal(source, &part)); err != nil {
			return err
		}
		merge(template, part)
	}

	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(template); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, recipes.TemplateFile), out.Bytes(), 0o644)
}

// merge copies src into dst. Objects are merged, functions are added, and other values are replaced.
func merge(dst, src map[string]any) {
	for key, value := range src {
		from, isObject := value.(map[string]any)
		if into, ok := dst[key].(map[string]any); ok && isObject {
			merge(into, from)
		} else if functions, ok := dst[key].([]any); ok && key == "functions" {
			dst[key] = append(functions, value.([]any)...)
		} else {
			dst[key] = value
		}
	}
}
