package promises

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func parse(t *testing.T, text string) History {
	t.Helper()
	h, err := Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestSeedGivesOneHistoryWhoseTextRepeatsIt(t *testing.T) {
	profile := Profile{Steps: 10, Without: []string{"kill", "terraform", "git", "broken"}}
	for seed := range uint64(200) {
		h := Generate(seed, profile)
		if again := parse(t, Generate(seed, profile).String()); len(h) < 2 || !slices.Equal(h, again) {
			t.Fatalf("the seed %d gives\n%s\nand then\n%s", seed, h, again)
		}
		for _, s := range h {
			if slices.ContainsFunc(profile.Without, func(name string) bool { return name == s.Verb || name == s.Owner || name == s.Arg }) {
				t.Fatalf("the seed %d gives the step %q, which the profile leaves out", seed, s)
			}
		}
	}
}

func TestShortenLeavesOnlyTheStepsThatAFailureNeeds(t *testing.T) {
	needed := parse(t, "add a/stack/owl helm\napproval a All\nremove a/stack/owl")
	long := parse(t, `tenants
		add a/stack/owl helm
		add a/stack/yak azure
		add b/stack/owl helm
		edit a/stack/yak
		approval a All
		edit a/stack/owl
		remove a/stack/owl`)
	got := Shorten(long, func(h History) bool {
		return !slices.ContainsFunc(needed, func(s Step) bool { return !slices.Contains(h, s) })
	})
	if !slices.Equal(got, needed) {
		t.Errorf("got\n%swant\n%s", got, needed)
	}
}

func TestPairOfVerbsCountsOnlyWithinASite(t *testing.T) {
	lines := missingPairs([]History{parse(t, "add a/api/owl helm\nremove b/api/owl\nedit a/api/owl")})

	afterAdd := strings.Fields(lines[0])
	if slices.Contains(afterAdd, "edit") || !slices.Contains(afterAdd, "remove") || !slices.Contains(lines, "remove: any verb") {
		t.Errorf("got the missing pairs %q", lines)
	}
}

func TestKnownFailureExplainsOnlyItsOwnFailureAfterItsOwnSteps(t *testing.T) {
	known := []Known{{Name: "entry", Failure: `toggle by api: Data: Secret/<helm>-login was deleted`, After: []string{`toggle \S+ hook`}}}
	const failure, other = "toggle by api: Data: Secret/<helm>-login was deleted", "toggle by api: Data: Secret/<helm>-login was deleted too"
	for name, c := range map[string]struct {
		result      Result
		unexplained []string
	}{
		"its own":            {Result{Failures: []string{failure}, Steps: parse(t, "toggle a/api/owl hook")}, nil},
		"after other steps":  {Result{Failures: []string{failure}, Steps: parse(t, "toggle a/api/owl extra")}, []string{failure}},
		"beside another one": {Result{Failures: []string{failure, other}, Steps: parse(t, "toggle a/api/owl hook")}, []string{other}},
	} {
		if _, got := explain(known, c.result); !slices.Equal(got, c.unexplained) {
			t.Errorf("%s: got the unexplained failures %q, want %q", name, got, c.unexplained)
		}
	}
}

func TestKnownFailuresAreCompleteAndNarrow(t *testing.T) {
	// A pattern spells out the promise, and at least the beginning of what has happened.
	narrow := regexp.MustCompile(`^[^:]+: (Data|Recovery|Separation|Truth|Repetition|A way on|Secrecy|Cleanliness): .*[a-z]+ [a-z]+ [a-z]+`)
	seen := map[string]bool{}
	for _, k := range KnownFailures(t) {
		if seen[k.Name] || k.Finding == "" || k.Description == "" || len(parse(t, k.History)) == 0 || len(k.After) == 0 {
			t.Errorf("%s needs a name of its own, a finding, a description, the steps after which it happens, and a history", k.Name)
		}
		if _, err := regexp.Compile(k.Failure); err != nil || !narrow.MatchString(k.Failure) {
			t.Errorf("%s has a pattern that is invalid or too wide: %s (error %v)", k.Name, k.Failure, err)
		}
		seen[k.Name] = true
	}
}
