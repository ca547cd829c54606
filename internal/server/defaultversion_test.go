package server_test

import (
	"fmt"
	"strings"
	"testing"
)

const (
	firstVersion, secondVersion = "2027-01-01", "2027-03-01-preview"
	firstSchema                 = `{"type":"object","properties":{"days":{"type":"integer"},"size":{"type":"string","default":"S"}}}`
	queues                      = registrations + "Test.Case/resourceTypes/queues"
)

// queueManifest returns a manifest with more fields of its type, and with pairs of an API version and its schema.
func queueManifest(fields string, versions ...string) string {
	var declared []string
	for i := 0; i < len(versions); i += 2 {
		declared = append(declared, fmt.Sprintf(`%q:{"schema":%s}`, versions[i], versions[i+1]))
	}
	return `{"namespace":"Test.Case","types":{"queues":{"capabilities":["SynchronousProvisioning"],` + fields +
		`"apiVersions":{` + strings.Join(declared, ",") + `}}}}`
}

func (a *api) sendManifest(method, query, manifest string) response {
	return a.send(method, version(registrations+"Test.Case/manifest", ucp)+query, manifest, "Content-Type", "application/json")
}

// putQueue writes a resource as the controller of a Recipe does, or as a person if owner is empty.
func (a *api) putQueue(name, apiVersion, owner string, properties map[string]any) {
	a.t.Helper()
	properties["environment"] = envID
	body := props(properties)
	if owner != "" {
		body["owner"] = map[string]any{"cluster": "local", "namespace": "shop", "kind": owner, "name": name, "uid": name}
	}
	if got := a.send("PUT", version(group+"/providers/Test.Case/queues/"+name, apiVersion), body); got.status >= 300 {
		a.t.Fatalf("cannot write the queue %s: %s", name, got.raw)
	}
}

func startWithQueue(t *testing.T, owner string) *api {
	a := start(t, Options{})
	a.want(a.sendManifest("PUT", "", queueManifest("", firstVersion, firstSchema)), 200)
	a.putQueue("orders", firstVersion, owner, map[string]any{"days": 731})
	return a
}

func (a *api) wantDefaultVersion(want string) {
	a.t.Helper()
	if got := a.want(a.send("GET", version(queues, ucp), nil), 200).prop("defaultApiVersion"); got != want {
		a.t.Errorf("the default version is %v, want %s", got, want)
	}
}

func TestAddedVersionBecomesTheDefaultOnlyWithoutRecipes(t *testing.T) {
	t.Parallel()
	const schema = `{"type":"object","required":["owner"],"properties":{"owner":{"type":"string"}}}`
	both, onlyNew := queueManifest("", firstVersion, firstSchema, secondVersion, schema), queueManifest("", secondVersion, schema)
	for road, add := range map[string]func(*api) response{
		"a whole manifest":          func(a *api) response { return a.sendManifest("PUT", "", both) },
		"a forced manifest":         func(a *api) response { return a.sendManifest("PUT", "&force=true", both) },
		"a merged manifest":         func(a *api) response { return a.sendManifest("PATCH", "", both) },
		"only the new version":      func(a *api) response { return a.sendManifest("PUT", "", onlyNew) },
		"only that version, merged": func(a *api) response { return a.sendManifest("PATCH", "", onlyNew) },
		"the requests of Radius": func(a *api) response {
			a.want(a.send("PUT", version(queues, ucp), `{"properties":{"capabilities":["SynchronousProvisioning"]}}`), 200)
			return a.send("PUT", version(queues+"/apiVersions/"+secondVersion, ucp), `{"properties":{"schema":`+schema+`}}`)
		},
	} {
		t.Run(road, func(t *testing.T) {
			t.Parallel()
			a := startWithQueue(t, "")
			a.want(add(a), 200)
			a.wantDefaultVersion(secondVersion)

			a = startWithQueue(t, "Recipe")
			if got := a.want(add(a), 200); !strings.Contains(got.raw, "defaultApiVersion: "+secondVersion) {
				t.Errorf("the answer does not say how to switch: %s", got.raw)
			}
			a.wantDefaultVersion(firstVersion)
			a.want(add(a), 200)
			a.wantDefaultVersion(firstVersion)
		})
	}
}

