package auth_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func read(method, path, namespace string) arm.BatchRead {
	return arm.BatchRead{Method: method, Path: path, APIVersion: "2023-10-01-preview", Namespace: namespace}
}

// batch sends reads in one request, and returns their results and the id of the request.
func (c *caller) batch(reads []arm.BatchRead, header ...string) ([]arm.BatchResult, string) {
	c.f.t.Helper()
	body, _ := json.Marshal(arm.Batch{Reads: reads})
	a := c.send("POST", arm.BatchPath, string(body), header...)
	c.f.check(a, 200, "the batch")
	var results arm.BatchResponse
	if err := json.Unmarshal([]byte(a.raw), &results); err != nil || len(results.Value) != len(reads) {
		c.f.t.Fatalf("got %.500s, want %d results", a.raw, len(reads))
	}
	return results.Value, a.header.Get("x-ms-request-id")
}

func TestEachReadOfABatchIsAuthorizedAndAuditedLikeARequest(t *testing.T) {
	t.Parallel()
	f, root, east, west := startWithControllers(t)
	root.assignRole(shop, "reader", "user:u-reader", "Reader")
	ids := []string{groupOf("east", "team") + extenders + "missing", shop + env + "e", shop + extenders + "db"}
	root.finish("PUT", ids[2], `{"properties":{"environment":"`+shop+env+`e",`+manual+`}}`)
	for _, owner := range []struct {
		*caller
		cluster, namespace string
	}{{east, "east", "team"}, {east, "east", "bank"}, {west, "west", "team"}} {
		ids = append(ids, groupOf(owner.cluster, owner.namespace)+extenders+"db")
		owner.finish("PUT", ids[len(ids)-1], recipeBody(owner.cluster, owner.namespace, "uid", manual))
	}
	var reads []arm.BatchRead
	for _, namespace := range []string{"east/team", "east/bank", "", "west/team", "a/b/c"} {
		reads = append(reads, read("GET", plane+"/providers/Applications.Core", namespace))
		for _, id := range ids {
			reads = append(reads, read("GET", id, namespace), read("POST", id+"/listSecrets", namespace))
		}
	}
	decisions := func(request string) (all []string) {
		for _, r := range f.audit.all() {
			if r.Request == request {
				all = append(all, strings.Join([]string{r.Principal, r.Method, r.Verb, r.ID, r.Reason}, " "))
			}
		}
		return all
	}
	for name, c := range map[string]*caller{"east": east, "west": west, "a reader": f.as("reader"), "root": root} {
		results, request := c.batch(reads)
		var want []string
		for i, r := range reads {
			alone, got := c.send(r.Method, r.Path, "", ownerNamespace, r.Namespace), results[i]
			if got.Status != alone.status || got.ETag != alone.header.Get("ETag") || string(got.Body) != strings.TrimSpace(alone.raw) {
				t.Errorf("%s, %+v: got %d %.300s, but a request gets %d %.300s", name, r, got.Status, got.Body, alone.status, alone.raw)
			}
			want = append(want, decisions(alone.header.Get("x-ms-request-id"))...)
		}
		if got := decisions(request)[1:]; !slices.Equal(got, want) {
			t.Errorf("%s: the batch is audited as\n%q, but its requests as\n%q", name, got, want)
		}
	}
	t.Run("the namespace of a batch limits its reads", func(t *testing.T) {
		results, _ := east.batch([]arm.BatchRead{read("GET", ids[3], ""), read("GET", ids[4], ""), read("GET", ids[4], "east/bank")},
			ownerNamespace, "east/team")
		if got := []int{results[0].Status, results[1].Status, results[2].Status}; !slices.Equal(got, []int{200, 403, 400}) {
			t.Errorf("got the statuses %v, want 200, 403 and 400", got)
		}
	})
}

func TestABatchOnlyReadsSingleThingsAndIsLimited(t *testing.T) {
	t.Parallel()
	_, root, _, _ := startWithControllers(t)
	id := shop + extenders + "large"
	root.finish("PUT", id, `{"properties":{"environment":"`+shop+env+`e","text":"`+strings.Repeat("x", 200<<10)+`",`+manual+`}}`)
	refused := []arm.BatchRead{
		read("DELETE", id, ""), read("PUT", id, ""), read("PATCH", id, ""), read("POST", shop+env+"e/pinRecipe", ""), read("", id, ""),
		read("GET", strings.TrimSuffix(shop+extenders, "/"), ""), read("GET", "/watch/changes", ""), read("POST", arm.BatchPath, ""),
		read("GET", id+"/../large", ""), read("GET", "", ""), read("POST", "/listSecrets", ""),
	}
	results, _ := root.batch(refused)
	for i, result := range results {
		if result.Status != 400 {
			t.Errorf("%+v: got %d %.200s, want 400", refused[i], result.Status, result.Body)
		}
	}
	results, _ = root.batch(slices.Repeat([]arm.BatchRead{read("GET", id, "")}, 100))
	if first, last := results[0].Status, results[99].Status; first != 200 || last != 413 {
		t.Errorf("20 MB of results begin with %d and end with %d, want 200 and 413", first, last)
	}
	root.want(413, "POST", arm.BatchPath, `{"reads":[{}`+strings.Repeat(",{}", arm.MaxBatchReads)+`]}`, "split it")
	root.want(400, "POST", arm.BatchPath, `{"raeds":[{}]}`, "the batch lacks")
	results, _ = root.batch([]arm.BatchRead{read("GET", id+"?api-version=1", "")})
	if got := string(results[0].Body); !strings.Contains(got, "without a query") {
		t.Errorf("a path with a query got %s, want an error that names the query", got)
	}
}
