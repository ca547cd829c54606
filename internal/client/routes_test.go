package client

import (
	"errors"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestOnlyTheAnswersOfAnOlderServerMeanAnUnknownRoute(t *testing.T) {
	for code, want := range map[core.Code]bool{
		core.CodeBadRequest: true, core.CodeInvalidResourceType: true, core.CodeNotFound: true, core.CodeMethodNotAllowed: true,
		core.CodeForbidden: false, core.CodeUnavailable: false, core.CodeInternal: false,
	} {
		if got := IsUnknownRoute(core.Errorf(code, "no")); got != want {
			t.Errorf("%s: got %t, want %t", code, got, want)
		}
	}
	if IsUnknownRoute(nil) || IsUnknownRoute(errors.New("connection reset")) {
		t.Error("a success or a broken connection counts as an unknown route")
	}
}
