package server_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/utils/ptr"

	wire "github.com/radial-project/radial/api/arm"
)

// history describes the operations that a query selects, oldest first.
func (a *api) history(query string) (all []string) {
	a.t.Helper()
	var page wire.Page[wire.Operation]
	if err := json.Unmarshal([]byte(a.want(a.send("GET", version(statuses+"?"+query, ucp), nil), 200).raw), &page); err != nil {
		a.t.Fatal(err)
	}
	for _, op := range slices.Backward(page.Value) {
		changes, causes := ptr.Deref(op.Changes, nil), ptr.Deref(op.Causes, nil)
		all = append(all, strings.Join(strings.Fields(fmt.Sprintln(op.Kind, op.ChangeType, op.Author, changes, causes)), " "))
	}
	return all
}

func by(name string) []string {
	return []string{"x-ms-arm-resource-system-data", `{"lastModifiedBy":"` + name + `"}`}
}

func TestHistoryOfAnApplicationSaysWhoChangedWhatAndOutlivesItsMembers(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	const application = group + "/providers/Applications.Core/applications/shop"
	a.want(a.send("PUT", version(application, ucp), withEnv(map[string]any{})), 200)
	a.succeed(a.send("PUT", inert("other"), withEnv(map[string]any{})))
	for _, w := range [][3]string{{"ann", "S", "password-1"}, {"bob", "S", "password-1"}, {"carl", "L", "password-2"}} {
		a.succeed(a.send("PUT", inert("db"), props(map[string]any{"application": application, "size": w[1], "password": w[2]}), by(w[0])...))
	}
	a.succeed(a.send("DELETE", version(application, ucp)+"&cascade=true", nil, by("dora")...))
	want := []string{
		"Write Create ann [] []", "Write NoChange bob [] []",
		`Write Modify carl [{properties.password true} {properties.size "S" "L" false}] []`, "Delete dora [] []",
	}
	if got := a.history("group=default&application=" + application); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRetryNamesWhoAskedForIt(t *testing.T) {
	f := startRefresh(t)
	f.failures.Store(1)
	failed := f.send("PUT", provisioned("y"), withEnv(map[string]any{}), by("ann")...)
	f.await(failed)
	f.succeed(f.send("POST", version(statuses+"/"+failed.operationID()+"/retry", ucp), nil, by("bob")...))
	want := []string{"Write Create ann [] []", "Write Deploy bob [] []"}
	if got := f.history("resource=" + group + "/providers/" + provisionedType + "/y"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRefreshNamesItsCauseAndWhoChangedThat(t *testing.T) {
	f := startRefresh(t)
	const secret = group + "/providers/" + inertType + "/secret"
	f.succeed(f.send("PUT", inert("secret"), withEnv(map[string]any{"password": "password-2"}), by("ann")...))
	f.awaitHost("x", "v1 key-2")
	recipes := `{"` + provisionedType + `":{"default":{"templatePath":"v2"}}}`
	f.want(f.send("PATCH", version(envID, ucp), `{"properties":{"recipes":`+recipes+`}}`, by("bob")...), 200)
	f.awaitHost("x", "v2 key-2")
	want := []string{"Write Create [] []", "Refresh ann [] [" + secret + "]", "Refresh bob [] [" + envID + "]"}
	if got := f.history("resource=" + group + "/providers/" + provisionedType + "/x"); !strings.EqualFold(fmt.Sprint(got), fmt.Sprint(want)) {
		t.Errorf("got %q, want %q", got, want)
	}
}
