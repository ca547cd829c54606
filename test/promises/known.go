package promises

import (
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

//go:embed known.yaml
var knownFile []byte

// Known is an entry of known.yaml, which describes its fields.
type Known struct {
	Name        string   `json:"name"`
	Finding     string   `json:"finding"`
	Description string   `json:"description"`
	Failure     string   `json:"failure"`
	After       []string `json:"after"`
	History     string   `json:"history"`
	Tries       int      `json:"tries"`
}

// KnownFailures returns the entries of known.yaml.
func KnownFailures(t *testing.T) (all []Known) {
	t.Helper()
	if err := yaml.UnmarshalStrict(knownFile, &all); err != nil {
		t.Fatalf("invalid known.yaml: %v", err)
	}
	return all
}

func matchesWhole(pattern, text string) bool {
	return regexp.MustCompile(`^(?:` + pattern + `)$`).MatchString(text)
}

// explains reports whether the entry covers one failure of a history.
func (k Known) explains(failure string, steps History) bool {
	return matchesWhole(k.Failure, failure) && !slices.ContainsFunc(k.After, func(pattern string) bool {
		return !slices.ContainsFunc(steps, func(s Step) bool { return matchesWhole(pattern, s.String()) })
	})
}

// explain returns the names of the entries that cover a result's failures, and the failures that none covers.
func explain(known []Known, result Result) (entries, unexplained []string) {
	for _, failure := range result.Failures {
		if i := slices.IndexFunc(known, func(k Known) bool { return k.explains(failure, result.Steps) }); i < 0 {
			unexplained = append(unexplained, failure)
		} else if !slices.Contains(entries, known[i].Name) {
			entries = append(entries, known[i].Name)
		}
	}
	return entries, unexplained
}

// Check runs a history, which may end at a known failure. Any other fails the test, with the origin of the history, such as its seed.
// If shorten is set, that shows the shortest history that it finds with the same failure. Check is safe for concurrent use.
func (s *Suite) Check(t *testing.T, origin string, h History, shorten bool) Result {
	t.Helper()
	result, known := s.Run(h), KnownFailures(t)
	entries, unexplained := explain(known, result)
	if len(unexplained) == 0 && result.Err == nil {
		if len(entries) > 0 {
			t.Logf("%s ends after %d steps at the known failure %s", origin, len(result.Steps), strings.Join(entries, " and "))
			s.count("ends at the known failure %s", entries[0])
		}
		return result
	}
	shortest := result
	if shorten && result.Err == nil && s.isFirst(gist(unexplained[0])) {
		Shorten(result.Steps, func(shorter History) bool {
			again := s.runSteps(shorter)
			_, failures := explain(known, again)
			fails := slices.ContainsFunc(failures, func(other string) bool { return gist(other) == gist(unexplained[0]) })
			if fails {
				shortest = again
			}
			return fails
		})
	}
	t.Error(fmt.Sprintf("%s fails after %d steps:\n", origin, len(result.Steps)), shortest)
	return result
}

// isFirst reports whether no earlier history has had a failure, which is then not worth shortening again.
func (s *Suite) isFirst(failure string) bool {
	_, seen := s.shortened.LoadOrStore(failure, true)
	return !seen
}

// gist returns a failure without its step, and without the message of Radial that it quotes, which may have names and times.
func gist(failure string) string {
	parts := strings.SplitN(failure, ": ", 4)
	return strings.Join(parts[1:min(len(parts), 3)], ": ")
}
