// Package deletion is the one rule for what Radial deletes or replaces. Callers gather the facts about a candidate, and
// [Decide] weighs them. Operations and previews ask the same function, and both show its reason.
package deletion

import (
	"fmt"
	"strings"
)

// Cause says what a user did that asks for a deletion. The zero value means that nobody asked.
type Cause string

// The causes are worded to follow "because".
const (
	Named        Cause = "it was named for deletion"
	OwnerDeleted Cause = "its owner was deleted"
	Removed      Cause = "it is no longer declared"
	Replaced     Cause = "it was replaced"
	Interrupted  Cause = "an interrupted run created it, and no state tracks it"
	Untracked    Cause = "the state of its module no longer tracks it"
)

// Keep says how a user or a tool keeps an object on purpose. The zero value means that nothing does.
type Keep string

// The ways to keep an object are worded to follow "because".
const (
	Existing   Keep = "the template reads it as an existing resource"
	Detached   Keep = "it was to be detached, not deleted"
	Retained   Keep = "its deletion policy retains it"
	Released   Keep = "its module gave it up without destroying it"
	Enclosing  Keep = "its module did not destroy it, and it may hold the objects of others"
	HelmPolicy Keep = "it has the annotation " + helmPolicyKey + ": keep"
)

const helmPolicyKey = "helm.sh/resource-policy"

// KeptBy returns the way in which the annotations of a Kubernetes object keep it, if they do.
func KeptBy(annotations map[string]string) Keep {
	if strings.EqualFold(strings.TrimSpace(annotations[helmPolicyKey]), "keep") {
		return HelmPolicy
	}
	return ""
}

// Candidate is what a caller knows about an object that it might delete. The zero value is never deleted.
type Candidate struct {
	Cause Cause
	// Made reports that Radial made the object for the owner on whose behalf it acts.
	Made bool
	Keep Keep
	// UsedBy names what is known to use the object and is not deleted with it.
	UsedBy []string
}

// Action is what happens to a candidate.
type Action string

const (
	// Delete means that the object is deleted.
	Delete Action = "delete"
	// Leave means that the object stays, and that its owner gives it up.
	Leave Action = "leave"
	// Postpone means that the object stays with its owner, which asks again when its users are gone.
	Postpone Action = "postpone"
)

// Verdict is the decision about a candidate. Its reason is worded to follow "because".
type Verdict struct {
	Action Action
	Reason string
}

// Decide applies the rule: Radial deletes only what a user removed or named, what nobody keeps on purpose, and what nothing
// known still uses. Unless a user named the object itself, Radial must also have made it.
func Decide(c Candidate) Verdict {
	switch {
	case c.Keep != "":
		return Verdict{Leave, string(c.Keep)}
	case c.Cause == "":
		return Verdict{Leave, "nobody asked for its deletion"}
	case !c.Made && c.Cause != Named:
		return Verdict{Leave, "Radial did not make it"}
	case len(c.UsedBy) > 0:
		return Verdict{Postpone, describeUsers(c.UsedBy)}
	}
	return Verdict{Delete, string(c.Cause)}
}

func describeUsers(users []string) string {
	const shown = 3
	switch {
	case len(users) == 1:
		return users[0] + " still uses it"
	case len(users) > shown:
		return fmt.Sprintf("%s and %d more still use it", strings.Join(users[:shown], ", "), len(users)-shown)
	}
	last := len(users) - 1
	return fmt.Sprintf("%s and %s still use it", strings.Join(users[:last], ", "), users[last])
}

// Describe returns the line for a log that says what happens to the named object, and why.
func (v Verdict) Describe(object string) string {
	switch v.Action {
	case Delete:
		return fmt.Sprintf("deleting %s because %s", object, v.Reason)
	case Postpone:
		return fmt.Sprintf("not deleting %s yet because %s", object, v.Reason)
	}
	return fmt.Sprintf("leaving %s because %s", object, v.Reason)
}
