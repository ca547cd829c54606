package tfstate

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
)

func TestOnlyLeftoversThatNobodyKeepsAreDeleted(t *testing.T) {
	const keep, hook = "helm.sh/resource-policy", kubernetes.HelmHookKey
	for name, c := range map[string]struct {
		// flags are those of the stored handle. Released versions wrote only tracked and provisional.
		flags, kind, annotation string
		destroyed               bool
		want                    string
	}{
		"of an interrupted run":    {"", "core/Secret", "", true, string(deletion.Interrupted)},
		"left by a destroy":        {`"tracked":true`, "core/Secret", "", true, string(deletion.Released)},
		"of a lost state":          {`"tracked":true`, "core/Secret", "", false, string(deletion.Untracked)},
		"no longer retained":       {`"dropped":true`, "core/Secret", "", true, string(deletion.Untracked)},
		"given up before a loss":   {`"released":true`, "core/Secret", "", false, string(deletion.Released)},
		"kept by a failed release": {`"provisional":true`, "core/PersistentVolumeClaim", keep, false, string(deletion.HelmPolicy)},
		"namespace":                {`"provisional":true`, "core/Namespace", "", false, string(deletion.Enclosing)},
		"definition":               {"", "apiextensions.k8s.io/CustomResourceDefinition", "", true, string(deletion.Enclosing)},
		"job of a hook":            {`"tracked":true`, "batch/Job", hook, true, string(deletion.OwnerDeleted)},
		"secret of a hook":         {`"tracked":true`, "core/Secret", hook, true, string(deletion.Released)},
	} {
		o := liveObject{annotations: map[string]string{c.annotation: "keep"}}
		if err := json.Unmarshal([]byte("{"+c.flags+"}"), &o.handle); err != nil {
			t.Fatal(err)
		}
		o.Ref.Type, o.Ref.Owner = c.kind, core.GroupID("g")
		o.annotations[kubernetes.OwnerKey] = o.Ref.Owner.String()
		if got := o.decide(c.destroyed); got.Reason != c.want {
			t.Errorf("%s: %s, want because %s", name, got.Describe("it"), c.want)
		}
	}
}

// stateOfSecret returns a state whose only resource is the Secret with a UID.
func stateOfSecret(serial int, uid string) string {
	return strings.Replace(stateWith(serial), `"id":"x"`, fmt.Sprintf(`"metadata":[{"uid":%q}]`, uid), 1)
}

func TestObjectThatLeavesTheStateUndeletedIsReleased(t *testing.T) {
	for name, remove := range map[string]func(*fixture, *Session){
		"by a removed block": func(*fixture, *Session) {},
		"by hand": func(f *fixture, s *Session) {
			f.check(f.run.State.Write(f.Context(), map[string][]byte{s.versionKey(1): compress([]byte(stateWith(2)))}))
		},
	} {
		f := newFixture(t)
		f.run.Scope.Cluster = core.LocalCluster
		named, ofHelm := core.KubernetesID("local", "n", "", "Secret", "a"), core.KubernetesID("local", "n", "", "Secret", "b")
		s := f.open()
		f.check(s.Add(t.Context(), extension.Ref{ID: named, UID: "uid-a"}))
		f.check(s.Add(t.Context(), extension.Ref{ID: ofHelm, UID: "uid-b"}))
		s.SetConfiguration([]byte("configuration"))
		post(s, stateOfSecret(1, "uid-a"))
		_, err := s.Finish(t.Context(), nil)
		f.check(err)

		remove(f, s)
		if outputs := f.finish(f.open(), 3); len(outputs) != 3 {
			t.Errorf("%s: the outputs are %v, but the engine deletes the objects that are not among them", name, outputs)
		}
		if s = f.open(); !s.objects[named.Key()].Released || s.objects[ofHelm.Key()].Released || !strings.Contains(f.log, "gave it up") {
			t.Errorf("%s: want only the object that left the state to be released; the log is %q", name, f.log)
		}
	}
}

func TestObjectOfAKilledRunIsTakenOverAlthoughADataSourceHasReadIt(t *testing.T) {
	for mode, hidden := range map[string]bool{"data": true, "managed": false} {
		f, id := newFixture(t), core.KubernetesID("local", "n", "apps", "StatefulSet", "db")
		killed := f.open()
		f.check(killed.Add(t.Context(), extension.Ref{ID: id, UID: "uid-a"}))
		post(killed, `{"version":4,"lineage":"a","serial":1,"resources":[{"mode":"`+mode+`","type":"other_objects","name":"a",
			"instances":[{"attributes":{"objects":[{"metadata":{"uid":"uid-a"}}]}}]}]}`)
		if got := f.open().Hidden(id); got != hidden {
			t.Errorf("with a resource of the mode %s the object is hidden: %t, want %t", mode, got, hidden)
		}
	}
}

func TestFirstRunIsNotRolledBackIfABackupWasTakenDuringIt(t *testing.T) {
	started := time.Now()
	for restored, want := range map[time.Time]bool{{}: true, started.Add(-time.Hour): true, started.Add(time.Hour): false} {
		f, id := newFixture(t), core.KubernetesID("local", "n", "apps", "StatefulSet", "db")
		f.run.Started = started
		first := f.open()
		f.check(first.Add(t.Context(), extension.Ref{ID: id}))
		f.check(first.Add(t.Context(), extension.Ref{ID: id, UID: "uid-a"}))

		first.run.Restored = restored
		if got := first.rollsBack(first.objects[id.Key()]); got != want {
			t.Errorf("with a restore at %s the object is deleted: %t, want %t", restored, got, want)
		}
	}
}
