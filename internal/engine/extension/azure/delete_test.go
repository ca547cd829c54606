package azure_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/azure"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/testenv/armtest"
)

func TestStackTakesOverNoForeignResource(t *testing.T) {
	t.Run("with tags", func(t *testing.T) {
		w := newWorld(t)
		w.AddResource(accountID)
		w.wantError(w.tryApply(account), "not taken over", azure.OwnerTag)
		w.delete()
		w.want("writes", w.writes(), "")
	})
	t.Run("without tags", func(t *testing.T) {
		w := newWorld(t)
		w.Put(containerID, map[string]any{"properties": map[string]any{"publicAccess": "Blob"}})
		w.wantError(w.tryApply(existingAccount+container), "not taken over")
		w.delete()
		w.want("writes", w.writes(), "PUT shop/default")
	})
	t.Run("that is as declared", func(t *testing.T) {
		w := newWorld(t)
		w.Put(containerID, map[string]any{"properties": map[string]any{"publicAccess": "None"}})
		w.apply(existingAccount + container)
		w.delete()
		w.want("the container exists", w.exists(containerID), true)
	})
	t.Run("of another stack, until that detaches it", func(t *testing.T) {
		w := newWorld(t)
		w.apply(account)
		first, journal := w.record, w.journal
		second := stack.Record{ID: core.GroupID("other").Resource(stack.Type, "shop")}
		w.record, w.journal = second, map[string]core.Output{}
		w.wantError(w.tryApply(account), "belongs to "+first.ID.String())
		w.record, w.journal = first, journal
		w.want("detaching", w.tryDelete(stack.Detach), nil)
		w.record = second
		w.apply(account)
	})
}

func TestDeletionLeavesWhatIsNotTheStacks(t *testing.T) {
	data := armtest.GroupID("data")
	shop := data + "/providers/" + accountType + "/shop"
	retag := func(w *world, name, value string) {
		body := w.Written(shop)
		body["tags"].(map[string]any)[name] = value
		w.Put(shop, body)
	}
	for name, c := range map[string]struct {
		arrange func(w *world)
		preview string
	}{
		"another resource in its group": {
			func(w *world) { w.AddResource(data + "/providers/Microsoft.Cache/redis/theirs") }, "detach data; delete shop",
		},
		"another container in its account": {
			func(w *world) { w.Put(shop+"/blobServices/default/containers/theirs", map[string]any{}) }, "detach data; detach shop",
		},
		"a retained resource": {func(w *world) { retag(w, "radapp.io-deletion-policy", "Retain") }, "detach data; detach shop"},
		"another resource of the same name": {func(w *world) {
			w.Server.Remove(shop)
			w.AddResource(shop)
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.addGroupModules()
			w.apply(groupModules)
			c.arrange(w)
			if got := w.preview(""); c.preview != "" {
				w.want("preview", got, c.preview)
			}
			w.apply("")
			w.want("the group exists", w.exists(data), true)
			w.want("the account exists", w.exists(shop), !strings.Contains(c.preview, "delete"))
			w.want("managed resources", len(w.record.Resources), 0)
		})
	}
}

func TestParentIsNotDeletedOverDataInADeclaredChild(t *testing.T) {
	const storage, bus = "Microsoft.Storage/storageAccounts", "Microsoft.ServiceBus/namespaces"
	for data, c := range map[string]struct{ parent, child, name string }{
		"containers":    {storage, "blobServices", "default"},
		"shares":        {storage, "fileServices", "default"},
		"queues":        {storage, "queueServices", "default"},
		"tables":        {storage, "tableServices", "default"},
		"subscriptions": {bus, "topics", "orders"},
	} {
		t.Run(data, func(t *testing.T) {
			w := newWorld(t)
			w.apply(fmt.Sprintf(`resource parent '%s@2024-01-01' = {
  name: 'shop'
  location: 'westeurope'
  resource child '%s' = {
    name: '%s'
    resource own '%s' = { name: 'own' }
  }
}`, c.parent, c.child, c.name, data))
			collection := strings.Join([]string{armtest.ResourceID(c.parent, "shop"), c.child, c.name, data}, "/")
			w.Put(collection+"/theirs", map[string]any{})
			w.want("the preview leaves the parent", slices.Contains(strings.Split(w.preview(""), "; "), "detach shop"), true)
			w.delete()
			w.want("the undeclared data exists", w.exists(collection+"/theirs"), true)
			w.want("the declared data exists", w.exists(collection+"/own"), false)
		})
	}
}

