package adoption

import (
	"strings"
	"testing"
)

func TestInvalidUsesAnnotationIsReportedWithoutItsValue(t *testing.T) {
	for _, value := range []string{"", "workload:", "workload:a/b", "a/b/c", "redis://:s3cret@db"} {
		in := parseIntent(map[string]string{"radapp.io/uses-db": value})
		if len(in.Uses) != 0 || len(in.Problems) != 1 || strings.Contains(in.Problems[0].Message, "s3cret") {
			t.Errorf("%q gives %+v, want only a problem", value, in)
		}
	}
}
