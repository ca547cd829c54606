package promises

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// missingPairs returns a line for each verb, with the verbs that have never directly followed it in a site.
func missingPairs(histories []History) (lines []string) {
	seen := map[[2]string]bool{}
	for _, h := range histories {
		last := map[string]string{}
		for _, s := range h {
			seen[[2]string{last[s.Site], s.Verb}] = true
			last[s.Site] = s.Verb
		}
	}

	var all []string
	for _, v := range verbs {
		if v.scope != ofHistory && !v.alone {
			all = append(all, v.name)
		}
	}

	for _, first := range all {
		missing := slices.DeleteFunc(slices.Clone(all), func(second string) bool { return seen[[2]string{first, second}] })
		if len(missing) == len(all) {
			missing = []string{"any verb"}
		}
		if len(missing) > 0 && first != "cascade" { // A cascade ends the history of its site.
			lines = append(lines, fmt.Sprintf("%s: %s", first, strings.Join(missing, " ")))
		}
	}
	return lines
}

// LogMissingPairs logs the pairs of verbs that no history has carried out.
func (s *Suite) LogMissingPairs(t *testing.T) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()

	t.Logf("in %d histories, these verbs were never followed by:\n%s", len(s.histories), strings.Join(missingPairs(s.histories), "\n"))
}

func (s *Suite) remember(h History) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.histories = append(s.histories, h)
}
