package doctor

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// This file adds the findings that the server lists, without knowing their kinds.

// sourceDependency names what only the findings of one source about a resource follow from, such as the CronJobs of its backups.
func sourceDependency(source, id string) dependency {
	return dependency(source+" of ") + resourceDependency(id)
}

// checkListed must follow the checks of the cluster, because it replaces those of their findings that the server has too.
func (e *examination) checkListed(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 3*requestTimeout) // The server asks each cluster.
	defer cancel()
	list, err := e.api.FindingsNear(ctx, e.Namespace)
	if err != nil {
		return err
	}
	e.addListed(list)
	return nil
}

func (e *examination) addListed(list arm.FindingList) {
	e.listed = list.Value
	for _, u := range list.Unanswered {
		e.skip("findings of "+u.Source, u.Message)
	}

	own := e.report.Findings
	e.report.Findings = nil
	for _, listed := range list.Value {
		if !e.covers(listed.Subject) {
			continue
		}
		f := e.findingOf(listed)
		if listed.Severity == arm.SeverityNote {
			e.note(strings.TrimSuffix(f.Object.String()+": "+f.Cause+"; "+f.NextStep, "; "))
			continue
		}

		// The cluster shows some problems too, for when the server is away. Only that finding knows what follows from it.
		isSame := func(other *Finding) bool {
			isAboutIt := other.Object == f.Object || (other.resource != "" && strings.EqualFold(other.resource, listed.Subject.ID))
			return isAboutIt && other.Reason == f.Reason
		}
		if i := slices.IndexFunc(own, isSame); i >= 0 {
			f.breaks = own[i].breaks
		}
		own = slices.DeleteFunc(own, isSame)
		e.add(f)
	}
	e.report.Findings = append(e.report.Findings, own...)
}

// covers reports whether the report is about the namespace and the environment of a subject. One that has none is in every report.
func (e *examination) covers(s arm.Subject) bool {
	inNamespace := e.Namespace == "" || s.Namespace == "" || s.Namespace == e.Namespace
	return inNamespace && (s.Environment == "" || e.coversEnvironment(s.Environment))
}

func (e *examination) findingOf(listed arm.Finding) Finding {
	f := Finding{
		Severity: Severity(listed.Severity), Reason: listed.Reason, Object: diagnose.SubjectObject(listed.Subject), Cause: listed.Summary,
		NextStep: diagnose.Clean(cmp.Or(e.stepForLostRecipe(listed), listed.NextStep)), Command: listed.Command,
		needs: []dependency{sourceDependency(listed.Source, listed.Subject.ID)},
	}
	if listed.Subject.ID == "" {
		f.Object = e.serverObject()
	}
	return f
}

// isListed reports whether the report has the server's finding with a subject and a reason.
func (e *examination) isListed(id, reason string) bool {
	return slices.ContainsFunc(e.listed, func(f arm.Finding) bool {
		return f.Reason == reason && strings.EqualFold(f.Subject.ID, id) && e.covers(f.Subject)
	})
}
