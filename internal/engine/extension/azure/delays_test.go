package azure_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azure"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/testenv/armtest"
)

const assignmentType = "Microsoft.Authorization/roleAssignments"

// impatientTarget returns a target that does not pause, and the declaration of a resource of the stack.
func (w *world) impatientTarget(id string, body map[string]any) (*azure.Target, extension.Resource) {
	w.t.Helper()
	target, err := azure.New(cloudauth.Azure{Credential: w.Credential(), Cloud: w.Cloud(), Transport: w.Client()})
	if err != nil {
		w.t.Fatal(err)
	}
	target.SkipPauses()
	r := extension.Resource{APIVersion: "2022-04-01", Properties: body, Owner: w.record.ID}
	r.ID, _ = azureid.Parse(id)
	r.Type, _ = azureid.Name(id)
	return target, r
}

func TestRoleThatIsReadLateIsDeletedAndSeenToBeGone(t *testing.T) {
	for _, again := range []bool{false, true} {
		t.Run(fmt.Sprint("applied again ", again), func(t *testing.T) {
			w := newWorld(t)
			w.SetDelays(armtest.Late)
			if w.apply(account + grant); again {
				w.apply(account + grant)
				w.want("writes of the second run", w.writes(), "")
			}
			w.apply(account)
			w.want("roles", w.Resources(assignmentType), "[]")
			calls := slices.DeleteFunc(w.Calls(), func(c armtest.Call) bool { return !strings.Contains(c.Path, assignmentType) })
			w.want("the last request for the role", []any{calls[len(calls)-1].Method, calls[len(calls)-1].Status}, "[GET 404]")
		})
	}
}

func TestRoleThatNoReadFindsIsDeleted(t *testing.T) {
	w := newWorld(t)
	w.apply(account + grant)
	w.Fail(armtest.Fault{Type: assignmentType, Method: "GET", Status: 404, Code: "RoleAssignmentNotFound"})
	w.apply(account)
	w.want("roles", w.Resources(assignmentType), "[]")
}

func TestRoleThatOutlastsItsDeletionIsAnError(t *testing.T) {
	w := newWorld(t)
	w.apply(account + grant)
	target, r := w.impatientTarget(w.Resources(assignmentType)[0], nil)
	w.Fail(armtest.Fault{Type: assignmentType, Method: "DELETE", Status: 200, Body: "{}"})
	w.wantError(target.Delete(t.Context(), extension.Ref{ID: r.ID, APIVersion: r.APIVersion}), "has not taken effect")
}

func TestWriteThatNeverShowsIsRecordedAndDeleted(t *testing.T) {
	w := newWorld(t)
	w.AddResource(thingID)
	w.Fail(armtest.Fault{Type: partType, Method: "GET", Status: 404, Code: "NotFound"})
	target, r := w.impatientTarget(thingID+"/parts/late", map[string]any{})
	s, err := target.Apply(t.Context(), r)
	w.want("the error and the UID, which has no time from the PUT", []any{err, s.Ref.UID}, "[<nil> unmarked@]")
	f, err := target.Examine(t.Context(), s.Ref, extension.Inquiry{Cause: deletion.Removed})
	f.Cause = deletion.Removed
	w.want("the error and the verdict", []any{err, f.Decide().Action}, "[<nil> delete]")
}

func TestChildWaitsForAParentThatIsNotShownYet(t *testing.T) {
	w := newWorld(t)
	w.Fail(armtest.Fault{Type: partType, Method: "PUT", Status: 404, Code: "ParentResourceNotFound", Times: 1})
	w.apply(ownThing + thingPart)
	w.want("the child exists", w.exists(thingID+"/parts/default"), true)
}

func TestDeletionOutlastsItsOwnLock(t *testing.T) {
	w := newWorld(t)
	w.apply(account +
		"resource lock 'Microsoft.Authorization/locks@2020-05-01' = { scope: account, name: 'own', properties: { level: 'CanNotDelete' } }")
	w.SetDelays(armtest.Delays{DeletedLock: 12})
	target, r := w.impatientTarget(w.Resources("Microsoft.Authorization/locks")[0], nil)
	w.want("deleting the lock", target.Delete(t.Context(), extension.Ref{ID: r.ID, APIVersion: r.APIVersion}), nil)
	r.ID, _ = azureid.Parse(accountID)
	w.want("deleting the account", target.Delete(t.Context(), extension.Ref{ID: r.ID, APIVersion: r.APIVersion}), nil)
	w.want("left", w.Resources(), "[]")
}

func TestChildWaitsUntilItsParentHasAFinalState(t *testing.T) {
	w := newWorld(t)
	w.SetDelays(armtest.Late)
	w.apply(`resource bus 'Microsoft.ServiceBus/namespaces@2021-11-01' = {
  name: 'bus'
  location: 'westeurope'
  resource queue 'queues' = { name: 'orders' }
}`)
	w.want("writes", w.writes(), "PUT bus; PUT bus/orders")
}

func TestUnknownStateThatLastsEndsInAWarning(t *testing.T) {
	w := newWorld(t)
	w.Define("Microsoft.Test/things", armtest.Type{Succeeded: "Dormant"})
	target, r := w.impatientTarget(thingID, map[string]any{"location": armtest.Location})
	s, err := target.Apply(t.Context(), r)
	w.want("the error and the warning", []any{err, strings.Contains(s.Note, "dormant")}, "[<nil> true]")
	w.ForgetCalls()
	r.Recorded = s.Ref
	s, err = target.Apply(t.Context(), r)
	w.want("the error and the requests of the second run", []any{err, len(w.Calls())}, "[<nil> 1]")
}

func TestProviderIsRegisteredWhereTheIdentityMay(t *testing.T) {
	w := newWorld(t)
	w.SetDelays(armtest.Late)
	w.Unregister("Microsoft.Storage")
	registrations := func() (n int) {
		for _, c := range w.Calls() {
			if strings.HasSuffix(c.Path, "/providers/Microsoft.Storage/register") {
				n++
			}
		}
		return n
	}
	w.preview(account)
	w.want("registrations of a preview", registrations(), 0)

	w.Unassign(armtest.Application)
	w.Assign(armtest.Application, "Contributor", groupID)
	w.wantError(w.tryApply(account), "MissingSubscriptionRegistration", "az provider register")

	w.Assign(armtest.Application, "Contributor", "/subscriptions/"+armtest.Subscription)
	w.apply(account)
	w.want("registrations", registrations(), 1)
}

func TestResumedRunOwnsWhatItWasKilledWhileCreating(t *testing.T) {
	for name, c := range map[string]struct {
		size    int
		deleted bool
	}{"as it was requested": {1, true}, "with other values": {2, false}} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.Define(partType, armtest.Type{NoSystemData: true})
			w.AddResource(thingID)
			w.killAt(3, existingThing+thingPart)
			id := thingID + "/parts/default"
			w.want("the killed run has made it", w.exists(id), true)
			w.Put(id, map[string]any{"properties": map[string]any{"size": c.size}})
			w.want("the next run succeeds", w.tryApply(existingThing+thingPart) == nil, c.deleted)
			w.delete()
			w.want("it exists", w.exists(id), !c.deleted)
		})
	}
}
