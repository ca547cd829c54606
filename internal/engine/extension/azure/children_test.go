package azure_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azure"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/testenv/armtest"
)

const (
	policyTag = "radapp.io-deletion-policy"
	rulesType = "Microsoft.Network/networkSecurityGroups/securityRules"
)

var (
	firewallID = armtest.ResourceID("Microsoft.Network/networkSecurityGroups", "web")
	otherStack = core.GroupID("other").Resource(stack.Type, "shop")
)

// firewall declares a security group with a tag and inline rules. Without rules it has no list.
func firewall(team string, rules ...string) string {
	list := ""
	if len(rules) > 0 {
		list = "securityRules: [{ name: '" + strings.Join(rules, "', properties: { access: 'Deny' } }, { name: '") +
			"', properties: { access: 'Deny' } }]"
	}
	return "resource firewall 'Microsoft.Network/networkSecurityGroups@2024-05-01' = { name: 'web', location: 'westeurope', " +
		"tags: { team: '" + team + "' }, properties: { " + list + " } }\n"
}

func rule(name string) string {
	return fmt.Sprintf("resource %s '%s@2024-05-01' = { name: 'web/%[1]s', properties: { access: 'Deny' }, dependsOn: [firewall] }\n",
		name, rulesType)
}

// rules returns the names of the live security rules.
func (w *world) rules() (names []string) {
	for _, id := range w.Resources(rulesType) {
		names = append(names, last(id))
	}
	return names
}

func TestWhatKeepsAParentKeepsItsChildren(t *testing.T) {
	for name, arrange := range map[string]func(w *world){
		"retained":    func(w *world) { w.Tag(accountID, policyTag, "Retain") },
		"protected":   func(w *world) { w.Tag(accountID, "radapp.io-protect", "true") },
		"handed over": func(w *world) { w.Tag(accountID, azure.OwnerTag, otherStack.String()) },
		"made again": func(w *world) {
			w.Server.Remove(accountID)
			w.Put(containerID, map[string]any{})
		},
	} {
		for way, source := range map[string]string{"leaves too": "", "becomes existing": existingAccount} {
			t.Run(name+" and "+way, func(t *testing.T) {
				w := newWorld(t)
				w.apply(account + container + strings.Replace(grant, "identity.id)", "'reader')", 1))
				arrange(w)
				roles := w.Resources("Microsoft.Authorization/roleAssignments")
				w.want("the preview deletes the container", strings.Contains(w.preview(source), "delete shop/default/orders"), false)
				w.apply(source)
				w.want("the container exists", w.exists(containerID), true)
				if source == "" {
					w.want("roles", w.Resources("Microsoft.Authorization/roleAssignments"), roles)
				}
			})
		}
	}
}

func TestRoleThatLeavesTheTemplateOfARetainedResourceIsDeleted(t *testing.T) {
	w := newWorld(t)
	w.apply(account + container + grant)
	w.Tag(accountID, policyTag, "Retain")
	w.apply(account)
	w.want("what is left", w.Resources(), []string{accountID, accountID + "/blobServices/default", containerID})
}

func TestChildOfAParentThatBecomesExistingIsDeleted(t *testing.T) {
	w := newWorld(t)
	w.apply(account + container)
	w.apply(existingAccount)
	w.want("the container exists", w.exists(containerID), false)
}

// successor is a [stack.Handover] in which another stack waits for the account.
type successor struct{}

func (successor) Await(context.Context, []change.Change) ([]arm.AwaitedResource, error) {
	return nil, nil
}

func (successor) Successors(context.Context) ([]stack.Successor, error) {
	return []stack.Successor{{Stack: otherStack, Resource: deploy.Affected{ID: accountID}}}, nil
}

func TestChildIsHandedOverOnlyTogetherWithItsParent(t *testing.T) {
	for name, source := range map[string]string{"leaves": "", "becomes existing": existingAccount, "is still declared": account} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.apply(account + container)
			m := stack.New(stack.Options{Engine: w.engine, Handover: successor{}})
			w.want("the update", failure(m.Update(w.ctx, w, stack.Update{Request: w.request(source), Unmanage: stack.Delete})), nil)
			w.want("the container exists", w.exists(containerID), source != account)
		})
	}
}

func TestOwnerThatTakesOverAParentTakesItsChildren(t *testing.T) {
	w := newWorld(t)
	w.apply(account + container)
	w.Tag(accountID, azure.OwnerTag, otherStack.String())
	w.record, w.journal = stack.Record{ID: otherStack}, map[string]core.Output{}
	w.apply(account + container)
	w.delete()
	w.want("left", w.Resources(), "[]")
}

