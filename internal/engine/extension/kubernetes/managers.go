package kubernetes

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/structured-merge-diff/v7/fieldpath"

	"github.com/radial-project/radial/internal/core"
)

// proxyManager is the field manager of writes through a [Proxy].
const proxyManager = "radial-terraform"

// markOf returns the value of [extension.State].Mark. A client that changes or removes a field takes it out of the set that
// Radial manages, so the mark can be computed from metadata alone.
func markOf(o *unstructured.Unstructured) string {
	ofModule := slices.DeleteFunc(objectsAt(o.Object, "metadata", "managedFields"), func(entry map[string]any) bool {
		return entry["manager"] != proxyManager
	})
	return hashOf(o.GetUID(), o.GetDeletionTimestamp() != nil, append(appliesOf(o, fieldManager), ofModule...))
}

func hashOf(values ...any) string {
	h := sha256.New()
	_ = json.NewEncoder(h).Encode(values) // The values were decoded from JSON.
	return hex.EncodeToString(h.Sum(nil)[:12])
}

// manager is an entry of an object's managed fields.
type manager struct {
	name, subresource string
	// applies is true for a server-side apply.
	applies bool
	time    time.Time
	entry   map[string]any
}

func managersOf(o *unstructured.Unstructured) (all []manager) {
	for _, entry := range objectsAt(o.Object, "metadata", "managedFields") {
		at, _ := time.Parse(time.RFC3339, core.StringAt(entry, "time")) // A write to the scale subresource has no time.
		all = append(all, manager{
			name: core.StringAt(entry, "manager"), subresource: core.StringAt(entry, "subresource"), time: at.UTC(), entry: entry,
			applies: entry["operation"] == string(metav1.ManagedFieldsOperationApply),
		})
	}
	return all
}

// fields returns the fields that the manager owns. An unreadable set counts as empty.
func (m manager) fields() *fieldpath.Set {
	set := &fieldpath.Set{}
	if raw, err := json.Marshal(m.entry["fieldsV1"]); err != nil || set.FromJSON(bytes.NewReader(raw)) != nil {
		return &fieldpath.Set{}
	}
	return set
}

// isRadial reports whether the manager is one of Radial's programs.
func (m manager) isRadial() bool {
	return slices.Contains([]string{fieldManager, proxyManager, scriptsManager, "radial-controller", "radial-operator"}, m.name)
}

// isOutsider reports whether the manager is neither Radial nor a part of Kubernetes that completes every object.
func (m manager) isOutsider() bool {
	return !m.isRadial() && m.subresource != "status" && m.name != "kube-controller-manager" && m.name != "kube-scheduler"
}

// isForeign reports whether the manager may have changed a declared field. Kubernetes' own autoscaler is no outsider.
func (m manager) isForeign() bool { return m.isOutsider() || m.isAutoscaler() }

func (m manager) isKubectl() bool { return strings.HasPrefix(m.name, "kubectl") }

// isManual reports whether the manager made a one-time change: with kubectl, or with any write other than a server-side apply. A program
// that applies its fields keeps declaring them.
func (m manager) isManual() bool { return !m.applies || m.isKubectl() }

// isAutoscaler reports whether the manager is a program that scales the object. People scale with kubectl.
func (m manager) isAutoscaler() bool { return m.subresource == "scale" && !m.isKubectl() }

// fieldsOf returns the fields of an object that a manager has set and nobody has changed since.
func fieldsOf(o *unstructured.Unstructured, name string) *fieldpath.Set {
	return unionOf(slices.DeleteFunc(managersOf(o), func(m manager) bool { return m.name != name || m.subresource != "" }))
}

// managedFields returns the fields of an object that have any manager.
func managedFields(o *unstructured.Unstructured) *fieldpath.Set { return unionOf(managersOf(o)) }

func unionOf(managers []manager) *fieldpath.Set {
	if len(managers) == 1 {
		return managers[0].fields()
	}
	set := &fieldpath.Set{}
	for _, m := range managers {
		set = set.Union(m.fields())
	}
	return set
}

// laterOutsiders returns the outsiders that have changed an object since Radial last did.
func laterOutsiders(all []manager) []manager {
	var written time.Time
	for _, m := range all {
		if (m.name == fieldManager || m.name == proxyManager) && m.time.After(written) {
			written = m.time
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(m manager) bool { return !m.isOutsider() || !m.time.IsZero() && m.time.Before(written) })
}
