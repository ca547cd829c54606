package rows

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
)

func TestSystemColumnIsReadAsItWasWritten(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 1, 2, 3, 4, 5, 6, time.UTC)
	want := systemColumn{core.SystemData{CreatedBy: `<a> "ü"`, CreatedByType: "User", CreatedAt: now, LastModifiedBy: "b",
		LastModifiedByType: "Application", LastModifiedAt: now.Add(time.Hour)}, "shop", "request"}
	raw, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{string(raw), `{"ofANewerRelease":[1],` + string(raw[1:])} {
		if got, err := parseSystemColumn(text); err != nil || got != want {
			t.Errorf("%s: got %+v, %v; want %+v", text, got, err, want)
		}
	}
	if _, err := parseSystemColumn(`{"createdAt":"yesterday"}`); err == nil {
		t.Error("got no error for an invalid time")
	}
}
