package arm_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
)

func TestPreviewReportsImageAsUnknownWithoutBuildingIt(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "template.json")
	const source = `{"languageVersion":"2.0","contentVersion":"1.0.0.0","resources":{},"outputs":{"imageBuild":{"type":"object","value":{}}}}`
	if err := os.WriteFile(file, []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	driver := arm.New(arm.Options{Fetcher: oci.New(oci.Options{AllowFiles: true}), Now: time.Now})
	run := recipe.Run{
		Execution: execution.Local, Definition: recipe.Definition{Kind: "template", Path: "file://" + file},
		Owner: core.GroupID("shop").Resource("Radius.Compute/containerImages", "web"),
	}
	var err error
	if run.Content, _, err = driver.Fetch(t.Context(), run); err != nil {
		t.Fatal(err)
	}
	preview, err := driver.Preview(t.Context(), run)
	if err != nil || preview.Result != nil || len(preview.Changes) != 1 || preview.Changes[0].Action != change.Unknown {
		t.Errorf("preview = %+v, %v; want one unknown change and no result", preview, err)
	}
}
