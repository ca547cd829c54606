package oracle

import "testing"

func TestApprovalCoversOnlyTheLossesThatItsPlansList(t *testing.T) {
	lost := map[string]Action{claim: Deleted}
	listed := &Preview{Actions: lost}
	want(t, Plans{{}, listed}.CheckLosses(Snapshot{}, lost))

	for name, p := range map[string]*Preview{
		"another object":      {Actions: map[string]Action{login: Deleted}},
		"a modification":      {Actions: map[string]Action{claim: Modified}},
		"an unknown resource": {Unknown: Excuses{"db": Unpredictable}},
	} {
		t.Run(name, func(t *testing.T) {
			want(t, Plans{p}.CheckLosses(Snapshot{}, lost), "Data: "+claim+" was deleted although no approved plan listed that")
		})
	}
}

func TestPlansAreComparedWithTheirOutcome(t *testing.T) {
	before := snapshot(map[string]Object{"Service/old": {}})
	after := snapshot(map[string]Object{"Service/new": {}})
	deletion := &Preview{Actions: map[string]Action{"Service/old": Deleted}}
	creation := &Preview{Actions: map[string]Action{"Service/new": Created}}
	refresh := &Preview{Actions: map[string]Action{"Service/new": Modified}}

	want(t, Plans{deletion, creation, refresh}.CheckOutcome(before, after, true, nil))
	want(t, Plans{deletion}.CheckOutcome(before, after, false, nil))
	want(t, Plans{deletion}.CheckOutcome(before, after, true, nil), "Truth: Service/new was created, but the approved plan said unchanged")
	want(t, Plans{creation}.CheckOutcome(before, after, false, nil), "Truth: Service/old was deleted, but the approved plan said unchanged")
	want(t, Plans{deletion}.CheckOutcome(before, before, false, nil), "Truth: Service/old was unchanged, but the approved plan said deleted")
}

func TestOnlyAnUnmanagedRoleAssignmentMayGoUnlistedWithItsScope(t *testing.T) {
	const (
		account   = "Azure/files"
		role      = account + "/providers/Microsoft.Authorization/roleAssignments/1"
		container = account + "/blobServices/default/containers/data"
	)
	before := snapshot(map[string]Object{account: {}, role: {Unmanaged: true}, container: {Unmanaged: true}})
	deletion, modification := &Preview{Actions: map[string]Action{account: Deleted}}, &Preview{Actions: map[string]Action{account: Modified}}

	want(t, Change{Before: before, Preview: deletion}.CheckData(), "Data: "+container+" was deleted although the preview did not list that")
	want(t, deletion.CheckOutcome(before, Snapshot{}), "Truth: "+container+" was deleted, but the preview said unchanged")
	want(t, Plans{deletion}.CheckLosses(before, Losses(before, Snapshot{})),
		"Data: "+container+" was deleted although no approved plan listed that")
	want(t, Plans{modification}.CheckLosses(before, map[string]Action{role: Deleted}),
		"Data: "+role+" was deleted although no approved plan listed that")

	managed := snapshot(map[string]Object{account: {}, role: {}})
	want(t, Change{Before: managed, Preview: deletion}.CheckData(), "Data: "+role+" was deleted although the preview did not list that")
	want(t, deletion.CheckOutcome(managed, Snapshot{}), "Truth: "+role+" was deleted, but the preview said unchanged")
	want(t, Plans{deletion}.CheckLosses(managed, Losses(managed, Snapshot{})),
		"Data: "+role+" was deleted although no approved plan listed that")
}
