package recipetest

import (
	"strings"
	"testing"
)

func TestAStatefulSetThatLosesItsDataAtZeroGetsAWarning(t *testing.T) {
	o := outcome{Objects: map[string]*object{}}
	for _, policy := range []string{"Delete", "Retain"} {
		o.add(&object{Object: map[string]any{"kind": "StatefulSet", "metadata": map[string]any{"name": policy}, "spec": map[string]any{
			"volumeClaimTemplates":                 []any{map[string]any{}},
			"persistentVolumeClaimRetentionPolicy": map[string]any{"whenDeleted": "Delete", "whenScaled": policy},
		}}})
	}
	if got := o.retentionWarnings(); len(got) != 1 || !strings.HasPrefix(got[0], "StatefulSet/Delete has whenScaled: Delete") {
		t.Errorf("got %q, want a warning of the StatefulSet Delete", got)
	}
}
