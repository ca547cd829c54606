package deletion

import "testing"

func TestDecide(t *testing.T) {
	for name, c := range map[string]struct {
		candidate Candidate
		want      string
	}{
		"no facts":     {Candidate{}, "leaving x because nobody asked for its deletion"},
		"only made":    {Candidate{Made: true}, "leaving x because nobody asked for its deletion"},
		"removed":      {Candidate{Cause: Removed, Made: true}, "deleting x because it is no longer declared"},
		"found":        {Candidate{Cause: OwnerDeleted}, "leaving x because Radial did not make it"},
		"found, named": {Candidate{Cause: Named}, "deleting x because it was named for deletion"},
		"cascaded":     {Candidate{Cause: Cascaded}, "deleting x because a cascading deletion includes it"},
		"kept, named":  {Candidate{Cause: Named, Made: true, Keep: Retained}, "leaving x because its deletion policy retains it"},
		"kept, in use": {
			Candidate{Cause: Removed, Made: true, Keep: Existing, UsedBy: []string{"a"}},
			"leaving x because the template reads it as an existing resource",
		},
		"gone": {Candidate{Cause: Removed, Keep: Existing, Gone: Missing}, "nothing to delete for x because it no longer exists"},
		"holds others": {
			Candidate{Cause: Removed, Made: true, Holds: []string{"a", "b"}}, "leaving x because deleting it would also delete a and b",
		},
		"one user":  {Candidate{Cause: Replaced, Made: true, UsedBy: []string{"a"}}, "not deleting x yet because a still uses it"},
		"two users": {Candidate{Cause: Named, UsedBy: []string{"a", "b"}}, "not deleting x yet because a and b still use it"},
		"five users": {
			Candidate{Cause: Replaced, Made: true, UsedBy: []string{"a", "b", "c", "d", "e"}},
			"not deleting x yet because a, b, c and 2 more still use it",
		},
	} {
		if got := Decide(c.candidate).Describe("x"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestKeptByReadsThePolicyAsHelmDoes(t *testing.T) {
	for value, want := range map[string]Keep{"keep": HelmPolicy, " Keep\n": HelmPolicy, "": "", "delete": ""} {
		if got := KeptBy(map[string]string{"helm.sh/resource-policy": value}); got != want {
			t.Errorf("policy %q: got %q, want %q", value, got, want)
		}
	}
}