func TestWriteOfAParentDeletesOnlyTheChildrenThatHaveLeftTheTemplate(t *testing.T) {
	const inModule = "module later 'rule.bicep' = { name: 'later', dependsOn: [firewall] }\n"
	const unknown = "module outer 'outer.bicep' = { name: 'outer', params: { guid: firewall.properties.resourceGuid } }\n"
	for name, c := range map[string]struct {
		steps []string
		want  string
	}{
		"a child resource":          {[]string{firewall("a") + rule("one"), firewall("b") + rule("one")}, "[one theirs]"},
		"both kinds":                {[]string{firewall("a", "two") + rule("one"), firewall("b", "two") + rule("one")}, "[one theirs two]"},
		"an item is dropped":        {[]string{firewall("a", "one", "two"), firewall("a", "two")}, "[theirs two]"},
		"the list is dropped":       {[]string{firewall("a", "one"), firewall("a")}, "[theirs]"},
		"it moves inline":           {[]string{firewall("a") + rule("one"), firewall("a", "one")}, "[one theirs]"},
		"it moves inline, and goes": {[]string{firewall("a") + rule("one"), firewall("a", "one"), firewall("a")}, "[theirs]"},
		"it moves out":              {[]string{firewall("a", "one"), firewall("a") + rule("one")}, "[one theirs]"},
		"it moves out, and goes":    {[]string{firewall("a", "one"), firewall("a") + rule("one"), firewall("a")}, "[theirs]"},
		"it moves into a module":    {[]string{firewall("a", "one", "two"), firewall("a") + inModule}, "[one theirs]"},
		"into a module not known":   {[]string{firewall("a", "one", "two"), firewall("a") + unknown}, "[one theirs]"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.modules = map[string]string{
				"rule.bicep":  strings.Replace(rule("one"), ", dependsOn: [firewall]", "", 1),
				"outer.bicep": "param guid string\nmodule inner 'rule.bicep' = if (guid != '') { name: 'inner' }",
			}
			w.apply(c.steps[0])
			w.Put(firewallID+"/securityRules/theirs", map[string]any{})
			if strings.Contains(c.want, "one") {
				w.After(func(armtest.Call) { w.want("the rule exists at all times", slices.Contains(w.rules(), "one"), true) })
			}
			for i, source := range c.steps[1:] {
				w.want("the preview deletes a resource", i == 0 && strings.Contains(w.preview(source), "delete"), false)
				w.apply(source)
			}
			w.want("rules", w.rules(), c.want)
			w.apply(c.steps[len(c.steps)-1])
			w.want("writes of an unchanged template", w.writes(), "")
		})
	}
}

func TestDeploymentWithoutJournalDropsItsOwnInlineChild(t *testing.T) {
	w := newWorld(t)
	for _, source := range []string{firewall("a", "one", "two"), firewall("a", "two")} {
		if _, err := w.engine.Deploy(t.Context(), w.request(source)); err != nil {
			t.Fatal(err)
		}
		w.Put(firewallID+"/securityRules/theirs", map[string]any{})
	}
	w.want("rules", w.rules(), "[theirs two]")
}

func TestChildThatIsAddedDuringTheWriteOfItsParentStays(t *testing.T) {
	w := newWorld(t)
	w.apply(firewall("a"))
	w.Before(func(c armtest.Call) {
		if c.Method == "PUT" && len(w.rules()) == 0 {
			w.Put(firewallID+"/securityRules/theirs", map[string]any{})
		}
	})
	w.apply(firewall("b"))
	w.want("rules", w.rules(), "[theirs]")
}

func TestDeletionNamesTheInlineChildrenOfOthers(t *testing.T) {
	w := newWorld(t)
	w.apply(firewall("a", "one") + rule("two"))
	w.Put(firewallID+"/securityRules/theirs", map[string]any{})
	w.apply("")
	w.want("note", w.record.Deleted[0].Note, "it is no longer declared; Azure also deletes securityrules/theirs")
}

