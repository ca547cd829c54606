package deploymenttemplate

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

func configured(text string) ([]entry, error) {
	return readConfig(fsOf(files{configName: text, "shop.bicep": "", "shop.bicepparam": "", "apps/My_App.bicep": ""}))
}

var configs = map[string]string{
	"config: [{name: shop.bicep}]": "[{shop.bicep  shop shop}]",
	"other: 1\nconfig: [{name: ./shop.bicep, params: shop.bicepparam, namespace: a, resourceGroup: b}]": "[{shop.bicep shop.bicepparam a b}]",
	"config: [{name: apps/My_App.bicep, namespace: a}]":                                                 "[{apps/My_App.bicep  a My_App}]",
	"config:":                       `it has no list "config"`,
	"config: []":                    "[]",
	"":                              `it has no list "config"`,
	"configs: [{name: shop.bicep}]": `it has no list "config"`,
	"config: [{name: shop.bicep}]\nconfig: []": "already set",
	"config: [":          "line 1",
	"config: shop.bicep": "cannot unmarshal",
	"config: [{name: shop.bicep, namspace: a}]":        `unknown field "namspace"`,
	"config: [{params: shop.bicepparam}]":              "entry 1: name is required",
	"config: [{name: shp.bicep}]":                      `"shp.bicep" is not a regular file`,
	"config: [{name: ../shop.bicep}]":                  "is not a regular file",
	"config: [{name: shop.bicep, params: apps}]":       `"apps" is not a regular file`,
	"config: [{name: apps/My_App.bicep}]":              "not a valid name of a namespace",
	"config: [{name: shop.bicep, resourceGroup: a/b}]": "is not the id of a resource group",
	"config: [{name: shop.bicep}, {name: shop.bicep}]": "entry 2: shop.bicep is listed twice",
}

func TestOnlyAnEntirelyValidConfigurationHasEntries(t *testing.T) {
	for text, want := range configs {
		entries, err := configured(text)
		got := fmt.Sprint(entries)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) || err != nil && entries != nil {
			t.Errorf("%q gives %s, want %s", text, got, want)
		}
	}
}

func TestAliasesCannotFillTheController(t *testing.T) {
	_, err := configured("text: &a " + strings.Repeat("x", 100_000) + "\nconfig: [" + strings.Repeat("*a,", 100) + "]")
	if err == nil || !strings.Contains(err.Error(), "its aliases add more than") {
		t.Errorf("got %v, want the limit of aliases", err)
	}
}

func FuzzConfig(f *testing.F) {
	for text := range configs {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		fuzztest.LimitAllocations(t, len(text), func() {
			entries, _ := configured(text)
			for _, e := range entries {
				if problems := validation.IsDNS1123Subdomain(e.key().Name); len(problems) > 0 {
					t.Errorf("the entry %v has the invalid name %q", e, e.key().Name)
				}
			}
		})
	})
}

func TestEntriesAfterTheFirstDocumentAreRefused(t *testing.T) {
	const list = "config: [{name: shop.bicep}]\n"
	for text, refused := range map[string]bool{
		"config: []\n---\n" + list:                            true,
		"config: []\r\n--- # more\r\n" + list:                 true,
		"config: []\n---\n---\n- name: shop.bicep":            true,
		"config: []\n...\n" + list:                            true,
		"  config: []\n" + list:                               true,
		`{"config": []} {"config": [{"name": "shop.bicep"}]}`: true,
		"---\n" + list + "---\n# Nothing follows.\n":          false,
		list + "...\n":                                        false,
		list + "notes: |\n  ---\n  text\n":                    false,
		`{"config": [{"name": "shop.bicep"}]}`:                false,
	} {
		if entries, err := configured(text); (err != nil) != refused {
			t.Errorf("%q gives %v, %v; want it refused: %t", text, entries, err, refused)
		}
	}
}