func TestParentWhoseContentIsUnknownIsNotDeleted(t *testing.T) {
	serverID := armtest.ResourceID("Microsoft.Sql/servers", "shop")
	for name, c := range map[string]struct {
		id, code       string
		fails, deleted bool
	}{
		"a stopped server":          {id: serverID, code: "ServerStoppedError", fails: true},
		"an older API version":      {id: accountID, code: "NoRegisteredProviderFound"},
		"an account of other kinds": {id: accountID, code: "FeatureNotSupportedForAccount", deleted: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.parameters = map[string]any{"password": password}
			w.apply(server + account)
			w.parameters = nil
			fault := armtest.Fault{ID: c.id, Method: "GET", Status: 400, Code: c.code, Times: 1}
			w.Before(func(call armtest.Call) {
				if call.Path == c.id+"/databases" {
					w.Fail(fault)
				} else if call.Path == c.id+"/blobServices/default/containers" {
					fault.ID = c.id + "/blobServices/default"
					w.Fail(fault)
				}
			})
			w.want("the deletion fails", w.tryDelete(stack.Delete) != nil, c.fails)
			w.want("it exists", w.exists(c.id), !c.deleted)
		})
	}
}

func TestParentOfADeclaredChildIsNotDeleted(t *testing.T) {
	w := newWorld(t)
	const rule = `resource rule 'Microsoft.Sql/servers/firewallRules@2021-11-01' = { name: 'shop/office', properties: { a: 'b' }%s }`
	w.parameters = map[string]any{"password": password}
	w.apply(server + fmt.Sprintf(rule, ", dependsOn: [server]"))
	w.parameters = nil
	w.apply(fmt.Sprintf(rule, ""))
	w.want("the server exists", w.exists(armtest.ResourceID("Microsoft.Sql/servers", "shop")), true)
}

func TestOwnLockIsDeletedFirstAndAnotherStopsTheDeletion(t *testing.T) {
	w := newWorld(t)
	w.apply(account + container +
		"resource lock 'Microsoft.Authorization/locks@2020-05-01' = { scope: account, name: 'own', properties: { level: 'CanNotDelete' } }")
	lock := w.Lock(groupID, "CanNotDelete")
	w.wantError(w.tryDelete(stack.Delete), "ScopeLocked", "They stay managed")
	w.Server.Remove(lock)
	w.delete()
	w.want("left", w.Resources(), "[]")
}

func TestOnlyAScopeThatIsGoneCountsAsDeleted(t *testing.T) {
	const roles = "Microsoft.Authorization/roleAssignments"
	for name, c := range map[string]struct {
		arrange func(w *world)
		gone    bool
	}{
		"the group is gone": {func(w *world) { w.Server.Remove(groupID) }, true},
		"403 for a deleted scope": {func(w *world) {
			w.Server.Remove(accountID)
			w.Fail(armtest.Fault{Type: roles, Status: 403, Code: "AuthorizationFailed"})
		}, true},
		"403 for a scope that exists": {func(w *world) { w.Fail(armtest.Fault{Type: roles, Status: 403, Code: "AuthorizationFailed"}) }, false},
		"an invisible subscription":   {func(w *world) { w.Fail(armtest.Fault{Status: 404, Code: "SubscriptionNotFound"}) }, false},
		"a revoked grant":             {func(w *world) { w.clouds.Revoke(environment) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.apply(account + grant)
			c.arrange(w)
			if err := w.tryDelete(stack.Delete); (err == nil) != c.gone {
				t.Fatalf("the deletion has the error %v", err)
			}
			w.want("detaching", w.tryDelete(stack.Detach), nil)
		})
	}
}

