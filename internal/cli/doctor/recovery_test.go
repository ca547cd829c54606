package doctor

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestAnEnvironmentWithoutKeepDataGetsANoteAndIsNoProblem(t *testing.T) {
	for keepData, want := range map[any]bool{nil: true, false: true, true: false} {
		properties := map[string]any{"recovery": map[string]any{"keepData": keepData}}
		e := &examination{environments: []arm.Resource{{Name: "staging", Properties: properties}}}
		e.noteKeepData()

		text := e.report.Text()
		if strings.Contains(text, "(staging): run radial env update NAME --keep-data") != want || !strings.Contains(text, "No problems found.") {
			t.Errorf("with keepData %v, got %q, want no problem, and a note: %t", keepData, text, want)
		}
	}
}
