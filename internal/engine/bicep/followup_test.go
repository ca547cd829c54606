package bicep_test

import (
	"fmt"
	"strings"
	"testing"
)

const (
	thingHead   = "resource r 'Test.Rp/things@2024-01-01' = "
	azureHead   = "resource r 'Microsoft.Test/things@2024-01-01' = "
	groupHead   = "resource g 'Microsoft.Management/managementGroups@2023-04-01' = "
	loopedThing = "resource all 'Test.Rp/things@2024-01-01' = [for n in ['a']: {name: n}]\n"
)

type errorCases map[string]struct{ source, want string }

func (cases errorCases) run(t *testing.T) {
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			result := compile(tc.source, library)
			if got := findings(result); got != tc.want || (result.Template == nil) != (tc.want != "") {
				t.Errorf("got %q and %d bytes of JSON, want %q\n%v", got, len(result.Template), tc.want, result.Diagnostics)
			}
		})
	}
}

func TestOneFaultCausesNoFurtherErrors(t *testing.T) {
	errorCases{
		"repeated property":            {thingHead + "{name: 1, name: 2}", "BCP025 name; BCP025 name"},
		"faulty unknown property":      {thingHead + "{name: 'a', size: zz}", "BCP057 zz"},
		"computed key beside a fault":  {"param k string\n" + thingHead + "{name: zz, '${k}': 1}", "BCP057 zz"},
		"cycle through a lambda":       {"var a = map([], n => a)", "BCP070 n => a"},
		"body in place of a result":    {"func f() {size: zz}", "BCP018 ; BCP009 "},
		"unknown type of an argument":  {"func f(n size) int => n", "BCP062 n"},
		"unknown type, never used":     {"func f(n size) int => 1", "BCP302 size"},
		"array of an infinite type":    {"type a = {b: a}\ntype c = a[]", "BCP298 a"},
		"infinite variant":             {"type a = {k: 'a', b: u}\n@discriminator('k')\ntype u = a | {k: 'b'}", "BCP299 a; BCP299 u"},
		"union with a faulty member":   {"type t = 1 | !2\nparam p t", "BCP293 !2"},
		"union with an unknown member": {"type t = 1 | zz", "BCP293 zz"},
	}.run(t)
}

// Bicep reports only the first fault in these programs.
func TestOneFaultDoesNotHideTheNext(t *testing.T) {
	errorCases{
		"body of an invalid type":     {"resource r 'Test!' = {name: zz}", "BCP029 'Test!'; BCP057 zz"},
		"cycle in an invalid type":    {"resource r 'Test!' = {name: r.id}", "BCP029 'Test!'; BCP079 r"},
		"condition of a missing file": {"module m 'no.bicep' = if (1) {}", "BCP091 'no.bicep'; BCP046 (1)"},
		"loop over a number":          {thingHead + "[for n in 1: {}]", "BCP035 r; BCP137 1"},
		"loop over an unknown name":   {thingHead + "[for n in zz: {name: yy, size: 1}]", "BCP057 zz; BCP057 yy; BCP037 size"},
		"decorator of a faulty value": {"@minValue(1)\nvar a = zz", "BCP126 minValue; BCP057 zz"},
		"arguments of a faulty base":  {"var a = zz.list(yy)", "BCP057 zz; BCP057 yy"},
		"lambda in a refused call":    {"var a = map([], n => zz, 1)", "BCP071 ([], n => zz, 1); BCP070 n => zz"},
	}.run(t)
}

func TestFaultsHaveTheFurtherErrorsOfBicep(t *testing.T) {
	errorCases{
		"resource named by itself": {thingHead + "{name: r.kind}", "BCP079 r; BCP120 r.kind"},
		"repeated dependencies": {loopedThing + thingHead + "{name: 'b', dependsOn: [all], dependsOn: []}",
			"BCP025 dependsOn; BCP144 all; BCP025 dependsOn"},
		"child of a loop": {thingHead + "[for n in []: {\nname: n\nresource c 'parts' = {}\n}]",
			"BCP160 resource c 'parts' = {}; BCP157 'parts'"},
		"union of itself":           {"type t = t | 1", "BCP298 t; BCP293 t"},
		"value of a faulty type":    {"output o {size: zz} = {size: 1}", "BCP302 zz; BCP036 1"},
		"type name ends with a dot": {"param p sys.", "BCP020 ; BCP053 "},
		"decorator near a function": {"@toLover('a')\nparam p int", "BCP082 toLover"},
		"loop over a namespace":     {"param b bool\nvar a = [for n in (b ? [] : sys): n]", "BCP137 sys"},
		"items for an empty tuple":  {"param p {list: array}\noutput o [] = p.list", "BCP070 p.list"},
	}.run(t)
}