// killAt runs the stack, and kills it at one of its steps: before a write of its journal, or after a write to Azure.
func (w *world) killAt(step int32, source string) {
	ctx, kill := context.WithCancel(w.t.Context())
	defer kill()
	var steps atomic.Int32
	next := func() {
		if steps.Add(1) == step {
			kill()
		}
	}
	onWrite := func(c armtest.Call) {
		if c.Method != "GET" {
			next()
		}
	}
	w.ctx, w.onSave = ctx, next
	w.After(onWrite)
	_ = w.tryApply(source) // The next run shows whether this one has left enough.
	w.Heal()
	w.ctx, w.onSave = w.t.Context(), func() {}
}

func TestRunThatIsKilledAtAnyStepLeavesNoOrphan(t *testing.T) {
	const source = account + container + grant
	for step := int32(1); step <= 20; step++ {
		for _, resume := range []bool{false, true} {
			t.Run(fmt.Sprintf("step %d, applied again %v", step, resume), func(t *testing.T) {
				w := newWorld(t)
				if w.killAt(step, source); resume {
					w.apply(source)
				}
				w.delete()
				w.want("left", w.Resources(), "[]")
			})
		}
	}
}

func TestCreatorDecidesAboutAResourceWithoutTagsOrRecord(t *testing.T) {
	const kind = "Microsoft.Test/things/parts"
	id := armtest.ResourceID("Microsoft.Test/things", "theirs") + "/parts/one"
	for name, c := range map[string]struct {
		behavior armtest.Type
		deleted  bool
	}{
		"systemData":    {armtest.Type{}, true},
		"the principal": {armtest.Type{NoSystemData: true, Defaults: `{"properties":{"createdBy":"` + armtest.Principal + `"}}`}, true},
		"none":          {armtest.Type{NoSystemData: true}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.Define(kind, c.behavior)
			w.AddResource(armtest.ResourceID("Microsoft.Test/things", "theirs"))
			w.killAt(3, "resource part '"+kind+"@2024-01-01' = { name: 'theirs/one' }")
			w.want("the killed run has made it", w.exists(id), true)
			w.delete()
			w.want("it exists", w.exists(id), !c.deleted)
		})
	}
}

func TestResourceOfAnotherSurvivesAKillBeforeItsPut(t *testing.T) {
	const part = `resource part 'Microsoft.Test/things/parts@2024-01-01' = { name: 'theirs/one', properties: { size: 1 } }`
	for source, id := range map[string]string{
		account: accountID, existingAccount + container: containerID, part: armtest.ResourceID("Microsoft.Test/things", "theirs") + "/parts/one",
	} {
		t.Run(last(id), func(t *testing.T) {
			w := newWorld(t)
			if id != accountID {
				w.AddResource(accountID)
				w.AddResource(armtest.ResourceID("Microsoft.Test/things", "theirs"))
			}
			ctx, kill := context.WithCancel(t.Context())
			w.Fail(armtest.Fault{ID: id, Method: "PUT", Drop: true})
			w.Before(func(c armtest.Call) {
				if c.Method == "PUT" && c.Path == id {
					kill()
				}
			})
			w.ctx = ctx
			w.wantError(w.tryApply(source), "")
			w.ctx = t.Context()
			w.Put(id, map[string]any{"properties": map[string]any{}})
			w.delete()
			w.want("it exists", w.exists(id), true)
		})
	}
}

func TestInvisibleCreationOfAKilledRunIsDeleted(t *testing.T) {
	w := newWorld(t)
	const kind = "Microsoft.Test/things"
	w.Define(kind, armtest.Type{Create: armtest.LocationHeader, Created: 202, Hidden: true})
	id := armtest.ResourceID(kind, "slow")
	release := w.Hold(id)
	ctx, kill := context.WithCancel(t.Context())
	w.After(func(c armtest.Call) {
		switch c.Method {
		case "PUT":
			kill()
		case "DELETE":
			release()
		}
	})
	w.ctx = ctx
	w.wantError(w.tryApply(`resource slow 'Microsoft.Test/things@2024-01-01' = { name: 'slow', location: 'westeurope' }`), "")
	w.ctx = t.Context()
	w.delete()
	release()
	w.want("left", w.Resources(), "[]")
}