func TestWarningOfAFoundChildSaysThatItGoesWithItsParent(t *testing.T) {
	w := newWorld(t)
	w.apply(firewall("a"))
	found := firewallID + "/securityRules/theirs"
	w.Put(found, map[string]any{})

	target, r := w.impatientTarget(found, map[string]any{"properties": map[string]any{"access": "Deny"}})
	s, err := target.Apply(t.Context(), r)
	w.want("error", err, nil)
	w.want("warning", s.Note, "it exists already, so Radial uses it and deletes it only together with its parent")

	w.apply(firewall("a") + rule("theirs"))
	w.apply(firewall("a"))
	w.want("rules without the declaration", w.rules(), "[theirs]")
	w.delete()
	w.want("rules without the parent", w.rules(), "[]")
}

func TestWarningOfAnUnreadableChildSaysThatItGoesWithItsParent(t *testing.T) {
	w := newWorld(t)
	w.apply(ownThing)
	w.Fail(armtest.Fault{Type: partType, Method: "GET", Status: 405, Code: "MethodNotAllowed"})

	target, r := w.impatientTarget(thingID+"/parts/default", withProperties(map[string]any{"size": 1}))
	s, err := target.Apply(t.Context(), r)
	w.want("error", err, nil)
	w.want("warning", s.Note, "Azure cannot show it, so Radial writes it each time and deletes it only together with its parent")
}

// addKeyModules returns a template that declares an account, then an identity that needs it, and then the account again with a key.
func (w *world) addKeyModules() (first, again string) {
	w.modules = map[string]string{"account.bicep": "param key string = 'none'\nparam tier string = 'Hot'\n" +
		strings.Replace(account, "kind:", "properties: { accessTier: tier, encryption: { key: key } }\n  kind:", 1) +
		"output state string = account.properties.statusOfPrimary"}
	return `module first 'account.bicep' = { name: 'first' }
resource user 'Microsoft.ManagedIdentity/userAssignedIdentities@2023-01-31' = {
  name: 'user'
  location: 'westeurope'
  properties: { state: first.outputs.state }
}
`, "module again 'account.bicep' = { name: 'again', params: { key: user.properties.clientId } }"
}

func (w *world) key() string {
	return core.StringAt(w.Resource(accountID), "properties", "encryption", "key")
}

func TestTwoModulesDeclareOneResource(t *testing.T) {
	w := newWorld(t)
	first, again := w.addKeyModules()
	v, err := w.engine.Validate(t.Context(), w.request(first+"module again 'account.bicep' = { name: 'again' }"))
	if err != nil || len(v.Resources) != 2 {
		t.Fatalf("the validation has the result %+v and the error %v", v, err)
	}
	w.want("first preview", w.preview(first+again), "create user; create shop")
	w.apply(first + again)
	w.want("writes", w.writes(), "PUT shop; PUT user; PUT shop")
	w.want("managed resources", []int{len(w.record.Resources), len(w.journal)}, "[2 2]")
	key := w.key()

	w.want("second preview", w.preview(first+again), "noChange user; noChange shop")
	w.apply(first + again)
	w.want("writes of an unchanged template", w.writes(), "")

	cool := strings.Replace(first, "'first' }", "'first', params: { tier: 'Cool' } }", 1)
	w.want("the preview of a change in the first", strings.Contains(w.preview(cool+again), "modify shop"), true)
	w.apply(cool + again)
	w.want("after a change in the first", w.writes()+" "+w.key(), "PUT shop; PUT shop "+key)

	w.want("preview without the second", w.preview(cool), "noChange user; modify shop properties.accessTier properties.encryption.key")
	w.apply(cool)
	w.want("the key without the second", w.key(), "none")

	w.apply(first + again)
	w.Server.Remove(accountID)
	w.apply(first + again)
	w.want("after its deletion", w.writes()+" "+w.key(), "PUT shop; PUT shop "+key)
	w.ForgetCalls()
	w.delete()
	w.want("deletions", w.writes(), "DELETE user; DELETE shop")
}

func TestRunThatDeclaresAResourceTwiceResumesAtAnyStep(t *testing.T) {
	for step := int32(1); step <= 14; step++ {
		t.Run(fmt.Sprint("step ", step), func(t *testing.T) {
			w := newWorld(t)
			first, again := w.addKeyModules()
			w.killAt(step, first+again)
			w.runs-- // The next attempt belongs to the same run.
			w.apply(first + again)
			w.want("the key is the first one", w.key() == "none", false)
			w.apply(first + again)
			w.want("writes of an unchanged template", w.writes(), "")
		})
	}
}

