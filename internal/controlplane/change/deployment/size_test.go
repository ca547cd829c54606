//go:build integration

package deployment_test

import (
	"strings"
	"testing"
)

func TestTemplateSizeIgnoresWhiteSpace(t *testing.T) {
	t.Parallel()
	newPlane(t).deploy("indented", body(`{`+head+`,`+strings.Repeat(" ", 4<<20)+`"resources":{}}`), "Succeeded")
}
