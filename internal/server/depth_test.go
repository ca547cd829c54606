package server_test

import (
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

func TestDeeplyNestedStoredResourceCanBeListedReadAndDeleted(t *testing.T) {
	t.Parallel()
	a := start(t, Options{Recipes: engine(&driver{})})
	a.succeed(a.send("PUT", provisioned("deep"), withEnv(map[string]any{})))
	r, _, err := a.Store.Get(t.Context(), core.MustParseID(group).Resource(provisionedType, "deep"))
	if err != nil {
		t.Fatal(err)
	}
	deep := strings.Repeat(`{"a":`, 9998) + "1" + strings.Repeat("}", 9998)
	r.Properties = append([]byte(`{"f":`+deep+`,`), r.Properties[1:]...)
	if _, err := a.Store.Accept(t.Context(), store.Write{Resource: r, Expect: r.ETag, Now: time.Now()}); err != nil {
		t.Fatal(err)
	}
	list, _ := a.want(a.send("GET", version(group+"/providers/"+provisionedType, testVersion), nil), 200).body["value"].([]any)
	if len(list) != 1 || dig(list[0], "name") != "deep" {
		t.Error("the list is not parseable or lacks the resource")
	}
	if !strings.Contains(a.want(a.send("GET", provisioned("deep"), nil), 200).raw, deep) {
		t.Error("GET did not return the whole value")
	}
	a.succeed(a.send("DELETE", provisioned("deep"), nil))
}
