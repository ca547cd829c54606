package doctor

import (
	"cmp"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// Severity is the importance of a finding.
type Severity string

// An Error means that something does not work. A Warning means that it may not work as intended.
const (
	Error   Severity = arm.SeverityError
	Warning Severity = arm.SeverityWarning
)

// Object names the subject of a finding: a Kubernetes object, a resource or a part of Radial.
type Object = diagnose.Object

// Finding is one problem.
type Finding struct {
	// Severity is the highest severity of the problem and its consequences.
	Severity Severity `json:"severity"`
	// Reason identifies the kind of problem for scripts. It stays the same when the texts change.
	Reason   string `json:"reason"`
	Object   Object `json:"object"`
	Cause    string `json:"cause"`
	NextStep string `json:"nextStep"`
	// Command is that of the next step, if the server has named one.
	Command string `json:"command,omitempty"`
	// Consequences are the problems that this one causes.
	Consequences []*Finding `json:"consequences,omitempty"`

	// A finding is a consequence of another if its needs include the dependency that the other breaks. The first such need decides.
	breaks dependency
	needs  []dependency
	// resource is the id of the resource or the stack that the finding is about, if its object does not tell.
	resource string
	// inferred is the cause to report if no check has found one. Findings with the same inferred cause share it.
	inferred *Finding
	// recent marks work that may just be in progress. It is reported only as a consequence of an error.
	recent bool
	parent *Finding
}

// dependency names something that other things need: one of the constants, an [Object] or a resource id.
type dependency string

const (
	needsCRD          dependency = "CRD"
	needsVersion      dependency = "matching versions"
	needsPermissions  dependency = "controller permissions"
	needsController   dependency = "controller"
	needsServerPods   dependency = "server pods"
	needsServer       dependency = "server"
	needsRegistration dependency = "registration"
	needsEnvironment  dependency = "any environment"
	needsRecipes      dependency = "any recipe"
)

// fold arranges findings as trees whose roots are the root causes.
func fold(findings []*Finding) []*Finding {
	slices.SortFunc(findings, compareFindings) // The result must not depend on which check finished first.
	broken := map[dependency]*Finding{}
	for _, f := range slices.Backward(findings) {
		if !f.recent {
			broken[f.breaks] = f
		}
	}
	for _, f := range findings {
		if inferred := f.inferred; inferred != nil && !f.recent && f.findCause(broken) == nil && broken[inferred.breaks] == nil {
			broken[inferred.breaks] = inferred
			findings = append(findings, inferred)
		}
	}
	roots := []*Finding{}
	for _, f := range findings {
		if f.parent = f.findCause(broken); f.parent == nil && f.inferred != nil {
			f.parent = broken[f.inferred.breaks]
		}
		if f.parent != nil && (!f.recent || f.parent.Severity == Error) {
			f.parent.Consequences = append(f.parent.Consequences, f)
		} else if !f.recent {
			roots = append(roots, f)
		}
	}
	finish(roots)
	return roots
}

// findCause returns the finding that explains f, or nil. It never returns f or one of its consequences.
func (f *Finding) findCause(broken map[dependency]*Finding) *Finding {
	for _, need := range f.needs {
		ancestor := broken[need]
		for ancestor != nil && ancestor != f {
			ancestor = ancestor.parent
		}
		if broken[need] != nil && ancestor == nil {
			return broken[need]
		}
	}
	return nil
}

// finish cleans the texts, raises each severity to that of the worst consequence, and sorts every level.
func finish(findings []*Finding) {
	for _, f := range findings {
		f.Object.Namespace, f.Object.Name = diagnose.Clean(f.Object.Namespace), diagnose.Clean(f.Object.Name)
		f.Reason, f.Cause = diagnose.Clean(f.Reason), diagnose.Clean(f.Cause)
		if finish(f.Consequences); len(f.Consequences) > 0 && f.Consequences[0].Severity == Error {
			f.Severity = Error
		}
	}
	slices.SortFunc(findings, compareFindings)
}

// compareFindings puts errors before warnings, and the installation before namespaced objects.
func compareFindings(a, b *Finding) int {
	return cmp.Or(cmp.Compare(a.Severity, b.Severity), cmp.Compare(a.Object.Namespace, b.Object.Namespace),
		cmp.Compare(len(b.Consequences), len(a.Consequences)), cmp.Compare(a.Object.String(), b.Object.String()),
		cmp.Compare(a.Reason, b.Reason), cmp.Compare(a.Cause, b.Cause))
}