func TestModuleThatIsDeployedTwiceInSeriesMayNameItsOwnModulesAlike(t *testing.T) {
	w := newWorld(t)
	w.modules = map[string]string{"account.bicep": account, "outer.bicep": "module inner 'account.bicep' = { name: 'inner' }"}
	const source = "module first 'outer.bicep' = { name: 'first' }\nmodule again 'outer.bicep' = { name: 'again', dependsOn: [first] }"
	w.want("preview", w.preview(source), "create shop")
	w.apply(source)
	w.want("writes", w.writes(), "PUT shop")
}

func TestInlineChildGetsItsValuesBackWhenItIsNoLongerAResourceToo(t *testing.T) {
	w := newWorld(t)
	w.apply(firewall("a", "one") + strings.Replace(rule("one"), "Deny", "Allow", 1))
	w.want("preview", w.preview(firewall("a", "one")), "modify web properties.securityRules")
	w.apply(firewall("a", "one"))
	w.want("access", core.StringAt(w.Resource(firewallID+"/securityRules/one"), "properties", "access"), "Deny")
}

func TestModulesWithoutOrderDeclareOneResourceAlike(t *testing.T) {
	w := newWorld(t)
	w.modules = map[string]string{"account.bicep": account}
	const source = "module all 'account.bicep' = [for i in range(0, 20): { name: 'm${i}' }]"
	w.apply(source)
	w.want("writes", w.writes(), "PUT shop")
}

func TestModuleWaitsForWhatASiblingCreates(t *testing.T) {
	for name, use := range map[string]string{
		"a property": "output sku string = account.sku.name",
		"a key":      "@secure()\noutput key string = account.listKeys().keys[0].value",
		"a child":    container,
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.modules = map[string]string{"reader.bicep": existingAccount + use, "maker.bicep": firewall("a") +
				strings.Replace(account, "kind:", "dependsOn: [firewall]\n  kind:", 1)}
			const reader = "module reader 'reader.bicep' = { name: 'reader' }\n"
			w.wantError(w.tryApply(reader+"module other 'reader.bicep' = { name: 'other' }"), `"shop`)
			release := w.Hold(firewallID)
			w.After(func(c armtest.Call) {
				if strings.HasPrefix(c.Path, accountID) {
					release()
				}
			})
			w.apply(reader + "module maker 'maker.bicep' = { name: 'maker' }")
		})
	}
}

// tracked applies a template, and returns a function that compares its resources with what was applied.
func (w *world) tracked(source string) (drift func() string) {
	q, applied := w.request(source), map[string]map[string]any{}
	q.Applied = func(a applier.Applied) {
		w.mu.Lock()
		defer w.mu.Unlock()
		applied[a.ID.Key()] = a.Properties
	}
	if err := failure(w.manager().Update(w.ctx, w, stack.Update{Request: q, Unmanage: stack.Delete})); err != nil {
		w.t.Fatal(err)
	}
	return func() string {
		identity, _ := w.clouds.Azure(w.ctx, environment)
		target, _ := azure.New(identity)
		var paths []string
		for key, o := range w.journal {
			h, _ := applier.ReadHandle(o)
			differences, err := target.Compare(w.ctx, extension.Resource{
				ID: o.ID, APIVersion: h.Ref.APIVersion, Properties: applied[key], Owner: w.record.ID, Recorded: h.Ref, HashKey: q.HashKey,
			})
			w.want("the error of a comparison", err, nil)
			for _, d := range differences {
				paths = append(paths, d.Path)
			}
		}
		return strings.Join(slices.Sorted(slices.Values(paths)), " ")
	}
}

// forgetFields leaves the journal as the earlier releases have written it.
func (w *world) forgetFields() {
	for key, o := range w.journal {
		o.Handle = []byte(strings.NewReplacer(`"fields":`, `"a":`, `"inline":`, `"b":`).Replace(string(o.Handle)))
		w.journal[key] = o
	}
}

const app = `resource app 'Microsoft.App/containerApps@2024-03-01' = {
  name: 'web'
  location: 'West Europe'
  tags: { team: 'shop' }
  properties: {
    configuration: { ingress: { transport: 'auto', targetPort: 80 }, secrets: [{ name: 'login', value: 'hidden' }] }
    template: { containers: [{ name: 'main', image: 'web:1' }, { name: 'proxy', image: 'proxy:1' }] }
  }
}
`

var appID = armtest.ResourceID("Microsoft.App/containerApps", "web")

// edit writes a resource again, after a change of the object at a pointer.
func (w *world) edit(id, pointer string, change func(object map[string]any)) {
	body := w.Written(id)
	object, _, _ := core.LookupPointer(body, pointer)
	change(object.(map[string]any))
	w.Put(id, body)
}

