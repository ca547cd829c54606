package kubernetes

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
)

const helmPolicy = "helm.sh/resource-policy"

func TestMetadataOfALiveObjectDecidesItsDeletion(t *testing.T) {
	mine := core.GroupID("g").Resource(stackType, "mine")
	recorded, planned, byName := extension.Ref{UID: "1", Owner: mine}, extension.Ref{Owner: mine}, extension.Ref{Unverified: true}
	marked, others := map[string]string{OwnerKey: mine.String()}, map[string]string{OwnerKey: "other"}
	kept := map[string]string{OwnerKey: mine.String(), helmPolicy: "keep"}
	for name, c := range map[string]struct {
		ref         extension.Ref
		cause       deletion.Cause
		annotations map[string]string
		action      deletion.Action
		reason      string
	}{
		"recorded":         {recorded, deletion.Removed, marked, deletion.Delete, string(deletion.Removed)},
		"planned and made": {planned, deletion.Removed, marked, deletion.Delete, string(deletion.Removed)},
		"only planned":     {planned, deletion.Named, nil, deletion.Leave, string(deletion.Foreign)},
		"recreated":        {extension.Ref{UID: "0", Owner: mine}, deletion.Removed, marked, deletion.Forget, string(deletion.Superseded)},
		"kept":             {recorded, deletion.OwnerDeleted, kept, deletion.Leave, string(deletion.HelmPolicy)},
		"kept and named":   {byName, deletion.Named, kept, deletion.Leave, string(deletion.HelmPolicy)},
		"taken over":       {recorded, deletion.Removed, others, deletion.Leave, "it now belongs to other"},
		"detached":         {recorded, deletion.Removed, nil, deletion.Leave, string(deletion.Unmarked)},
		"named":            {byName, deletion.Named, others, deletion.Delete, string(deletion.Named)},
	} {
		live := &unstructured.Unstructured{}
		live.SetUID("1")
		live.SetAnnotations(c.annotations)
		facts := factsOf(live, c.ref, c.cause)
		facts.Cause = c.cause
		if got := deletion.Decide(facts); got.Action != c.action || got.Reason != c.reason {
			t.Errorf("%s: got %v, want %s because %s", name, got, c.action, c.reason)
		}
	}
}

func TestOnlyWhatSomebodyKeepsHoldsANamespaceOrDefinition(t *testing.T) {
	mine := core.GroupID("g").Resource(stackType, "mine")
	marked := map[string]string{OwnerKey: mine.String()}
	namespace, definition := collectionOf{gvk: schema.GroupVersionKind{Kind: "ConfigMap"}, namespace: "shop"}, collectionOf{}
	for name, c := range map[string]struct {
		object metav1.ObjectMeta
		in     collectionOf
		want   bool
	}{
		"foreign":                {metav1.ObjectMeta{Name: "notes"}, namespace, true},
		"standard":               {metav1.ObjectMeta{Name: "kube-root-ca.crt"}, namespace, false},
		"terminating":            {metav1.ObjectMeta{DeletionTimestamp: &metav1.Time{}}, namespace, false},
		"deleted with it":        {metav1.ObjectMeta{UID: "going", Annotations: marked}, namespace, false},
		"still declared":         {metav1.ObjectMeta{UID: "staying", Annotations: marked}, namespace, true},
		"of another owner":       {metav1.ObjectMeta{UID: "going", Annotations: map[string]string{OwnerKey: "other"}}, namespace, true},
		"kept":                   {metav1.ObjectMeta{UID: "going", Annotations: map[string]string{helmPolicy: "keep"}}, namespace, true},
		"dependent":              {metav1.ObjectMeta{OwnerReferences: []metav1.OwnerReference{{UID: "staying"}}}, namespace, false},
		"custom, owner stays":    {metav1.ObjectMeta{OwnerReferences: []metav1.OwnerReference{{UID: "staying"}}}, definition, true},
		"custom, owner goes too": {metav1.ObjectMeta{OwnerReferences: []metav1.OwnerReference{{UID: "going"}}}, definition, false},
	} {
		if got := mustOutlive(c.object, c.in, mine, map[string]bool{"going": true}); got != c.want {
			t.Errorf("%s: mustOutlive = %t, want %t", name, got, c.want)
		}
	}
}
