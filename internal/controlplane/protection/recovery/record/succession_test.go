package record

import (
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
)

func TestTheLastDataIsThatOfTheSameNamespaceWhichWasWrittenOrUndeletedLast(t *testing.T) {
	shop := core.Owner{Cluster: "local", Namespace: "shop"}
	known := []*Record{
		{Name: "foreign", Summary: Summary{Owner: core.Owner{Cluster: "local", Namespace: "blog"}, Written: time.Unix(9, 0)}},
		{Name: "unowned", Summary: Summary{Written: time.Unix(8, 0)}},
		{Name: "displaced", Summary: Summary{Owner: shop, Written: time.Unix(2, 0)}},
		{Name: "undeleted", Summary: Summary{Owner: shop, Written: time.Unix(1, 0), Returned: time.Unix(2, 1)}},
	}
	if got := LastUsed(known, shop).Name; got != "undeleted" {
		t.Errorf("got the record %s, want the undeleted one", got)
	}
}
