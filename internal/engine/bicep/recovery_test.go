package bicep_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/bicep"
)

func TestSyntaxErrorsCauseNoMisleadingErrors(t *testing.T) {
	for source, want := range map[string]string{
		"var v = toLower('a'\n1":              "BCP237 BCP018",
		"@description('a'\n1).b\nparam p int": "BCP237",
		"var v = [for (item, ) in []: item]":  "BCP249",
	} {
		host := &bicep.MemoryHost{Files: map[string]string{"main.bicep": source}}
		host.Settings.Analyzers.Core.Enabled = new(false)
		var codes []string
		for _, d := range bicep.Compile(host, "main.bicep").Diagnostics {
			codes = append(codes, d.Code)
		}
		if got := strings.Join(codes, " "); got != want {
			t.Errorf("%q: got %s, want %s", source, got, want)
		}
	}
}
