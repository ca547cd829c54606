package envsettings

import (
	"testing"

	"github.com/radial-project/radial/internal/controlplane/access/confine"
)

func TestNamespaceIsGrantedByTheAnnotationThatTheServerReads(t *testing.T) {
	if GroupsAnnotation != confine.GroupsAnnotation {
		t.Errorf("got %s, want %s", GroupsAnnotation, confine.GroupsAnnotation)
	}
}