func TestAzureResourcesAreCheckedWithoutTheirTypes(t *testing.T) {
	errorCases{
		"dependencies are write-only":  {azureHead + "{name: 'a'}\nvar d = r.dependsOn", "BCP077 dependsOn"},
		"written value keeps its type": {azureHead + "{name: 'a', sku: {name: 'S1'}}\noutput o 'S1' = r.sku.name", ""},
		"management group in a group": {groupHead + "{name: 'g'}",
			"BCP135 {name: 'g'}"},
		"management group in a tenant": {groupHead + "{name: 'g', scope: tenant()}", ""},
		"resource group in a group":    {"resource g 'Microsoft.Resources/resourceGroups@2024-03-01' = {name: 'g'}", "BCP135 {name: 'g'}"},
	}.run(t)
}

func TestMessagesNameTheCause(t *testing.T) {
	for source, want := range map[string]string{
		"func f(s strng) string => s":                          `the parameter "s" has an unknown type "strng"; did you mean "string"?`,
		"type size = 1\ntype t = 2 | sise":                     `did you mean "size"?`,
		azureHead + "{name: 'a', properties: {dependsOn: []}}": "move it up one level",
		azureHead + "{name: 'a', scale: {capacity: 1}}":        `does not declare the property "scale"`,
	} {
		if got := fmt.Sprint(compile(source, nil).Diagnostics); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", source, got, want)
		}
	}
}

func TestUnreadableBodyOfUntypedResourceCausesNoWarnings(t *testing.T) {
	if got := fmt.Sprint(compile(azureHead+"{\nname:\n}\noutput o int = r.size", nil).Diagnostics); strings.Contains(got, "BCP053") {
		t.Errorf("got %s, want no BCP053", got)
	}
}

// Bicep 0.29 gives other errors for these programs.
func TestLaterRulesOfBicepApply(t *testing.T) {
	errorCases{
		"constant condition":        {"output o int = 1 < 2 ? 1 : 'a'", ""},
		"accumulator of reduce":     {"output o int = reduce(['a', 'b'], 0, (sum, s) => sum + length(s))", ""},
		"index of a single item":    {"param p array\nvar a = [for (n, i) in [7]: p[i - 1]]", "BCP339 i - 1"},
		"variable in a function":    {"var a = 1\nfunc f() int => a", ""},
		"property of a union":       {"var a = [for o in [{n: 1}, {n: 2}]: o.size]", "BCP053 size"},
		"property of a loop":        {loopedThing + "var a = [for n in all.id: n]", "BCP055 id"},
		"call that is never closed": {"var a = toLower(zz", "BCP057 zz; BCP018 "},
	}.run(t)
}

func TestPartsOfUntypedResourcesCanBeSelectedThroughNames(t *testing.T) {
	const site = "@export()\ntype site = resourceInput<'Microsoft.Web/sites@2023-12-01'>.properties\n"
	errorCases{
		"named type":       {site + "param p site.siteConfig", ""},
		"deeper":           {site + "type c = site.siteConfig?\nparam p c.rules[*].tags.*", ""},
		"part of a part":   {site + "type t = {list: site[]}\nparam p t.list[*].siteConfig.name", ""},
		"beside such part": {site + "type t = {s: site, o: object}\nparam p t.o.name", "BCP052 name"},
	}.run(t)
	for _, source := range []string{"import {site} from 's.bicep'\nparam p site.a.b", "import * as s from 's.bicep'\nparam p s.site.a.b"} {
		if result := compile(source, files{"s.bicep": site}); result.Template == nil {
			t.Errorf("%s: got %v, want no error", source, result.Diagnostics)
		}
	}
}

func TestLargeUnionKeepsItsType(t *testing.T) {
	zones := "type zone = 'z'"
	for i := range 300 {
		zones += fmt.Sprintf(" | 'z%d'", i)
	}
	zones += "\nparam wanted zone?\nparam b bool\n"
	errorCases{
		"default":     {zones + "output o zone = wanted ?? 'z1'", ""},
		"condition":   {zones + "output o zone? = b ? wanted : 'z1'", ""},
		"a new value": {zones + "output o zone | 'none' = wanted ?? 'none'", ""},
		"other kind":  {zones + "output o int = wanted ?? 'z1'", "BCP033 wanted ?? 'z1'"},
	}.run(t)
}

func TestReduceOfNoItemsIsNotTakenForAString(t *testing.T) {
	errorCases{"sum of sums": {"var a = reduce([1, 2], reduce([], 1, (a, x) => a + x), (a, x) => a + x)", ""}}.run(t)
}
