package diagnose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Object names a Kubernetes object, a resource or a part of Radial.
type Object struct {
	Kind      string `json:"kind"`
	Namespace string `json:"namespace,omitempty"`
	Name      string `json:"name,omitempty"`
}

// String formats the object like "Deployment shop/web".
func (o Object) String() string {
	if o.Namespace != "" {
		return o.Kind + " " + o.Namespace + "/" + o.Name
	}
	return strings.TrimSpace(o.Kind + " " + o.Name)
}

// Kubectl returns the command that applies a verb to the object.
func (o Object) Kubectl(verb string) string {
	if o.Namespace != "" {
		verb = "-n " + o.Namespace + " " + verb
	}
	return "kubectl " + verb + " " + strings.ToLower(o.Kind) + "/" + o.Name
}

// readEvents is the next step for a problem that has no better one.
func (o Object) readEvents() advice { return suggest("read its events: ", o.Kubectl("describe")) }

// objectOf returns the subject of a link as its user knows it.
func objectOf(c arm.Cause) Object {
	switch {
	case c.Owner.Kind != "":
		return Object{Kind: c.Owner.Kind, Namespace: c.Owner.Namespace, Name: c.Owner.Name}
	case core.IsApplication(c.Kind):
		return Object{Kind: "Application", Name: c.Name}
	case core.IsEnvironment(c.Kind):
		return Object{Kind: "Environment", Name: c.Name}
	}
	return Object{Kind: c.Kind, Namespace: c.Namespace, Name: c.Name}
}

// Describe names the subject of a link, as in "Deployment shop/web".
func Describe(c arm.Cause) string { return objectOf(c).String() }

// Verdict returns the words with which [Text] begins, such as "Deployment shop/web is not ready".
func Verdict(e arm.Explanation) string {
	if len(e.Chain) == 0 {
		return ""
	}
	return verdict(shorten(e.Chain)[0], e.Ready)
}

func verdict(c arm.Cause, ready bool) string {
	if ready {
		return Describe(c) + " is ready"
	}
	return Describe(c) + " is not ready"
}

// Text formats an explanation for a terminal: one line for each subject of the chain, and then the next step.
func Text(e arm.Explanation) string {
	chain := shorten(e.Chain)
	if len(chain) == 0 {
		return Details(e)
	}
	return linkLine(chain[0], e.Ready, true) + Details(e)
}

func linkLine(c arm.Cause, isReady, isFirst bool) string {
	switch {
	case isReady:
		return fmt.Sprintf("%s: %s\n", verdict(c, true), c.Message)
	case isFirst:
		return fmt.Sprintf("%s: %s (%s)\n", verdict(c, false), c.Message, c.Reason)
	}
	return fmt.Sprintf("  <- %s: %s (%s)\n", Describe(c), c.Message, c.Reason)
}

// Details is [Text] without the verdict on the first subject, for a caller that has given its own.
func Details(e arm.Explanation) string {
	var b strings.Builder
	for i, c := range shorten(e.Chain) {
		if i > 0 {
			b.WriteString(linkLine(c, e.Ready, false))
		}
	}
	if len(e.PossibleCauses) > 0 {
		b.WriteString("\nPossible causes:\n")
	}
	for _, c := range e.PossibleCauses {
		fmt.Fprintf(&b, "  - %s: %s\n", Describe(c), c.Message)
	}
	b.WriteString(FindingsText(besideRootCause(e)))
	for _, c := range e.Warnings {
		fmt.Fprintf(&b, "\nWarning: %s: %s\n", Describe(c), c.Message)
	}
	b.WriteString(BackupsText(e.Backups))
	if len(e.Cloud) > 0 {
		b.WriteString("\nIn the cloud, as recorded:\n")
	}
	for _, c := range e.Cloud {
		fmt.Fprintf(&b, "  - %s: %s\n", Describe(c), c.Message)
	}
	if len(e.Skipped) > 0 {
		fmt.Fprintf(&b, "\nNot checked:\n  - %s\n", strings.Join(e.Skipped, "\n  - "))
	}
	if e.NextStep != "" {
		fmt.Fprintf(&b, "\nNext: %s\n", e.NextStep)
	}
	return b.String()
}

// besideRootCause returns the findings of an explanation without the one at which its chain ends.
func besideRootCause(e arm.Explanation) []arm.Finding {
	return slices.DeleteFunc(slices.Clone(e.Findings), func(f arm.Finding) bool {
		return len(e.Chain) > 0 && isAbout(f, e.Chain[len(e.Chain)-1])
	})
}

var urlCredentials = lazyregexp.New(`://[^/\s]*@`)

// Clean removes credentials from URLs and joins lines, so that text from an object cannot pose as another problem.
func Clean(text string) string {
	return urlCredentials().ReplaceAllString(strings.Join(strings.Fields(text), " "), "://")
}

// bound is like [Clean], but also removes control characters and truncates the text to [v1alpha1.MaxDetail] bytes.
func bound(text string) string { return v1alpha1.Clean(Clean(text)) }

func boundCause(c arm.Cause) arm.Cause {
	c.Kind, c.Namespace, c.Name, c.Reason, c.Message = bound(c.Kind), bound(c.Namespace), bound(c.Name), bound(c.Reason), bound(c.Message)
	c.Summary, c.Advice = bound(c.Summary), bound(c.Advice)
	c.Owner.Namespace, c.Owner.Name = bound(c.Owner.Namespace), bound(c.Owner.Name)
	return c
}