func TestDriftNamesOnlyTheFieldsThatHaveChanged(t *testing.T) {
	const template, ingress = "/properties/template", "/properties/configuration/ingress"
	for name, c := range map[string]struct {
		pointer string
		change  func(o map[string]any)
		// want is the drift, and released that of a record without fields.
		want, released string
	}{
		"an added tag":    {"/tags", func(o map[string]any) { o["note"] = "x" }, "", ""},
		"a changed tag":   {"/tags", func(o map[string]any) { o["team"] = "x" }, "/tags/team", "/tags/team"},
		"a removed tag":   {"/tags", func(o map[string]any) { delete(o, "team") }, "/tags/team", "/tags/team"},
		"a removed field": {ingress, func(o map[string]any) { delete(o, "targetPort") }, ingress + "/targetPort", ""},
		"a rewritten one": {ingress, func(o map[string]any) { o["transport"] = "tcp" }, ingress + "/transport", ingress + "/transport"},
		"another order":   {template, func(o map[string]any) { slices.Reverse(o["containers"].([]any)) }, "", ""},
		"a field of an item": {
			template + "/containers/1", func(o map[string]any) { o["image"] = "x" },
			template + "/containers/1/image", template + "/containers/1/image",
		},
		"a removed item": {
			template, func(o map[string]any) { o["containers"] = o["containers"].([]any)[1:] },
			template + "/containers/0", template + "/containers/0",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			drift := w.tracked(app)
			w.want("drift at first", drift(), "")
			w.edit(appID, c.pointer, c.change)
			w.want("drift", drift(), c.want)
			w.forgetFields()
			w.want("drift by a released record", drift(), c.released)
		})
	}
}

func TestParentDoesNotDriftThroughItsChildren(t *testing.T) {
	const policy = "{ tenantId: 't', objectId: '%s', permissions: { secrets: ['%s'] } }"
	vault := `resource vault 'Microsoft.KeyVault/vaults@2023-07-01' = {
  name: 'keys'
  location: 'westeurope'
  properties: { accessPolicies: [` + fmt.Sprintf(policy, "own", "get") + `] }
}
module access 'access.bicep' = [for who in ['own', 'app']: { name: who, params: { who: who }, dependsOn: [vault] }]
`
	source := vault + firewall("a", "one") + strings.Replace(rule("one"), "Deny", "Allow", 1) + rule("two")
	w := newWorld(t)
	w.modules = map[string]string{"access.bicep": "param who string\nresource add 'Microsoft.KeyVault/vaults/accessPolicies@2023-07-01' = " +
		"{ name: 'keys/add', properties: { accessPolicies: [" + fmt.Sprintf(policy, "${who}", "list") + "] } }"}
	drift := w.tracked(source)
	w.Put(firewallID+"/securityRules/theirs", map[string]any{})
	w.want("drift", drift(), "")
	w.apply(source)
	w.want("writes of an unchanged template", w.writes(), "")
	w.edit(armtest.ResourceID("Microsoft.KeyVault/vaults", "keys"), "/properties", func(o map[string]any) { o["accessPolicies"] = []any{} })
	w.want("drift without the policies", drift(), "/properties/accessPolicies/0 /properties/accessPolicies/0 /properties/accessPolicies/1")
}

func TestWriteKeepsTheIgnoredValuesOfOthers(t *testing.T) {
	w := newWorld(t)
	apply := func(source string) string {
		q := w.request(source)
		q.Conflicts.Ignored = func(_ core.ID, pointer string) bool {
			return strings.HasSuffix(pointer, "/image") || strings.HasSuffix(pointer, "/scale/minReplicas")
		}
		w.want("the update", failure(w.manager().Update(w.ctx, w, stack.Update{Request: q, Unmanage: stack.Delete})), nil)
		return fmt.Sprint(w.Resource(appID)["properties"].(map[string]any)["template"])
	}
	apply(app)
	w.edit(appID, "/properties/template", func(o map[string]any) {
		o["containers"].([]any)[0].(map[string]any)["image"], o["scale"] = "web:7", map[string]any{"minReplicas": 2, "other": 1}
	})
	for _, version := range []string{"2", "3"} {
		w.want("the template", apply(strings.ReplaceAll(app, ":1", ":"+version)),
			"map[containers:[map[image:web:7 name:main] map[image:proxy:"+version+" name:proxy]] scale:map[minReplicas:2]]")
	}
}
