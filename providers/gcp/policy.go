package gcp

import (
	"encoding/json"
	"net/http"
	"slices"

	"github.com/radial-project/radial/provider"
)

// policyVersion is the IAM policy version that supports conditions. Reading or writing an older version
// silently drops them.
const policyVersion = 3

// binding is an IAM policy binding. Each of the four APIs has its own Go type for it, all with the same JSON
// encoding.
type binding struct {
	Role      string     `json:"role"`
	Members   []string   `json:"members"`
	Condition *condition `json:"condition,omitempty"`
}

type condition struct {
	Title       string `json:"title,omitempty"`
	Description string `json:"description,omitempty"`
	Expression  string `json:"expression,omitempty"`
	Location    string `json:"location,omitempty"`
}

func transcode[T any](from any) T {
	var to T
	raw, err := json.Marshal(from)
	if err == nil {
		err = json.Unmarshal(raw, &to)
	}
	if err != nil {
		panic(err) // Callers pass only plain data with matching JSON encodings.
	}
	return to
}

func fromAPIBindings[T any](b []T) []binding { return transcode[[]binding](b) }

func toAPIBindings[T any](b []binding) []T { return transcode[[]T](b) }

// maxPolicyAttempts limits the attempts to update a policy that is being modified concurrently.
const maxPolicyAttempts = 5

// updatePolicy reads, modifies and writes a policy, and retries on etag conflicts. read returns the current
// bindings and a function that writes new ones; change returns the desired bindings. An unchanged policy is not
// written.
func (c *Cloud) updatePolicy(read func() ([]binding, func([]binding) error, error), change func([]binding) []binding) error {
	for range maxPolicyAttempts {
		before, write, err := read()
		if err != nil {
			return err
		}
		after := change(slices.Clone(before))
		if sameBindings(before, after) {
			return nil
		}
		if err = write(after); !isConflict(err) {
			return err
		}
	}
	return provider.Waiting("the access policy is being modified concurrently; retrying")
}

// isConflict reports whether a write failed because its etag or precondition was stale.
func isConflict(err error) bool {
	return statusCode(err) == http.StatusConflict || statusCode(err) == http.StatusPreconditionFailed
}

// sameBindings reports whether a and b are equal, ignoring order.
func sameBindings(a, b []binding) bool {
	sorted := func(in []binding) (out []string) {
		for _, x := range in {
			x.Members = slices.Sorted(slices.Values(x.Members))
			out = append(out, string(transcode[json.RawMessage](x)))
		}
		slices.Sort(out)
		return out
	}
	return slices.Equal(sorted(a), sorted(b))
}

// grant adds member to the unconditional binding of role.
func grant(b []binding, role, member string) []binding {
	for i := range b {
		if b[i].Role == role && b[i].Condition == nil {
			if !slices.Contains(b[i].Members, member) {
				b[i].Members = append(slices.Clone(b[i].Members), member)
			}
			return b
		}
	}
	return append(b, binding{Role: role, Members: []string{member}})
}

// removeMembers removes the matching members from the matching bindings and drops bindings that become empty.
func removeMembers(b []binding, matchBinding func(binding) bool, matchMember func(string) bool) []binding {
	var out []binding
	for _, x := range b {
		if matchBinding(x) {
			x.Members = slices.DeleteFunc(slices.Clone(x.Members), matchMember)
			if len(x.Members) == 0 {
				continue
			}
		}
		out = append(out, x)
	}
	return out
}
