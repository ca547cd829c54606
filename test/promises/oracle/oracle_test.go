package oracle

import (
	"go/build"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	claim = "PersistentVolumeClaim/db-data"
	login = "Secret/db-login"
)

func snapshot(objects map[string]Object) Snapshot { return Snapshot{Objects: objects} }

func password(uid, value string) Object {
	return Object{UID: uid, Fields: map[string]string{PasswordField: value}, Content: value}
}

func want(t *testing.T, found []Violation, texts ...string) {
	t.Helper()
	var got []string
	for _, v := range found {
		got = append(got, v.String())
	}
	if !slices.Equal(got, texts) {
		t.Errorf("got %q, want %q", got, texts)
	}
}

func TestOracleImportsOnlyTheStandardLibrary(t *testing.T) {
	pkg, err := build.ImportDir(".", 0)
	if err != nil || len(pkg.Imports) == 0 {
		t.Fatalf("cannot read the imports: %v", err)
	}
	for _, path := range pkg.Imports {
		if first, _, _ := strings.Cut(path, "/"); strings.Contains(first, ".") {
			t.Errorf("the oracle imports %s, so it may share a decision with the product", path)
		}
	}
}

func TestOracleKnowsThePromisesAndExceptionsOfThePageAndNoOthers(t *testing.T) {
	matches := func(file, pattern string) (found []string) {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
			found = append(found, match[1])
		}
		return found
	}
	const row = `(?m)^\| \*\*(.+?)\*\* \|`
	page := matches("../../../docs/reference/maturity.md", row)
	if code := matches("oracle.go", `(?:Promise|Exception) = "(.+)"`); len(page) == 0 || !slices.Equal(page, code) {
		t.Errorf("the page has %q, and the oracle %q", page, code)
	}
}

func TestDataMayBeLostOnlyAsPromised(t *testing.T) {
	volume, listed := snapshot(map[string]Object{claim: {UID: "1"}}), &Preview{Actions: map[string]Action{claim: Deleted}}
	another, retained := snapshot(map[string]Object{claim: {UID: "2"}}), Excuses{"db": Retained}
	for name, c := range map[string]struct {
		change Change
		want   string
	}{
		"a listed deletion":    {change: Change{Before: volume, Preview: listed}},
		"an unlisted deletion": {Change{Before: volume, Preview: &Preview{}}, claim + " was deleted although the preview did not list that"},
		"a replacement that is listed as a modification": {
			Change{Before: volume, After: another, Preview: &Preview{Actions: map[string]Action{claim: Modified}}},
			claim + " was replaced although the preview did not list that",
		},
		"an unpredictable deletion":  {change: Change{Before: volume, Preview: &Preview{Unknown: Excuses{"db": Unpredictable}}}},
		"a removal":                  {change: Change{Before: volume}},
		"a loss":                     {Change{Before: volume, Declared: Facts{claim: nil}}, claim + " was deleted although it is still declared"},
		"a deletion under Retain":    {Change{Before: volume, Preview: listed, Retained: retained}, claim + " was deleted under Retain"},
		"a deletion before approval": {Change{Before: volume, Preview: listed, Unapproved: true}, claim + " was deleted without approval"},
		"the child of a kept parent": {
			Change{Before: snapshot(map[string]Object{"Azure/files/child": {Kept: true}})},
			"Azure/files/child was deleted although it is marked to be kept",
		},
		"another password in the same Secret": {
			Change{
				Before: snapshot(map[string]Object{login: password("1", "a")}), After: snapshot(map[string]Object{login: password("1", "b")}),
				Unapproved: true,
			},
			login + " was replaced without approval",
		},
		"the same password in another Secret": {change: Change{
			Before: snapshot(map[string]Object{login: password("1", "a")}), After: snapshot(map[string]Object{login: password("2", "a")}),
			Unapproved: true,
		}},
		"an object without data": {change: Change{Before: snapshot(map[string]Object{"ConfigMap/db": {}}), Unapproved: true}},
	} {
		t.Run(name, func(t *testing.T) {
			if c.want == "" {
				want(t, c.change.CheckData())
			} else {
				want(t, c.change.CheckData(), "Data: "+c.want)
			}
		})
	}
}

func TestClaimsAreComparedWithTheObjects(t *testing.T) {
	s := snapshot(map[string]Object{login: password("1", "a"), "Deployment/web": {Fields: map[string]string{"image": "2", "$PASSWORD": "a"}}})
	want(t, Facts{"Deployment/web": {"image": "2", "$PASSWORD": PasswordOf + login}}.Differences(s, "it is Ready"))
	stale := Facts{"Deployment/web": {"image": "3"}, claim: nil}
	want(t, stale.Differences(s, "it is Ready"),
		"Truth: Deployment/web has another image than declared, but it is Ready", "Truth: "+claim+" is missing, but it is Ready")
}

