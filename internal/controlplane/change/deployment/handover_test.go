//go:build integration

package deployment_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core/deletion"
)

var storedMap = objectWith("core/ConfigMap", "stored", "", "")

// identities returns what changes when the cache or the ConfigMap "stored" is made again.
func (p *plane) identities() string {
	p.Helper()
	m, err := p.client.CoreV1().ConfigMaps(p.namespace).Get(p.Context(), "stored", metav1.GetOptions{})
	if err != nil {
		p.Fatal(err)
	}
	return string(m.UID) + asString(at(p.must(200, "GET", cacheID+ucp, "").body, "systemData", "createdAt"))
}

func (p *plane) stackWith(resources ...string) string {
	return stackBody(p.templateOf(resources...), "")
}

func TestResourcesPassToTheStackThatWaitsForThem(t *testing.T) {
	t.Parallel()
	imported := `"db":{"import":"radius","type":"` + cacheType + `@2023-10-01-preview","properties":{"name":"db","properties":{` +
		inEnvironment + `}}}`
	for name, c := range map[string]struct {
		successor func(p *plane) string
		giveUp    func(p *plane)
	}{
		"from an update": {
			func(p *plane) string { return p.stackWith(declaredCache, storedMap) },
			func(p *plane) {
				wantDetached(p.T, p.applyShop("succeeded"), "stored db", deletion.AwaitedBy(stacks+"/next"))
			},
		},
		"from a deletion, to a module that the failed update has not reached": {
			func(p *plane) string {
				return p.stackWith(imported, `"m":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"m","dependsOn":["db"],
					"properties":{"mode":"Incremental","expressionEvaluationOptions":{"scope":"inner"},"template":`+p.templateOf(storedMap)+`}}`)
			},
			func(p *plane) { p.remove("shop", "", "") },
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPlane(t)
			p.applyShop("succeeded", declaredCache, storedMap, objectWith("core/ConfigMap", "unwanted", "", ""))
			before := p.identities()
			if got := p.apply("next", c.successor(p), "failed"); !strings.Contains(got.raw, "now waits for 2 resources") {
				t.Errorf("stack = %s, want it to wait for both resources", got.raw)
			}
			if got := p.must(200, "POST", stacks+"/shop/whatIf"+version, p.stackWith()); strings.Count(got.raw, `"changeType":"detach"`) != 2 {
				t.Errorf("what-if = %s, want two resources detached", got.raw)
			}
			c.giveUp(p)
			p.apply("next", c.successor(p), "succeeded")
			if p.identities() != before || p.configMaps() != "stored" {
				t.Errorf("ConfigMaps = %q, want only stored, and both resources as they were", p.configMaps())
			}
			if p.remove("next", "", ""); p.configMaps() != "" {
				t.Errorf("ConfigMaps = %q, want the successor to have deleted its own", p.configMaps())
			}
			p.must(404, "GET", cacheID+ucp, "")
		})
	}
}

func TestTwoStacksExchangeResources(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	p.applyShop("succeeded", declaredCache)
	p.apply("next", p.stackWith(storedMap), "succeeded")
	before := p.identities()
	p.applyShop("failed", storedMap)
	p.apply("next", p.stackWith(declaredCache), "failed")
	p.applyShop("succeeded", storedMap)
	if p.apply("next", p.stackWith(declaredCache), "succeeded"); p.identities() != before {
		t.Error("a resource was made again")
	}
}

func TestAStackThatNoLongerWaitsGetsNothing(t *testing.T) {
	t.Parallel()
	for name, withdraw := range map[string]func(p *plane){
		"it is updated": func(p *plane) { p.apply("next", p.stackWith(), "succeeded") },
		"it is deleted": func(p *plane) { p.remove("next", "", "") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPlane(t)
			p.applyShop("succeeded", declaredCache, storedMap)
			p.apply("next", p.stackWith(declaredCache, storedMap), "failed")
			withdraw(p)
			if got := p.applyShop("succeeded"); resourceNames(got, "deletedResources") != "stored db" {
				t.Errorf("stack = %s, want both resources deleted", got.raw)
			}
		})
	}
}

func TestAnEarlierUpdateDoesNotEndTheWaitOfItsStack(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	p.applyShop("succeeded", storedMap)
	release, began := make(chan struct{}), make(chan struct{}, 1)
	p.recipes.mu.Lock()
	p.recipes.execute = blockingRecipe(began, release)
	p.recipes.mu.Unlock()
	earlier := p.must(201, "PUT", stacks+"/next"+version, p.stackWith(declaredCache))
	<-began
	p.must(200, "POST", stacks+"/next/declare"+version, p.stackWith(declaredCache, storedMap))
	close(release)
	p.await(earlier.header.Get("Azure-AsyncOperation"))
	wantDetached(t, p.applyShop("succeeded"), "stored", deletion.AwaitedBy(stacks+"/next"))
}