func TestSwitchOfTheDefaultVersionNamesWhatWouldFailOrChange(t *testing.T) {
	t.Parallel()
	a := startWithQueue(t, "Recipe")
	a.putQueue("manual", firstVersion, "", map[string]any{})
	const days, size = `"days":{"type":"integer"}`, `"size":{"type":"string","default":"S"}`
	switched := func(schema string) string {
		return queueManifest(`"defaultApiVersion":"`+secondVersion+`",`, firstVersion, firstSchema, secondVersion, schema)
	}
	for schema, want := range map[string]string{
		`{"required":["owner"],"properties":{"owner":{"type":"string"},` + days + `,` + size + `}}`: "owner: is required",
		`{"properties":{"retention":{"type":"integer"},` + size + `}}`:                              "it sets days, which",
		`{"properties":{"days":{"type":"integer","maximum":9},` + size + `}}`:                       "days: must be at most 9",
		`{"properties":{"size":{"type":"string","enum":["M"],"default":"M"},` + days + `}}`:         `to \"M\", unless the Recipe sets it"`,
		`{"properties":{"days":{"type":"integer","x-radius-sensitive":true},` + size + `}}`:         "whether properties.days is sensitive",
	} {
		got := a.want(a.sendManifest("PUT", "", switched(schema)), 409)
		if !strings.Contains(got.raw, want) || !strings.Contains(got.message(), "/orders") || strings.Contains(got.raw, "/manual") ||
			strings.Contains(got.raw, "731") {
			t.Errorf("%s: got %s, want only the Recipe's resource with %q, and no stored value", schema, got.raw, want)
		}
	}
	a.want(a.send("PUT", version(queues, ucp), `{"properties":{"defaultApiVersion":"`+secondVersion+`"}}`), 409)
	a.wantDefaultVersion(firstVersion)

	a.want(a.sendManifest("PUT", "", switched(`{"properties":{"note":{"type":"string"},`+days+`,`+size+`}}`)), 200)
	a.wantDefaultVersion(secondVersion)
}

func TestEarlierManifestSwitchesBackAndKeepsTheVersionInUse(t *testing.T) {
	t.Parallel()
	a := startWithQueue(t, "Recipe")
	earlier, schema := queueManifest("", firstVersion, firstSchema), strings.Replace(firstSchema, `"S"`, `"L"`, 1)
	a.want(a.sendManifest("PUT", "&force=true",
		queueManifest(`"defaultApiVersion":"`+secondVersion+`",`, firstVersion, firstSchema, secondVersion, schema)), 200)
	a.putQueue("orders", secondVersion, "Recipe", map[string]any{})

	if got := a.want(a.sendManifest("PUT", "", earlier), 409); !strings.Contains(got.raw, `from \"L\" to \"S\"`) {
		t.Errorf("the refusal does not name the default: %s", got.raw)
	}
	for _, query := range []string{"&force=true", ""} {
		if got := a.want(a.sendManifest("PUT", query, earlier), 200); !strings.Contains(got.raw, secondVersion+" of Test.Case/queues stays") {
			t.Errorf("the answer does not say that the version stays: %s", got.raw)
		}
		a.wantDefaultVersion(firstVersion)
	}

	a.putQueue("orders", firstVersion, "Recipe", map[string]any{})
	a.want(a.sendManifest("PUT", "", earlier), 200)
	a.want(a.send("GET", version(queues+"/apiVersions/"+secondVersion, ucp), nil), 404)
}

func TestChangedDefaultWarnsOfTheResourcesThatItReaches(t *testing.T) {
	t.Parallel()
	for _, query := range []string{"", "&force=true"} {
		a := startWithQueue(t, "Recipe")
		a.putQueue("chosen", firstVersion, "Recipe", map[string]any{"size": "XL"})

		got := a.want(a.sendManifest("PUT", query, queueManifest("", firstVersion, strings.Replace(firstSchema, `"S"`, `"M"`, 1))), 200)
		warnings := fmt.Sprint(dig(got.body, "warnings"))
		if !strings.Contains(warnings, `size changes from "S" to "M"`) || !strings.Contains(warnings, "/orders") ||
			strings.Contains(warnings, "/chosen") {
			t.Errorf("got the warnings %s, want the change of size for orders alone", warnings)
		}
	}
}

func TestSwitchNamesADefaultThatHasChangedInPlaceBefore(t *testing.T) {
	t.Parallel()
	a := startWithQueue(t, "Recipe")
	edited := strings.Replace(firstSchema, `"S"`, `"M"`, 1)
	for range 2 {
		a.want(a.sendManifest("PUT", "", queueManifest("", firstVersion, edited)), 200)
	}
	a.Stop()
	a = &api{startInstance(t, Options{Dir: a.Dir}), t}

	switched := queueManifest(`"defaultApiVersion":"`+secondVersion+`",`, firstVersion, edited, secondVersion, edited)
	if got := a.want(a.sendManifest("PUT", "", switched), 409); !strings.Contains(got.raw, `size changes from \"S\" to \"M\"`) {
		t.Errorf("the refusal does not name the default: %s", got.raw)
	}
	if got := a.send("GET", version(registrations+"Test.Case/manifest", ucp), nil); strings.Contains(got.raw, "x-radial") {
		t.Errorf("the manifest shows a mark: %s", got.raw)
	}
	a.putQueue("orders", firstVersion, "Recipe", map[string]any{})
	a.want(a.sendManifest("PUT", "", switched), 200)
}
