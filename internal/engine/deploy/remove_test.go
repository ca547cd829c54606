package deploy

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
)

const configMapID = "/planes/Kubernetes/import.namespace/ns/type/core%2FConfigMap/properties.metadata.name/"

// deletionEntry returns a deletedResources entry for a ConfigMap.
func deletionEntry(name, more string) string {
	return fmt.Sprintf(`{"import":"k","id":%q%s}`, configMapID+name, more)
}

func formatDeletions(list []Affected) string {
	var out []string
	for _, a := range list {
		text := a.ID[strings.LastIndex(a.ID, "/")+1:]
		if a.Unverified {
			text += " unverified"
		}
		if a.Error != nil {
			text += " failed"
		}
		if a.Note != "" && a.Note != string(deletion.Named) {
			text += " noted"
		}
		out = append(out, text)
	}
	return strings.Join(out, ", ")
}

func TestDeployProcessesDeletedResources(t *testing.T) {
	abc := templateJSON(`"resources":{` + cm("a", `{}`, "") + `,` + cm("b", `{}`, `"dependsOn":["a"]`) + `,` + cm("c", `{}`, "") + `}`)
	identity := func(name string) string {
		return fmt.Sprintf(`,"identity":{"configId":"main","uid":"uid-%s-1"}`, name)
	}
	setup := func(t *testing.T) *fixture {
		s := newFixture(t)
		s.mustDeploy(abc)
		s.base.Run = "run-2"
		s.backend.drainLog()
		return s
	}
	t.Run("deletes dependents first and reports each deletion", func(t *testing.T) {
		s := setup(t)
		res := s.mustDeploy(templateJSON(`"resources":{},"deletedResources":[` + deletionEntry("a", identity("a")) + `,` +
			deletionEntry("b", identity("b")+`,"dependsOn":[`+fmt.Sprintf("%q", configMapID+"a")+`]`) + `]`))
		if got := s.backend.names(); got != "main/ns/c" || formatDeletions(res.Deleted) != "a, b" {
			t.Errorf("got objects %q and deletions %q, want a and b deleted", got, formatDeletions(res.Deleted))
		}
		if calls := s.backend.calls("delete"); strings.Join(calls, ", ") != "delete main/ns/b, delete main/ns/a" {
			t.Errorf("got calls %v, want b deleted before a", calls)
		}
	})
	t.Run("deletes only the listed resources", func(t *testing.T) {
		s := setup(t)
		res := s.mustDeploy(templateJSON(`"resources":{` + cm("b", `{}`, "") + `,` + cm("d", `{}`, "") + `},"deletedResources":[` +
			deletionEntry("a", identity("a")) + `]`))
		if got := s.backend.names(); got != "main/ns/b main/ns/c main/ns/d" || s.backend.objects["main/ns/b"].uid != "uid-b-1" ||
			symbols(res.Resources) != "b d" {
			t.Errorf("got objects %q and resources %q, want a deleted, b and c retained, and d added", got, symbols(res.Resources))
		}
	})
	t.Run("treats a missing object as deleted", func(t *testing.T) {
		s := setup(t)
		delete(s.backend.objects, "main/ns/a")
		if res := s.mustDeploy(templateJSON(`"resources":{},
			"deletedResources":[` + deletionEntry("a", identity("a")) + `]`)); formatDeletions(res.Deleted) != "a" {
			t.Errorf("got deletions %q, want a", formatDeletions(res.Deleted))
		}
	})
	t.Run("retains another object with the same name", func(t *testing.T) {
		s := setup(t)
		s.backend.objects["main/ns/a"].uid = "another"
		s.mustDeploy(templateJSON(`"resources":{},"deletedResources":[` + deletionEntry("a", identity("a")) + `]`))
		if got := s.backend.names(); !strings.HasPrefix(got, "main/ns/a ") {
			t.Errorf("got objects %q, want a retained", got)
		}
	})
	t.Run("marks an entry without identity as unverified", func(t *testing.T) {
		s := setup(t)
		res := s.mustDeploy(templateJSON(`"resources":{},"deletedResources":[` + deletionEntry("a", "") + `]`))
		if formatDeletions(res.Deleted) != "a unverified" || len(res.Warnings) != 1 || s.backend.names() != "main/ns/b main/ns/c" {
			t.Errorf("got deletions %q, warnings %v and objects %q; want a deleted unverified with one warning",
				formatDeletions(res.Deleted), res.Warnings, s.backend.names())
		}
	})
	t.Run("succeeds if the scope no longer exists", func(t *testing.T) {
		s := setup(t)
		res := s.mustDeploy(`{"contentVersion":"1.0.0.0","languageVersion":"2.0","imports":{"k":{"provider":"Kubernetes",
			"version":"1.0.0","config":{"scope":{"type":"AzureResourceManager","id":"/subscriptions/s/gone"}}}},
		 "resources":{},"deletedResources":[` + deletionEntry("a", `,"identity":{"configId":"x","uid":"y"}`) + `]}`)
		if formatDeletions(res.Deleted) != "a noted" || res.Deleted[0].Scope.ID != "/subscriptions/s/gone" {
			t.Errorf("got deletions %q (%+v), want a with a note and its scope", formatDeletions(res.Deleted), res.Deleted)
		}
	})
	t.Run("fails if the scope resolves to a different target", func(t *testing.T) {
		s := setup(t)
		s.backend.configIDs[""] = "recreated"
		s.backend.objects["recreated/ns/a"] = &object{uid: "uid-a-1"}
		res, err := s.deploy(templateJSON(`"resources":{},"deletedResources":[` + deletionEntry("a", identity("a")) + `]`))
		if !core.IsCode(err, applier.CodeFailed) || formatDeletions(res.Deleted) != "a failed" ||
			!core.IsCode(res.Deleted[0].Error, extension.CodeWrongTarget) {
			t.Errorf("got %v and deletions %q, want a wrong-target error for a", err, formatDeletions(res.Deleted))
		}
		if got := s.backend.names(); !strings.Contains(got, "recreated/ns/a") || len(s.backend.calls("delete")) > 0 {
			t.Errorf("got objects %q and calls %v, want nothing deleted", got, s.backend.log)
		}
	})
	t.Run("deploys first and rejects a resource in both lists", func(t *testing.T) {
		s := setup(t)
		s.mustDeploy(templateJSON(`"resources":{` + cm("d", `{}`, "") + `},"deletedResources":[` + deletionEntry("a", identity("a")) + `]`))
		log := strings.Join(s.backend.drainLog(), " ")
		if strings.Index(log, "apply main/ns/d") > strings.Index(log, "delete main/ns/a") {
			t.Errorf("got calls %s, want the apply before the delete", log)
		}
		s.base.Run = "run-3"
		s.wantError(templateJSON(`"resources":{`+cm("b", `{}`, "")+`},"deletedResources":[`+deletionEntry("b", identity("b"))+`]`),
			"deployed or deleted, not both")
		if len(s.backend.drainLog()) > 0 {
			t.Error("calls were made before the template was rejected")
		}
		// A conflict with a nested deployment is detected later, but still before the deletion.
		inner := templateJSON(`"resources":{` + cm("b", `{}`, "") + `}`)
		_, err := s.deploy(templateJSON(`"resources":{` + module("m", `{}`, inner, "") + `},"deletedResources":[` +
			deletionEntry("b", identity("b")) + `]`))
		if err == nil || !strings.Contains(err.Error(), "is also deployed by m/b") || len(s.backend.calls("delete")) > 0 {
			t.Errorf("got %v and calls %v, want a conflict with m/b and no deletion", err, s.backend.log)
		}
	})
	t.Run("a failed deployment deletes nothing", func(t *testing.T) {
		s := setup(t)
		s.backend.before = func(call string) error {
			if call == "apply main/ns/d" {
				return core.Errorf(core.CodeForbidden, "no")
			}
			return nil
		}
		res, err := s.deploy(templateJSON(`"resources":{` + cm("d", `{}`, "") + `},"deletedResources":[` +
			deletionEntry("a", identity("a")) + `]`))
		if err == nil || len(res.Deleted) > 0 || len(s.backend.calls("delete")) > 0 {
			t.Errorf("got %v and calls %v, want an error and no deletion", err, s.backend.log)
		}
	})
	t.Run("a failed deletion blocks only its dependencies", func(t *testing.T) {
		s := setup(t)
		s.backend.before = func(call string) error {
			if call == "delete main/ns/b" {
				return core.Errorf(core.CodeForbidden, "blocked by a finalizer")
			}
			return nil
		}
		res, err := s.deploy(templateJSON(`"resources":{},
			"deletedResources":[` + deletionEntry("a", identity("a")) + `,` + deletionEntry("c", identity("c")) + `,` +
			deletionEntry("b", identity("b")+`,"dependsOn":[`+fmt.Sprintf("%q", configMapID+"a")+`]`) + `]`))
		if err == nil || !strings.Contains(err.Error(), configMapID+"b was not deleted: blocked by a finalizer") ||
			formatDeletions(res.Deleted) != "a failed, b failed, c" {
			t.Errorf("got %v and deletions %q, want only c deleted", err, formatDeletions(res.Deleted))
		}
		if d := core.AsError(err).Details; len(d) != 1 {
			t.Errorf("got details %+v, want one", d)
		}
	})
	t.Run("detaching removes only the owner mark", func(t *testing.T) {
		s := newFixture(t)
		s.base.Owner = owner
		s.mustDeploy(abc)
		s.base.Run = "run-2"
		s.mustDeploy(templateJSON(`"resources":{},"deletedResources":[` + deletionEntry("a", identity("a")+`,"unmanage":"detach"`) + `]`))
		if o := s.backend.objects["main/ns/a"]; o == nil || !o.owner.IsZero() {
			t.Errorf("got %+v, want a retained without an owner", o)
		}
		if e := s.events[len(s.events)-1]; e.Operation != "Detach" || e.State != "Succeeded" {
			t.Errorf("got last event %s %s, want Detach Succeeded", e.Operation, e.State)
		}
	})
	t.Run("deletes control plane resources", func(t *testing.T) {
		s := newFixture(t)
		s.mustDeploy(templateJSON(`"resources":{"q":{"type":"Test.X/sync","apiVersion":"1","name":"q"}}`))
		s.base.Run = "run-2"
		id := "/planes/radius/local/resourceGroups/g/providers/Test.X/sync/q"
		res := s.mustDeploy(templateJSON(fmt.Sprintf(`"resources":{},"deletedResources":[{"id":%q,"apiVersion":"1"}]`, id)))
		if len(s.backend.resources) != 0 || formatDeletions(res.Deleted) != "q" || res.Deleted[0].Scope != nil {
			t.Errorf("got resources %v and deletions %+v, want q deleted and without a scope", s.backend.resources, res.Deleted)
		}
	})
}