func TestAStackWaitsAlthoughApprovalHasRefusedItsRequest(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	p.applyShop("succeeded", declaredCache, storedMap, app)
	before := p.identities()
	p.must(200, "PATCH", environments+"default"+ucp, `{"properties":{"approval":"Destructive"}}`)
	if got := p.must(400, "PUT", stacks+"/next"+version, p.stackWith(declaredCache, storedMap)); !strings.Contains(got.raw, "now waits") {
		t.Errorf("refusal = %s, want it to say that the stack waits", got.raw)
	}
	p.must(404, "GET", stacks+"/next"+version, "")
	p.applyShop("succeeded", app)
	if p.apply("next", p.stackWith(declaredCache, storedMap), "succeeded"); p.identities() != before {
		t.Error("a resource was made again")
	}
}

func TestOnlyASuccessorThatMayWriteAResourceGetsIt(t *testing.T) {
	t.Parallel()
	w := newTenants(t)
	mine, theirs := objectIn(w.accounts, "core/ConfigMap", ""), templateWith("")
	w.assignNamespace(w.accounts, "Contributor")
	w.assignNamespace(w.foreign, "Contributor")
	wantDeleted := func(after string) {
		w.Helper()
		w.sendOwned("controller", w.accounts, "first", theirs, "")
		list, err := w.client.CoreV1().ConfigMaps(w.accounts).List(t.Context(), metav1.ListOptions{})
		if err != nil || hasConfigMap(list.Items, "x") {
			t.Errorf("after %s the object remains (error %v)", after, err)
		}
	}
	w.sendOwned("controller", w.accounts, "first", mine, "")
	w.sendOwned("controller", w.foreign, "stranger", mine, "may not use namespace "+w.accounts)
	wantDeleted("a stranger has declared it,")

	w.sendOwned("controller", w.accounts, "first", mine, "")
	w.sendOwned("controller", w.accounts, "second", mine, "now waits for 1 resource")
	w.assignNamespace(w.accounts, "Reader")
	w.token = w.tokens["root"]
	w.remove("first", "", "")
	w.assignNamespace(w.accounts, "Contributor")
	wantDeleted("the successor has lost its role,")
}

func TestCascadeTakesAStackWithItOrRefusesFirst(t *testing.T) {
	t.Parallel()
	const cascade, application = ucp + "&cascade=true", group + "/providers/Applications.Core/applications/a"
	member := cacheWith(`"dependsOn":["app"],"properties":{"application":"` + application + `",` + inEnvironment + `}`)
	for name, c := range map[string]struct {
		target  string
		more    []string
		refusal string
	}{
		"an environment":                    {environments + "default", nil, ""},
		"an application":                    {application, nil, ""},
		"a group, with the stack's objects": {group, []string{storedMap}, ""},
		"an environment, with more":         {environments + "default", []string{storedMap}, "stack shop of group default"},
		"an application, with more":         {application, []string{storedMap}, "stack shop of group default"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPlane(t)
			p.applyShop("succeeded", append(c.more, member,
				`"app":{"type":"Applications.Core/applications","apiVersion":"2023-10-01-preview","name":"a","properties":{`+inEnvironment+`}}`)...)
			end := p.await(p.must(202, "DELETE", c.target+cascade, "").header.Get("Azure-AsyncOperation"))
			if (end.body["status"] == "Succeeded") != (c.refusal == "") || !strings.Contains(end.raw, c.refusal) {
				t.Fatalf("cascade = %s, want the refusal %q", end.raw, c.refusal)
			}
			status := map[bool]int{true: 404, false: 200}[c.refusal == ""]
			for _, path := range []string{c.target + ucp, cacheID + ucp, stacks + "/shop" + version} {
				p.must(status, "GET", path, "")
			}
		})
	}
}

func TestCascadeDeletesAStackThatHasOnlyMembersOfItsTarget(t *testing.T) {
	t.Parallel()
	const application = group + "/providers/Applications.Core/applications/a"
	p := newPlane(t)
	p.must(200, "PUT", application+ucp, `{"properties":{`+inEnvironment+`}}`)
	p.applyShop("succeeded", cacheWith(`"properties":{"application":"`+application+`",`+inEnvironment+`}`))
	p.write("DELETE", application+ucp+"&cascade=true", "")
	p.must(404, "GET", stacks+"/shop"+version, "")
}
