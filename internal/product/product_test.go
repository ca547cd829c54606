package product

import (
	"flag"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the products into the chart's alerts")

// claimsInAlerts matches the products' part of the expression with which an alert selects PVCs.
var claimsInAlerts = regexp.MustCompile(`\(data-\)\?\([^"]+`)

func TestAlertsWatchTheDisksOfEveryProduct(t *testing.T) {
	const file = "../../charts/radial/files/rules.yaml"
	rules, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if *update {
		rules = claimsInAlerts.ReplaceAllLiteral(rules, []byte(ClaimPattern()))
		if err := os.WriteFile(file, rules, 0o644); err != nil {
			t.Fatal(err)
		}
	}

	if got, want := claimsInAlerts.FindAllString(string(rules), -1), slices.Repeat([]string{ClaimPattern()}, 2); !slices.Equal(got, want) {
		t.Errorf("the alerts select the PVCs %q, want %q: run go test ./internal/product -update", got, want)
	}
}

func TestEveryRowHasItsFiles(t *testing.T) {
	for _, p := range All {
		var files []string
		if p.Name != "" {
			files = append(files, p.Name+"/template.json")
		}
		if p.SpaceCheck != "" {
			files = append(files, p.SpaceCheck)
		}
		if p.Verifiable {
			files = append(files, p.Name+"/verify.sh", "../internal/cli/dbclient/scripts/"+p.Client+".sh")
		}

		for _, file := range files {
			if _, err := os.Stat("../../recipes/" + file); err != nil {
				t.Errorf("the row of %s: %v", p.Name, err)
			}
		}
	}
}

type metadata map[string]string

func (m metadata) MetadataString(path ...string) string { return m[strings.Join(path, ".")] }

func TestOnlyANameIsADeclaration(t *testing.T) {
	for text, want := range map[string]string{
		"redis": "redis", "own-db2": "own-db2", "": "", "Redis": "", "a/../b": "", "a b": "", strings.Repeat("a", 64): "",
	} {
		if got := DeclaredBy(metadata{"radial.product": text}); got != want {
			t.Errorf("%q declares %q, want %q", text, got, want)
		}
	}
}

func TestLabelTakesPrecedenceOverTheGuess(t *testing.T) {
	labels := map[string]string{"app.kubernetes.io/name": "mysql"}
	if got := OfLabels(labels); got != "mysql" {
		t.Errorf("a released server is a %q", got)
	}

	labels["app.kubernetes.io/name"], labels[Label] = "orders-db", "postgresql"
	if got := OfLabels(labels); got != "postgresql" {
		t.Errorf("a declared server is a %q", got)
	}
}
