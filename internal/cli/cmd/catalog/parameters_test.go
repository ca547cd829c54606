package catalog

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestParametersBeginWithWhatMostPeopleSet(t *testing.T) {
	text := parametersText([]arm.CatalogParameter{
		{Name: "backupBucket"}, {Name: "backupSchedule"}, {Name: "database"}, {Name: "image"}, {Name: "size"}, {Name: "zone", Required: true},
	})

	var names []string
	for line := range strings.Lines(text) {
		name, _, _ := strings.Cut(strings.TrimSpace(line), " ")
		names = append(names, name)
	}
	if got, want := strings.Join(names, ","), "PARAMETER,zone,size,database,backupSchedule,,image,backupBucket"; got != want {
		t.Errorf("got the rows %s, want %s", got, want)
	}
}
