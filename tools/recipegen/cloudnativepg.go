package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"os"

	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/recipes"
)

//go:embed optional/cloudnativepg.yaml
var cloudNativePG []byte

// writeCloudNativePG converts an ARM template in YAML to JSON, and adds the script that rotates a password.
func writeCloudNativePG() error {
	rotate, err := os.ReadFile("postgresql/rotate.sh")
	if err != nil {
		return err
	}
	var template map[string]any
	if err := yaml.Unmarshal(cloudNativePG, &template); err != nil {
		return err
	}
	template["metadata"].(map[string]any)["comments"] = notice
	template["variables"].(map[string]any)["scripts"] = map[string]any{"rotate": string(rotate)}

	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(template); err != nil {
		return err
	}
	return os.WriteFile("cloudnativepg/"+recipes.TemplateFile, out.Bytes(), 0o644)
}
