package armhttp

import (
	"strings"
	"testing"
)

func TestLimitDepthReplacesOnlyWhatIsTooDeep(t *testing.T) {
	t.Parallel()
	nest := func(s string) string {
		return strings.Repeat("[", maxListDepth) + s + strings.Repeat("]", maxListDepth)
	}
	for given, want := range map[string]string{
		`1`:                       `1`,
		`"[{\"[","\\"`:            `"[{\"[","\\"`,
		`[],"\\",{"]":[["}"]]},2`: `null,"\\",null,2`,
	} {
		if got := string(limitDepth([]byte(nest(given)))); got != nest(want) {
			t.Errorf("limitDepth(%s) = %s, want only the values beyond the limit replaced", given, strings.Trim(got, "[]"))
		}
	}
}