func TestEveryChangeButThatOfATransientObjectIsNoticed(t *testing.T) {
	before := snapshot(map[string]Object{"ConfigMap/a": {}, "ConfigMap/b": {}, "ConfigMap/c": {}, "ConfigMap/same": {}, "Job/hook": {}})
	after := snapshot(map[string]Object{"ConfigMap/b": {UID: "2"}, "ConfigMap/c": {Content: "2"}, "ConfigMap/d": {}, "ConfigMap/same": {}})
	want(t, Unchanged(Separation, before, after, "x"), "Separation: ConfigMap/a was deleted by x", "Separation: ConfigMap/b was replaced by x",
		"Separation: ConfigMap/c was modified by x", "Separation: ConfigMap/d was created by x")
}

func TestOnlyExcusedObjectsMayRemain(t *testing.T) {
	s := snapshot(map[string]Object{claim: {Kept: true}, "ConfigMap/detached": {}, "Job/hook": {}})
	want(t, Leftovers(s, s.Keys(), Excuses{"detached": Detached}, "the end"), "Cleanliness: Job/hook remains after the end")
}

func TestRepairMustLeaveTheKeysOfOthers(t *testing.T) {
	added := snapshot(map[string]Object{"ConfigMap/db": {Fields: map[string]string{AddedField: "x"}}})
	want(t, CheckRepair(added, added))
	want(t, CheckRepair(added, snapshot(map[string]Object{"ConfigMap/db": {}})),
		"Data: ConfigMap/db has lost a key of somebody else in a repair")
}

func TestSecretsAreFoundAlsoInBase64(t *testing.T) {
	want(t, CheckSecrecy("a log", "the token is [secret]"))
	for _, text := range []string{"the token is hush-token", `"token":"aHVzaC10b2tlbg=="`} {
		want(t, CheckSecrecy("a log", text), "Secrecy: a secret appears in a log")
	}
}

func TestPreviewIsComparedWithItsOutcome(t *testing.T) {
	p, err := ParsePreview([]byte(`{"properties": {"changes": {"resourceChanges": [
		{"id": "/planes/Kubernetes/import.namespace/x/type/core%2FConfigMap/properties.metadata.name/own", "changeType": "create"},
		{"id": "/subscriptions/1/resourceGroups/x/providers/Microsoft.Storage/storageAccounts/files", "changeType": "detach"},
		{"id": "/planes/radius/local/resourceGroups/x/providers/A.B/things/db", "changeType": "noChange", "effects": [
			{"id": "/planes/radius/local/resourceGroups/x/providers/A.B/things/cache", "effect": "Unknown"},
			{"id": "/planes/radius/local/resourceGroups/x/providers/A.B/things/db", "effect": "Replace", "objects": [
				{"id": "/planes/kubernetes/local/namespaces/x/providers/core/PersistentVolumeClaim/db-data", "action": "Delete"}]}]}]}}}`))
	if err != nil {
		t.Fatal(err)
	}
	before := snapshot(map[string]Object{claim: {}, "Azure/files": {}})
	want(t, p.CheckOutcome(before, snapshot(map[string]Object{"ConfigMap/own": {}, "Azure/files": {}, "Service/cache": {}})))
	want(t, p.CheckOutcome(before, snapshot(map[string]Object{claim: {}})),
		"Truth: Azure/files was deleted, but the preview said unchanged", "Truth: ConfigMap/own was unchanged, but the preview said created",
		"Truth: "+claim+" was unchanged, but the preview said deleted")
	want(t, p.CheckEmpty(), "Repetition: ConfigMap/own would be created by the same request, says its preview",
		"Repetition: "+claim+" would be deleted by the same request, says its preview",
		"Repetition: Resource/db would be changed by the same request, says its preview")
}

func TestALostChildBreaksThePromiseOfData(t *testing.T) {
	const group, rule = "Azure/net", "Azure/net/securityRules/ssh"
	before := snapshot(map[string]Object{group: {UID: "1"}, rule: {UID: "2", ListedIn: group}})
	without := snapshot(map[string]Object{group: {UID: "1"}})
	again := snapshot(map[string]Object{group: {UID: "1"}, rule: {UID: "3", ListedIn: group}})
	listed, modified := &Preview{Actions: map[string]Action{rule: Deleted}}, &Preview{Actions: map[string]Action{group: Modified}}
	want(t, Change{Before: before, After: without, Preview: listed, Declared: Facts{rule: nil}}.CheckData(),
		"Data: "+rule+" was deleted although it is still declared")
	want(t, Change{Before: before, After: again, Preview: modified, Declared: Facts{rule: nil}}.CheckData(),
		"Data: "+rule+" was replaced although it is still declared")
	want(t, Change{Before: before, After: without, Preview: modified}.CheckData(),
		"Data: "+rule+" was deleted although the preview did not list that")
	want(t, Change{Before: before, Preview: &Preview{Actions: map[string]Action{group: Deleted}}}.CheckData())
}
